/* SPDX-License-Identifier: BSD-2-Clause */
/* Has the control process store the steps of a configuration change, and tracks what the disk has.
 * Must not change what is active. */
#include "config_store.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conf/change.h"
#include "os/clock.h"
#include "os/log.h"
#include "pending.h"
#include "resume.h"
#include "runtime/context.h"
#include "runtime/ipc_server.h"
#include "util/text.h"

enum {
	COMPLAIN_MS = 60000,
	SELDOM_MS = 600000, /* log interval for errors that matter only at the next start */
};

static struct {
	/*
	 * FILE.before exists. It is removed before the core drops the old configuration, so that a
	 * crash cannot bring back that configuration.
	 */
	bool before_there;
	/* FILE.before is being removed, and no other change has begun since that was requested. */
	bool removing;
	/*
	 * This node has given up its VIPs (core_withdraw()), and FILE.before may not record that
	 * yet.
	 */
	bool unmarked;
	/* A hash of the settings that were last saved to a state file; 0: none were. */
	uint64_t kept;
	svip_ms again;                /* after an error, nothing is stored before this time */
	char disk[SVIP_TEXT_MAX * 2]; /* the error message of the last write; "": it succeeded */
	config_store_done *then;      /* called when the current step has been stored */
	struct log_limit limit;
} t;

/*
 * Asks the control process to store the settings. Returns false if the request could not be made;
 * `done` is not called then.
 */
static bool
store(enum store what, const struct settings *set, const char *remarks, ipc_server_stored *done)
{
	char *text = change_text(set, remarks);
	bool begun = text != NULL && ipc_server_store(what, text, strlen(text), done);

	free(text);
	return begun;
}

const char *
config_store_error(void)
{
	const struct context *d = context_get();
	bool needed = d->next != NULL || (d->file != NULL && change_what(d->set, d->file) != NULL);

	return needed ? t.disk : "";
}

void
config_store_advertise(void)
{
	pending_advertise(*config_store_error() != '\0');
}

/*
 * Records the result of a write, and returns true if it failed. A failed write may be partial, so
 * the active configuration is then stored again.
 */
static bool
refused(const struct stored *a)
{
	if (a->error == 0 || a->error == EIO)
		snprintf(t.disk, sizeof(t.disk), "%.500s", a->error != 0 ? a->why : "");
	config_store_advertise();
	if (a->error == 0)
		return false;
	t.again = clock_ms() + IPC_SERVER_AGAIN_MS;
	t.kept = 0;
	if (*config_store_error() != '\0')
		log_seldom_as(SET_LOG_ERROR, &t.limit, COMPLAIN_MS,
		    "the configuration change is blocked: %.500s", a->why);
	return true;
}

/* ---- what the disk has ---- */

void
config_store_init(bool before_there, bool withdrawn)
{
	t.before_there = before_there;
	t.unmarked = withdrawn;
}

bool
config_store_has_before(void)
{
	return t.before_there;
}

bool
config_store_lacks_withdrawal(void)
{
	return t.unmarked;
}

bool
config_store_backs_off(void)
{
	return clock_ms() < t.again;
}

void
config_store_joint_began(void)
{
	t.before_there = true;
	t.removing = false;
	t.kept = 0;
}

void
config_store_joint_ended(void)
{
	t.kept = 0;
}

/* ---- the active configuration ---- */

uint64_t
config_store_stamp(const struct settings *set)
{
	uint64_t safety;

	memcpy(&safety, set->digest_safety, sizeof(safety));
	return safety ^ set->digest_effective ^ set->serial;
}

static void
on_kept(const struct stored *a)
{
	static struct log_limit limit;

	if (refused(a) && a->error == EIO && *config_store_error() == '\0')
		log_seldom(&limit, SELDOM_MS,
		    "the active configuration cannot be stored, so a restart takes the file as it is: %.500s",
		    a->why);
}

bool
config_store_active(uint32_t heard)
{
	const struct context *d = context_get();
	const struct settings *set = d->next ?: d->set;
	char remarks[SVIP_NODES_MAX * 96] = "";
	uint64_t stamp = config_store_stamp(set) ^ (uint64_t)heard << 32;
	int n = 0;

	if (t.kept == stamp || (d->next != NULL && !t.before_there))
		return false;
	for (int p = 0; p < d->set->n_nodes; p++) {
		if (heard >> p & 1)
			n += snprintf(remarks + n, sizeof(remarks) - (size_t)n, RESUME_HEARD,
			    text_addr(&d->set->node[p]));
	}
	if (store(d->next != NULL ? STORE_NEXT : STORE_INFORCE, set, remarks, on_kept))
		t.kept = stamp;
	return true;
}

/* ---- the steps of a change ---- */

static void
on_begun(const struct stored *a)
{
	t.before_there |= a->error == 0;
	if (!refused(a))
		t.then();
}

void
config_store_begin(const struct settings *next, config_store_done *then)
{
	if (store(STORE_BEGIN, next, "", on_begun))
		t.then = then;
}

static void
on_committed(const struct stored *a)
{
	if (!t.removing)
		return;
	t.removing = false;
	t.before_there = refused(a);
	if (!t.before_there)
		t.then();
}

void
config_store_commit(const struct settings *set, config_store_done *then)
{
	t.removing = store(STORE_SETTLE, set, "", on_committed);
	if (t.removing)
		t.then = then;
}

static void
on_abandoned(const struct stored *a)
{
	if (refused(a))
		return;
	t.before_there = false;
	t.then();
}

void
config_store_abandon(const struct settings *old, config_store_done *then)
{
	if (store(STORE_SETTLE, old, "", on_abandoned))
		t.then = then;
}

static void
on_withdrawn(const struct stored *a)
{
	if (refused(a))
		return;
	t.unmarked = false;
	t.then();
}

void
config_store_withdraw(const struct settings *old, config_store_done *then)
{
	if (store(STORE_WITHDRAW, old, RESUME_WITHDRAWN, on_withdrawn))
		t.then = then;
}
