/* SPDX-License-Identifier: BSD-2-Clause */
/* Adds a row to the reply to `check`. Must never make the reply's verdict better. */
#include "check_row.h"

#include "field.h"
#include "wire/advice_json.h"

void
check_row_add(json_t *answer, enum check_row_kind kind, const char *name, const char *detail,
    const char *remedy)
{
	bool degraded = remedy != NULL && kind == CHECK_ROW_DEGRADED;
	json_t *row =
	    json_pack("{s:s, s:s}", "name", name, "verdict", degraded ? "degraded" : "ok");

	if (remedy != NULL && kind == CHECK_ROW_NOTE)
		json_object_set_new(row, "note", json_true());
	advice_json_put(row, "detail", detail);
	advice_json_put(row, "remedy", remedy);
	json_array_append_new(json_object_get(answer, "checks"), row);
	if (degraded && field_is(answer, "verdict", "ok"))
		json_object_set_new(answer, "verdict", json_string("degraded"));
}
