/* Repair without a person: whom, when, and what is done, in every runtime.
 *
 *   a majority suspects a node --> an entry at the leader --> committed, and it is suspected still --> carried out
 *
 * So only a majority repairs: of two halves of a cluster the smaller one decides nothing, and where nobody leads nothing is done.
 * One entry at a time. Each act costs its node a penalty that halves with time; above a limit the node is left alone until little
 * of it is left, as routes that flap are (RFC 2439).
 *
 * Whom a restart does not help is replaced, where that is wanted: a spare is added, promoted once it has caught up, and only then
 * the old member removed. Each is a change like one that people ask for, so the protocol keeps it safe. A leader that is slow or
 * loses messages is no reason for an election; where that is wanted it hands on.
 *
 * With the policy `ask` its user is asked first, about one node at a time; the mender goes on whether he answers or not.
 *
 * The mender of a sharded cluster follows the rules of runtime/replace_replicas.h instead. */
#pragma once

#include "detect/diagnose.h"
#include "runtime/runtime.h"

struct repair_port {
    /* Whom the node's failure detector suspects: bit i - 1 of the words is node i. */
    void (*suspects)(void *context, uint16_t node, uint64_t who[2]);
    /* An entry that no machine sees; false: it cannot be proposed now. */
    bool (*propose)(void *context, uint16_t leader, struct bytes why, uint64_t *ticket);
    bool (*ticket)(void *context, uint64_t ticket, struct ticket *out); /* false: there is none of that number */
    void (*forget)(void *context, uint64_t ticket);
    void (*tell)(void *context, const qrt_event *e); /* into the trace; its time is the runtime's */
    void (*act)(void *context, const struct directive *d);
    void (*report)(void *context, uint16_t node, struct node_report *out); /* of one that is up */
    void (*leave)(void *context, uint16_t node); /* it was replaced, and clients need not ask it */
    /* Of a sharded cluster: what its nodes show of one group, and a change of its members, which the leader may refuse. */
    void (*look)(void *context, uint16_t group, struct cluster_seen *out);
    void (*change)(void *context, uint16_t leader, uint16_t group, const struct wish *w);
};

struct complaint { /* about a node */
    uint16_t node; /* 0: there is none */
    uint8_t what;  /* enum trouble */
    bool runs;     /* it does; else it crashed */
    bool tried;    /* a restart did not help */
    char text[DIAGNOSE_TEXT];
};

struct repairer; /* plain data: a copy is another */

struct repairer *repair_new(const struct runtime_config *c); /* NULL: nothing is to be repaired */
struct repairer *repair_clone(const struct repairer *m);
uint64_t repair_fingerprint(const struct repairer *m, int64_t now);
/* Whether it has a question that is new since the last call. */
bool repair_asks(struct repairer *m);
/* The question, or none: node 0. */
void repair_question(const struct repairer *m, struct complaint *out);
/* act: qrt_repair, 0: it is to be left alone for now. Refused, with the reason: what cannot be done. */
qrt_status repair_answer(struct repairer *m, uint16_t node, uint8_t act, int64_t now, struct error *e);
/* Does what is due, by how the nodes stand; returns when it wants to look again. */
int64_t repair_look(struct repairer *m, int64_t now, const struct cluster_seen *seen, const struct repair_port *means,
                    void *context);
