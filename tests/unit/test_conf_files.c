/* SPDX-License-Identifier: BSD-2-Clause */
/* The configuration's files: includes, secrets, scripts, limits, files that are cut off or full of
 * rubbish. */

#include <pwd.h>

#include "conf/change.h"
#include "conf/conf_in.h"
#include "conf_temp.h"
#include "leave_out.h"
#include "tls_pem.h"
#include "util/text.h"

static void
write_text(const char *name, const char *text, mode_t mode)
{
	char *t = temp_text(text);

	temp_write(name, t, strlen(t), mode);
	free(t);
}

/* ---- includes ---- */

static void
included_files_count_from_the_folder_of_the_one_that_names_them(void **state)
{
	struct settings *s;

	assert_int_equal(mkdir(temp_path("conf.d"), 0755), 0);
	assert_int_equal(mkdir(temp_path("[x]"), 0755), 0);
	write_text("conf.d/b.conf",
	    "vip b { interface = eth0 address = 10.0.1.2 }\ninclude = \"../c\"", 0644);
	write_text("conf.d/a.conf", "vip a { interface = eth0 address = 10.0.1.1 }\n", 0644);
	write_text("conf.d/a.txt", "rubbish", 0644);
	write_text(
	    "c", "vip c { interface = eth0 address = 10.0.1.3 }\ninclude = \"[[]x]/d\"", 0644);
	write_text("[x]/d", "include = e", 0644);
	write_text("[x]/e", "vip e { interface = eth0 address = 10.0.1.4 }\n", 0644);
	s = load_ok(BASE_TEXT "include = { \"conf.d/*.conf\", \"none.d/*.conf\" }\n");
	assert_int_equal(s->n_instances, 5);
	assert_string_equal(s->instance[0].name, "mymaster");
	assert_string_equal(s->instance[1].name, "a");
	assert_string_equal(s->instance[2].name, "b");
	assert_string_equal(s->instance[3].name, "c");
	assert_string_equal(s->instance[4].name, "e");
	settings_free(s);
}

static void
faults_of_included_files_name_them(void **state)
{
	write_text("one",
	    "\nlease = 1s\nvip mymaster { }\nvip z { interface = eth0 address = 10.0.0.50 }\nlese "
	    "= 1s\n",
	    0644);
	assert_null(load(BASE_TEXT "lease = 2s\ninclude = \"one\"\n"));
	assert_told("one:2: lease: given twice, first at /");
	assert_told("/svipd.conf:9: remove one");
	assert_told("one:3: vip: \"mymaster\" is given twice, first at /");
	assert_told("one:4: address: \"10.0.0.50\" is given twice, first in vip \"mymaster\", /");
	assert_told("one:5: lese: unknown key");
	assert_null(load(BASE_TEXT "\ninclude = \"nothing\"\n"));
	assert_told("svipd.conf:10: include: \"nothing\": there is no such file");
	assert_null(load(BASE_TEXT "include = \"/DIR\"\n"));
	assert_told("is not a regular file");
	assert_null(load(BASE_TEXT "vip b { include = \"one\" }\n"));
	assert_told("svipd.conf:9: include: belongs outside of all blocks");
	/* an include that is spoilt is not followed */
	assert_null(load(BASE_TEXT "include = { \"one\" \"two\" }\n"));
	assert_int_equal(report.n_faults, 1);
}

static void
a_folder_that_cant_be_read_is_not_an_empty_one(void **state)
{
	const bool root = geteuid() == 0;

	assert_int_equal(mkdir(temp_path("shut"), 0000), 0);
	assert_int_equal(chmod(temp_dir, 0755), 0);
	settings_free(load(BASE_TEXT "include = \"shut/*.conf\"\n"));
	assert_true(!root || seteuid(65534) == 0);
	assert_null(conf_load(temp_path("svipd.conf"), &host, &report));
	assert_true(!root || seteuid(0) == 0);
	assert_told("svipd.conf:9: include: \"shut/*.conf\" can't be searched");
}

