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
	else if (fact == FACT_AOF)
		r->aof = (enum reply_aof)value;
	else
		r->save = (enum durability)value;
}

enum durability
redis_record_durability(const struct redis_record *r)
{
	if (r->aof == AOF_UNKNOWN)
		return DURABILITY_UNKNOWN;
	return r->aof == AOF_OFF ? r->save : DURABILITY_AOF;
}
