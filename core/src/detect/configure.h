/* How often a peer must send heartbeats, and how long to wait for one, so that a failure detector attains a wanted
 * quality of service: Chen, Toueg and Aguilera, On the Quality of Service of Failure Detectors (2002), sections 5 and
 * 6. Of the network only its loss and the mean and variance of its delays are known, so the promise holds whatever
 * their distribution is; where that is known to be exponential, nfd_quality (meter.h) says what is really attained. */
#pragma once

#include "detect/network.h"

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

/* Finds the longest interval that achieves the wanted quality. Returns QRT_ERANGE if no interval does, or if the
 * requirements are invalid. The mean delay must be known: without it, the bound on the detection time would hold only
 * from the arrival of the last heartbeat on (their section 6). */
qrt_status nfd_configure(const struct nfd_network *n, const struct nfd_wanted *w, struct nfd_heartbeats *out,
                         struct error *e);
