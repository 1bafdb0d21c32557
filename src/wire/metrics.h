/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Converts the JSON reply of `status` to metrics in Prometheus' text format, adding no other data.
 * A metric must never be renamed, because dashboards and alerts depend on the name.
 */
#ifndef WIRE_METRICS_H
#define WIRE_METRICS_H

#include <jansson.h>
#include <stdio.h>

/* The content type that Prometheus wants to see
 * (https://prometheus.io/docs/instrumenting/exposition_formats/). */
#define METRICS_TYPE "text/plain; version=0.0.4; charset=utf-8"

/*
 * Writes the metrics. Fields that are missing, null or of another type are left out. Check the
 * stream with ferror(3) for write errors.
 */
void metrics_write(FILE *, const json_t *status);

#endif
