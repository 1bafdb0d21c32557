/* SPDX-License-Identifier: BSD-2-Clause */
/* Configurations, keys, passwords and scripts as people and their programs save them: the same as
 * clean ones, or named. */
#include "conf/conf_in.h"
#include "conf_temp.h"
#include "leave_out.h"
#include "source_tree.h"

/* ---- the sample, saved in other ways ---- */

/* The sample configuration with every key in use; to be freed. */
static char *
sample(void)
{
	char *text = source_read("etc/svipd.conf"), *out = text, *in;

	*strstr(text, "#include = ") = ' ';
	*strstr(text, " include = ") = '#';
	for (in = text; *in != '\0'; *out++ = *in++)
		in += *in == '#' && (in == text || in[-1] == '\n') && in[1] != ' ' &&
		      strncmp(in, "#include", 8) != 0;
	*out = '\0';
	return text;
}

/* Each `from` becomes `to`, and each second one `second`. Only outside of quotes unless it is a
 * quote; never in comments. */
static char *
saved(const char *text, const char *from, const char *to, const char *second)
{
	char *all = calloc(8, strlen(text) + 1), *out = all;
	bool quoted = false, comment = false;

	for (; *text != '\0'; text++) {
		bool quote = *text == '"' && !comment;

		quoted = quoted != quote;
		comment = *text != '\n' && (comment || (*text == '#' && !quoted));
		if (strncmp(text, from, strlen(from)) != 0 || (comment && *from != '\n') ||
		    (quoted && !quote)) {
			*out++ = *text;
			continue;
		}
		out = stpcpy(out, quote && !quoted ? second : to);
		text += strlen(from) - 1;
	}
	return all;
}

static void
the_sample_is_read_as_people_save_it(void **state)
{
	static const struct {
		const char *what, *before, *from, *to, *second;
	} cases[] = {
		{ "a byte-order mark", "\xef\xbb\xbf", "\n", "\n", "" },
		{ "Windows", "\xef\xbb\xbf", "\n", "\r\n", "" },
		{ "CR alone", "", "\n", "\r", "" },
		{ "CR CR LF", "", "\n", "\r\r\n", "" },
		{ "no-break spaces", "", " ", "\xc2\xa0", "" },
		{ "tabs as other spaces", "", "\t", "\xe2\x80\x83\xe3\x80\x80", "" },
		{ "English quotes", "", "\"", "\xe2\x80\x9c", "\xe2\x80\x9d" },
		{ "German quotes", "", "\"", "\xe2\x80\x9e", "\xe2\x80\x9c" },
		{ "French quotes", "", "\"", "\xc2\xab", "\xc2\xbb" },
		{ "single quotes", "", "\"", "\xe2\x80\x98", "\xe2\x80\x99" },
		{ "one curly quote of two", "", "\"", "\xe2\x80\x9c", "\"" },
		{ "quotes of Windows-1252", "", "\"", "\x93", "\x94" },
		{ "hyphens", "", "-", "\xe2\x80\x90", "" },
		{ "dashes", "", "-", "\xe2\x80\x93", "" },
		{ "dashes of Windows-1252", "", "-", "\x96", "" },
		{ "invisible characters", "\xe2\x80\x8b", "-", "-\xc2\xad\xe2\x81\xa0", "" },
		{ "a capital at the line's start", "", "\nl", "\nL", "" },
		{ "a capital at the block's start", "", "\nvip", "\nVip", "" },
	};
	char *clean = sample();
	struct settings *want = load_on(clean, NULL), *s;

	if (want == NULL)
		fail_msg("%s", told());
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char *text = saved(clean, cases[i].from, cases[i].to, cases[i].second), *whole;

		print_message("# %s\n", cases[i].what);
		assert_true(asprintf(&whole, "%s%s", cases[i].before, text) > 0);
		s = load_on(whole, NULL);
		if (s == NULL)
			fail_msg("%s", told());
		assert_memory_equal(s->digest_all, want->digest_all, SVIP_DIGEST_LEN);
		assert_memory_equal(s->digest_safety, want->digest_safety, SVIP_DIGEST_LEN);
		settings_free(s);
		free(whole);
		free(text);
	}
	settings_free(want);
	free(clean);
}

