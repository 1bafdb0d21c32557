/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The check of a sentinel.conf. Its verdict is printable, and has no word of the file: svipctl's
 * own sentences have no '$' and no '~'. The first byte selects the server.
 */
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "fuzz.h"
#include "svipctl/sentinel_conf.h"

#define ID "0123456789012345678901234567890123456789"

int
LLVMFuzzerTestOneInput(const uint8_t *in, size_t len)
{
	static const char *const versions[] = { "7.0.15", "8.8.0", "9.1.0", "" };
	struct sentinel_conf_server server = { .id = ID };
	const char *text, *next;
	char path[64];
	FILE *file;

	if (len < 1)
		return 0;
	file = fdopen(memfd_create("sentinel.conf", MFD_CLOEXEC), "w");
	MUST(file != NULL);
	fputs("sentinel myid " ID "\n", file);
	/* Without slashes and escaped slashes, an include cannot lead to a file of this host. */
	for (size_t i = 1; i < len; i++)
		fputc(in[i] == '/' || (in[i] == '2' && in[i - 1] == 'x') ? '3' : in[i], file);
	MUST(fflush(file) == 0);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fileno(file));
	server.path = path;
	server.version = versions[in[0] & 3];
	server.valkey = (in[0] & 4) != 0;
	text = sentinel_conf_check(&server, &next);
	MUST(text != NULL || next == NULL);
	for (; text != NULL && *text != '\0'; text++)
		MUST(*text >= ' ' && *text < '~' && *text != '$');
	fclose(file);
	return 0;
}
