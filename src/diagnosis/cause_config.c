/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Repeats the warnings of `svipd -t` while svipd runs, and reports a failed reload. Must not change
 * the health for a setting that may be deliberate.
 */
#include "cause_in.h"

bool
cause_config_warning(struct cause *c)
{
	int more = c->set->n_warnings - SET_WARNINGS_MAX;

	if (c->index >= c->set->n_warnings)
		return false;
	if (c->set->warning_needs_restart[c->index])
		cause_next(c,
		    "unless that is intended, correct it on every host, and restart svipd "
		    "as described under \"Change the configuration\" in OPERATE.md");
	else
		cause_next(c, "unless that is intended, correct it; then: «svipctl reload»");
	return cause_say(c, "%s%s", c->set->warning[c->index],
	    c->index == SET_WARNINGS_MAX - 1 && more > 0
	        ? text_of(" (svipd -t shows %d more warning%s)", more, more > 1 ? "s" : "")
	        : "");
}

/* The error is left out, because it may quote a password, and /health shows causes to anybody. */
bool
cause_reload_failed(struct cause *c)
{
	if (!c->report->snapshot->reload_failed)
		return false;
	if (c->report->snapshot->reload_has_used_address)
		return cause_next(c,
		           "correct the file before svipd or this host restarts; then: «svipctl reload». Until then, that command names the address") &&
		       cause_say(c,
		           "the last reload of %s was refused, because another machine uses one of its new addresses, but svipd's next start would take that address",
		           c->set->file);
	cause_next(c,
	    "«svipctl reload» shows the error. If the change needs a restart, restart svipd; otherwise correct the file, and reload again");
	return cause_say(c,
	    "the last reload of %s failed, so svipd keeps its earlier settings, and its next start may fail or behave differently",
	    c->set->file);
}

bool
cause_interface_next(struct cause *c)
{
	return cause_next(c,
	    "in svipd.conf, vip \"%s\": interface = \"%s\"; then: «svipctl reload»", c->conf->name,
	    markup_escape(c->slot->snapshot.network.other));
}

bool
cause_wrong_interface(struct cause *c)
{
	const struct vip_network *n = &c->slot->snapshot.network;

	if (n->other[0] == '\0')
		return false;
	if (!n->apart)
		c->severity = CAUSE_NOTE;
	cause_interface_next(c);
	return cause_say(c, "the VIP %s is in the subnet of %s, but its interface is %s%s",
	    text_addr(&n->address), n->other, c->conf->interface,
	    n->apart ? ", so it is announced on the wrong network" : "");
}
