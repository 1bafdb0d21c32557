/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Builds and parses an export. Must touch no file but stdin and stdout, and never quote a file's
 * content in a message.
 */
#include "export_format.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "generate_in.h"
#include "svipctl/field.h"
#include "util/charset.h"
#include "util/text.h"

#define VERSION_FIELD "svipd-export"
#define INPUT "standard input"
#define EXPORT_AGAIN "give this command the unchanged output of svipctl config export"

enum { BASE64 = sodium_base64_VARIANT_ORIGINAL };

void
export_format_refuse(const char *about, const char *why)
{
	generate_fail(about, text_of("%s; nothing was changed", why));
}

static char *
allocate(size_t size)
{
	char *memory = calloc(1, size);

	if (memory == NULL)
		generate_fail("memory", strerror(errno));
	return memory;
}

static void __attribute__((noreturn)) refuse_path(const char *path)
{
	generate_fail(path, "can't be exported, because its path is not UTF-8: rename it");
}

json_t *
export_format_create(const char *directory)
{
	json_t *export = json_pack(
	    "{s:i, s:s, s:{}}", VERSION_FIELD, EXPORT_VERSION, "directory", directory, "files");

	if (export == NULL)
		refuse_path(directory);
	return export;
}

void
export_format_add_file(json_t *export, const char *path, const char *content, size_t size)
{
	size_t room = sodium_base64_encoded_len(size, BASE64);
	char *text = allocate(room);

	sodium_bin2base64(text, room, (const unsigned char *)content, size, BASE64);
	if (json_object_set_new(json_object_get(export, "files"), path, json_string(text)) == -1)
		refuse_path(path);
	sodium_memzero(text, room);
	free(text);
}

/* Returns the checksum that the files should have (text_of()). */
static const char *
compute_checksum(const json_t *export)
{
	char *text = json_dumps(json_object_get(export, "files"), JSON_COMPACT | JSON_SORT_KEYS);
	unsigned char hash[crypto_generichash_BYTES];
	char hex[2 * sizeof(hash) + 1];

	if (text == NULL || sodium_init() == -1)
		generate_fail("the checksum", "can't be computed");
	crypto_generichash(hash, sizeof(hash), (const unsigned char *)text, strlen(text), NULL, 0);
	sodium_memzero(text, strlen(text));
	free(text);
	return text_of("%s", sodium_bin2hex(hex, sizeof(hex), hash, sizeof(hash)));
}

void
export_format_write(json_t *export)
{
	if (json_object_set_new(export, "checksum", json_string(compute_checksum(export))) == -1 ||
	    json_dumpf(export, stdout, JSON_INDENT(1)) == -1)
		generate_fail("standard output", strerror(errno));
	putchar('\n');
}

/* Returns the input with a NUL after it, and without a byte-order mark. */
static char *
read_input(void)
{
	char *text = allocate(EXPORT_SIZE_MAX + 1);
	size_t size = fread(text, 1, EXPORT_SIZE_MAX + 1, stdin);

	if (ferror(stdin) != 0)
		export_format_refuse(INPUT, text_of("%s: " EXPORT_AGAIN, strerror(errno)));
	if (size == 0)
		export_format_refuse(
		    INPUT, "is empty: check that svipctl config export has succeeded");
	if (size > EXPORT_SIZE_MAX)
		export_format_refuse(INPUT,
		    text_of("is too large for an export, which has at most %d bytes: " EXPORT_AGAIN,
		        EXPORT_SIZE_MAX));
	if (strlen(text) != size)
		export_format_refuse(
		    INPUT, "is not an export, but binary data or UTF-16: " EXPORT_AGAIN);
	charset_text(text, size);
	return text;
}

json_t *
export_format_read(void)
{
	char *text = read_input();
	json_error_t error;
	json_t *export = json_loads(text, JSON_REJECT_DUPLICATES, &error);
	const json_t *version = json_object_get(export, VERSION_FIELD);

	sodium_memzero(text, strlen(text));
	free(text);
	if (export == NULL && json_error_code(&error) == json_error_premature_end_of_input)
		export_format_refuse(INPUT, "is cut short: export and copy it again");
	if (!json_is_integer(version))
		export_format_refuse(INPUT, "is not an export: " EXPORT_AGAIN);
	if (json_integer_value(version) != EXPORT_VERSION)
		export_format_refuse(INPUT,
		    text_of(
		        "is an export of version %" JSON_INTEGER_FORMAT
		        ", but this svipctl reads version %d: install the same svipd on both hosts",
		        json_integer_value(version), EXPORT_VERSION));
	if (export_format_get_directory(export) == NULL ||
	    !json_is_object(json_object_get(export, "files")))
		export_format_refuse(INPUT, "lacks the directory or the files: " EXPORT_AGAIN);
	if (!field_is(export, "checksum", compute_checksum(export)))
		export_format_refuse(
		    INPUT, "is damaged, because its checksum is wrong: " EXPORT_AGAIN);
	return export;
}

const char *
export_format_get_directory(const json_t *export)
{
	return json_string_value(json_object_get(export, "directory"));
}

char *
export_format_take_file(json_t *export, const char *path, size_t max, size_t *size)
{
	json_t *files = json_object_get(export, "files");
	const json_t *text = json_object_get(files, path);
	char *content;

	if (text == NULL)
		return NULL;
	content = allocate(max + 1);
	if (!json_is_string(text) ||
	    sodium_base642bin((unsigned char *)content, max, json_string_value(text),
	        json_string_length(text), NULL, size, NULL, BASE64) != 0 ||
	    *size == 0)
		export_format_refuse(path, "is damaged or too large in the export: " EXPORT_AGAIN);
	json_object_del(files, path);
	return content;
}

const char *
export_format_find_file_left(const json_t *export)
{
	return json_object_iter_key(json_object_iter(json_object_get(export, "files")));
}
