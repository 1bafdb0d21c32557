/* SPDX-License-Identifier: BSD-2-Clause */
/* What svipctl asks all nodes by way of one: their answers are made here. */
#include "conf_temp.h"

#include <jansson.h>

#include "control/channel_client.h"
#include "control/node_query.h"
#include "os/crypto.h"

/* What nodes 10.0.0.12 and 10.0.0.13 answer; NULL: they can't be reached. */
static const char *said[3];
static char asked[128];

void
answer_free(struct answer *a)
{
	free(a->body);
	*a = (struct answer){ 0 };
}

void
channel_client_node(const struct settings *set, int node, enum channel_kind kind, const void *body,
    size_t len, struct answer *a)
{
	assert_int_not_equal(node, set->self);
	snprintf(asked, sizeof(asked), "%d %.*s", (int)kind, (int)len,
	    len > 0 ? (const char *)body : "");
	*a = (struct answer){ .why = "connection refused" };
	if (said[node] != NULL)
		*a = (struct answer){ (uint8_t *)strdup(said[node]), strlen(said[node]), "" };
}

void
channel_client_own(const char *line, struct answer *a)
{
	*a = (struct answer){ 0 };
	if (strcmp(line, "status") == 0)
		a->body = (uint8_t *)strdup("{\"ok\": true}");
}

static void
assert_json(json_t *j, const char *want)
{
	char *text = json_dumps(j, JSON_COMPACT | JSON_SORT_KEYS);

	assert_string_equal(text, want);
	free(text);
	json_decref(j);
}

static struct settings *
load_node(const char *more)
{
	char text[2000];
	struct settings *s;

	temp_write("password", "geheim\n", 7, 0600);
	snprintf(text, sizeof(text), "%sredis-password-file = \"/DIR/password\"\n%s%s", GLOBAL_TEXT,
	    more, VIP_TEXT);
	s = load_ok(text);
	assert_int_equal(crypto_init(s), 0);
	return s;
}

static void
no_secret_is_shown(void **state)
{
	struct settings *s = load_node("");
	size_t len;
	char *text = node_query_own_config(s, 0, &len);

	assert_int_equal(len, strlen(text));
	assert_non_null(strstr(text, "\nredis-password = \"fingerprint "));
	assert_non_null(strstr(text, "\nkey 1 in key-file = \"fingerprint "));
	assert_null(strstr(text, "geheim"));
	assert_null(strstr(text, "00010203"));
	free(text);
	settings_free(s);
}

static void
a_blocks_password_is_compared_but_not_shown(void **state)
{
	static const char block[] =
	    "vip \"queues\" { interface = eth0 address = 10.0.0.51 redis-password-file = /DIR/q }\n";
	struct settings *here, *there;
	size_t len;
	char *other;
	json_t *row, *list;

	temp_write("q", "elsewhere\n", 10, 0600);
	there = load_node(block);
	temp_write("q", "locally\n", 8, 0600);
	here = load_node(block);
	said[1] = other = node_query_own_config(there, 0, &len);
	assert_null(strstr(other, "elsewhere"));
	row = node_query_diff(here, here, 1);
	list = json_object_get(row, "differences");
	assert_int_equal(json_array_size(list), 1);
	assert_string_equal(json_string_value(json_object_get(json_array_get(list, 0), "key")),
	    "vip \"queues\": redis-password");
	json_decref(row);
	free(other);
	settings_free(here);
	settings_free(there);
}

static void
what_differs_is_told(void **state)
{
	struct settings *there = load_node("log-level = \"debug\"\n"), *here = load_node("");
	size_t len;
	char *same = node_query_own_config(here, 0, &len),
	     *other = node_query_own_config(there, 0, &len);

	said[1] = same;
	said[2] = other;
	assert_json(node_query_diff(here, here, 1),
	    "{\"differences\":[],\"error\":null,\"left_out\":0,\"node\":\"10.0.0.12\","
	    "\"reachable\":true,\"running\":false,\"same\":true}");
	assert_string_equal(asked, "1 ");
	assert_json(node_query_diff(here, here, 2),
	    "{\"differences\":[{\"here\":\"info\",\"key\":\"log-level\",\"there\":\"debug\"}],"
	    "\"error\":null,\"left_out\":0,\"node\":\"10.0.0.13\","
	    "\"reachable\":true,\"running\":false,\"same\":false}");
	/* While a change is under way the others are compared with what is to come. */
	assert_json(node_query_diff(here, there, 2),
	    "{\"differences\":[],\"error\":null,\"left_out\":0,\"node\":\"10.0.0.13\","
	    "\"reachable\":true,\"running\":false,\"same\":true}");
	said[1] = NULL;
	assert_json(node_query_diff(here, here, 1),
	    "{\"differences\":null,\"error\":\"connection refused\",\"node\":\"10.0.0.12\","
	    "\"reachable\":false,\"running\":false,\"same\":null}");
	said[2] = "\x80 no such text";
	assert_json(node_query_diff(here, here, 2),
	    "{\"differences\":null,\"error\":\"its reply can't be parsed: does it run a different version?\","
	    "\"node\":\"10.0.0.13\",\"reachable\":false,\"running\":false,\"same\":null}");
	free(same);
	free(other);
	settings_free(here);
	settings_free(there);
}

