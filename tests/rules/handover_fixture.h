/* SPDX-License-Identifier: BSD-2-Clause */
/* A handover whose survey is complete, for the tables of the handover*.c files. */
#ifndef RULES_HANDOVER_FIXTURE_H
#define RULES_HANDOVER_FIXTURE_H

#include "cluster/master_view.h"
#include "failover/handover_in.h"
#include "table.h"

static struct handover handover;
static struct handover_facts known;
static struct survey surveyed;
static struct settings settings = { .n_nodes = 3 };
static const struct slot_names untold;
/* The Sentinel to ask, its list of the replicas, and their own answers. */
static struct survey_sentinel *const leader = &surveyed.sentinel[0];
static struct replication_candidate *const entries = surveyed.sentinel[0].replica;
static struct replica *const answers = surveyed.answer;

static inline struct position
make_position(uint64_t offset)
{
	return (struct position){ surveyed.replid, offset };
}

static inline void
set_offsets(uint64_t first, uint64_t second)
{
	for (int i = 0; i < 2; i++) {
		answers[i].data.at = make_position(i == 0 ? first : second);
		answers[i].rated_offset = entries[i].offset = surveyed.replica[i].offset =
		    answers[i].data.at.offset;
	}
}

/* An operator hands over a live master. It and both replicas are at offset 900. */
static inline void
start_live(void)
{
	static const struct svip_host redis[] = { { "10.0.0.12", 6379 }, { "10.0.0.13", 6379 } };
	static const struct svip_host sentinels[] = { { "10.0.0.12", 26379 },
		{ "10.0.0.13", 26379 } };
	struct dataset master;

	handover_begin(&handover,
	    &(struct handover_options){
	        .kind = HANDOVER_OPERATOR, .limit_ms = HANDOVER_LIMIT_MS, .now = true },
	    NOW);
	handover.info = (struct replication_info){ .master = true, .id = "old", .offset = 900 };
	handover.attempt.surveyed = NOW;
	handover.request.sentinel = 0;
	dataset_read(&master, &handover.info);
	known = (struct handover_facts){ .master = { .holds = true, .may_demote = true },
		.survey = &surveyed,
		.n_sentinels = 2,
		.sentinel = sentinels,
		.usable = { true, true },
		.auto_failover = true };
	surveyed = (struct survey){ .n_nodes = 3,
		.set = &settings,
		.names = &untold,
		.node[2].master = true,
		.n_sentinels = 2,
		.replid = master.at.replid,
		.target = 900,
		.n_replicas = 2,
		.n_answers = 2 };
	*leader = (struct survey_sentinel){ .answered = true, .listed = true, .n_replicas = 2 };
	for (int i = 0; i < 2; i++) {
		(void)svip_host_addr(&redis[i], &surveyed.node[i].addr);
		settings.node[i] = surveyed.node[i].addr;
		surveyed.replica[i] =
		    (struct replication_replica){ .host = redis[i], .online = true };
		entries[i] = (struct replication_candidate){
			.host = redis[i], .priority = 100, .linked = true, .run_id = 1u + i
		};
		answers[i] = (struct replica){
			.listed.host = redis[i], .answered = true, .data.keys = 9, .priority = 100
		};
	}
	set_offsets(900, 900);
	surveyed.sentinel[1] = *leader;
}

/* auto-failover replaces that master after a crash. */
static inline void
start_dead(void)
{
	start_live();
	handover.opt.kind = HANDOVER_AUTO;
	handover.mode = HANDOVER_DEAD;
	known.master = (struct handover_master){ .needed = make_position(900) };
}

/* Returns true if the last line of the progress report has these words. */
static inline bool
has_said(const char *words)
{
	return handover.n_lines > 0 &&
	       strstr(handover.line[handover.n_lines - 1].text, words) != NULL;
}

#endif
