/* SPDX-License-Identifier: BSD-2-Clause */
/* A conversation that was recorded between two nodes with the channel of release 0.1.0: what they
 * said is read, and said again, to the byte. */
#include "channel_fixture.h"

#include <errno.h>
#include <stdlib.h>

#include "control/channel_io.h"

enum { PATIENCE_MS = 30000 };

/* From 127.0.34.1 to 127.0.34.2, with the key of fixture_settings(). */
static const struct channel_io_said said = {
	.challenge = {
	0x53, 0x56, 0x43, 0x48, 0x01, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00,
	0x00, 0x07, 0xad, 0x22, 0x39, 0xfd, 0xa7, 0xcb, 0xd2, 0xd3, 0x5d, 0x90, 0x52, 0x6b,
	0x7c, 0x85, 0x09, 0x26, 0x67, 0xb1, 0xcd, 0x02, 0xb9, 0xbe, 0xea, 0x88, 0x16, 0x39,
	0x95, 0xca, 0x83, 0x19, 0xc7, 0x3a,
	},
	.opening = {
	0x53, 0x56, 0x43, 0x48, 0x01, 0x83, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00,
	0x00, 0x00, 0x00, 0x00, 0xff, 0xff, 0x7f, 0x00, 0x22, 0x01, 0xa7, 0x79, 0x9a, 0x95,
	0xc8, 0x02, 0xb3, 0xd5, 0x9c, 0x6e, 0x7b, 0xe3, 0xb5, 0x98, 0xec, 0xb2, 0xa8, 0xff,
	0x3e, 0x7c, 0xd0, 0xa9, 0x4e, 0x8c, 0x92, 0x30, 0xdc, 0xc3, 0x21, 0x22, 0x66, 0x13,
	},
	.called = { [10] = 0xff, 0xff, 127, 0, 34, 2 },
};

static const uint8_t question[] = {
	0x9b,
	0xcd,
	0x4f,
	0xb4,
	0x63,
	0x39,
	0xcb,
	0x12,
	0x85,
	0xbe,
	0x45,
	0x48,
	0x74,
	0x01,
	0xfd,
	0x3c,
	0xe3,
	0x79,
	0x57,
	0xae,
	0xc1,
	0x79,
	0xf4,
	0xf3,
	0x67,
	0x2b,
	0xec,
	0xd2,
	0x1b,
	0x77,
	0x71,
	0x2d,
	0xdd,
	0x83,
	0xbd,
	0x04,
	0xc2,
	0x25,
	0xdf,
	0xb0,
	0xbf,
	0xaf,
	0x36,
	0xbb,
	0x07,
	0x7b,
	0xd1,
	0xf8,
	0x0e,
	0x44,
};

static const uint8_t answer[] = {
	0x12,
	0xce,
	0x22,
	0x25,
	0xe2,
	0x8f,
	0xb5,
	0xd4,
	0x12,
	0x05,
	0xfb,
	0x55,
	0x89,
	0x95,
	0x88,
	0x9f,
	0x7a,
	0xd6,
	0x65,
	0x95,
	0xd9,
	0x7b,
	0x35,
	0xbf,
	0x20,
	0xf2,
	0x5f,
	0x61,
	0xa0,
	0xd5,
	0x67,
	0x9b,
	0x38,
	0x79,
	0x3e,
	0x11,
	0xcc,
	0xbc,
	0xc7,
	0x6e,
	0x88,
	0xb3,
	0x3e,
	0xb6,
	0x03,
	0x7e,
	0xfd,
	0x67,
	0xa7,
	0x7c,
	0xc7,
	0xd4,
	0xd1,
	0xe5,
	0xd7,
};

static const struct one {
	enum channel_io_end end;
	struct channel_head head;
	const char *body;
	const uint8_t *bytes;
	size_t len;
} all[] = {
	{ TALK_CALLER, { CHANNEL_ASK, 1, 6 }, "status", question, sizeof(question) },
	{ CHANNEL_IO_CALLED, { CHANNEL_ANSWER, 1, 11 }, "{\"ok\":true}", answer, sizeof(answer) },
};

static struct channel_io talk;
static int other;

static int
begin(void **state)
{
	int pair[2];

	fixture_settings(2, 0, 34);
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair), 0);
	talk = (struct channel_io){ .fd = pair[0], .said = said };
	other = pair[1];
	channel_io_limit(&talk, PATIENCE_MS);
	assert_true(channel_io_keys(&talk, 0, said.opening[5]));
	return 0;
}

static int
end(void **state)
{
	close(talk.fd);
	close(other);
	crypto_fini();
	return 0;
}

static void
what_was_said_is_read(void **state)
{
	for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
		const struct one *one = &all[i];
		uint8_t bytes[CHANNEL_IO_HEAD_LEN], *body;
		struct channel_head head;
		const char *why;

		assert_int_equal(write(other, one->bytes, one->len), one->len);
		assert_true(channel_io_read(&talk, bytes, sizeof(bytes)));
		assert_true(crypto_decrypt(talk.key[one->end], 0, bytes, CHANNEL_HEAD_LEN));
		assert_true(channel_get_head(bytes, &head, &why));
		assert_int_equal(head.kind, one->head.kind);
		assert_int_equal(head.id, one->head.id);
		assert_int_equal(head.length, one->head.length);
		body = channel_io_hear(&talk, one->end, head.length);
		assert_non_null(body);
		assert_string_equal((char *)body, one->body);
		free(body);
	}
}

static void
the_same_is_said_in_the_same_bytes(void **state)
{
	uint8_t bytes[256];

	for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
		assert_true(channel_io_say(&talk, all[i].end, &all[i].head, all[i].body));
		assert_int_equal(read(other, bytes, sizeof(bytes)), all[i].len);
		assert_memory_equal(bytes, all[i].bytes, all[i].len);
	}
}

static void
another_body_than_was_sent_is_refused(void **state)
{
	uint8_t bytes[sizeof(answer)];

	for (size_t i = CHANNEL_IO_HEAD_LEN; i < sizeof(answer); i++) {
		memcpy(bytes, answer, sizeof(answer));
		bytes[i] ^= 1;
		assert_int_equal(
		    write(other, bytes + CHANNEL_IO_HEAD_LEN, sizeof(answer) - CHANNEL_IO_HEAD_LEN),
		    sizeof(answer) - CHANNEL_IO_HEAD_LEN);
		assert_null(channel_io_hear(&talk, CHANNEL_IO_CALLED, 11));
		assert_int_equal(talk.error, EBADMSG);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(what_was_said_is_read, begin, end),
		cmocka_unit_test_setup_teardown(the_same_is_said_in_the_same_bytes, begin, end),
		cmocka_unit_test_setup_teardown(another_body_than_was_sent_is_refused, begin, end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
