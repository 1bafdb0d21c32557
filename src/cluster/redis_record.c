/* SPDX-License-Identifier: BSD-2-Clause */
/* Keeps the newest answer for each fact about a Redis. Must not take unknown for no. */
#include "redis_record.h"

void
redis_record_note(struct redis_record *r, enum redis_fact fact, uint64_t value, svip_ms asked)
{
	if (asked < r->asked[fact])
		return;
	r->asked[fact] = asked;
	if (fact == FACT_REFUSED)
		r->refused = value != 0;
	else if (fact == FACT_ROLE)
		r->role = (enum redis_role)value;
	else if (fact == FACT_RUN_ID)
		r->run_id = value;
	else if (fact == FACT_AOF && (value != 0 || r->aof == AOF_OFF))
		r->aof = (enum reply_aof)value;
	else if (fact == FACT_SAVE && (value != 0 || r->save == DURABILITY_NOTHING))
		r->save = (enum durability)value;
}

enum durability
redis_record_durability(const struct redis_record *r)
{
	if (r->aof == AOF_ON || r->aof == AOF_FAILING)
		return DURABILITY_AOF;
	return r->aof == AOF_OFF || r->save == DURABILITY_SNAPSHOT ? r->save : DURABILITY_UNKNOWN;
}
