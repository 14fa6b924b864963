/* One axis of a sweep: what its values mean, and how tables and plots show them. */
#pragma once

#include <jansson.h>

#include "base/status.h"

struct axis {
    const char *name;
    json_t *values; /* an array of texts */
    json_t *labels; /* the same for people; owned */
    json_t *plans;  /* of "plan" or a fault: for each value a plan, "drawn", or null; owned. NULL: of another axis */
    size_t count;
};

/* The axis is to be freed in any case. */
qrt_status axis_read(struct axis *a, const char *name, json_t *values, struct error *e);
/* Replaces the labels. NULL: they stay. */
qrt_status axis_name_values(struct axis *a, json_t *names, struct error *e);
void axis_free(struct axis *a);
/* {"name", "values": the labels}. If all are numbers, times or sizes, also "numbers", and the "unit" of these if a
 * value names one. */
json_t *axis_report(const struct axis *a);