static void
words_are_read_in_any_case(void **state)
{
	static const struct {
		const char *one, *other;
	} cases[] = {
		{ "observe = on", "observe = True" },
		{ "observe = on", "observe = YES" },
		{ "unicast = off", "Unicast = Off" },
		{ "unicast = off", "unicast = FALSE" },
		{ "multicast = off", "multicast = No" },
		{ "expedite-failover = off", "expedite-failover = No" },
		{ "fence = lifetime", "fence = Lifetime" },
		{ "log-level = debug", "log-level = DEBUG" },
		{ "lease = 1s", "lease = 1S" },
		{ "lease = 1500ms", "lease = \"1500 MS\"" },
		{ "lease = 1m", "lease = 1M" },
		{ "announce = redis1.example.com:1", "announce = \"Redis1.example.com.:1\"" },
	};
	char text[2][1024];

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct settings *a, *b;

		print_message("# %s\n", cases[i].other);
		snprintf(text[0], sizeof(text[0]), "%s%s\n", BASE_TEXT, cases[i].one);
		snprintf(text[1], sizeof(text[1]), "%s%s\n", BASE_TEXT, cases[i].other);
		a = load_ok(text[0]);
		b = load_ok(text[1]);
		assert_memory_equal(a->digest_all, b->digest_all, SVIP_DIGEST_LEN);
		assert_true(svip_host_same(&a->instance[0].announce, &b->instance[0].announce));
		settings_free(a);
		settings_free(b);
	}
}

/* ---- what is named ---- */

static const struct {
	const char *add, *want; /* the whole report but for its notes */
} named[] = {
	/* between plain quotes everything stands for itself */
	{ "redis-user = \"a\xc2\xa0\" redis-password-file = /KEY",
	    "svipd.conf:9: warning: redis-user: \"a<U+00A0>\" contains a Unicode character that only looks like "
	    "ASCII: retype it\n" },
	{ "group = \"a\xe2\x80\x90"
	  "b\"",
	    "svipd.conf:9: group: \"a<U+2010>b\" is not a name: letters, digits, '_', '.' and '-' "
	    "are allowed\n" },
	{ "arp {\nat = { \"0s\xe2\x80\x9d, \"1s\" }\n}",
	    "svipd.conf:10: a curly quote can't close a string opened with a straight quote (\"0s<U+201D>, "
	    "\")\n" },
	{ "user = \"a\xe2\x80\x9d\nlease = 1s",
	    "svipd.conf:9: a curly quote can't close a string opened with a straight quote (\"a<U+201D>\")\n" },
	{ "lease = 1s # old\rpoll = 1ms",
	    "svipd.conf:9: warning: the comment contains a carriage return: the rest of "
	    "this line is ignored\n" },
	{ "\xe2\x82\xac", "svipd.conf:9: unexpected '<U+20AC>'\n" },
	{ "vip b { interface = \"eth1\xc2\xa0\" address = 10.0.1.1 }",
	    "svipd.conf:9: warning: interface: \"eth1<U+00A0>\" contains a Unicode character that only looks "
	    "like ASCII: retype it\n" },
	/* one element of a list */
	{ "vip b { interface = eth0 address = {\n10.0.1.1,\n10.0.1.2,\n10.0.1.300,\n10.0.1.4 } }",
	    "svipd.conf:12: address: \"10.0.1.300\" is not an IP address, with or without "
	    "/PREFIX\n" },
	{ "vip b { interface = eth0 address = {\n10.0.1.1,\n10.0.1.2\n10.0.1.3,\n10.0.1.4 } }",
	    "svipd.conf:12: address: ',' is missing in the list that begins at line 9, before "
	    "\"10.0.1.3\"\n" },
	/* keepalived's */
	{ "! a comment", "svipd.conf:9: unexpected '!': a comment begins with '#'\n" },
	{ "vip b {\ninterface eth0\naddress = 10.0.1.1\n}",
	    "svipd.conf:10: interface: neither '=' nor '{' follows: write  interface = "
	    "\"eth0\"\n" },
	{ "vip b {\ninterface = eth0\nvirtual_ipaddress {\n10.0.0.50/24 dev eth0\n}\n}",
	    "svipd.conf:11: virtual_ipaddress: is a keepalived keyword; svipd uses \"address\"\n" },
	{ "state MASTER",
	    "svipd.conf:9: state: is a keepalived keyword with no equivalent in svipd: remove it\n" },
	{ "vrrp_instance VI_1 {\nstate MASTER\n}",
	    "svipd.conf:9: vrrp_instance: is a keepalived keyword; svipd uses \"vip\"\n" },
	{ "notify_master = /x",
	    "svipd.conf:9: notify_master: is a keepalived keyword; svipd uses \"notify-master\"\n" },
};

