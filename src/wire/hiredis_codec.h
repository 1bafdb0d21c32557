/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Includes only the reply parser of hiredis 0.14 or 1.x. No other hiredis header may be included,
 * because its connection code aborts, stalls or blocks on unusual replies.
 */
#ifndef WIRE_HIREDIS_CODEC_H
#define WIRE_HIREDIS_CODEC_H

#include <stddef.h>

/* Suppress -Wconversion for the inline functions of hiredis' sds.h. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wconversion"
#include <hiredis.h>
#pragma GCC diagnostic pop

/* The type of the element count that hiredis passes to its createArray callback. */
#if HIREDIS_MAJOR >= 1
typedef size_t codec_count;
#else
typedef int codec_count;
#endif

#endif
