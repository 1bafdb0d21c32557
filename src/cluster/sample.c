/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends INFO to the local Redis, and keeps the reply. Must give nobody an older one than asked for.
 */
#include "sample.h"

#include <assert.h>
#include <string.h>

#include "master.h"
#include "os/clock.h"
#include "runtime/context.h"

static void
keep(int instance, svip_ms asked, const struct replication_info *info)
{
	struct sampler *m = &master_of(instance)->sampler;
	uint64_t run_id = replication_run_id(info);

	m->last.asked = asked;
	m->last.upstream = info->master ? 0 : svip_host_id(&info->upstream);
	dataset_read(&m->last.data, info);
	if (info->run_id[0] == '\0')
		return;
	redis_record_note(&slot_of(instance)->redis, FACT_RUN_ID, run_id, asked);
	aof_damage_observe(&slot_of(instance)->aof_damage, info, asked);
	if (run_id != m->run_id[0])
		memmove(&m->run_id[1], &m->run_id[0], sizeof(m->run_id) - sizeof(m->run_id[0]));
	m->run_id[0] = run_id;
}

static void
on_info(int instance, svip_ms asked, const struct replication_info *info, enum reply_fault fault,
    const char *text)
{
	struct sampler *m = &master_of(instance)->sampler;
	uint64_t n;

	if (m->answered == m->sent) /* the instance is being removed */
		return;
	n = ++m->answered;
	if (fault == REPLY_FINE)
		keep(instance, asked, info);
	for (struct sample_reader *r = m->reader; r < m->reader + READERS_MAX; r++) {
		if (n < r->first || n > r->last)
			continue;
		r->first = n + 1;
		r->told(instance, asked, info, fault, text);
	}
}

/* Lets the reader wait for the query that was sent last. */
static void
add_reader(struct sampler *m, redis_server_told *told)
{
	int i = 0;

	while (m->reader[i].told != NULL && m->reader[i].told != told) {
		i++;
		assert(i < READERS_MAX);
	}
	if (m->reader[i].told == NULL || m->reader[i].first > m->reader[i].last)
		m->reader[i].first = m->sent;
	m->reader[i].told = told;
	m->reader[i].last = m->sent;
}

static int
ask(int instance, enum redis_server_info what, redis_server_told *told)
{
	struct sampler *m = &master_of(instance)->sampler;
	svip_ms now = clock_ms();
	int rc = redis_server_info(context_get()->redis, instance, what, on_info);

	if (rc != 0)
		return rc;
	m->sent++;
	m->sent_at = now;
	add_reader(m, told);
	return 0;
}

int
sample_request(int instance, svip_ms after, redis_server_told *told)
{
	struct sampler *m = &master_of(instance)->sampler;

	if (m->answered == m->sent || m->sent_at <= after)
		return ask(instance, INFO_SAMPLE, told);
	add_reader(m, told);
	return 0;
}

static void
on_save_points(int instance, svip_ms asked, const char *save)
{
	redis_record_note(&slot_of(instance)->redis, FACT_SAVE, durability_judge_save(save), asked);
	master_of(instance)->sampler.save_denied_until = save == NULL ? asked + RCONN_DENIED_MS : 0;
}

void
sample_add_save_points(int instance, svip_ms now)
{
	if (redis_record_durability(&slot_of(instance)->redis) != DURABILITY_AOF &&
	    now >= master_of(instance)->sampler.save_denied_until)
		(void)redis_server_get_setting(
		    context_get()->redis, instance, "save", on_save_points);
}

int
sample_request_full(int instance, redis_server_told *told)
{
	return redis_server_get_setting(context_get()->redis, instance, "save", on_save_points)
	           ?: ask(instance, INFO_ALL, told);
}

const struct sample *
sample_of(int instance)
{
	return &master_of(instance)->sampler.last;
}

bool
sample_had_run_id(int instance, uint64_t run_id)
{
	for (int i = 0; i < RUN_IDS_MAX && run_id != 0; i++) {
		if (master_of(instance)->sampler.run_id[i] == run_id)
			return true;
	}
	return false;
}

void
sample_connection(int instance)
{
	struct sampler *m = &master_of(instance)->sampler;

	m->last = (struct sample){ 0 };
	redis_record_note(&slot_of(instance)->redis, FACT_RUN_ID, 0, clock_ms());
	m->sent = m->answered = 0;
	memset(m->reader, 0, sizeof(m->reader));
}
