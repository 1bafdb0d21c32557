/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Compares the virtual addresses of a new configuration with the active ones. Must read it in a
 * job, because the client or an included file's disk may stall.
 */
#include "new_addresses.h"

#include <jansson.h>
#include <string.h>

#include "conf/conf.h"
#include "ipc_client.h"
#include "job.h"
#include "status_json.h"
#include "util/text.h"

enum { LIMIT_S = 10 };

static bool
has_address(const struct settings *set, const char *interface, const struct svip_addr *addr)
{
	for (int i = 0; i < set->n_instances; i++) {
		const struct set_instance *in = &set->instance[i];

		if (strcmp(in->interface, interface) == 0 &&
		    svip_addr_find(addr, in->address, in->n_addresses) != -1)
			return true;
	}
	return false;
}

static json_t *
list_new_addresses(const struct settings *active, const struct settings *next)
{
	json_t *addresses = json_array(), *nodes = json_array();

	for (int i = 0; i < next->n_instances; i++) {
		const struct set_instance *in = &next->instance[i];

		for (int k = 0; k < in->n_addresses; k++) {
			if (!has_address(active, in->interface, &in->address[k]))
				json_array_append_new(addresses,
				    json_pack("{s:s, s:s}", "address", text_addr(&in->address[k]),
				        "interface", in->interface));
		}
	}
	for (int i = 0; i < next->n_nodes; i++)
		json_array_append_new(nodes, json_string(text_addr(&next->node[i])));
	return json_pack("{s:o, s:o}", "addresses", addresses, "nodes", nodes);
}

/* The job's process ends after this, which frees all that it has allocated. */
static int
write_new_addresses(const struct settings *next, int fd)
{
	const struct settings *active = ipc_client_settings();

	return json_dumpfd(next != NULL ? list_new_addresses(active, next) : json_object(), fd, 0);
}

static int
compare_text(void *report, int fd)
{
	return write_new_addresses(conf_load_draft(ipc_client_settings()->file, fd, report), fd);
}

static int
compare_file(void *report, int fd)
{
	return write_new_addresses(conf_load(ipc_client_settings()->file, NULL, report), fd);
}

/* The client sees the end of the job, because the socket closes. */
static void
on_compared(void *arg, int status)
{
}

static char *
begin_comparison(const struct ctl_request *r, job_work *compare)
{
	static struct conf_report report;

	if (r->file < 0)
		return report_error("bad-request", "the request must include a socket");
	(void)ipc_client_report(NULL); /* fetches the active settings */
	job_begin(compare, on_compared, &report, r->file, LIMIT_S);
	return report_text(json_object());
}

char *
new_addresses_answer(const struct ctl_request *r)
{
	return begin_comparison(r, compare_text);
}

char *
new_addresses_answer_reload(const struct ctl_request *r)
{
	return begin_comparison(r, compare_file);
}
