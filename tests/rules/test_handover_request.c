/* SPDX-License-Identifier: BSD-2-Clause */
/* The rules of a handover that waits for Sentinel's failover. */
#include "failover/handover_request.c"

#include "handover_fixture.h"

static void
start_moving(void)
{
	start_live();
	handover.step = HANDOVER_MOVING;
	handover.request.said = NEWS_ELECTED;
}

TABLE(handover_moving, start_moving, handover_moving(&handover, &known))
{
	ROW(1, "the master has moved", handover.moved = NOW, result == HANDOVER_PROBE);
	ROW(2, "another failover follows an abort",
	    (handover.request.said = NEWS_ABORTED, known.failover = FAILOVER_PENDING),
	    handover.step == HANDOVER_MOVING);
	ROW(3, "the followed failover is over", handover.attempt.following = true,
	    handover.step == HANDOVER_FAILED && has_said("aborted"));
	ROW(4, "the request has been given up", known.given_up = "it hangs",
	    handover.step == HANDOVER_FAILED && has_said("it hangs"));
	ROW(4, "the leader has aborted", handover.request.said = NEWS_ABORTED,
	    handover.step == HANDOVER_FAILED && has_said("aborted"));
	ROW(5, "the leader is silent", known.leader_silent = true,
	    handover.step == HANDOVER_FAILED && has_said("may still move the master"));
	ROW(5, "there is no news", USUAL, handover.step == HANDOVER_MOVING);
}
