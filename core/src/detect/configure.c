#include "detect/configure.h"

#define HEARTBEATS_MAX 10000 /* within the detection time */

/* The paper's function f: a lower bound on the mean time between mistakes, for this heartbeat interval and waiting
 * time. */
static double recurrence_of(const struct nfd_network *n, double wait, double interval, double enough) {
    double time = interval;
    for (int j = 1; j * interval < wait && time < enough; j++) {
        double left = (wait - j * interval) * (wait - j * interval);
        double late = n->delay_variance + n->loss * left;
        if (late <= 0) return enough; /* nothing is ever lost or late */
        time *= (n->delay_variance + left) / late;
    }
    return time;
}

/* The longest interval up to `most` whose mistakes are far enough apart; 0 if there is no such interval. */
static double longest(const struct nfd_network *n, double wait, double most, double enough) {
    double good = most, bad = most;
    while (recurrence_of(n, wait, good, enough) < enough) {
        bad = good;
        good *= .99;
        if (good * HEARTBEATS_MAX < wait) return 0;
    }
    for (int i = 0; i < 50; i++) {
        double middle = (good + bad) / 2;
        *(recurrence_of(n, wait, middle, enough) < enough ? &bad : &good) = middle;
    }
    return good;
}

static qrt_status check_wanted(const struct nfd_network *n, const struct nfd_wanted *w, struct error *e) {
    if (n->delay_mean != n->delay_mean)
        return error_set(e, QRT_EINVAL,
                         "the mean delay is unknown, and it adds to the detection time; arrival times cannot show it: "
                         "give delay_mean, for example half of a ping's round trip, or all of it to be safe");
    if (!(n->loss >= 0 && n->loss < 1 && n->delay_mean >= 0 && n->delay_variance >= 0))
        return error_set(e, QRT_ERANGE,
                         "the loss must be at least 0 and below 1, and the mean and variance of the delay must not be "
                         "negative; they are %g, %g, %g",
                         n->loss, n->delay_mean, n->delay_variance);
    if (!(w->detection > 0 && w->recurrence > 0 && w->duration > 0))
        return error_set(e, QRT_ERANGE, "detection, recurrence and duration must be positive; they are %g, %g, %g",
                         w->detection, w->recurrence, w->duration);
    if (w->detection <= n->delay_mean)
        return error_set(e, QRT_ERANGE, "a crash cannot be detected within %g s where a message takes %g s on average",
                         w->detection, n->delay_mean);
    return QRT_OK;
}

qrt_status nfd_configure(const struct nfd_network *n, const struct nfd_wanted *w, struct nfd_heartbeats *out,
                         struct error *e) {
    qrt_status status = check_wanted(n, w, e);
    if (status) return status;
    double wait = w->detection - n->delay_mean;
    /* A lower bound on the chance that the next heartbeat is in time. */
    double in_time = (1 - n->loss) * wait * wait / (n->delay_variance + wait * wait);
    double most = in_time * w->duration < wait ? in_time * w->duration : wait;
    double interval = most * HEARTBEATS_MAX < wait ? 0 : longest(n, wait, most, w->recurrence);
    if (interval <= 0)
        return error_set(e, QRT_ERANGE,
                         "no heartbeat interval achieves this: %d heartbeats within %g s would be too few; allow a "
                         "later detection, or mistakes that are more frequent or last longer",
                         HEARTBEATS_MAX, w->detection);
    *out = (struct nfd_heartbeats){interval, w->detection - interval, wait - interval};
    return QRT_OK;
}
