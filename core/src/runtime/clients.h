/* What all runtimes do for their clients: carry out effects, accept frames, and answer operations.
 *
 * After CLIENTS_CLOSED_KEPT clients have been closed, new clients reuse their ids. They get another owner, such as
 * "c2.2", and so inherit no locks. */
#pragma once

#include "runtime/runtime.h"

struct client_place { /* a client's surroundings, for one input */
    struct trace *trace;
    uint64_t cluster_id;
    int64_t now;
    uint16_t id;
};

/* Closed clients keep their places until there are so many. So in most runs no two clients have the same name. */
#define CLIENTS_CLOSED_KEPT 1024

struct client_places { /* zeroed at first */
    size_t turn;       /* where the next search begins */
    size_t closed;     /* places whose client is closed */
};

enum client_use { CLIENT_IN_USE, CLIENT_FINISHED, CLIENT_CLOSED }; /* the last two are idle */

/* The index for a new client: `count`, or the place of a closed client, or, if all ids are taken, that of a finished
 * one. Only a manual client takes a closed one's place early, because loads name their locks' owners by their ids
 * alone. CLIENTS_MAX: no place is free. */
size_t clients_place(struct client_places *p, size_t count, bool manual,
                     enum client_use (*use)(const void *runtime, size_t i), const void *runtime);
/* nodes: the current number of nodes. job NULL: a manual client. */
struct client_config clients_config(const struct runtime_config *c, const uint16_t *members, uint16_t nodes,
                                    uint16_t id, const struct client_job *job);
/* Seals the frame of a request, the client's `number`th, and traces that it leaves. */
void clients_seal(const struct client_place *p, const struct effect *e, uint8_t *frame, uint64_t number);
void clients_note(const struct client_place *p, const struct effect *e);
int64_t clients_due(const struct client_place *p, const struct effect *e); /* of a timer; INT64_MAX: it is off */
/* Decodes and traces a frame that has arrived. c NULL: there is no such client. False: the frame is rejected. */
bool clients_receive(const struct client_place *p, const struct client *c, struct bytes frame, struct message *m);
/* Gives the answer of a manual operation that has ended, and sets *ticket to 0. False: no operation has ended. */
bool clients_answer(const struct client *c, uint64_t *ticket, struct answer *out);