static void
no_file_is_read_twice_nor_too_many(void **state)
{
	char name[32];

	assert_null(load(BASE_TEXT "include = \"svipd.conf\"\n"));
	assert_told("svipd.conf:9: include: \"/");
	assert_told("has been read already");
	write_text("loop1", "include = loop2", 0644);
	write_text("loop2", "\ninclude = loop1", 0644);
	assert_null(load(BASE_TEXT "include = loop1\n"));
	assert_told("loop2:2: include: \"/");
	assert_int_equal(symlink("loop3", temp_path("loop4")), 0);
	write_text("loop3", "", 0644);
	assert_null(load(BASE_TEXT "include = { loop3, loop4 }\n"));
	assert_told("has been read already under another name");
	assert_int_equal(mkdir(temp_path("many"), 0755), 0);
	for (int i = 0; i < CONF_FILES_MAX; i++) {
		snprintf(name, sizeof(name), "many/%02d", i);
		write_text(name, "", 0644);
	}
	assert_null(load(BASE_TEXT "include = \"many/*\"\n"));
	assert_told("more than 64 files");
	write_text("many/x", "", 0644);
	assert_null(load(BASE_TEXT "include = \"many/*\"\n"));
	assert_told("matches 65 files; the maximum is 64");
}

static void
what_is_no_file_is_refused(void **state)
{
	static const char *const cases[] = { "/", "/dev/null", "/nowhere/at/all", "", "pipe" };

	assert_int_equal(mkfifo(temp_path("pipe"), 0600), 0);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		assert_null(conf_load(
		    strcmp(cases[i], "pipe") == 0 ? temp_path("pipe") : cases[i], &host, &report));
		assert_int_equal(report.n_faults, 1);
		assert_int_equal(report.n, 1);
	}
}

/* ---- secrets and scripts ---- */

