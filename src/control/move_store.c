/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Keeps the list of VIP moves and its file, and reports the data loss of each move once that result
 * is stable. Must not overwrite a file that it can't read.
 */
#include "move_store.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "conf/conf.h"
#include "files.h"
#include "ipc_client.h"
#include "job.h"
#include "move_json.h"
#include "move_share.h"
#include "os/clock.h"
#include "os/log.h"
#include "util/text.h"

enum {
	JOB_S = 60,
	RETRY_MS = 60000,
	/*
	 * A move's data loss is reported only after it has been unchanged for this long, so that
	 * the other nodes' records can arrive.
	 */
	SETTLE_MS = 2000,
	/* The data loss of a move that is older than this is not reported. */
	NEWS_S = 3600,
};

static struct move_list list;

static struct {
	const struct moves *ring;
	/* How many of the ring's observations have been read. */
	uint64_t taken;
	/* Incremented whenever the list changes. */
	uint64_t version;
	/* The file's text, in memory shared with the job that reads the file. */
	char *text;
	bool loaded, busy, dirty, failed;
	svip_ms retry_at;
} m;

static void
changed(void)
{
	move_list_review(&list, clock_ms());
	m.version++;
	m.dirty = true;
}

static void
take_from_ring(void)
{
	uint64_t end = m.ring != NULL ? m.ring->n : 0;
	bool news = false;

	for (uint64_t n = end - m.taken > MOVES_MAX ? end - MOVES_MAX : m.taken; n < end; n++)
		news |= move_list_add_own(&list, &m.ring->move[n % MOVES_MAX]);
	m.taken = end;
	if (news)
		changed();
}

/*
 * Takes the times at which the VIPs last had holders. They are stored only along with a changed
 * record, and at a stop, so that an idle node leaves its disk alone.
 */
static void
take_last_held(void)
{
	for (int i = 0; i < SVIP_INSTANCES_MAX; i++) {
		struct last_held held = m.ring->last_held[i];

		take_from_ring(); /* The move that began this hold needs the earlier time. */
		move_list_note_held(&list, &held);
	}
}

/* ---- verdicts ---- */

static void
tell(const struct move_entry *e)
{
	const struct settings *set = ipc_client_settings();
	const struct loss *l = &e->loss;
	const struct log_field fields[] = { { "SVIPD_INSTANCE", e->move.name },
		{ "SVIPD_EPOCH", text_of("%" PRIu64, e->move.epoch) },
		{ "SVIPD_LOSS", loss_word(l->verdict) } };
	struct ipc_request r = { .kind = REQUEST_LOSS, .epoch = e->move.epoch, .loss = *l };

	log_fields(loss_alarming(l) ? SET_LOG_WARNING : SET_LOG_INFO, fields,
	    sizeof(fields) / sizeof(fields[0]), "%s: the master %s %s at epoch %" PRIu64 ": %s",
	    e->move.name, l->verdict == LOSS_RESTART ? "is on" : "moved to", text_addr(&e->move.to),
	    e->move.epoch, loss_text(l));
	if (!loss_alarming(l) || !svip_addr_same(&e->move.to, &set->node[set->self]))
		return;
	memcpy(r.name, e->move.name, sizeof(r.name));
	(void)ipc_client_try(&r, NULL, NULL);
}

static void
tell_verdicts(void)
{
	svip_ms now = clock_ms();

	for (struct move_entry *e = list.entry; e < list.entry + list.n; e++) {
		if (e->changed == 0 || now - e->changed < SETTLE_MS)
			continue;
		if (e->loss.verdict != LOSS_UNKNOWN &&
		    (e->loss.verdict != e->told.verdict || e->loss.bytes != e->told.bytes) &&
		    (clock_wall_us() - e->move.wall_us) / 1000000 < NEWS_S)
			tell(e);
		e->told = e->loss;
		e->changed = 0;
	}
}

/* ---- VIPs that have had a holder ---- */

/*
 * Tells the main process which VIPs have had a holder, because auto-failover does not move a master
 * for the lack of a VIP that has never existed. The snapshot shows what the main process knows, so
 * the next tick repeats a request that has failed, and covers an instance that a reload has added.
 */
static void
tell_past_holders(void)
{
	const struct snapshot *snapshot = ipc_client_snapshot();
	struct ipc_request r = { .kind = REQUEST_HAD_HOLDER };
	bool told = false;

	CORE_EACH(i, &snapshot->core) {
		const struct slot *slot = &snapshot->slot[i];

		if (slot->auto_failover.history_has_holder ||
		    !move_list_has_holder(&list, slot->name))
			continue;
		memcpy(r.name, slot->name, sizeof(r.name));
		if (!ipc_client_try(&r, NULL, NULL).ok)
			return;
		told = true;
	}
	if (told)
		(void)ipc_client_report(NULL);
}

