/* SPDX-License-Identifier: BSD-2-Clause */
/* Finds, expands and removes the marks in advice. Must accept any text, however it was cut. */
#include "markup.h"

#include <string.h>
#include <svip/settings.h>

#include "text.h"

static const char server_mark[] = "‹redis›";

static enum markup_server server;
static enum markup_evidence known_by;

static bool
begins(const char *text, const char *mark)
{
	return text[0] == mark[0] && strncmp(text, mark, strlen(mark)) == 0;
}

bool
markup_is_mark(const char *text)
{
	return begins(text, MARKUP_BEGIN) || begins(text, MARKUP_END);
}

bool
markup_is_server(const char *text)
{
	return begins(text, server_mark);
}

size_t
markup_command_length(const char *text)
{
	const char *end = begins(text, MARKUP_BEGIN) ? strstr(text, MARKUP_END) : NULL;

	return end != NULL ? (size_t)(end - text) + MARKUP_LENGTH : 0;
}

static bool
are_commands_exact(const char *text)
{
	for (const char *p = text; (p = strstr(p, MARKUP_BEGIN)) != NULL; p++) {
		size_t len = markup_command_length(p);

		if (len == 0 || memchr(p, '?', len) != NULL)
			return false;
	}
	return true;
}

/* Replaces all but printable ASCII and marks with '?'. */
static void
markup_clean(char *text)
{
	for (char *p = text; *p != '\0'; p++) {
		if (markup_is_mark(p))
			p += MARKUP_LENGTH - 1;
		else if (markup_is_server(p))
			p += strlen(server_mark) - 1;
		else if (*p < ' ' || *p > '~')
			*p = '?';
	}
}

void
markup_fit(char *out, size_t size, const char *marked)
{
	char text[TEXT_MAX];
	const char *rest = text, *prose = "", *command;

	text_fit(text, sizeof(text), marked);
	markup_clean(text);
	/* A text that has just enough room may have been cut by text_of(). */
	if (strstr(text, MARKUP_BEGIN) == NULL ||
	    (strlen(text) < size - 1 && are_commands_exact(text))) {
		text_fit(out, size, text);
		return;
	}
	while ((command = strstr(rest, MARKUP_BEGIN)) != NULL) {
		prose = text_of("%s%.*s(command omitted)", prose, (int)(command - rest), rest);
		rest = command + (markup_command_length(command) ?: strlen(command));
	}
	text_fit(out, size,
	    text_of("%s%s. A name or path is too long, or cannot be printed exactly", prose, rest));
}

const char *
markup_plain(const char *marked)
{
	const char *name = server == MARKUP_VALKEY ? "valkey" : "redis";
	char text[TEXT_MAX], *to = text;

	/* Work in place: what replaces a mark is shorter than the mark. */
	markup_fit(text, sizeof(text), marked);
	for (const char *p = text; *p != '\0';) {
		if (markup_is_mark(p)) {
			p += MARKUP_LENGTH;
		} else if (markup_is_server(p)) {
			to = mempcpy(to, name, strlen(name));
			p += strlen(server_mark);
		} else {
			*to++ = *p++;
		}
	}
	return text_of("%.*s", (int)(to - text), text);
}

const char *
markup_escape(const char *foreign)
{
	char text[TEXT_MAX];

	return text_of("%s", svip_clean(foreign, strlen(foreign), text, sizeof(text)));
}

void
markup_set_server(enum markup_server which, enum markup_evidence evidence)
{
	if (which == MARKUP_UNKNOWN || evidence < known_by)
		return;
	server = which;
	known_by = evidence;
}

enum markup_server
markup_get_server(void)
{
	return server;
}

const char *
markup_cli_env(const struct settings *set, const struct set_auth *auth)
{
	bool exported = set->redis_auth.password[0] != '\0';

	if (auth->user[0] != '\0' || auth->password[0] != '\0')
		return "";
	for (int i = 0; i < set->n_instances && !exported; i++)
		exported = set->instance[i].redis_auth.password[0] != '\0';
	return exported ? MARKUP_NO_AUTH : "";
}

static const char *
format_option(const char *name, const char *value)
{
	return value == NULL || value[0] == '\0' ? "" : text_of(" %s %s", name, text_shell(value));
}

/* From Redis 8.12 on, the client verifies the name after --sni, or else the host. */
const char *
markup_cli_tls(const char *ca_file, const char *cert_file, const char *key_file, const char *name)
{
	return text_of(" --tls%s%s%s%s", format_option("--cacert", ca_file),
	    format_option("--cert", cert_file), format_option("--key", key_file),
	    format_option("--sni", name));
}

const char *
markup_cli(const struct settings *set, const struct set_auth *auth, const char *host, uint16_t port)
{
	const char *tls = auth->tls == NULL ? ""
	                                    : markup_cli_tls(set->tls.ca_file, set->tls.cert_file,
	                                          set->tls.key_file, set->tls.server_name);

	return text_of("%s‹redis›-cli -h %s -p %u%s%s%s", markup_cli_env(set, auth),
	    text_shell(host), port, tls,
	    auth->user[0] != '\0' ? text_of(" --user %s", text_shell(auth->user)) : "",
	    auth->user[0] != '\0' || auth->password[0] != '\0' ? " --askpass" : "");
}

const char *
markup_timeout(const struct set_auth *auth)
{
	/* --askpass needs the terminal, and the operator needs time to type. */
	if (auth->user[0] != '\0' || auth->password[0] != '\0')
		return "timeout --foreground 20 ";
	return "timeout 5 ";
}

const char *
markup_handover(const char *name, const char *more)
{
	const char *word = text_shell(name), *gap = more[0] != '\0' ? " " : "";

	if (name[0] != '-')
		return text_of("«svipctl handover %s%s%s»", word, gap, more);
	if (more[0] == '-')
		return text_of("«svipctl handover %s -- %s»", more, word);
	return text_of("«svipctl handover -- %s%s%s»", word, gap, more);
}