static void
a_key_file_is_strict(void **state)
{
	static const struct {
		const char *text;
		mode_t mode;
		int keys;
		const char *want;
	} cases[] = {
		{ KEY_1, 0600, 1, NULL },
		{ KEY_1 "\n", 0400, 1, NULL },
		{ "# first\n" KEY_1 " # used\n\n\t\r\n" KEY_2 "\r\n", 0640, 2, NULL },
		{ KEY_1 "\n" KEY_1 "\n", 0600, 2, "svipd.conf:4: warning: key-file: \"/" },
		{ "", 0600, 0, "is empty" },
		{ "# nothing\n", 0600, 0, "contains no key" },
		{ KEY_1 "\n" KEY_2 "\n" KEY_1, 0600, 0, "svipd.conf:4: key-file: line 3 of \"/" },
		{ "\n" KEY_1 "0\n", 0600, 0, "svipd.conf:4: key-file: line 2 of \"/" },
		{ KEY_1 "00\n", 0600, 0, "is not a key of 64 hexadecimal digits" },
		{ "000102\n", 0600, 0, "is not a key of 64 hexadecimal digits" },
		{ KEY_1 " " KEY_2, 0600, 0, "is not a key of 64 hexadecimal digits" },
		{ " " KEY_1, 0600, 0, "is not a key of 64 hexadecimal digits" },
		{ "g00102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f", 0600, 0,
		    "is not a key" },
		{ KEY_1, 0604, 0, "may be read or written by others: chmod 0640" },
		{ KEY_1, 0602, 0, "may be read or written by others" },
		{ KEY_1, 0601, 0, "may be read or written by others" },
		{ KEY_1, 0620, 0, "may be read or written by others" },
		{ KEY_1, 0610, 0, "may be read or written by others" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct settings *s;

		if (cases[i].mode == 0640 && geteuid() != 0)
			/* the group of a file made here is the service's own only for root */
			continue;
		write_text("key", cases[i].text, cases[i].mode);
		s = load(BASE_TEXT);
		assert_int_equal(s != NULL, cases[i].keys > 0);
		if (s != NULL)
			assert_int_equal(s->keys.n, cases[i].keys);
		if (cases[i].want != NULL)
			assert_told(cases[i].want);
		assert_null(strstr(told(), "0102"));
		settings_free(s);
	}
	temp_write("key", KEY_1 "\0", strlen(KEY_1) + 1, 0600);
	assert_null(load(BASE_TEXT));
	assert_told("contains a NUL byte");
	assert_int_equal(unlink(temp_path("key")), 0);
	assert_null(load(BASE_TEXT));
	assert_told("does not exist: create it with  svipctl keygen");
	write_text("key", KEY_1 "\n", 0600);
	assert_null(load(
	    "cluster=c sentinels={a,b,c} nodes={10.0.0.11,10.0.0.12} key-file = key\n" VIP_TEXT));
	assert_told("key-file: \"key\" is not an absolute path");
}

static void
a_secret_of_a_foreign_group_or_user_is_refused(void **state)
{
	if (geteuid() != 0) /* only root can give files away */
		LEAVE_OUT_FOR_PRIVILEGE("root");
	write_text("key", KEY_1, 0640);
	assert_int_equal(chown(temp_path("key"), 0, 12345), 0);
	assert_null(load(BASE_TEXT));
	assert_told("is readable by a group other than svipd's");
	write_text("key", KEY_1, 0600);
	assert_int_equal(chown(temp_path("key"), 12345, 0), 0);
	assert_null(load(BASE_TEXT));
	assert_told("belongs to another user");
	assert_int_equal(chown(temp_path("key"), 0, 0), 0);
	settings_free(load_ok(BASE_TEXT));
	assert_told("can't be read by svipd's own user, so a reload will be refused");
}

static void
passwords_are_the_first_line_and_never_told(void **state)
{
	static const char text[] =
	    BASE_TEXT "sentinel-user = watch sentinel-password-file = /DIR/s.pass\n"
	              "redis-password-file = /DIR/r.pass\n";
	struct settings *s;
	char long_one[SET_SECRET_MAX + 1];

	write_text("s.pass", "s3cret with = \"signs\"\r\nrest\n", 0600);
	write_text("r.pass", "other", 0400);
	s = load_ok(text);
	assert_string_equal(s->sentinel_auth.user, "watch");
	assert_string_equal(s->sentinel_auth.password, "s3cret with = \"signs\"");
	assert_string_equal(s->sentinel_auth.file, temp_path("s.pass"));
	assert_string_equal(s->redis_auth.user, "");
	assert_string_equal(s->redis_auth.password, "other");
	settings_free(s);
	write_text("r.pass", "\nother", 0600);
	assert_null(load(text));
	assert_told("redis-password-file: \"/");
	assert_told("has an empty first line");
	write_text("r.pass", "other", 0644);
	assert_null(load(text));
	assert_told("may be read or written by others");
	memset(long_one, 'x', sizeof(long_one));
	temp_write("r.pass", long_one, sizeof(long_one) - 1, 0600);
	assert_null(load(text));
	assert_told("is too large");
	assert_null(strstr(told(), "s3cret"));
}

static void
a_space_around_a_password_is_kept_with_a_warning(void **state)
{
	static const struct {
		const char *password, *warning;
	} cases[] = { { "s3cret ", "ends with a space" }, { "s3cret\t", "ends with a space" },
		{ "s3cret\u00a0", "ends with a space" }, { "s3cret\u200b", "ends with a space" },
		{ " s3cret", "begins with a space" }, { "s3cret voil\u00e0", NULL } };

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct settings *s;
		char line[32];

		snprintf(line, sizeof(line), "%s\r\n", cases[i].password);
		write_text("r.pass", line, 0600);
		s = load_ok(BASE_TEXT "redis-password-file = /DIR/r.pass\n");
		assert_string_equal(s->redis_auth.password, cases[i].password);
		if (cases[i].warning != NULL)
			assert_told(cases[i].warning);
		else
			assert_null(strstr(told(), "space"));
		assert_null(strstr(told(), "s3cret"));
		settings_free(s);
	}
}

#define QUEUES(keys) "vip \"queues\" { interface = eth0 address = 10.0.0.51 " keys " }\n"
#define COMMON_LOGIN "redis-user = common redis-password-file = /DIR/r.pass\n"
#define OWN_FILE "redis-password-file = /DIR/q.pass"

