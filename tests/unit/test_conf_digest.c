/* SPDX-License-Identifier: BSD-2-Clause */
/* Canonical form and digests; keys, sample and manual page agree. */
#include <sodium.h>

#include "conf/change.h"
#include "conf/conf_in.h"
#include "conf_temp.h"
#include "os/crypto.h"
#include "source_tree.h"

static char *
canonical(const struct settings *s)
{
	char *text = NULL;
	size_t size;
	FILE *f = open_memstream(&text, &size);

	assert_non_null(f);
	conf_write(s, CONF_OWN, f);
	assert_int_equal(fclose(f), 0);
	return text;
}

/* Loads two texts and says by letters in which digests they differ: "", "a" (all), "sa" (safety,
 * too). */
static const char *
difference(const char *a, const char *b)
{
	struct settings *x = load_ok(a), *y = load_ok(b);
	bool safety = memcmp(x->digest_safety, y->digest_safety, SVIP_DIGEST_LEN) != 0;
	bool all = x->digest_effective != y->digest_effective;

	settings_free(x);
	settings_free(y);
	return safety ? (all ? "sa" : "s") : (all ? "a" : "");
}

static void
digests_do_not_depend_on_how_it_is_written(void **state)
{
	static const char other[] =
	    "vip b { address = { \"2001:DB8:0::1\", 10.0.1.1/32 } /* x */ interface = 'eth0' }\n"
	    "// order, spacing, comments, spelling\n"
	    "nodes = { 10.0.0.13, 10.0.0.11, 10.0.0.12, }   lease=1000ms\tclock-drift = 1.0%\n"
	    "key-file = \"/KEY\" unicast = yes observe = false port = 8386 multicast = "
	    "239.192.83.86\n"
	    "sentinels = { 10.0.0.13:26379, 10.0.0.11, 10.0.0.12:26379 } cluster = cache\n"
	    "vip mymaster { redis = 6379 interface = eth0 address = 10.0.0.50 }\n";
	static const char one[] = BASE_TEXT
	    "lease = 1s\nvip \"b\" { interface = eth0 address = { 10.0.1.1, 2001:db8::1/128 } }\n";

	assert_string_equal(difference(one, other), "");
}

static void
ports_are_neither_compared_nor_stored(void **state)
{
	static const char plain[] = BASE_TEXT "vip b { interface = eth0 address = 10.0.1.1 }\n";
	static const char open[] = BASE_TEXT
	    "vip b { interface = eth0 address = 10.0.1.1 ports = { 8080, \"22\", 8080 } }\n"
	    "vip c { interface = eth0 address = 10.0.1.2 ports = ALL }\n";
	static const char all[] =
	    BASE_TEXT "vip b { interface = eth0 address = 10.0.1.1 ports = { 22, all } }\n";
	struct settings *s = load_ok(open);
	const struct svip_ports *ports = &s->instance[1].ports;
	char *text = canonical(s);

	assert_true(s->instance[0].ports.n == 0 && !s->instance[0].ports.all);
	assert_true(!ports->all && ports->n == 2 && ports->port[0] == 22 && ports->port[1] == 8080);
	assert_true(s->instance[2].ports.all);
	assert_null(strstr(text, "ports"));
	assert_string_equal(difference(plain, all), "");
	free(text);
	settings_free(s);
}

/* After a restart, a change of addresses that waits for the peers resumes from a stored file. */
static void
ports_stay_open_while_a_change_of_addresses_waits(void **state)
{
	struct settings *stored =
	    load_ok(BASE_TEXT "vip b { interface = eth0 address = 10.0.1.1 }\n");
	struct settings *file =
	    load_ok(BASE_TEXT "vip b { interface = eth0 address = 10.0.1.2 ports = 22 }\n");
	struct settings *active = change_keep(file, stored, true);

	assert_true(change_same_addresses_all(active, stored));
	assert_true(svip_ports_has(&active->instance[1].ports, 22));
	settings_free(stored);
	settings_free(file);
	settings_free(active);
}

