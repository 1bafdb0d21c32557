/* SPDX-License-Identifier: BSD-2-Clause */
/* Starts one job for each node to query, and keeps the answers to the last query of each kind. */
#include "inquiry.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "diagnosis/causes.h"
#include "ipc_client.h"
#include "job.h"
#include "node_query.h"
#include "util/text.h"
#include "wire/ctl_request.h"

enum { LIMIT_S = 30 };

/* The last question of each kind. */
static struct question_to_all {
	char about[2 * CTL_ARG_MAX];
	/*
	 * The number of this query, by which late answers to older queries are recognised and
	 * dropped.
	 */
	unsigned turn;
	/* The number of jobs that are still running. */
	int running;
	/* A JSON array with one result for each queried node; NULL before the first query. */
	json_t *rows;
} last[INQUIRIES];

/* What one job asks. */
struct asked {
	enum inquiry kind;
	unsigned turn;
	/* `fd` is a memfd, to which the job writes the node's result as JSON. */
	int node, fd;
	size_t row;
};

static int
ask(void *arg, int fd)
{
	const struct asked *a = arg;
	json_t *row = a->kind == INQUIRY_DIFF
	                  ? node_query_diff(ipc_client_settings(), ipc_client_next(), a->node)
	                  : node_query_command(ipc_client_settings(), last[a->kind].about, a->node);

	return json_dumpfd(row, fd, JSON_COMPACT) == 0 ? 0 : 1;
}

/* Replaces a row's connection error if other evidence shows that the host is down. */
static void
add_evidence(json_t *row, int node)
{
	const struct report *r =
	    json_is_string(json_object_get(row, "error")) ? ipc_client_report(NULL) : NULL;

	if (r != NULL && node < r->core->conf.n_nodes && cause_host_is_down(r, node))
		json_object_set_new(
		    row, "error", json_string("host unreachable: check its power and network"));
}

static void
on_answered(void *arg, int status)
{
	struct asked *a = arg;
	struct question_to_all *q = &last[a->kind];

	if (a->turn == q->turn) {
		q->running--;
		if (status == 0 && lseek(a->fd, 0, SEEK_SET) == 0)
			json_array_set_new(q->rows, a->row, json_loadfd(a->fd, 0, NULL));
		if (a->kind == INQUIRY_CLUSTER)
			add_evidence(json_array_get(q->rows, a->row), a->node);
	}
	close(a->fd);
	free(a);
}

void
inquiry_begin(enum inquiry kind, uint32_t nodes, const char *about)
{
	struct question_to_all *q = &last[kind];

	if (q->running > 0 && strcmp(q->about, about) == 0)
		return;
	json_decref(q->rows);
	*q = (struct question_to_all){ .turn = q->turn + 1, .rows = json_array() };
	snprintf(q->about, sizeof(q->about), "%s", about);
	for (int i = 0; i < ipc_client_settings()->n_nodes; i++) {
		struct asked *a = (nodes >> i & 1) != 0 ? malloc(sizeof(*a)) : NULL;

		if (a == NULL)
			continue;
		*a = (struct asked){ kind, q->turn, i, memfd_create("answer", MFD_CLOEXEC),
			json_array_size(q->rows) };
		json_array_append_new(q->rows,
		    json_pack("{s:s, s:s}", "node", text_addr(&ipc_client_settings()->node[i]),
		        "error", "this node could not query it"));
		q->running++;
		job_begin(ask, on_answered, a, a->fd, LIMIT_S);
	}
}

bool
inquiry_runs(enum inquiry kind)
{
	return last[kind].running > 0;
}

json_t *
inquiry_answer(enum inquiry kind, const char *about)
{
	const struct question_to_all *q = &last[kind];
	const struct settings *set = ipc_client_settings();

	if (q->rows == NULL || strcmp(q->about, about) != 0)
		return NULL;
	return json_pack("{s:s, s:b, s:o}", "node", text_addr(&set->node[set->self]), "running",
	    q->running > 0, "nodes", q->running > 0 ? json_array() : json_incref(q->rows));
}