static void
a_vip_block_has_its_own_login_and_inherits_the_rest(void **state)
{
	static const struct {
		const char *text, *first, *second; /* the logins of both instances */
	} cases[] = {
		{ BASE_TEXT COMMON_LOGIN QUEUES(""), "common:one", "common:one" },
		{ BASE_TEXT COMMON_LOGIN QUEUES(OWN_FILE), "common:one", "common:two" },
		{ BASE_TEXT COMMON_LOGIN QUEUES("redis-user = q"), "common:one", "q:one" },
		{ BASE_TEXT QUEUES("redis-user = q " OWN_FILE) COMMON_LOGIN, "common:one",
		    "q:two" },
		{ BASE_TEXT QUEUES(OWN_FILE), ":", ":two" },
		{ GLOBAL_TEXT "redis-user = common\n" QUEUES(OWN_FILE), "common:two",
		    "common:two" },
	};

	write_text("r.pass", "one\n", 0600);
	write_text("q.pass", "two\r\n", 0600);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct settings *s = load_ok(cases[i].text);
		const struct set_auth *a = set_redis_auth(s, &s->instance[0]),
		                      *b = set_redis_auth(s, &s->instance[s->n_instances - 1]);

		assert_string_equal(text_of("%s:%s", a->user, a->password), cases[i].first);
		assert_string_equal(text_of("%s:%s", b->user, b->password), cases[i].second);
		settings_free(s);
	}
	assert_null(load(BASE_TEXT QUEUES("redis-user = q")));
	assert_told("svipd.conf:9: redis-user: needs redis-password-file, too");
	assert_null(load(BASE_TEXT "redis-user = common\n" QUEUES(OWN_FILE)));
	assert_told("svipd.conf:9: redis-user: needs redis-password-file, too");
	write_text("q.pass", "two", 0644);
	assert_null(load(BASE_TEXT QUEUES(OWN_FILE)));
	assert_told("svipd.conf:9: redis-password-file: ");
	assert_told("may be read or written by others");
}

static void
a_blocks_login_is_stored_without_its_password_and_is_no_matter_of_safety(void **state)
{
	struct settings *none, *same, *own, *stored;
	char *text;

	write_text("r.pass", "one\n", 0600);
	write_text("q.pass", "hush-hush\n", 0600);
	none = load_ok(BASE_TEXT COMMON_LOGIN QUEUES(""));
	same = load_ok(BASE_TEXT COMMON_LOGIN QUEUES(COMMON_LOGIN));
	own = load_ok(BASE_TEXT COMMON_LOGIN QUEUES(OWN_FILE));
	assert_memory_equal(none->digest_all, same->digest_all, SVIP_DIGEST_LEN);
	assert_memory_not_equal(none->digest_all, own->digest_all, SVIP_DIGEST_LEN);
	assert_memory_equal(none->digest_safety, own->digest_safety, SVIP_DIGEST_LEN);
	/* Older releases reject the keys in a block, and compute their digest without them. */
	text = change_text(none, "");
	assert_null(strstr(strstr(text, "\nvip "), "redis-"));
	free(text);
	text = change_text(own, "");
	assert_null(strstr(text, "hush-hush"));
	stored = load_ok(text);
	assert_true(stored->digest_effective == own->digest_effective);
	assert_string_equal(set_redis_auth(stored, &stored->instance[1])->password, "hush-hush");
	free(text);
	settings_free(none);
	settings_free(same);
	settings_free(own);
	settings_free(stored);
}

static void
an_instance_that_outlives_its_file_uses_the_new_certificates(void **state)
{
	struct settings *old, *file, *kept;

	write_text("crt", TLS_CERTIFICATE, 0644);
	write_text("q.pass", "two\n", 0600);
	old = load(BASE_TEXT "tls { ca-file = /DIR/crt }\n" QUEUES(OWN_FILE));
	if (old == NULL && strstr(told(), "was built without OpenSSL") != NULL)
		return;
	assert_ptr_equal(set_redis_auth(old, &old->instance[1])->tls, old->tls.files);
	file = load_ok(BASE_TEXT "tls { ca-file = /DIR/crt }\n");
	kept = change_keep(file, old, true);
	settings_free(old);
	assert_string_equal(set_redis_auth(kept, &kept->instance[1])->password, "two");
	assert_ptr_equal(set_redis_auth(kept, &kept->instance[1])->tls, file->tls.files);
	settings_free(file);
	settings_free(kept);
}

