/* What a rerun adds to a run's events: its messages, field by field, and its nodes' own fields after each step. The
 * functions are the callbacks of an onlooker (runtime/runtime.h). */
#pragma once

#include "base/array.h"
#include "fault/plan.h"
#include "protocol/protocol.h"
#include "record/trace/trace.h"
#include "report/view/texts.h"

#define MESSAGE_TEXT_MAX 400

struct rerun_message {
    uint64_t id;
    uint32_t says, all, type; /* numbers in `texts`. type: the name of its kind */
    uint32_t variant;         /* among the kinds that share a kind of frame: its stage, or its number in `types` */
    uint32_t gist;            /* equal for messages that say the same */
    uint8_t topic;            /* enum view_topic, if only its contents tell it; else 0 */
    bool own;                 /* a user's protocol or program has sent it to a node */
};

struct rerun_change { /* a node's own field, after that event */
    uint64_t event;
    uint32_t field, value; /* numbers in `texts`; value "": the field is gone */
    uint32_t before;       /* the value before that; 0: the field is new */
    uint16_t node;
    bool first; /* nothing is known of the time before */
};

struct rerun_field {
    uint32_t name, value;
    uint64_t seen; /* the last look at the node that found this field */
};

struct rerun_node {
    ARRAY(struct rerun_field) fields;
    size_t at;
    uint64_t looks;
};

struct rerun {
    const struct trace *trace;                           /* the run's */
    void (*caption)(const struct message *m, char *out); /* of a versioned store's face, or NULL */
    struct catalog texts;                                /* the page's */
    struct catalog types; /* of a user's messages between nodes, in the order in which the run first sent them */
    ARRAY(struct rerun_message) messages;
    struct lookup places; /* of messages, by id */
    ARRAY(struct rerun_change) changes;
    struct rerun_node nodes[SIM_NODES_MAX + 1]; /* by id */
    uint64_t event;                             /* of the current look */
    uint16_t node;
    const struct protocol *protocol; /* of that node */
};

void rerun_free(struct rerun *t);
bool rerun_event(void *rerun, const qrt_event *e, uint64_t number);
void rerun_frame(void *rerun, struct bytes frame);
void rerun_early_frame(void *rerun, struct bytes frame);
void rerun_state(void *rerun, uint64_t number, uint16_t node, const struct protocol *p, const void *state);
/* NULL: the rerun did not see that message. */
const struct rerun_message *rerun_message(const struct rerun *t, uint64_t id);
/* Likewise for the timer of a user's node that rings in that event. It has only `says`. */
const struct rerun_message *rerun_timer(const struct rerun *t, uint64_t number);
/* What the step that begins with that event has changed in a user's node: a line for each field (values.h). */
void rerun_say_changes(const struct rerun *t, uint64_t step, uint16_t node, char *out, size_t size);
/* The last state that a node had before that event, with all its fields, as a number in `texts`. 0: it had none. */
uint32_t rerun_state_before(struct rerun *t, uint16_t node, uint64_t event);
