/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What the tables of the restart check share: a master and its replica, and fakes of the clock and
 * of I/O. Include it before the file that is tested, so that this calls the fakes.
 */
#ifndef RULES_RESTART_FIXTURE_H
#define RULES_RESTART_FIXTURE_H

#define clock_ms fake_restart_clock_ms
#define context_may_be_replaced fake_restart_may_be_replaced
#define events_take fake_restart_events_take
#define host_names_last fake_restart_host_names_last
#define log_fields fake_restart_log_fields
#define move_log_restart_lost fake_restart_note_loss
#define redis_server_drop_replicas fake_restart_drop_replicas
#define redis_server_poll fake_restart_poll
#define sample_request fake_restart_sample_request
#define sample_request_full fake_restart_sample_request_full
#define survey_read fake_restart_survey_read
#define survey_sentinel fake_restart_survey_sentinel
#define fixture restart_fixture

#include "cluster/survey.h"
#include "protect/restart_in.h"
#include "runtime/context.h"
#include "table.h"

enum { OLD_LINEAGE = 1, NEW_LINEAGE = 3 };

struct effects {
	bool logged, released, dropped_replicas, noted_loss;
};

extern struct fixture {
	struct settings settings;
	struct survey survey;
	struct restart_check *state;
	bool failover_runs;
	struct effects effects;
} fixture;

/* The only Sentinel names the local master, which has restarted empty. Its replica is empty too. */
void restart_start_comparing(void);
void restart_name_other_master(void);
/* Lets the present step have lasted for so long. */
void restart_wait_for(svip_ms ms);

#endif