static void
certificates_and_their_key_are_judged_together(void **state)
{
	static const char whole[] =
	    BASE_TEXT "tls { ca-file = /DIR/crt cert-file = /DIR/crt\nkey-file = /DIR/pem }\n";
	static const struct {
		const char *key;
		mode_t mode;
		const char *want;
	} cases[] = {
		{ TLS_KEY, 0644, "may be read or written by others" },
		{ TLS_OTHER_KEY, 0600, "can't be used: it isn't the key of cert-file" },
		{ TLS_LOCKED_KEY, 0600, "can't be used: it has a passphrase" },
		{ "", 0600, "can't be used: " },
	};
	struct settings *s;

	write_text("crt", TLS_CERTIFICATE, 0644);
	write_text("pem", TLS_KEY, 0600);
	s = load(whole);
	if (s == NULL && strstr(told(), "was built without OpenSSL") != NULL)
		return;
	assert_non_null(s);
	assert_non_null(s->sentinel_auth.tls);
	assert_ptr_equal(s->sentinel_auth.tls, s->redis_auth.tls);
	settings_free(s);
	s = load_ok(BASE_TEXT "tls { ca-file = /DIR/crt with = redis }\n");
	assert_null(s->sentinel_auth.tls);
	assert_non_null(s->redis_auth.tls);
	settings_free(s);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		write_text("pem", cases[i].key, cases[i].mode);
		assert_null(load(whole));
		assert_told("svipd.conf:10: key-file: \"/");
		assert_told(cases[i].want);
	}
	assert_int_equal(unlink(temp_path("pem")), 0);
	assert_null(load(whole));
	assert_told("can't be used: No such file");
	assert_null(
	    load(BASE_TEXT "lease = 1\ntls { ca-file = /DIR/pem }\n")); /* all faults are told */
	assert_told("lease: \"1\"");
	assert_told("can't be used: No such file");
}

static void
scripts_that_others_may_change_are_refused(void **state)
{
	static const char text[] =
	    BASE_TEXT "notify = /DIR/bin/run\nnotify-fault = \"/DIR/bin/other\"\n"
	              "vip b { interface = eth0 address = 10.0.1.1 notify = /DIR/bin/other }\n";
	static const struct {
		const char *name;
		mode_t mode;
		const char *want;
	} cases[] = {
		{ "bin/run", 0644, "svipd.conf:9: notify: \"/" },
		{ "bin/run", 0644, "is not executable" },
		{ "bin/run", 0775, "may be written by others" },
		{ "bin/run", 0757, "may be written by others" },
		{ "bin", 0775, "is in a directory that others may write" },
		{ "bin", 0757, "is in a directory that others may write" },
		{ "bin", 01777, "is in a directory that others may write" },
	};
	struct settings *s;

	if (geteuid() != 0) /* only root's files are trusted here */
		LEAVE_OUT_FOR_PRIVILEGE("root");
	assert_int_equal(mkdir(temp_path("bin"), 0755), 0);
	write_text("bin/run", "#!/bin/sh\n", 0755);
	write_text("bin/other", "#!/bin/sh\n", 0700);
	s = load_ok(text);
	assert_string_equal(s->instance[0].scripts.any, temp_path("bin/run"));
	assert_string_equal(s->instance[1].scripts.any, temp_path("bin/other"));
	assert_string_equal(s->instance[1].scripts.fault, temp_path("bin/other"));
	assert_string_equal(s->instance[0].scripts.master, "");
	settings_free(s);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		assert_int_equal(chmod(temp_path(cases[i].name), cases[i].mode), 0);
		assert_null(load(text));
		assert_told(cases[i].want);
		assert_int_equal(chmod(temp_path(cases[i].name), 0755), 0);
	}
	assert_int_equal(chown(temp_path("bin/run"), 12345, 0), 0);
	assert_null(load(text));
	assert_told("belongs neither to root nor to script-user");
	assert_int_equal(symlink("bin/other", temp_path("link")), 0);
	assert_null(load(BASE_TEXT
	    "notify = run\nnotify-master = \"/DIR/bin\"\nnotify-backup = /DIR/bin/none\n"));
	assert_told("svipd.conf:9: notify: \"run\" is not an absolute path");
	assert_told("notify-master: \"/");
	assert_told("is not a file");
	assert_told("svipd.conf:11: notify-backup: \"/");
	assert_told("does not exist");
	settings_free(load_ok(BASE_TEXT "notify = /DIR/link\n"));
	settings_free(load_ok(BASE_TEXT "notify-master = \"/DIR/link master\"\n"));
	assert_null(load(
	    BASE_TEXT "notify = \"/DIR/none master\"\nnotify-master = \"/DIR/link 'master\"\n"));
	assert_told("does not exist");
	assert_told("can't be split into a path and its arguments");
	assert_int_equal(chmod(temp_path("bin"), 0777), 0);
	assert_null(load(BASE_TEXT "notify = /DIR/link\n"));
	assert_told("is in a directory that others may write");
}