static void
what_is_not_read_is_named_in_a_line(void **state)
{
	char text[1024], *notes;

	for (size_t i = 0; i < sizeof(named) / sizeof(named[0]); i++) {
		char all[4096] = "", *rest, *line;

		snprintf(text, sizeof(text), "%s%s\n", BASE_TEXT, named[i].add);
		settings_free(load(text));
		rest = notes = strdup(told());
		while ((line = strsep(&rest, "\n")) != NULL) {
			if (*line != '\0' && strstr(line, "own user") == NULL)
				strcat(strcat(all, line), "\n");
		}
		free(notes);
		assert_string_equal(all, named[i].want);
	}
}

/* ---- other files ---- */

static void
keys_and_passwords_may_have_a_byte_order_mark(void **state)
{
	static const char text[] = BASE_TEXT "sentinel-password-file = /DIR/pass\n";
	static const char utf16[] = "\xff\xfes\0\r\0\n";
	static const char *const passwords[] = { "\xef\xbb\xbfs3cret\r\n", "s3cret\r",
		"\xef\xbb\xbfs3cret" };
	struct settings *s;

	for (size_t i = 0; i < sizeof(passwords) / sizeof(passwords[0]); i++) {
		temp_write("key", "\xef\xbb\xbf" KEY_1 "\r" KEY_2, 3 + 2 * 64 + 1, 0600);
		temp_write("pass", passwords[i], strlen(passwords[i]), 0600);
		s = load_ok(text);
		assert_string_equal(s->sentinel_auth.password, "s3cret");
		assert_int_equal(s->keys.n, 2);
		settings_free(s);
	}
	temp_write("key", KEY_1, 64, 0600);
	temp_write("pass", utf16, sizeof(utf16), 0600);
	assert_null(load(text));
	assert_told("svipd.conf:9: sentinel-password-file: \"/");
	assert_told("is UTF-16 and has to be UTF-8:  iconv -f UTF-16 -t UTF-8 '/");
	assert_null(load("\xff\xfe"));
	temp_write("utf16", utf16, sizeof(utf16), 0600);
	assert_null(conf_load(temp_path("utf16"), NULL, &report));
	assert_int_equal(report.n, 1);
	assert_told("iconv -f UTF-16 -t UTF-8 '/");
}

static void
scripts_that_the_kernel_would_not_run_are_warned_of(void **state)
{
	static const struct {
		const char *script, *want; /* NULL: nothing */
	} cases[] = {
		{ "#!/bin/sh\n", NULL },
		{ "#! /bin/sh -e\n", NULL },
		{ "#!/usr/bin/env sh\n", NULL },
		{ "#!/usr/bin/env -S sh -e\n", NULL },
		{ "#!/usr/bin/env  sh\n", NULL },
		{ "#!/usr/bin/env -i A=b nothing\n", NULL },
		{ "\177ELF", NULL },
		{ "#!/bin/sh\r\necho\r\n", "it has Windows line endings (CR LF" },
		{ "#!/bin/sh\necho\r\n", "it has Windows line endings (CR LF" },
		{ "echo\n", "it begins otherwise, not with \"#!\"" },
		{ "", "it begins otherwise, not with \"#!\"" },
		{ "\xef\xbb\xbf#!/bin/sh\n", "it begins with a byte-order mark, not with" },
		{ "#!\n", "its interpreter \"\" does not exist" },
		{ "#!/usr/bin/nothing -e\n",
		    "its interpreter \"/usr/bin/nothing\" does not exist" },
		{ "#!/usr/bin/env nothing\n", "its interpreter \"nothing\" does not exist" },
	};

	if (geteuid() != 0) /* only root's files are trusted here */
		LEAVE_OUT_FOR_PRIVILEGE("root");
	assert_int_equal(mkdir(temp_path("bin"), 0755), 0);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		temp_write("bin/run", cases[i].script, strlen(cases[i].script), 0755);
		settings_free(load_ok(BASE_TEXT "\nnotify = \"/DIR/bin/run master\"\n"));
		if (cases[i].want == NULL && strstr(told(), "can't be run") != NULL)
			fail_msg("%s", told());
		if (cases[i].want != NULL) {
			assert_told("svipd.conf:10: warning: notify: \"/");
			assert_told(cases[i].want);
		}
	}
	temp_write("bin/run", "#!/bin/sh\n", 10, 0700);
	settings_free(load_ok(BASE_TEXT "notify = /DIR/bin/run\n"));
	assert_told("only by root; if all local users may read and run it: chmod 0755");
	settings_free(load_ok(BASE_TEXT "notify = /DIR/bin/run script-user = root\n"));
	assert_null(strstr(told(), "only by root"));
}

