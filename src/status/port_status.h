/* SPDX-License-Identifier: BSD-2-Clause */
/* The TCP ports that are open at an instance's addresses (node/open_ports.c), as plain data. */
#ifndef STATUS_PORT_STATUS_H
#define STATUS_PORT_STATUS_H

#include <svip/ports.h>

enum port_source {
	PORTS_UNASKED, /* the local Redis has neither answered nor failed yet */
	PORTS_UNTOLD,  /* it has not answered so far */
	PORTS_HIDDEN,  /* it refuses CONFIG GET */
	PORTS_TOLD,
};

struct port_status {
	bool used; /* the slot has an instance */
	struct svip_ports open;
	enum port_source source; /* of Redis' ports among them */
	/* With PORTS_TOLD: the port at which Redis has answered, and its other one or 0. */
	uint16_t told[2];
	struct svip_ports guessed; /* otherwise: those that have last looked like Redis' */
};

#endif
