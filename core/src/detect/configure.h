/* How often a peer must send heartbeats, and how long to wait for one, so that a failure detector attains a wanted
 * quality of service: Chen, Toueg and Aguilera, On the Quality of Service of Failure Detectors (2002), sections 5 and
 * 6. Of the network only its loss and the mean and variance of its delays are known, so the promise holds whatever
 * their distribution is; where that is known to be exponential, nfd_quality (meter.h) says what is really attained. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/status.h"

struct nfd_network { /* seconds */
    double interval; /* between heartbeats, where it was measured */
    double loss, delay_mean, delay_variance;
};

struct nfd_wanted {
    double detection;  /* at most, after a crash */
    double recurrence; /* at least, on average, between two mistakes */
    double duration;   /* at most, on average, of a mistake */
};

struct nfd_heartbeats {
    double interval;
    double shift;  /* NFD-S: waited from the sending of a heartbeat on */
    double margin; /* NFD-E: waited beyond its expected arrival */
};

/* From arrivals and the numbers of their heartbeats; without numbers, a gap counts as many heartbeats as fit it best.
 * Clocks that do not agree cannot tell a mean delay: it is 0, and detection then counts from when the last heartbeat
 * arrived. */
qrt_status nfd_network_measure(const int64_t *times, const double *numbers, size_t count, struct nfd_network *out,
                               struct error *e);
/* Finds the longest interval that achieves the wanted quality. Returns QRT_ERANGE if no interval does, or if the
 * requirements are invalid. */
qrt_status nfd_configure(const struct nfd_network *n, const struct nfd_wanted *w, struct nfd_heartbeats *out,
                         struct error *e);
