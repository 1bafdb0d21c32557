/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The one collector of facts about a master, its replicas and the Sentinels. An instance has one
 * survey, shared by all its users; each sees only answers to queries sent since it began. Changes
 * nothing, apart from survey_pause(), and never blocks.
 */
#ifndef MONITOR_SURVEY_H
#define MONITOR_SURVEY_H

#include "failover/facts.h"

enum survey_user {
	SURVEY_PERIODIC, /* one round of queries */
	SURVEY_WAIT,     /* wait-ready: repeated slowly; about this host, not the master's */
	/* Urgent: repeated quickly, and the replicas are asked, too. */
	SURVEY_FAILOVER, /* the master is not asked: see survey_read() */
	SURVEY_RESTART,  /* the same */
	SURVEY_DEMOTION,
	SURVEY_USERS /* how many */
};

enum { SURVEY_VALID_MS = 2500 }; /* an answer counts for so long, and is waited for as long */

/* Begins, or begins anew. changed: called from the event loop after new answers; may be NULL.
 * False: too many instances are being surveyed, or memory is short. */
bool survey_begin(int instance, enum survey_user, void (*changed)(int instance));
void survey_end(int instance, enum survey_user);
void survey_forget(int instance);       /* for all users, as the Sentinels' numbers change */
void survey_retry_denied(int instance); /* what an ACL has denied is asked again */

/* The facts so far, valid until the next call; NULL: that user has no survey. master: the master's
 * INFO, for a user with a connection of its own; else NULL. */
struct survey *survey_read(int instance, enum survey_user, const struct replication_info *master);
/* The named master's INFO; NULL: it has not answered that user. */
const struct replication_info *survey_master(int instance, enum survey_user);
bool survey_complete(int instance, enum survey_user); /* every query was answered, or has failed */

/* CLIENT PAUSE ms ALL, if the survey is connected to that replica. */
void survey_pause(int instance, const struct svip_host *replica, svip_ms ms);

/* The local Redis lacks a command that Sentinel needs (command_probe.h); NULL: it does not. */
void survey_note_command(int instance, const char *missing, bool disabled);

#endif
