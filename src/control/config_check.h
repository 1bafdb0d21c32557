/* SPDX-License-Identifier: BSD-2-Clause */
/* For `svipctl check`: finds out whether svipd could start again from its configuration file. */
#ifndef CONTROL_CONFIG_CHECK_H
#define CONTROL_CONFIG_CHECK_H

#include "diagnosis/check.h"

/* Starts a job that reads the file, unless the last one is still running. */
void config_check_begin(void);

/* Returns the result of the last job, which is CHECK_FILE_PENDING for a few seconds at most. */
const struct check_file *config_check_result(void);

#endif