static void
digests_show_what_differs(void **state)
{
	static const struct {
		const char *add, *want;
	} cases[] = {
		{ "lease = 1s poll = 200ms", "sa" },
		{ "guard = 2300ms", "sa" },
		{ "fence = lifetime", "sa" },
		{ "clock-drift = 2%", "sa" },
		{ "vip b { interface = eth0 address = 10.0.0.51 }", "sa" },
		{ "poll = 300ms", "a" },
		{ "heartbeat = 1s", "a" },
		{ "multicast = off", "a" },
		{ "multicast = 239.0.0.1", "a" },
		{ "unicast = off", "a" },
		{ "port = 1", "a" },
		{ "ttl-min = 1", "a" },
		{ "observe = on", "a" },
		{ "on-quorum-loss = hold", "a" },
		/* a file without the key has this digest, too */
		{ "on-quorum-loss = release", "" },
		{ "on-conflict = yield-and-fault", "a" },
		{ "on-conflict = defend", "" },
		{ "reset-connections = off", "a" },
		{ "reset-connections = on", "" },
		{ "arp { at = { 0s } }", "a" },
		{ "arp { refresh = 1m }", "" },
		{ "arp { refresh = 2m }", "a" },
		{ "redis = 7000", "a" },
		{ "redis = 127.0.0.1:6379", "a" },
		{ "notify-timeout = 1s", "a" },
		{ "log-level = debug", "a" },
		{ "sentinel-password-file = /DIR/pass", "a" },
		/* another on each host */
		{ "announce = redis1:6379", "" },
		{ "metrics-listen = 127.0.0.1:9478", "" },
		{ "user = nobody", "" },
		{ "script-user = nobody", "" },
	};

	temp_write("pass", "secret", 6, 0600);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char text[1024];

		print_message("# %s\n", cases[i].add);
		snprintf(text, sizeof(text), "%s%s\n", BASE_TEXT, cases[i].add);
		assert_string_equal(difference(BASE_TEXT, text), cases[i].want);
	}
	assert_string_equal(
	    difference(BASE_TEXT "redis = 10.0.0.98:1", BASE_TEXT "redis = 10.0.0.99:1"), "");
}

static void
secrets_and_hosts_are_not_in_the_digests(void **state)
{
	struct settings *a = load_ok(BASE_TEXT), *b;

	temp_write("key", KEY_2, strlen(KEY_2), 0600);
	b = load_ok(BASE_TEXT);
	temp_write("key", KEY_1, strlen(KEY_1), 0600);
	assert_memory_equal(a->digest_all, b->digest_all, SVIP_DIGEST_LEN);
	settings_free(b);
	b = load_on(BASE_TEXT, NULL);
	assert_non_null(b);
	assert_memory_equal(a->digest_all, b->digest_all, SVIP_DIGEST_LEN);
	settings_free(b);
	settings_free(a);
}

static void
the_canonical_form_is_read_as_the_same(void **state)
{
	static const char text[] = BASE_TEXT
	    "lease = 1s clock-drift = 0.0512% multicast = 239.0.0.1:7 notify-timeout = 1s observe "
	    "= on metrics-listen = 10.0.0.11:9478\n"
	    "sentinel-user = w sentinel-password-file = /DIR/pass announce = nat ttl-min = 3\n"
	    "arp { at = { 0s, 1s } refresh = 0s }\n"
	    "vip a { interface = e1 address = { 2001:db8::1/64, 10.0.1.1/24 } redis = 10.0.0.99:3 "
	    "}\n"
	    "vip b { interface = e1 address = 10.0.1.2 redis = 127.0.0.1:4 announce = n:5 }\n";
	struct settings *s, *again;
	char *first, *second;

	temp_write("pass", "s3cret", 6, 0600);
	s = load_ok(text);
	first = canonical(s);
	assert_null(strstr(first, "s3cret"));
	again = load_ok(first);
	second = canonical(again);
	assert_string_equal(first, second);
	assert_true(s->digest_effective == again->digest_effective);
	assert_memory_equal(s->digest_safety, again->digest_safety, SVIP_DIGEST_LEN);
	assert_string_equal(again->sentinel_auth.password, "s3cret");
	free(first);
	free(second);
	settings_free(s);
	settings_free(again);
}

