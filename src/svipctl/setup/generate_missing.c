/* SPDX-License-Identifier: BSD-2-Clause */
/* Warns if the hosts that were found may not be those of the cluster. Must not ask any server. */
#include "generate_in.h"

#include <stdlib.h>

#include "util/text.h"

long long
generate_count_sentinels(const redisReply *master)
{
	return 1LL + atoi(conn_field(master, "num-other-sentinels"));
}

const char *
generate_advise_redo(const struct generate_found *f)
{
	return f->is_setup ? "begin anew" : "generate the file again";
}

bool
generate_has_node_down(const struct generate_found *f)
{
	for (int i = 0; i < f->n_nodes; i++) {
		if (!f->node_up[i])
			return true;
	}
	return false;
}

/* Sentinels that refuse each other stay unknown to each other, or count as down. */
bool
generate_warn_of_missing_servers(const struct generate_found *f)
{
	if (f->learning != NULL)
		generate_complain(f->learning,
		    "Sentinel may not know this master's replicas and other Sentinels yet, as after SENTINEL RESET, so this file may lack hosts: make sure that the master is up, wait 30 s, and generate the file again");
	else if (f->n_sentinels == 1 && f->n_nodes > 1)
		generate_complain(text_host(&f->asked),
		    text_of(
		        "only this Sentinel was found, although there are replicas, so no failover is possible if its host fails: run at least three that can reach each other; that needs the same `requirepass` in each sentinel.conf, which every application that asks Sentinel then needs, too, or else `protected-mode no`, which lets everybody who can reach a Sentinel control it; then wait 30 s, and %s",
		        generate_advise_redo(f)));
	else if (f->below_quorum != NULL)
		generate_complain(conn_field(f->below_quorum, "name"),
		    text_of(
		        "this master's quorum needs %s Sentinels, but only %lld can be found, so svipd.conf may lack hosts: make sure that Redis and Sentinel run on all hosts, and can reach each other; then wait 30 s, and %s",
		        conn_field(f->below_quorum, "quorum"),
		        generate_count_sentinels(f->below_quorum), generate_advise_redo(f)));
	else
		return false;
	return true;
}
