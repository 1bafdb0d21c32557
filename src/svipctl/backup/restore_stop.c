/* SPDX-License-Identifier: BSD-2-Clause */
/* Stops and starts the unit of the local Redis. Must never kill a Redis that has not saved. */
#include "restore_in.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "os/clock.h"
#include "svipctl/field.h"
#include "svipctl/redis_file.h"
#include "svipctl/units.h"
#include "util/text.h"

/* Redis answers for up to shutdown-timeout, 10 s by default, while replicas catch up. */
enum { REFUSAL_MS = 20000 };

/* ---- how the unit would stop Redis: see systemd.service(5) and systemd.kill(5) ---- */

/* Redis saves at SIGTERM and SIGINT, and ignores SIGHUP. The signal may be spelt as for kill(1). */
static bool
is_deadly(const char *signal)
{
	static const struct {
		const char *name;
		int number;
	} deadly[] = { { "QUIT", SIGQUIT }, { "KILL", SIGKILL }, { "ABRT", SIGABRT },
		{ "SEGV", SIGSEGV }, { "USR1", SIGUSR1 }, { "USR2", SIGUSR2 } };

	if (strncasecmp(signal, "SIG", strlen("SIG")) == 0)
		signal += strlen("SIG");
	for (size_t i = 0; i < sizeof(deadly) / sizeof(deadly[0]); i++) {
		if (strcasecmp(signal, deadly[i].name) == 0 || atoi(signal) == deadly[i].number)
			return true;
	}
	return false;
}

/* What the first command in ExecStop= does that is known to end Redis. */
enum stop_command {
	COMMAND_UNKNOWN, /* such as a script */
	COMMAND_SHUTDOWN,
	COMMAND_SIGNALS, /* it does not wait, so systemd's own signal follows; or there is none */
	COMMAND_KILLS,
};

/* `options` follows the name of a program such as kill. */
static enum stop_command
read_kill(const char *options)
{
	char word[PATH_MAX];

	for (;;) {
		const char *signal = word + 1;

		(void)redis_file_read_word(&options, word);
		if (word[0] != '-')
			return COMMAND_SIGNALS;
		if (strcmp(word, "-s") == 0 || strcmp(word, "--signal") == 0) {
			(void)redis_file_read_word(&options, word);
			signal = word;
		}
		if (is_deadly(strchr(word, '=') != NULL ? strchr(word, '=') + 1 : signal))
			return COMMAND_KILLS;
	}
}

/* For example: { path=/bin/kill ; argv[]=/bin/kill -s QUIT $MAINPID ; ignore_errors=no ... } */
static enum stop_command
read_stop_command(const char *commands)
{
	char word[PATH_MAX];

	if (commands[0] == '\0')
		return COMMAND_SIGNALS;
	while (*commands != '\0') {
		const char *name;

		(void)redis_file_read_word(&commands, word);
		if (strncmp(word, "path=", strlen("path=")) == 0)
			continue;
		name = strrchr(word, '/') ?: strrchr(word, '=');
		name = name != NULL ? name + 1 : word;
		if (strcmp(name, "kill") == 0 || strcmp(name, "pkill") == 0 ||
		    strcmp(name, "killall") == 0)
			return read_kill(commands);
		if (strncasecmp(word, "shutdown", strlen("shutdown")) == 0)
			return strcasestr(commands, " nosave") != NULL ? COMMAND_KILLS
			                                               : COMMAND_SHUTDOWN;
	}
	return COMMAND_UNKNOWN;
}

/* systemctl shows a time as "500ms" or "1min 30s". An hour or more counts as no limit. */
static svip_ms
read_stop_limit(const json_t *unit)
{
	const char *text = field_text(unit, "TimeoutStopUSec", "infinity");
	double ms = 0;

	while (*text != '\0') {
		char *rest, name[PATH_MAX];
		double number = strtod(text, &rest);

		text = rest;
		(void)redis_file_read_word(&text, name);
		if (strcmp(name, "ms") == 0)
			ms += number;
		else if (strcmp(name, "s") == 0)
			ms += number * 1000;
		else if (strcmp(name, "min") == 0)
			ms += number * 60000;
		else
			return SVIP_NEVER;
	}
	return (svip_ms)ms;
}

