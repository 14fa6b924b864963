/* A network's loss and the variance of its delays, from the arrivals of heartbeats that were sent on a regular schedule. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/status.h"

struct nfd_network { /* seconds */
    double interval; /* between heartbeats, where it was measured */
    double loss, delay_mean, delay_variance;
};

/* `numbers` may be NULL. Clocks that do not agree cannot tell the mean delay, so it is NaN. QRT_ERANGE: the arrivals do
 * not show one regular schedule, or not which heartbeat each of them is. */
qrt_status nfd_network_measure(const int64_t *times, const double *numbers, size_t count, struct nfd_network *out,
                               struct error *e);
/* The numbers of at least two heartbeats, up to a constant, from their arrivals in the order of time. False: the times
 * leave them in doubt. */
bool heartbeat_numbers(const int64_t *times, size_t count, double *numbers);