/* ---- the file ---- */

static int
read_file(void)
{
	const char *file = files_path(FILES_HISTORY);
	long n = conf_slurp(file, m.text, CONF_SIZE_MAX, NULL);

	if (n == -ENOENT || (n >= 0 && move_json_read(&list, m.text, (size_t)n, false) != -1))
		return 0;
	log_warning("%s: %s; moving it to %s~ and starting a new history", file,
	    n < 0 ? strerror((int)-n) : "damaged, or written by a newer svipd", file);
	return rename(file, text_of("%s~", file)) == 0 ? 0 : 1;
}

/*
 * The job that reads the history file. Without the lock, the file could move into a new state
 * directory just before it is opened. It would then seem to be missing, and be replaced by an empty
 * history.
 */
static int
load(void *arg, int fd)
{
	int status;

	files_lock();
	status = read_file();
	files_unlock();
	return status;
}

static int
save(void *arg, int fd)
{
	char *text = move_json_write(&list, CONF_SIZE_MAX, false);
	const char *why = "out of memory";

	if (text != NULL && files_history(text, &why))
		return 0;
	if (!m.failed)
		log_notice("%s; the history of moves will not survive a restart", why);
	return 1;
}

static void
job_done(int status)
{
	m.busy = false;
	m.failed = status != 0;
	m.retry_at = m.failed ? clock_ms() + RETRY_MS : 0;
}

/*
 * Rebuilds the list from the file that the job has read. The list's earlier content came only from
 * the ring of observations, which is read again.
 */
static void
on_loaded(void *arg, int status)
{
	job_done(status);
	if (status != 0)
		return;
	list.n = 0;
	m.taken = 0;
	m.loaded = true;
	(void)move_json_read(&list, m.text, strnlen(m.text, CONF_SIZE_MAX), false);
	munmap(m.text, CONF_SIZE_MAX + 1);
	move_list_review(&list, 0);
	for (int i = 0; i < list.n; i++)
		list.entry[i].told = list.entry[i].loss;
	m.version++;
	move_store_tick();
}

static void
on_saved(void *arg, int status)
{
	job_done(status);
	m.dirty |= m.failed;
}

void
move_store_tick(void)
{
	take_from_ring();
	if (m.loaded && move_share_receive(&list))
		changed();
	if (m.loaded || m.failed)
		tell_verdicts();
	tell_past_holders();
	if (m.busy || clock_ms() < m.retry_at || (m.loaded && !m.dirty))
		return;
	if (m.loaded)
		take_last_held();
	m.busy = true;
	m.dirty = false;
	job_begin(m.loaded ? save : load, m.loaded ? on_saved : on_loaded, NULL, -1, JOB_S);
}

void
move_store_share(void)
{
	move_share_send(&list, m.version);
}

static struct report_past
past_of(const char *name)
{
	struct report_past past = { .epoch = 0 };

	for (const struct move_entry *e = list.entry; e < list.entry + list.n; e++) {
		if (!e->move.held || strcmp(e->move.name, name) != 0)
			continue;
		past.holder = e->move.to;
		past.epoch = e->move.epoch;
		if (!e->replaces)
			continue;
		past.lost_on = loss_alarming(&e->loss) ? e->from : (struct svip_addr){ 0 };
		past.harmless = e->loss.verdict == LOSS_NONE || e->loss.verdict == LOSS_NONE_KNOWN;
		past.unsure_on =
		    e->loss.verdict == LOSS_UNKNOWN ? e->from : (struct svip_addr){ 0 };
	}
	return past;
}

void
move_store_init(const struct moves *ring)
{
	m.ring = ring;
	ipc_client_set_past(past_of);
	m.text = mmap(
	    NULL, CONF_SIZE_MAX + 1, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (m.text == MAP_FAILED || !move_share_init())
		_exit(1);
	move_store_tick();
}

void
move_store_fini(void)
{
	if (!m.loaded || m.busy || !m.ring->stopped)
		return;
	take_last_held();
	(void)save(NULL, -1);
}

/* ---- answers ---- */

json_t *
move_store_json(const char *name)
{
	json_t *all = json_array();

	take_from_ring();
	for (const struct move_entry *e = list.entry; e < list.entry + list.n; e++) {
		if (e->shown && (name == NULL || strcmp(e->move.name, name) == 0))
			json_array_append_new(all, move_json_line(e));
	}
	return all;
}

json_t *
move_store_last(const char *name, bool lost)
{
	for (int i = list.n; i-- > 0;) {
		const struct move_entry *e = &list.entry[i];

		if (e->shown && (lost ? loss_alarming(&e->loss) : e->replaces) &&
		    strcmp(e->move.name, name) == 0)
			return move_json_line(e);
	}
	return NULL;
}