/* As when it runs. */
static void
a_script_belongs_to_root_or_to_the_user_that_runs_it(void **state)
{
	static const char text[] =
	    BASE_TEXT "user = nobody script-user = daemon notify = /DIR/run\n";

	if (geteuid() != 0)
		LEAVE_OUT_FOR_PRIVILEGE("root");
	write_text("run", "#!/bin/sh\n", 0755);
	assert_int_equal(chown(temp_path("run"), getpwnam("daemon")->pw_uid, 0), 0);
	settings_free(load_ok(text));
	settings_free(load_ok(text)); /* a reload remembers who they are */
	assert_int_equal(chown(temp_path("run"), getpwnam("nobody")->pw_uid, 0), 0);
	settings_free(load_ok(text)); /* only a warning; the script isn't run */
	assert_told("belongs neither to root nor to script-user");
	assert_int_equal(chown(temp_path("run"), 12345, 0), 0);
	assert_null(load(text));
}

/* ---- limits ---- */

static void
limits_are_told_and_nothing_is_slow(void **state)
{
	static const char *const units[] = { "{", "a{", "vip a{", "/*", "\"", "a={", "at={1,",
		"a=1 ", "vip \"x\" {}", "#", "}", "\0", "=", "sentinels={", "\n", "'", "\\",
		"lease=1s ", ";" };
	char *big = malloc(CONF_SIZE_MAX + 2);

	assert_non_null(big);
	for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++) {
		size_t len = units[i][0] == '\0' ? 1 : strlen(units[i]);

		for (size_t k = 0; k < CONF_SIZE_MAX; k++)
			big[k] = units[i][k % len];
		assert_null(conf_load(temp_write("big", big, CONF_SIZE_MAX, 0644), &host, &report));
		assert_true(report.n_faults > 0);
		assert_true(report.n <= CONF_MESSAGES_MAX);
	}
	assert_null(conf_load(temp_write("big", big, CONF_SIZE_MAX + 1, 0644), &host, &report));
	assert_told("is larger than 1048576 bytes");
	memset(big, 'a', 300);
	big[300] = '\0';
	memcpy(big, "x = \"", 5);
	strcat(big, "\"");
	assert_null(load(big));
	assert_told("svipd.conf:1: the quoted text is longer than 263 bytes");
	memset(big, 'a', 300);
	big[300] = '\0';
	assert_null(load(big));
	assert_told("svipd.conf:1: the word is longer than 263 bytes");
	free(big);
}

static void
the_most_instances_and_addresses_are_accepted_and_one_more_is_not(void **state)
{
	char *text = malloc(200000);
	size_t n = 0, full;
	struct settings *s;

	assert_non_null(text);
	n += (size_t)sprintf(text, "%s", GLOBAL_TEXT);
	for (int i = 0; i < SVIP_INSTANCES_MAX; i++)
		n += (size_t)sprintf(text + n,
		    "vip v%d { interface = eth0 address = 10.%d.%d.1 }\n", i, 1 + i / 256, i % 256);
	s = load_ok(text);
	assert_int_equal(s->n_instances, SVIP_INSTANCES_MAX);
	settings_free(s);
	sprintf(text + n, "vip more { interface = eth0 address = 10.0.1.1 }\n");
	assert_null(load(text));
	assert_told("svipd.conf:1029: vip: more than 1024 blocks");
	n = (size_t)sprintf(text, "%svip a { interface = eth0 address = {\n", GLOBAL_TEXT);
	for (int i = 0; i < SVIP_ADDRESSES_MAX; i++)
		n += (size_t)sprintf(text + n, "10.0.1.%d,\n", i + 1);
	full = n;
	strcpy(text + full, "} }");
	settings_free(load_ok(text));
	strcpy(text + full, "10.0.2.1 } }");
	assert_null(load(text));
	assert_told("svipd.conf:134: address: \"10.0.2.1\" exceeds the maximum of 128");
	for (int i = 0; i < 400; i++)
		n += (size_t)sprintf(text + n, "10.0.3.1,");
	strcpy(text + n, "} }");
	assert_null(load(text));
	assert_told("svipd.conf:134: address: \"10.0.3.1\" exceeds the maximum of 128");
	free(text);
}

