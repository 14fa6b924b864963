/* A protocol whose nodes are programs, as written for Jepsen's Maelstrom: one JSON message a line on standard input and
 * output. This is the pure part. It turns events into lines and lines into effects, and reaches the program only
 * through the callbacks of a struct program_class.
 *
 *   event --> line --> class->step --> lines --> sends
 *                           +--------> its earliest deadline --> one timer
 *
 * Lines and texts name the nodes as the programs do: node 1 is "n0", unless the option node_names says otherwise.
 *
 * Invariants
 *  1. Each incarnation is a new process, whose first line is `init`. Clients' requests wait for its `init_ok`.
 *  2. Output that is no message, and the end of the process, raise an error that names the node and shows the line.
 *  3. The state is in the process, so it has no clone and no fingerprint. */
#pragma once

#include "protocol/rpc.h"

#define PROGRAM_NEVER INT64_MAX

enum determinism { DETERMINISM_REQUIRE = 0, DETERMINISM_WARN, DETERMINISM_SKIP };

struct program_options {
    struct rpc_options rpc;
    bool real_time, log_sent, log_received;
    int32_t determinism;
    int64_t watchdog, batch;
    char logs[1024];
};

struct program_start {
    uint16_t node;
    uint64_t seed;
    bool again; /* the node has run before */
    const struct program_options *options;
    struct node_disk *disk; /* NULL: it shares the host's files */
    struct limits_met *limits;
};

/* The errors are the rest of a sentence that begins with the node's name. The program is not to blame for
 * QRT_EIO, a failure of the host, or for QRT_EUNSUPPORTED, a limit of ours. */
struct program_class {
    void *(*start)(const struct program_class *class, const struct program_start *how, struct error *e);
    /* Runs the process with more input, and appends its output. *due: the `mono` at which it must run again, or
     * PROGRAM_NEVER. False: it has ended. */
    bool (*step)(void *process, int64_t mono, int64_t wall, struct bytes input, struct buffer *output, int64_t *due,
                 struct error *e);
    struct bytes (*log)(const void *process); /* the end of its standard error */
    void (*stop)(void *process);
};

/* The protocol that runs a class: copy it, and set name and user. */
extern const struct protocol protocol_program;
/* Its step for a server. The simulator runs a server's processes itself, beside its TCP (runtime/sim/servers/servers.h). */
void server_step(void *state, const struct event *e, struct outbox *out);
/* Until when clients' requests have waited for the node's `init_ok`; `now` if they still do. */
int64_t program_held_until(const void *state, int64_t now);
