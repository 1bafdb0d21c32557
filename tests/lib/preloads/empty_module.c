/* SPDX-License-Identifier: BSD-2-Clause */
/* A Redis module that does nothing. Like any real one, it refuses to be loaded twice. */
#include <stddef.h>

int
RedisModule_OnLoad(void *ctx)
{
	/* The context begins with the function that looks up all others. */
	int (*look_up)(const char *, void *) = *(void **)ctx;
	void (*set_attributes)(void *, const char *, int, int) = NULL;
	int (*is_name_busy)(const char *) = NULL;

	if (look_up("RedisModule_IsModuleNameBusy", &is_name_busy) != 0 ||
	    look_up("RedisModule_SetModuleAttribs", &set_attributes) != 0 || is_name_busy("empty"))
		return 1;
	set_attributes(ctx, "empty", 1, 1);
	return 0;
}