/* Each node may have its own. */
static void
certificates_are_shown_but_not_compared(void **state)
{
	static const char text[] = BASE_TEXT
	    "tls { ca-file = /a cert-file = /%s\nkey-file = /%s server-name = s with = redis }\n";
	char first[sizeof(text)], second[sizeof(text)], *shown;
	struct settings *a, *b, *plain = load_on(BASE_TEXT, NULL);

	snprintf(first, sizeof(first), text, "x", "x");
	snprintf(second, sizeof(second), text, "y", "y");
	a = load_on(first, NULL);
	b = load_on(second, NULL);
	assert_memory_equal(a->digest_all, b->digest_all, SVIP_DIGEST_LEN);
	assert_memory_not_equal(a->digest_all, plain->digest_all, SVIP_DIGEST_LEN);
	assert_memory_equal(a->digest_safety, plain->digest_safety, SVIP_DIGEST_LEN);
	shown = canonical(a);
	assert_non_null(
	    strstr(shown, "tls {\nca-file = \"/a\"\ncert-file = \"/x\"\nkey-file = \"/x\"\n"
	                  "server-name = \"s\"\nwith = \"redis\"\n}\n"));
	free(shown);
	settings_free(a);
	settings_free(b);
	settings_free(plain);
}

/* A change of these would make nodes of different versions call each other unsafe. */
static void
digests_and_ids_keep_their_values(void **state)
{
	static const uint8_t safety[SVIP_DIGEST_LEN] = { 0x46, 0x39, 0x07, 0x4a, 0xbb, 0x0b, 0x0a,
		0x4b, 0xf1, 0xd8, 0xb5, 0x14, 0x1a, 0x64, 0xe6, 0xf1 };
	struct settings *s = load_ok(BASE_TEXT);

	assert_memory_equal(s->digest_safety, safety, SVIP_DIGEST_LEN);
	/* printf mymaster | b2sum -l 64 */
	assert_true(s->instance[0].id == UINT64_C(0xb32e28b3dfa2b6e7));
	assert_true(s->cluster_id == crypto_id64("cache"));
	settings_free(s);
}

/* ---- sample and manual page ---- */

/* Removes the '#' before each line that is a setting; prose has a blank behind it. */
static void
uncomment(char *text)
{
	char *out = text;

	for (bool at_start = true; *text != '\0'; text++) {
		if (at_start && *text == '#' && text[1] != ' ' && text[1] != '\n')
			text++;
		at_start = *text == '\n';
		*out++ = *text;
	}
	*out = '\0';
}

static void
sample_configuration_is_valid(void **state)
{
	char *text = source_read("etc/svipd.conf");
	struct settings *s = load_on(text, NULL);

	if (s == NULL)
		fail_msg("%s", told());
	assert_string_equal(s->instance[0].name, "mymaster");
	assert_true(s->auto_failover);
	settings_free(s);
	uncomment(text);
	*strstr(text, "include = ") = '#';
	s = load_on(text, NULL);
	if (s == NULL)
		fail_msg("%s", told());
	settings_free(s);
	free(text);
}

static struct settings *
sample_with(const char *lines)
{
	char *text = source_read("etc/svipd.conf"), *all;
	struct settings *s;

	assert_true(asprintf(&all, "%s%s\n", text, lines) > 0);
	s = load_on(all, NULL);
	assert_non_null(s);
	free(all);
	free(text);
	return s;
}

static void
auto_failover_is_on_by_default_and_changes_two_other_defaults(void **state)
{
	struct settings *none = sample_with(""), *off = sample_with("auto-failover = off"),
	                *own = sample_with("handover-on-stop = off expedite-failover = off");

	assert_true(none->auto_failover && none->handover_on_stop && none->expedite_ms == 300);
	assert_true(!off->auto_failover && !off->handover_on_stop && off->expedite_ms == 0);
	assert_true(own->auto_failover && !own->handover_on_stop && own->expedite_ms == 0);
	settings_free(none);
	settings_free(off);
	settings_free(own);
}

