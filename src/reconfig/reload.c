/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Validates a new file, and has it loaded (config_load.c). Must refuse a file that changes a key
 * which only a restart can change.
 */
#include "reload.h"

#include <net/if.h>
#include <string.h>

#include "active_config.h"
#include "conf/change.h"
#include "conf/conf.h"
#include "conf/rotate.h"
#include "config_load.h"
#include "file.h"
#include "net/rtnl.h"
#include "os/log.h"
#include "os/sdnotify.h"
#include "runtime/context.h"
#include "util/text.h"

/*
 * Checks that the interfaces newly named by the file exist: those of existing instances and, if
 * `added`, those of new ones. Unchanged ones are skipped, so a missing one blocks no other change.
 */
static bool
links_there(const struct settings *new, bool added, const char **why)
{
	for (int i = 0; i < new->n_instances; i++) {
		const struct set_instance *in = &new->instance[i],
		                          *was = change_find(context_get()->set, in->id);

		if ((was == NULL ? added : strcmp(was->interface, in->interface) != 0) &&
		    if_nametoindex(in->interface) == 0)
			return text_refuse(why, "vip \"%s\": interface: \"%s\" is not there",
			    in->name, in->interface);
	}
	return true;
}

static bool
fits(const struct settings *new, bool decided, bool *change, const char **why)
{
	const struct context *d = context_get();

	/*
	 * Each of the old and new key files must contain the other's first key, because nodes load
	 * the file one after another, and must accept each other's heartbeats meanwhile.
	 */
	if (rotate_find(&d->set->keys, &new->keys.key[0]) == -1 ||
	    rotate_find(&new->keys, &d->set->keys.key[0]) == -1)
		return text_refuse(why,
		    "key-file: its keys are not the ones in use: change keys first, with svipctl key rotate");
	return (decided || links_there(new, true, why)) &&
	       config_load_fits(new, decided, change, why);
}

bool
reload_fits(const char *file, bool decided, bool *change, const char **why)
{
	struct settings *new = file_look(file, why);
	bool fine = new != NULL &&fits(new, decided, change, why);

	settings_free(new);
	return fine;
}

static bool
try_reload(const char **why, bool *busy)
{
	struct context *d = context_get();
	struct settings *new;
	const char *what;
	bool fine = false, any = false;
	int n;

	if (d->phase == PHASE_STOPPING)
		return text_refuse(why, "svipd is stopping");
	new = file_read(why);
	if (new == NULL)
		return false;
	n = new->n_instances;
	sdnotify_send("RELOADING=1");
	/* The active `fence` may still be the old one: compare with FILE as it was last loaded. */
	what = conf_needs_restart(d->file ?: d->set, new);
	CORE_EACH(i, &d->core)
		any |= d->core.inst[i].kernel != KERNEL_CLEAR && active_config_ends(i, new);
	/*
	 * Refuse for now if an address must be removed while another program holds the kernel's
	 * RTNL lock, because the removal would block.
	 */
	*busy = what == NULL && any && !rtnl_free();
	if (what != NULL)
		*why = text_of(
		    "%s: %s: has changed, which needs a restart of svipd", d->options.file, what);
	else if (*busy)
		*why =
		    "an address has to be removed, and the kernel is busy: another program is changing interfaces; try again";
	else
		fine = (!any || links_there(new, false, why)) && config_load_file(new, why);
	sdnotify_send("READY=1");
	if (!fine) {
		settings_free(new);
		return false;
	}
	log_notice("reloaded: %d instance%s", n, n == 1 ? "" : "s");
	return true;
}

bool
reload_file(bool responds, const char **why, bool *busy)
{
	bool loaded;

	*busy = !responds;
	loaded = responds && try_reload(why, busy);
	context_get()->reload_failed = !loaded;
	context_get()->reload_has_used_address &= !loaded;
	return loaded;
}

void
reload_note_used_address(void)
{
	context_get()->reload_failed = context_get()->reload_has_used_address = true;
}
