/* SPDX-License-Identifier: BSD-2-Clause */
/* What systemd says about its units. A unit is an object that has its properties as strings. */
#ifndef SVIPCTL_UNITS_H
#define SVIPCTL_UNITS_H

#include <jansson.h>
#include <limits.h>
#include <stdbool.h>
#include <sys/types.h>

#include "cluster/recommendation.h"

#define UNITS_SVIPD "svipd.service"
#define UNITS_STOP "svipd-stop.service"

/* The danger of a Redis that is not ordered before either of them. */
#define UNITS_UNORDERED "at a shutdown, Redis may stop before the handover, which can lose writes"
/* The same if it is ordered after svipd. The advice takes the names of such units. */
#define UNITS_REVERSED "Redis starts after svipd, so at a shutdown it stops before the handover"
#define UNITS_REMOVE_ORDER                                                                         \
	"remove the line that orders it so, such as After=svipd.service or After=multi-user.target; to find it: «systemctl cat svipd %s»; afterwards: «systemctl daemon-reload»"

/* The danger of a Redis whose unit svipd-edits@ does not work. */
#define UNITS_UNKEPT "a move of the master undoes edits of the file that Redis has not loaded yet"

/* Returns true if systemd has booted this system. */
bool units_have_systemd(void);

/*
 * Returns the services and targets that run or are starting, and svipd's two units, by name. The
 * caller frees them. Returns NULL without systemd, or without its complete answer within 5 s.
 */
json_t *units_read(void);
/* The same within 60 s, for one unit in any state, or all loaded units that match a pattern. */
json_t *units_read_any(const char *name);

/* The next four return NULL, or why systemctl has failed. */

/* Runs `systemctl daemon-reload`, which restarts nothing. */
const char *units_reload(void);
/* Runs systemctl with a verb such as "start", and waits for up to 60 s. */
const char *units_control(const char *verb, const char *name);
const char *units_begin_start(const char *name);
/* Begins a stop that spreads only to units with BindsTo=, and not to those with Requires=. */
const char *units_begin_lone_stop(const char *name);

/* The state of the unit that runs `svipctl keep-edits` for a Redis. */
enum units_keeper {
	UNITS_KEEPER_DISABLED,
	UNITS_KEEPER_STOPPED,
	UNITS_KEEPER_OTHER_FILE,
	UNITS_KEEPER_RUNS,
};

/* Returns the name of that unit for this Redis' unit, from text_of(). */
const char *units_name_keeper(const json_t *server);
enum units_keeper units_find_keeper(const json_t *units, const json_t *server);
/* Returns a predicate such as "has stopped". */
const char *units_describe_keeper(enum units_keeper);

/* Returns true if a unit with this ActiveState has no process, and is not starting or stopping. */
bool units_is_stopped(const char *state);

/* Returns true if the unit is known to lack this recommended setting. */
bool units_lacks_recommendation(const json_t *unit, enum recommendation_unit_key);

/* Adds the names in a property such as Before to an object, as its keys. */
void units_add_names(json_t *set, const char *list);

/* Returns true if `first` is ordered before `second`, also through others. It then stops later. */
bool units_are_ordered(const json_t *units, const char *first, const char *second);

/*
 * Returns true if the unit's own program is a Redis or Valkey with this configuration file. What
 * a script or a container runtime starts is unknown.
 */
bool units_runs_server(const json_t *unit, const char *file);

/* Returns the unit that runs this process or else, unless `file` is empty, that file; or NULL. */
const json_t *units_find_server(json_t *units, pid_t, const char *file);

/* Returns the arguments of the unit's own program if that is such a server, and otherwise "". */
const char *units_list_server_arguments(const json_t *unit);

enum units_option {
	UNITS_OPTION_ABSENT,
	UNITS_OPTION_SHOWN,
	UNITS_OPTION_HIDDEN, /* by quotes, or by another variable; the value is left empty */
};

/*
 * Finds an option such as `--appendonly no` in the unit's command. If that uses variables, it also
 * looks into all of the unit's variables.
 */
enum units_option units_find_option(const json_t *unit, const char *name, char value[PATH_MAX]);

/* Returns true if the unit has a distribution's name for Sentinel, or its command runs one. */
bool units_runs_sentinel(const json_t *unit);

/* Returns true if the unit's command has this word. systemd does not show what variables hold. */
bool units_has_argument(const json_t *unit, const char *word);

#endif
