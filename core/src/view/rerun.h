/* What a run says when it is told again, beside its events: its messages, field by field, and its nodes' own fields after each
 * step. Its functions are an onlooker's (runtime/runtime.h). */
#pragma once

#include "fault/plan.h"
#include "protocol/protocol.h"
#include "trace/trace.h"
#include "view/texts.h"

#define MESSAGE_TEXT_MAX 400

struct tale_message {
    uint64_t id;
    uint32_t says, all; /* texts */
};

struct tale_change { /* a node's own field, behind that event */
    uint64_t event;
    uint32_t field, value; /* texts; "": it is gone */
    uint16_t node;
};

struct tale_field {
    uint32_t name, value;
    uint64_t seen; /* the number of the last look at the node that found it */
};

struct tale_node {
    struct tale_field *fields;
    size_t count, capacity, at;
    uint64_t looks;
};

struct tale {
    const struct trace *trace; /* the run's */
    struct texts texts;        /* the page's */
    struct tale_message *messages;
    size_t message_count, message_capacity;
    struct lookup places; /* of messages, by id */
    struct tale_change *changes;
    size_t change_count, change_capacity;
    struct tale_node nodes[SIM_NODES_MAX + 1]; /* by id */
    uint64_t event;                            /* of the look under way */
    uint16_t node;
};

void tale_free(struct tale *t);
bool tale_event(void *tale, const qrt_event *e, uint64_t number);
void tale_frame(void *tale, struct bytes frame);
void tale_state(void *tale, uint64_t number, uint16_t node, const struct protocol *p, const void *state);
/* NULL: it was not heard. */
const struct tale_message *tale_message(const struct tale *t, uint64_t id);
