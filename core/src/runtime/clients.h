/* Clients as a runtime has them: what their effects mean, which frames reach them, how their operations are answered. */
#pragma once

#include "runtime/runtime.h"

struct client_place { /* where a client is, for one input */
    struct trace *trace;
    uint64_t cluster_id;
    int64_t now;
    uint16_t id;
};

/* Where a new client goes: behind the `count` there are, or, where all ids are given, to the next after *turn that is done for
 * good; CLIENTS_MAX: there is none. */
size_t clients_place(size_t count, size_t *turn, bool (*done)(const void *runtime, size_t i), const void *runtime);
/* nodes: how many there are by now. job NULL: a manual client. */
struct client_config clients_config(const struct runtime_config *c, const uint16_t *members, uint16_t nodes,
                                    uint16_t id, const struct client_job *job);
/* Seals the frame of a request, the client's `number`th, and traces that it leaves. */
void clients_seal(const struct client_place *p, const struct effect *e, uint8_t *frame, uint64_t number);
void clients_note(const struct client_place *p, const struct effect *e);
int64_t clients_due(const struct client_place *p, const struct effect *e); /* of a timer; INT64_MAX: it is off */
/* Traces what has come. c: NULL, there is no such client. False: it is rejected. */
bool clients_receive(const struct client_place *p, const struct client *c, struct bytes frame, struct message *m);
/* The answer of a manual operation that has ended, whose *ticket is then 0; false: there is none. */
bool clients_answer(const struct client *c, uint64_t *ticket, struct answer *out);