static void
fifty_faults_are_told_in_order_and_then_the_parser_stops(void **state)
{
	char text[4096];
	size_t n = (size_t)sprintf(text, "%s", BASE_TEXT);

	for (int i = 0; i < 60; i++)
		n += (size_t)sprintf(text + n, "lease = %d\n", i);
	assert_null(load_on(text, NULL));
	assert_in_range(report.n_faults, 51, 52); /* the statement that was cut adds one */
	assert_int_equal(report.n, 50);
	assert_non_null(strstr(conf_report_text(&report), "stopped after 50 errors"));
	for (int i = 1; i < report.n; i++)
		assert_true(report.message[i - 1].line <= report.message[i].line);
}

static void
warnings_leave_room_for_the_fault(void **state)
{
	char text[4096];
	size_t n = (size_t)sprintf(text, "%s vip a { interface = eth0 address = {", BASE_TEXT);

	for (int i = 1; i <= 110; i++) /* each prefix is worth a warning */
		n += (size_t)sprintf(text + n, " 10.0.1.%d/24%s", i, i < 110 ? "," : " } }\n");
	sprintf(text + n, "vip b { interface = eth0 address = 10.0.1.1 }\n");
	assert_null(load(text));
	assert_int_equal(report.n_faults, 1);
	assert_told("\"10.0.1.1\" is given twice");
	assert_true(report.n_left_out > 0);
}

static void
a_file_that_only_root_can_read_is_warned_of(void **state)
{
	if (geteuid() != 0)
		LEAVE_OUT_FOR_PRIVILEGE("root");
	settings_free(load_ok(BASE_TEXT));
	assert_int_equal(chmod(temp_path("svipd.conf"), 0600), 0);
	settings_free(conf_load(temp_path("svipd.conf"), &host, &report));
	assert_told("svipd.conf: warning: can't be read by svipd's own user");
}

static void
advice_about_a_long_path_names_it_whole(void **state)
{
	char name[201] = "", text[1024];

	if (geteuid() != 0)
		LEAVE_OUT_FOR_PRIVILEGE("root");
	memset(name, 'p', sizeof(name) - 1);
	write_text(name, "secret\n", 0600);
	snprintf(text, sizeof(text), "redis-password-file = \"/DIR/%s\"\n" BASE_TEXT, name);
	settings_free(load_ok(text));
	assert_told(strcat(strcpy(text, " "), temp_path(name)));
}

/* ---- rubbish ---- */

static void
a_file_that_is_cut_off_anywhere_is_refused(void **state)
{
	char *text = temp_text(GLOBAL_TEXT
	    "arp { at = { 0s, /* early */ 1s } refresh = \"60s\" } # remark\n" VIP_TEXT);
	size_t whole = strlen(text) - 1; /* without the last line feed */
	struct settings *s;

	for (size_t n = 0; n < whole; n++) {
		s = conf_load(temp_write("cut", text, n, 0644), &host, &report);
		if (s != NULL)
			fail_msg("accepted when cut off after %zu bytes", n);
		assert_true(report.n_faults > 0);
	}
	s = conf_load(temp_write("cut", text, whole, 0644), &host, &report);
	assert_non_null(s);
	settings_free(s);
	free(text);
}

static uint64_t rng;

static unsigned
dice(unsigned sides)
{
	rng ^= rng << 13;
	rng ^= rng >> 7;
	rng ^= rng << 17;
	return (unsigned)(rng >> 33) % sides;
}

/* Pieces that mean something, for mutations that get further than single bytes do. */
static const char *const pieces[] = { "{", "}", "\"", "'", "=", "+=", ",", "#", "//", "/*", "*/",
	"\n", "\r\n", "${HOME}", ";", "(", ")", "vip", "vip \"x\" {", "arp {", "lease", "2s",
	"address", "10.0.0.51", "\\", "\0", "\x0b", "\xff\xfe", "\xc3\xa9", "-1",
	"99999999999999999999", "%s%n", "sentinels = { a, b, c }", "at = { 0s }", " ", "\t",
	"include = \"cut\"" };

