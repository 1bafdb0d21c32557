/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Parsers for durations, numbers, keywords and paths. They explain errors, and never guess a unit.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "conf_in.h"
#include "os/script_run.h"

enum {
	NUMBER_MOST = 999999999,
	STEP_MOST_MS = 300000,
	REFRESH_LEAST_MS = 1000,
	/* The minimum of clock-drift, because NTP alone may slew a clock by this much. */
	DRIFT_LEAST_PPM = 500,
	DRIFT_MOST_PPM = 200000,
};

/*
 * Parses an unsigned integer, and points *rest behind it. Returns false if there is none or it is
 * too large.
 */
static bool
read_number(const char *s, long *out, char **rest)
{
	*out = strtol(s, rest, 10);
	return *s >= '0' && *s <= '9' && *out <= NUMBER_MOST;
}

/* Parses a duration such as "500ms", "2s" or "1m". Returns NULL, or what is wrong with it. */
static const char *
read_ms(const char *s, svip_ms *out)
{
	static const struct {
		const char *name;
		svip_ms ms;
	} units[] = { { "ms", 1 }, { "s", 1000 }, { "m", 60000 }, { "min", 60000 },
		{ "h", 3600000 } };
	char *unit;
	long n;
	bool number = read_number(s, &n, &unit);

	unit += strspn(unit, " ");
	if (number && *unit == '\0')
		return "has no unit: write ms, s, min or h after the number";
	for (size_t i = 0; number && i < sizeof(units) / sizeof(units[0]); i++) {
		if (strcasecmp(unit, units[i].name) == 0) {
			*out = n * units[i].ms;
			return NULL;
		}
	}
	return "is not a duration: write a whole number with its unit, such as 500ms, 2s, 5min or 1h";
}

const char *
conf_duration_text(svip_ms ms)
{
	return ms % 1000 == 0 ? text_of("%llds", (long long)(ms / 1000))
	                      : text_of("%lldms", (long long)ms);
}

const char *
conf_duration(struct conf_loader *l, const struct conf_value *v, void *to)
{
	svip_ms ms;
	const char *why = read_ms(v->text, &ms);

	if (why != NULL)
		return why;
	if (ms < v->key->least)
		return text_of("is below the minimum of %s", conf_duration_text(v->key->least));
	if (ms > v->key->most)
		return text_of("is above the maximum of %s", conf_duration_text(v->key->most));
	*(svip_ms *)to = ms;
	return NULL;
}

bool
conf_off(const char *text)
{
	return strcasecmp(text, "off") == 0 || strcasecmp(text, "no") == 0 ||
	       strcasecmp(text, "false") == 0;
}

const char *
conf_expedite(struct conf_loader *l, const struct conf_value *v, void *to)
{
	if (!conf_off(v->text))
		return conf_duration(l, v, to);
	*(svip_ms *)to = 0;
	return NULL;
}

const char *
conf_refresh(struct conf_loader *l, const struct conf_value *v, void *to)
{
	const svip_ms *ms = to;
	const char *why = conf_duration(l, v, to);

	if (why == NULL && *ms > 0 && *ms < REFRESH_LEAST_MS)
		return "is below the minimum of 1s; 0s means no refresh";
	return why;
}

const char *
conf_step(struct conf_loader *l, const struct conf_value *v, void *to)
{
	struct set_arp *arp = to;
	svip_ms ms;
	const char *why = read_ms(v->text, &ms);

	if (why != NULL)
		return why;
	if (ms > STEP_MOST_MS)
		return "is above the maximum of 5m";
	if (arp->n_steps == 0 && ms != 0)
		return "is not 0s: the first announcement follows the address at once";
	if (arp->n_steps > 0 && ms <= arp->step_ms[arp->n_steps - 1])
		return "is not later than the previous entry: each time counts from when the address is added";
	arp->step_ms[arp->n_steps++] = ms;
	return NULL;
}

const char *
conf_drift(struct conf_loader *l, const struct conf_value *v, void *to)
{
	static const char digits[] = "0123456789";
	const char *s = v->text;
	size_t whole = strspn(s, digits),
	       part = s[whole] == '.' ? strspn(s + whole + 1, digits) : 0;
	int ppm;

	if (whole == 0 || whole > 3 || part > 4 || strcmp(s + whole + (part > 0) + part, "%") != 0)
		return "is not a percentage with at most four decimals, such as 1% or 0.05%";
	ppm = (int)(strtod(s, NULL) * 10000 + 0.5);
	if (ppm < DRIFT_LEAST_PPM)
		return "is below the minimum of 0.05%: time synchronisation alone can slew a clock that much";
	if (ppm > DRIFT_MOST_PPM)
		return "is above the maximum of 20%";
	*(int *)to = ppm;
	return NULL;
}