/* ---- what is written reads back ---- */

static uint64_t rng;

static unsigned
dice(unsigned sides)
{
	rng ^= rng << 13;
	rng ^= rng >> 7;
	rng ^= rng << 17;
	return (unsigned)(rng >> 33) % sides;
}

/* A text that may stand between these quotes. */
static void
any_text(char quote, char *out)
{
	static const char *const pieces[] = { "a", "/", " ", "\"", "'", "#", "//", "{", "}", "=",
		",", " = ", "\xc2\xa0", "\xe2\x80\x9c", "\xe2\x80\x90", "\xc3\xa9", "\xff", "!" };

	for (unsigned n = 1 + dice(8); n > 0; n--) {
		const char *piece = pieces[dice(sizeof(pieces) / sizeof(pieces[0]))];

		if (*piece != quote)
			out = stpcpy(out, piece);
	}
	*out = '\0';
}

static char *
written(const struct settings *s, enum conf_part part)
{
	char *text = NULL;
	size_t size;
	FILE *f = open_memstream(&text, &size);

	assert_non_null(f);
	conf_write(s, part, f);
	assert_int_equal(fclose(f), 0);
	return text;
}

static void
nothing(void *ctx, const struct conf_difference *d)
{
	fail_msg("%s: %s | %s", d->key, d->here, d->there);
}

static void
whatever_is_written_reads_back_the_same(void **state)
{
	const char *seed = getenv("SEED");

	rng = seed != NULL ? strtoull(seed, NULL, 0) : 20240607;
	print_message("# SEED=%llu\n", (unsigned long long)rng);
	for (int i = 0; i < 500; i++) {
		char quote = dice(2) == 0 ? '"' : '\'', value[3][64], text[2048], *first, *second;
		struct settings *s, *again;

		for (int k = 0; k < 3; k++)
			any_text(quote, value[k]);
		snprintf(text, sizeof(text),
		    "%snotify = %c/%s%c\ntls { ca-file = %c/%s%c }\nvip b { interface = a address "
		    "= 10.0.1.1 notify-fault = %c/%s%c }\n",
		    BASE_TEXT, quote, value[0], quote, quote, value[1], quote, quote, value[2],
		    quote);
		s = load_on(text, NULL);
		if (s == NULL)
			fail_msg("%s%s", text, told());
		first = written(s, CONF_OWN);
		again = load_on(first, NULL);
		if (again == NULL)
			fail_msg("%s%s", first, told());
		second = written(again, CONF_OWN);
		assert_string_equal(first, second);
		assert_string_equal(s->instance[0].scripts.any,
		    again->instance[1].scripts.any[0] != '\0' ? again->instance[0].scripts.any
		                                              : "");
		assert_true(s->digest_effective == again->digest_effective);
		free(first);
		free(second);
		first = written(s, CONF_SHARED);
		second = written(again, CONF_SHARED);
		assert_true(conf_compare(first, second, nothing, NULL));
		free(first);
		free(second);
		settings_free(s);
		settings_free(again);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_sample_is_read_as_people_save_it),
		cmocka_unit_test(words_are_read_in_any_case),
		cmocka_unit_test(what_is_not_read_is_named_in_a_line),
		cmocka_unit_test(keys_and_passwords_may_have_a_byte_order_mark),
		cmocka_unit_test(scripts_that_the_kernel_would_not_run_are_warned_of),
		cmocka_unit_test(whatever_is_written_reads_back_the_same),
	};

	return cmocka_run_group_tests(tests, temp_make, temp_remove);
}
