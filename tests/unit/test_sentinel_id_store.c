/* SPDX-License-Identifier: BSD-2-Clause */
/* FILE.sentinels, as a start reads it. */
#include "conf_temp.h"

#include "reconfig/sentinel_id_store.h"
#include "runtime/context.h"

static void
a_sentinel_is_known_again_by_a_name_of_any_length(void **state)
{
	static const int lengths[] = { 9, 95, 96, SVIP_HOST_MAX - 1 };
	static struct settings set = { .n_sentinels = 1 };
	struct core_conf conf = {
		.terms.lease_ms = 2000, .n_sentinels = 1, .n_nodes = 1, .incarnation = 1
	};
	struct context *d = context_get();
	char name[SVIP_HOST_MAX], text[2 * SVIP_HOST_MAX];

	d->set = &set;
	for (size_t i = 0; i < sizeof(lengths) / sizeof(lengths[0]); i++) {
		for (int k = 0; k < SVIP_HOST_MAX; k++)
			name[k] = k % 50 == 49 ? '.' : 'a';
		name[lengths[i]] = '\0';
		assert_true(svip_host_parse(name, 26379, &set.sentinel[0]));
		snprintf(text, sizeof(text),
		    "# svipd 1: which Sentinel is at each entry of `sentinels`\n"
		    "%s:26379 0123456789abcdef counts\n",
		    name);
		d->options.file = temp_write("svipd.conf", "", 0, 0600);
		temp_write("svipd.conf.sentinels", text, strlen(text), 0600);
		core_init(&d->core, &conf, 1000);
		sentinel_id_store_start(0);
		assert_true(d->core.who[0].id == 0x0123456789abcdef);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_sentinel_is_known_again_by_a_name_of_any_length),
	};

	return cmocka_run_group_tests(tests, temp_make, temp_remove);
}
