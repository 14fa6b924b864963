/* Traps: faults that aim at messages. A lose, postpone or duplicate with the field "on" catches the next messages of a
 * kind as nodes send them. This file says which messages are caught; runtime/sim/kept.c does the rest.
 *
 * What a trap draws is keyed by the seed, its id and the message, so no other directive changes it.
 *
 * A trap catches only messages on the links that it names, and never the copy that another trap has made. A copy
 * arrives right at its release only with a spread of 0. For the release "again", a message from A to B counts as the
 * answer to the last one that A received from B, and the new request must be sent on a link that is not cut. */
#pragma once

#include "base/array.h"
#include "fault/aim.h"
#include "fault/waitlist.h"

#define RELEASE_AGAIN "again" /* the receiver again sends the kind of request that the message answers */

struct sent_message {
    uint64_t id;
    uint16_t from, to;
    struct bytes kind; /* in the words of the diagrams */
    uint64_t label;    /* aim_label of its kind on the wire */
    uint64_t name;     /* the same of its name as users see it; 0: it does not count */
    uint64_t alias;    /* the same of its second name */
};

struct trap {
    struct directive directive; /* with the times of the run */
    struct aim_moment kinds[FAULT_MOMENTS_MAX];
    uint64_t key;
    uint32_t passed, caught;
};

struct traps {
    ARRAY(struct trap);
    struct waitlist index;
};

struct trap_catch {
    const struct directive *directive; /* until the traps change */
    uint32_t number;                   /* of the messages that it has caught before */
    int64_t delay;
};

/* Refuses a trap whose fields make no sense together. */
qrt_status trap_check(const struct reading *r, const struct directive *d);
void traps_add(struct traps *t, const struct directive *d);
/* Finds the next trap that catches the message. *at starts at 0. False: there is no further one. */
bool traps_catch(struct traps *t, const struct sent_message *m, int64_t now, size_t *at, struct trap_catch *out);
/* False: traps_catch would do nothing. It does not read m->kind. */
bool traps_heed(struct traps *t, const struct sent_message *m, int64_t now);
