/* SPDX-License-Identifier: BSD-2-Clause */
/* Validates and executes the requests of the control process. */
#ifndef SVIPD_IPC_REQUESTS_H
#define SVIPD_IPC_REQUESTS_H

#include "ipc/ipc.h"

/* Carries out a request, or refuses it. The texts of request and reply are in snapshot->text. */
struct ipc_reply ipc_requests_carry_out(const struct ipc_request *, struct snapshot *);

#endif
