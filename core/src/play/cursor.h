/* A cursor moves a private cluster forwards through a run. A run is a function of its origin and its touches:
 *
 *   start --the calls of the log--> present --time alone--> ...      the user's cluster, until the first touch
 *                '--touch--touch--> ...                              a touch drops the calls after it
 *
 * The log has only the runtime's side of a call. So a cursor that reaches the present continues with a fork of the
 * user's cluster, which has its tickets and its verdicts too.
 *
 * Invariants
 *  1. All events, calls and touches up to `t` have happened, and `t` never goes back.
 *  2. The cluster's clock is at `t` or, after a step by hand that has waited for its writes, later.
 *  3. The result does not depend on where a cursor has stopped, or was copied. */
#pragma once

#include "play/session.h"

struct cursor {
    struct cluster *cluster;
    int64_t t;           /* -1: before the events of time 0 */
    bool in_past;        /* it repeats the log */
    size_t calls, bytes; /* of the log, so far */
    size_t touches;      /* so far */
    uint64_t ticket;     /* of its latest proposal; 0: none. A copy has neither this nor a listener */
    struct cursor_listener {
        frame_fn *hear;                               /* gets each frame that is sent; NULL: there is no listener */
        void (*ending)(void *context, uint16_t node); /* that node is about to crash, and still has its state */
        void *context;
    } listener;
};

struct origin {
    struct play_host host;
    struct cursor first;     /* the earliest place that the page can go to */
    struct cluster *present; /* a fork of the user's cluster; NULL: the page has made the cluster itself */
    struct error no_past;    /* why `first` is the present, if it is */
    json_t *setup;           /* from which the page has made it; else NULL */
    size_t references;
};

/* origin.c. Both return NULL on an error. focus: the number of the event at which the page opens. */
struct origin *origin_of_cluster(struct play_host host, struct cluster *c, uint64_t focus, struct error *e);
struct origin *origin_of_setup(struct play_host host, json_t *setup, struct error *e); /* {"protocol","options"} */
void origin_release(struct origin *o);
/* A cluster with these options, which are strings. like: it runs the user's code of that cluster; may be NULL. */
struct cluster *origin_cluster(const char *protocol, json_t *options, const struct cluster *like, struct error *e);
struct cluster *origin_fork(const struct origin *o, struct cluster *c, struct error *e);

/* After an error, the only use of a cursor is cursor_free. */
qrt_status cursor_copy(struct cursor *to, const struct cursor *from, const struct origin *o, struct error *e);
void cursor_free(struct cursor *c);
/* A touch that the cluster refuses gets the field "refused". */
qrt_status cursor_go(struct cursor *c, const struct origin *o, json_t *touches, int64_t t, struct error *e);
/* Goes to the next instant that has an event, a call or a touch; at most to `until`. */
qrt_status cursor_next(struct cursor *c, const struct origin *o, json_t *touches, int64_t until, struct error *e);
void cursor_listen(struct cursor *c, struct cursor_listener listener);