static void
a_default_differs_from_off_but_is_safe_beside_it(void **state)
{
	assert_string_equal(difference(BASE_TEXT, BASE_TEXT "auto-failover = on"), "");
	assert_string_equal(difference(BASE_TEXT, BASE_TEXT "auto-failover = off"), "a");
	assert_string_equal(difference(BASE_TEXT, BASE_TEXT "handover-on-stop = off"), "a");
	assert_string_equal(difference(BASE_TEXT, BASE_TEXT "expedite-failover = off"), "a");
	assert_string_equal(difference(BASE_TEXT, BASE_TEXT "max-data-loss = off"), "a");
	assert_string_equal(difference(BASE_TEXT, BASE_TEXT "max-data-loss = 1m"), "a");
}

/* The values are the start of what svipd 2.2.0 sends as the digest of its settings. */
static void
a_file_keeps_the_digest_that_it_has_in_2_2_0(void **state)
{
	static const struct {
		const char *lines, *digest;
	} files[] = {
		{ "", "e39de422a73e0b3f" },
		{ "auto-failover = off", "3d35169577dbf50e" },
		{ "auto-failover = on", "e39de422a73e0b3f" },
		{ "expedite-failover = 300ms", "e39de422a73e0b3f" },
		{ "expedite-failover = off", "636bf0b844b15d05" },
		{ "handover-on-stop = on", "e39de422a73e0b3f" },
		{ "auto-failover = on handover-on-stop = off", "a663eb8d37c24900" },
		{ "auto-failover-after = 5s", "82a1155d28eb8b6f" },
		{ "observe = on", "73f18c5698cfbef4" },
		{ "max-data-loss = off", "486d105d96abd4f6" },
		{ "max-data-loss = 10s", "52007a022e333cab" },
		{ "auto-failover = on max-data-loss = off", "486d105d96abd4f6" },
	};

	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
		struct settings *s =
		    load_on(text_of("cluster = cache key-file = /etc/svipd/key\n"
		                    "sentinels = { 10.0.0.11, 10.0.0.12, 10.0.0.13 }\n"
		                    "nodes = { 10.0.0.11, 10.0.0.12, 10.0.0.13 }\n%s\n" VIP_TEXT,
		                files[i].lines),
		        NULL);
		char hex[17];

		assert_non_null(s);
		sodium_bin2hex(hex, sizeof(hex), s->digest_all, 8);
		if (strcmp(hex, files[i].digest) != 0)
			fail_msg("\"%s\" has the digest %s", files[i].lines, hex);
		settings_free(s);
	}
}

static void
a_stored_configuration_keeps_the_default_of_max_data_loss_apart_from_off(void **state)
{
	static const struct {
		const char *line;
		svip_ms limit_ms;
		bool is_default;
	} files[] = { { "", 0, true }, { "max-data-loss = off", 0, false },
		{ "max-data-loss = 1m", 60000, false } };

	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
		struct settings *s = sample_with(files[i].line), *stored;
		char *text = change_text(s, "");

		stored = load_on(text, NULL);
		assert_non_null(stored);
		assert_int_equal(stored->instance[0].max_loss_ms, files[i].limit_ms);
		assert_int_equal(stored->instance[0].max_loss_default, files[i].is_default);
		free(text);
		settings_free(stored);
		settings_free(s);
	}
}