/* Returns what is wrong with the unit, or NULL. What a script does shows only at the stop. */
static const char *
find_hasty_setting(const json_t *unit, svip_ms save_ms)
{
	enum stop_command effect = read_stop_command(field_text(unit, "ExecStop", ""));

	if (effect == COMMAND_KILLS)
		return "its ExecStop ends Redis without a save";
	if (effect == COMMAND_SIGNALS && field_is(unit, "KillMode", "none"))
		return "it has KillMode=none, and so does not wait for Redis";
	if (effect == COMMAND_SIGNALS && is_deadly(field_text(unit, "KillSignal", "")))
		return "its KillSignal ends Redis without a save";
	if (read_stop_limit(unit) <= save_ms)
		return text_of("its TimeoutStopSec is %s, but the last save has taken %s",
		    field_text(unit, "TimeoutStopUSec", "?"), text_age(save_ms));
	return NULL;
}

const char *
restore_stop_advise_unit(const struct restore *r)
{
	const char *directory = text_shell(text_of("/etc/systemd/system/%s.d", r->unit));

	return text_of(
	    "«mkdir -p %s && printf '[Service]\\nExecStop=\\nKillMode=mixed\\nKillSignal=SIGTERM\\nTimeoutStopSec=infinity\\n' >%s/zz-save-at-stop.conf && systemctl daemon-reload»",
	    directory, directory);
}

const char *
restore_stop_check(const struct restore *r, svip_ms save_ms)
{
	const char *why = r->has_data ? find_hasty_setting(r->properties, save_ms) : NULL;

	if (field_is(r->properties, "CanStop", "no") || field_is(r->properties, "CanStart", "no"))
		return text_of(
		    "%s cannot be stopped and started by hand: remove RefuseManualStop and RefuseManualStart, with the help of «systemctl cat %s»; " RESTORE_AGAIN,
		    r->unit, text_shell(r->unit));
	if (why == NULL)
		return NULL;
	return text_of(
	    "a stop of %s would lose the present data, because %s. This corrects the unit, and restarts nothing: %s; " RESTORE_AGAIN,
	    r->unit, why, restore_stop_advise_unit(r));
}

/* ---- stopping and starting ---- */

/*
 * Redis goes on if it cannot save, and systemd may wait for it without end. A stop with a time
 * limit is awaited, because somebody must start Redis again after systemd has killed it.
 */
static bool
refuses_to_stop(const struct restore *r)
{
	struct target_info info;
	bool refuses;

	if (read_stop_limit(r->properties) != SVIP_NEVER ||
	    strcmp(restore_server_read_unit(r, "SubState"), "stop-sigterm") != 0)
		return false;
	info = target_read_info(&r->target, &r->target.instance->redis);
	refuses =
	    info.reply != NULL && server_info_number(info.reply, "shutdown_in_milliseconds") <= 0;
	freeReplyObject(info.reply);
	return refuses;
}

const char *
restore_stop_server(const struct restore *r)
{
	svip_ms began = clock_ms();
	const char *why;

	/* systemd sends its signal only once for a stop, which an earlier run may have begun. */
	if (strcmp(restore_server_read_unit(r, "ActiveState"), "deactivating") == 0) {
		pid_t pid = (pid_t)atoi(restore_server_read_unit(r, "MainPID"));

		if (pid > 0)
			(void)kill(pid, SIGTERM);
	}
	restore_dependents_block_start(r, true);
	why = units_begin_lone_stop(r->unit);
	while (why == NULL && !units_is_stopped(restore_server_read_unit(r, "ActiveState"))) {
		progress_show(text_of("stopping Redis: %s%s", text_age(clock_ms() - began),
		    progress_get_interrupts() > 0 ? "; interrupt again to leave it stopped" : ""));
		if (progress_wait() > 1)
			why = PROGRESS_INTERRUPTED;
		else if (clock_ms() - began > REFUSAL_MS && refuses_to_stop(r))
			why = text_of(
			    "%s refuses to stop, as it does if it cannot save its data: correct what its log says; " RESTORE_AGAIN,
			    r->target.name);
	}
	/* The keeper of edits must restart with Redis, to see which file that has loaded. */
	if (why == NULL)
		(void)units_control("stop", units_name_keeper(r->properties));
	return why;
}

/* A unit that has failed too often starts only after a reset. */
const char *
restore_stop_start_again(const struct restore *r)
{
	restore_dependents_block_start(r, false);
	(void)units_control("reset-failed", r->unit);
	return units_begin_start(r->unit);
}