static size_t
mutate(char *text, size_t n, size_t size)
{
	for (unsigned times = 1 + dice(4); times > 0; times--) {
		size_t at = n == 0 ? 0 : dice((unsigned)n), len;
		const char *piece = pieces[dice(sizeof(pieces) / sizeof(pieces[0]))];

		switch (dice(5)) {
		case 0:
			if (n > 0)
				text[at] = (char)dice(256);
			break;
		case 1:
			len = n - at < 20 ? n - at : dice(20);
			memmove(text + at, text + at + len, n - at - len);
			n -= len;
			break;
		case 2:
			n = at;
			break;
		case 3:
			len = *piece == '\0' ? 1 : strlen(piece);
			if (n + len > size)
				break;
			memmove(text + at + len, text + at, n - at);
			memcpy(text + at, piece, len);
			n += len;
			break;
		case 4:
			len = dice(200) < n - at ? dice(200) % (n - at) : n - at;
			if (n + len > size)
				break;
			memmove(text + at + len, text + at, n - at);
			n += len;
			break;
		}
	}
	return n;
}

static void
random_mutations_end_in_settings_or_in_a_report(void **state)
{
	const char *given = getenv("SEED"), *rounds_given = getenv("ROUNDS");
	char *base = temp_text(GLOBAL_TEXT
	    "lease = 1s poll = 250ms # remark\n"
	    "arp { at = { 0s, /* early */ 1s } refresh = \"60s\" }\n" VIP_TEXT
	    "vip 'b' { interface = eth0 address = { \"10.0.0.51\", 10.0.0.52 } redis = 7000 }\n");
	char text[4096];
	int accepted = 0, rounds = rounds_given == NULL ? 3000 : atoi(rounds_given);

	rng = given == NULL ? 20240607 : strtoull(given, NULL, 0);
	print_message("# SEED=%llu ROUNDS=%d\n", (unsigned long long)rng, rounds);
	for (int i = 0; i < rounds; i++) {
		struct settings *s;
		size_t n = strlen(base);

		memcpy(text, base, n);
		n = mutate(text, n, sizeof(text));
		s = conf_load(temp_write("cut", text, n, 0644), &host, &report);
		assert_int_equal(s == NULL, report.n_faults > 0);
		accepted += s != NULL;
		settings_free(s);
	}
	print_message("# %d accepted\n", accepted);
	assert_true(accepted > 0 && accepted < rounds);
	free(base);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(included_files_count_from_the_folder_of_the_one_that_names_them),
		cmocka_unit_test(faults_of_included_files_name_them),
		cmocka_unit_test(a_folder_that_cant_be_read_is_not_an_empty_one),
		cmocka_unit_test(no_file_is_read_twice_nor_too_many),
		cmocka_unit_test(what_is_no_file_is_refused),
		cmocka_unit_test(a_key_file_is_strict),
		cmocka_unit_test(a_secret_of_a_foreign_group_or_user_is_refused),
		cmocka_unit_test(passwords_are_the_first_line_and_never_told),
		cmocka_unit_test(a_space_around_a_password_is_kept_with_a_warning),
		cmocka_unit_test(a_vip_block_has_its_own_login_and_inherits_the_rest),
		cmocka_unit_test(
		    a_blocks_login_is_stored_without_its_password_and_is_no_matter_of_safety),
		cmocka_unit_test(an_instance_that_outlives_its_file_uses_the_new_certificates),
		cmocka_unit_test(certificates_and_their_key_are_judged_together),
		cmocka_unit_test(scripts_that_others_may_change_are_refused),
		cmocka_unit_test(a_script_belongs_to_root_or_to_the_user_that_runs_it),
		cmocka_unit_test(limits_are_told_and_nothing_is_slow),
		cmocka_unit_test(the_most_instances_and_addresses_are_accepted_and_one_more_is_not),
		cmocka_unit_test(fifty_faults_are_told_in_order_and_then_the_parser_stops),
		cmocka_unit_test(warnings_leave_room_for_the_fault),
		cmocka_unit_test(a_file_that_only_root_can_read_is_warned_of),
		cmocka_unit_test(advice_about_a_long_path_names_it_whole),
		cmocka_unit_test(a_file_that_is_cut_off_anywhere_is_refused),
		cmocka_unit_test(random_mutations_end_in_settings_or_in_a_report),
	};

	return cmocka_run_group_tests(tests, temp_make, temp_remove);
}