static void
sample_configuration_shows_keys_with_their_defaults(void **state)
{
	char *text = source_read("etc/svipd.conf"), line[256];
	const struct conf_key *keys;
	int n, shown = 0;

	uncomment(text);
	keys = conf_keys(&n);
	for (int i = 0; i < n; i++) {
		bool quoted = keys[i].standard != NULL && keys[i].standard[0] != '{';
		const char *indent = (keys[i].where & CONF_GLOBAL) != 0 ? "\n" : "\n\t";

		snprintf(line, sizeof(line), "%s%s ", indent, keys[i].name);
		if (strstr(text, line) == NULL)
			continue; /* the manual has it */
		shown++;
		snprintf(line, sizeof(line), "%s%s = %s%s%s\n", indent, keys[i].name,
		    quoted ? "\"" : "", keys[i].standard == NULL ? "" : keys[i].standard,
		    quoted ? "\"" : "");
		if (keys[i].standard != NULL && strstr(text, line) == NULL)
			fail_msg("etc/svipd.conf has another default of %s", keys[i].name);
	}
	assert_true(shown > 15);
	free(text);
}

static void
defaults_of_the_table_are_the_defaults(void **state)
{
	const struct conf_key *keys;
	int n;

	keys = conf_keys(&n);
	for (int i = 0; i < n; i++) {
		bool list = keys[i].standard != NULL && keys[i].standard[0] == '{';
		char text[1024];

		if (keys[i].standard == NULL)
			continue;
		print_message("# %s\n", keys[i].name);
		snprintf(text, sizeof(text), "%s%s%s = %s%s%s%s\n", BASE_TEXT,
		    keys[i].where == CONF_ARP ? "arp { " : "", keys[i].name, list ? "" : "\"",
		    keys[i].standard, list ? "" : "\"", keys[i].where == CONF_ARP ? " }" : "");
		assert_string_equal(difference(BASE_TEXT, text), "");
	}
}

static void
the_manual_page_has_every_key_with_its_default(void **state)
{
	char *text = source_read("doc/svipd.conf.5"), line[128];
	const struct conf_key *keys;
	int n;

	keys = conf_keys(&n);
	for (int i = 0; i < n; i++) {
		const char *at = text;

		snprintf(line, sizeof(line), "\n.It Ic %s ", keys[i].name);
		for (int k = 0; k <= i && at != NULL; k++) { /* one of this name in each block */
			if (strcmp(keys[k].name, keys[i].name) == 0)
				at = strstr(at + 1, line);
		}
		if (at == NULL)
			fail_msg("%s is not in doc/svipd.conf.5", keys[i].name);
		if (keys[i].standard != NULL) {
			const char *end = strstr(at + 1, "\n.It Ic ");

			snprintf(line, sizeof(line), "\nDefault: %s", keys[i].standard);
			at = strstr(at, line);
			if (at == NULL || (end != NULL && at > end))
				fail_msg(
				    "the default of %s is not in doc/svipd.conf.5", keys[i].name);
		}
	}
	free(text);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(digests_do_not_depend_on_how_it_is_written),
		cmocka_unit_test(ports_are_neither_compared_nor_stored),
		cmocka_unit_test(ports_stay_open_while_a_change_of_addresses_waits),
		cmocka_unit_test(digests_show_what_differs),
		cmocka_unit_test(secrets_and_hosts_are_not_in_the_digests),
		cmocka_unit_test(the_canonical_form_is_read_as_the_same),
		cmocka_unit_test(certificates_are_shown_but_not_compared),
		cmocka_unit_test(digests_and_ids_keep_their_values),
		cmocka_unit_test(sample_configuration_is_valid),
		cmocka_unit_test(auto_failover_is_on_by_default_and_changes_two_other_defaults),
		cmocka_unit_test(a_default_differs_from_off_but_is_safe_beside_it),
		cmocka_unit_test(a_file_keeps_the_digest_that_it_has_in_2_2_0),
		cmocka_unit_test(
		    a_stored_configuration_keeps_the_default_of_max_data_loss_apart_from_off),
		cmocka_unit_test(sample_configuration_shows_keys_with_their_defaults),
		cmocka_unit_test(defaults_of_the_table_are_the_defaults),
		cmocka_unit_test(the_manual_page_has_every_key_with_its_default),
	};

	return cmocka_run_group_tests(tests, temp_make, temp_remove);
}