static size_t
count_differences(const struct settings *here, const struct settings *there)
{
	size_t len, n;
	char *text = node_query_own_config(there, 0, &len);
	json_t *row;

	said[1] = text;
	row = node_query_diff(here, here, 1);
	assert_true(json_is_true(json_object_get(row, "reachable")));
	n = json_array_size(json_object_get(row, "differences"));
	json_decref(row);
	free(text);
	return n;
}

static void
a_default_differs_from_off(void **state)
{
	struct settings *none = load_node(""), *off = load_node("max-data-loss = off\n");

	assert_int_equal(count_differences(off, off), 0);
	assert_int_equal(count_differences(none, off), 1);
	settings_free(none);
	settings_free(off);
}

static void
who_is_meant_is_told_by_address(void **state)
{
	struct settings *here = load_node("");
	uint32_t nodes;

	assert_null(node_query_select(here, "10.0.0.13", &nodes));
	assert_int_equal(nodes, 4);
	assert_null(node_query_select(here, "all", &nodes));
	assert_int_equal(nodes & 7, 6);
	assert_string_equal(
	    node_query_select(here, "10.0.0.11", &nodes), "10.0.0.11 is this node itself");
	assert_string_equal(node_query_select(here, "10.0.0.14", &nodes),
	    "10.0.0.14 is not a node: give an address from `nodes`");
	settings_free(here);
}

static void
of_many_differences_the_rest_is_counted(void **state)
{
	struct settings *here = load_node("");
	size_t len;
	char *text = node_query_own_config(here, 0, &len), *more = malloc(len + 10000);
	json_t *row;

	strcpy(more, text);
	for (int i = 0; i < 250; i++)
		len += (size_t)sprintf(more + len, "key-%d = \"\xff\"\n", i);
	said[1] = more;
	row = node_query_diff(here, here, 1);
	assert_int_equal(json_array_size(json_object_get(row, "differences")), 200);
	assert_int_equal(json_integer_value(json_object_get(row, "left_out")), 50);
	json_decref(row);
	free(text);
	free(more);
	settings_free(here);
}

static void
every_node_answers_the_same_question(void **state)
{
	struct settings *s = load_node("");

	said[1] = "{\"ok\": true, \"n\": 1}";
	said[2] = NULL;
	assert_json(node_query_command(s, "status", 0),
	    "{\"answer\":{\"ok\":true},\"error\":null,\"node\":\"10.0.0.11\",\"reachable\":true,"
	    "\"running\":false}");
	assert_json(node_query_command(s, "status", 1),
	    "{\"answer\":{\"n\":1,\"ok\":true},\"error\":null,\"node\":\"10.0.0.12\","
	    "\"reachable\":true,\"running\":false}");
	assert_string_equal(asked, "6 status");
	assert_json(node_query_command(s, "status", 2),
	    "{\"answer\":null,\"error\":\"connection refused\",\"node\":\"10.0.0.13\","
	    "\"reachable\":false,\"running\":false}");
	said[1] = "{";
	assert_json(node_query_command(s, "why x", 0), /* no answer, and no reason */
	    "{\"answer\":null,\"error\":null,\"node\":\"10.0.0.11\",\"reachable\":false,"
	    "\"running\":false}");
	assert_json(node_query_command(s, "why x", 1),
	    "{\"answer\":null,\"error\":\"its reply can't be parsed: does it run a different version?\","
	    "\"node\":\"10.0.0.12\",\"reachable\":false,\"running\":false}");
	settings_free(s);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_secret_is_shown),
		cmocka_unit_test(a_blocks_password_is_compared_but_not_shown),
		cmocka_unit_test(what_differs_is_told),
		cmocka_unit_test(a_default_differs_from_off),
		cmocka_unit_test(who_is_meant_is_told_by_address),
		cmocka_unit_test(of_many_differences_the_rest_is_counted),
		cmocka_unit_test(every_node_answers_the_same_question),
	};

	return cmocka_run_group_tests(tests, temp_make, temp_remove);
}