const char *
conf_number(struct conf_loader *l, const struct conf_value *v, void *to)
{
	char *rest;
	long n;

	if (!read_number(v->text, &n, &rest) || *rest != '\0' || n < v->key->least ||
	    n > v->key->most)
		return text_of(
		    "is not a whole number from %d to %d", (int)v->key->least, (int)v->key->most);
	*(int *)to = (int)n;
	return NULL;
}

const char *
conf_port(struct conf_loader *l, const struct conf_value *v, void *to)
{
	int port = 0;
	const char *why = conf_number(l, v, &port);

	if (why == NULL)
		*(uint16_t *)to = (uint16_t)port;
	return why;
}

const char *
conf_open_port(struct conf_loader *l, const struct conf_value *v, void *to)
{
	struct svip_ports *ports = to;
	uint16_t port = 0;

	if (strcasecmp(v->text, "all") == 0)
		*ports = (struct svip_ports){ .all = true };
	else if (conf_port(l, v, &port) == NULL)
		svip_ports_add(ports, port);
	else
		return "is neither a port from 1 to 65535 nor all: write a list, such as { 22, 8080 }";
	return NULL;
}

/* Returns the value's index among the key's keywords, or -1. */
static int
find_word(const struct conf_value *v)
{
	for (int i = 0; v->key->words[i] != NULL; i++) {
		if (strcasecmp(v->text, v->key->words[i]) == 0)
			return i;
	}
	return -1;
}

const char *
conf_word(struct conf_loader *l, const struct conf_value *v, void *to)
{
	const char *why = "is not one of";
	int i = find_word(v);

	if (i >= 0) {
		*(int *)to = i;
		return NULL;
	}
	for (i = 0; v->key->words[i] != NULL; i++)
		why = text_of("%s%s %s", why, i == 0 ? "" : ",", v->key->words[i]);
	return why;
}

const char *
conf_switch(struct conf_loader *l, const struct conf_value *v, void *to)
{
	int i = find_word(v);

	if (i < 0)
		return text_of("is neither %s nor %s", v->key->words[1], v->key->words[0]);
	*(bool *)to = i % 2 == 1;
	return NULL;
}

const char *
conf_client_check(struct conf_loader *l, const struct conf_value *v, void *to)
{
	struct settings *set = to;

	set->client_check = true;
	set->client_port = 0;
	return conf_switch(l, v, &set->client_check) == NULL ||
	               conf_port(l, v, &set->client_port) == NULL
	           ? NULL
	           : "is neither on nor off, nor a port from 1 to 65535";
}

const char *
conf_name(struct conf_loader *l, const struct conf_value *v, void *to)
{
	const char *why = svip_name_fault(v->text);

	if (why == NULL)
		snprintf(to, SVIP_NAME_MAX, "%s", v->text);
	return why;
}

const char *
conf_path(struct conf_loader *l, const struct conf_value *v, void *to)
{
	if (v->text[0] != '/')
		return "is not an absolute path";
	if (strlen(v->text) >= SET_PATH_MAX)
		return "is too long";
	strcpy(to, v->text);
	return NULL;
}

/* Parses `state-directory`. It must exist: svipd must not start without the state kept there. */
const char *
conf_directory(struct conf_loader *l, const struct conf_value *v, void *to)
{
	const char *why = conf_path(l, v, to);
	struct stat st;

	if (why != NULL || l->host == NULL)
		return why;
	why = conf_access_fault(l, v->text, F_OK);
	if (why != NULL)
		return why;
	if (stat(v->text, &st) != 0)
		return text_of(
		    "can't be used: %s; create it for svipd's user: install -d -o svipd -m 700 %s",
		    strerror(errno), text_shell(v->text));
	return S_ISDIR(st.st_mode) ? NULL : "is not a directory";
}

const char *
conf_script(struct conf_loader *l, const struct conf_value *v, void *to)
{
	const char *why =
	    l->host != NULL ? script_run_fault(v->text, l->set->ids.script) : conf_path(l, v, to);

	/*
	 * A script that is acceptable for `user` but not for script-user is not run. That is only a
	 * warning, because such a file may be stored and in use, and svipd must start with it.
	 */
	if (l->host == NULL || (why != NULL && script_run_fault(v->text, l->set->ids.user) != NULL))
		return conf_access_fault(l, v->text, F_OK) ?: why;
	strcpy(to, v->text);
	why = why != NULL ? text_of("%s, so it isn't run", why)
	                  : script_run_doubt(v->text, l->set->script_user);
	if (why != NULL)
		conf_say(l, CONF_WARNING, v->at, "\"%s\" %s", v->text, why);
	return NULL;
}

const char *
conf_login(struct conf_loader *l, const struct conf_value *v, void *to)
{
	if (*v->text == '\0' || strlen(v->text) >= SVIP_NAME_MAX || strpbrk(v->text, " \t") != NULL)
		return "is not a valid Redis user name";
	strcpy(to, v->text);
	return NULL;
}
