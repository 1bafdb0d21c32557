/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Tells svipctl which virtual addresses a new configuration would add, so that it can check them
 * before `config apply` or `reload`. Only svipd can read the text, because that may include this
 * node's files.
 */
#ifndef CONTROL_NEW_ADDRESSES_H
#define CONTROL_NEW_ADDRESSES_H

#include "wire/ctl_request.h"

/*
 * Answers the request `config-addresses`, which passes one end of a socket pair. A job reads the
 * text from it, writes one JSON object, and closes it. The object has "nodes", and "addresses",
 * each with "address" and "interface". An invalid text has neither: the apply reports its errors.
 */
char *new_addresses_answer(const struct ctl_request *);

/* Answers `reload-addresses` in the same way, but the job reads svipd's own file. */
char *new_addresses_answer_reload(const struct ctl_request *);

#endif
