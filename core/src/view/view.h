/* The view of a run: one HTML page that opens without a network, and needs no library.
 *
 *   events --words.c, scene.c--> the diagram --.
 *          --states.c---> how each node stood --+--> model.c: JSON in columns --> page.c: gzip, base64, HTML
 *
 * A run of the simulator is also told again (runtime/sim/call_log.c): rerun.c hears each message field by field, and what its
 * protocol says of each node after each step.
 *
 * The page's script (viewer.js) knows no protocol: every word and field comes from here.
 *
 * Invariants
 *  1. Text of users stays text: it enters the page inside the compressed model alone, and the script hands it to the document as
 *     text only. The page's policy allows its own script and style, by their hashes, and nothing else: no request either. With the
 *     simulator in it, it allows what the page of `quorate play` does, too.
 *  2. No number of the model needs more than 53 bits: terms, indices and ballots are texts, messages are tied by distance.
 *  3. What is not in the page is counted in it. */
#pragma once

#include <jansson.h>

#include "base/memory.h"
#include "check/check.h"
#include "explain/explain.h"
#include "fault/plan.h"
#include "protocol/protocol.h"
#include "shard/layout.h"
#include "trace/trace.h"

#define VIEW_EVENTS_MAX 200000 /* in a page: more than a person or a browser's memory wants */

#define VIEW_OTHER_EVENTS 1000 /* of another run, from where it parts */
#define VIEW_OTHER_BEFORE 100  /* and so many before that */

struct rerun;

struct view_history { /* that is not linearizable */
    const struct history *all;
    const size_t *order; /* the longest that fits, of the offending key: numbers of operations */
    size_t order_count;
    size_t bad;
};

struct view_other {   /* a run to compare with */
    const char *name; /* "the same run without the bug" */
    const struct trace *trace;
    const struct view_run *run;
    uint64_t parting;  /* the number of the first event that differs; EXPLAIN_NONE: none does, as far as both go */
    const char *holds; /* the property that is violated here, and not there; NULL: nobody knows of one */
};

struct view_play { /* the page of `quorate play`, to go on in from any step */
    struct bytes page;
    const char *run; /* as its address has it */
};

struct view_run { /* what the events do not say */
    const char *title;
    uint16_t nodes;
    json_t *values;                /* that were proposed or decided, as texts by their hashes; NULL: nobody knows */
    const struct word *words;      /* of its protocol, as are the next two; NULL: it has none */
    const char *elections;         /* messages, by name */
    const struct history *clients; /* what they asked and were told; NULL: nobody knows */
    bool elects, replicates;       /* what its other messages are about */
    bool ballots;                  /* its terms are ballots: a round and a node */
    uint64_t hash;
    const char *standstill; /* of view_standstill */
    const struct property *properties;
    size_t property_count;
    const struct explanation *explained; /* of those that are violated */
    size_t explained_count;
    uint64_t focus;        /* the number of the event that matters most */
    const uint64_t *story; /* what led to it: numbers, ascending */
    size_t story_count;
    const struct view_history *history; /* NULL: it is linearizable, or nobody knows */
    const struct view_other *other;     /* NULL: there is none */
    const struct view_play *play;       /* the same */
    uint64_t begin; /* of that other: its page has what comes from there on; 0: what is around the focus */
    /* The run told again, from `from` to `to` of view_range; its texts become the page's. NULL: it is not. */
    struct rerun *rerun;
};

/* Which events a page of `most` events has: all, or so many around the focus (0: VIEW_EVENTS_MAX). */
void view_range(const struct trace *t, const struct view_run *run, uint64_t most, uint64_t *from, uint64_t *to);

/* All that is violated, by the events that contradict each other; yours to free. unordered: of the clients' history, property NULL
 * if it is linearizable. */
struct explanation *view_explain(const struct trace *t, const struct property *properties, size_t count,
                                 const struct explanation *unordered, size_t *found);
/* The numbers of the events that led to the focus and, where that is a violation, in a third of the room those that led to the
 * event that it contradicts; and messages that were lost meanwhile; ascending. Returns how many, at most `max`. */
size_t view_story(const struct trace *t, const struct explanation *explained, size_t explained_count, uint64_t focus,
                  uint64_t *numbers, size_t max);
/* Adds to the events with which a run begins those that led to its first decision, if that comes later. Returns how many there
 * are then, at most `max`. */
size_t view_beginning(const struct trace *t, uint64_t *numbers, size_t count, size_t max);
/* What keeps a run from going on at its end, in words: "blocked: n2 and n3 for 1.7 s"; "": nothing known. checkers: NULL, or those
 * that have seen it; decides: each proposal is to be decided. */
void view_standstill(const struct checkers *checkers, const struct trace *t, bool decides, char *out, size_t size);
/* The first event in which two runs differ; EXPLAIN_NONE: none, as far as both go. */
uint64_t view_parting(const struct trace *a, const struct trace *b);
/* Hears a run that is to part from another, and keeps it, until VIEW_OTHER_EVENTS later. */
struct view_rerun {
    const struct trace *was;
    struct trace trace;
    uint64_t parting;
};
void view_rerun_init(struct view_rerun *r, const struct trace *was);
bool view_rerun_event(void *rerun, const qrt_event *e, uint64_t number); /* an onlooker's (runtime/runtime.h) */
/* The model as JSON. */
void view_model(const struct trace *t, const struct view_run *run, uint64_t most, struct buffer *out);
/* The page around it. */
void view_page(const struct trace *t, const struct view_run *run, uint64_t most, struct buffer *out);

/* Events from number `first` on in words, as JSON: see qrt_cluster_tell. run: its words, and the tale of the messages sent since. */
void view_tell(const struct trace *t, const struct view_run *run, uint64_t first, struct buffer *out);
/* The same of messages that are under way, each told in turn (runtime/runtime.h), as entries of a list that is begun. */
struct view_under_way {
    const struct trace *trace;
    struct rerun *rerun;
    struct buffer *out;
};
void view_under_way(void *under_way, struct bytes frame, uint16_t from, uint16_t to, int64_t arrives);

/* ---- among the files of this folder ---- */

/* As a string of JSON that may stand in any page: no character of it ends a script, or steers text. */
void view_text(struct buffer *out, const char *text, size_t size);
void view_write_history(const struct view_history *h, int64_t origin, struct buffer *out);

#define VIEW_NODES (UINT16_MAX + 1)
#define VIEW_SAYS_MAX 64
#define VIEW_ALL_MAX 160
#define MESSAGE_SAYS_MAX 160 /* a message's words, with the value that it carries */

enum view_look { LOOK_PLAIN = 0, LOOK_GOOD = 1, LOOK_BAD = 2, VIEW_LOOKS };

struct event_words {
    char says[VIEW_SAYS_MAX]; /* in the diagram; "": nothing that its message or state does not say */
    char all[VIEW_ALL_MAX];   /* beside it */
    uint8_t look;
};

/* A value between quotation marks; of a long one, its beginning. */
void words_quote(struct bytes value, char *out, size_t size);
/* A node has a role, a term and a log in each of its shards. Arrays by node have them at node + shard * VIEW_SHARD. */
#define VIEW_SHARD 256
static inline uint16_t view_replica(const qrt_event *e) {
    return e->node < VIEW_SHARD && e->group <= SHARDS_MAX ? (uint16_t)(e->node + e->group * VIEW_SHARD) : e->node;
}
/* role: of its node, before it. Entries that one step appends are one phrase, which is its first one's. */
void words_of(const struct view_run *run, const struct trace *t, uint64_t number, uint8_t role, struct event_words *w);

enum view_topic {
    TOPIC_ALWAYS = 0, /* crashes, starts, faults: no switch hides them */
    TOPIC_ELECTIONS = 1,
    TOPIC_LOG = 2,
    TOPIC_PROTOCOL = 3,
    TOPIC_CLIENTS = 4,
    TOPIC_DISK = 5,
    TOPIC_DETECTOR = 6,
    TOPIC_LOST = 7, /* drawn unless its switch is off: the cause is often what did not arrive */
    VIEW_TOPICS
};
extern const char *const view_topics[VIEW_TOPICS];
uint8_t topic_of(const struct view_run *run, const qrt_event *e);

struct losses { /* who did not hear whom last: [receiver][sender] */
    bool cut[FAULT_NODES_MAX + 1][FAULT_NODES_MAX + 1];
};
/* Whether a message between two nodes is lost, and the one before it arrived: that one stands for all that follow. Sees each
 * event in turn. */
bool losses_begin(struct losses *l, const qrt_event *e);

/* How a node stands, as its events tell it. */
enum view_field {
    FIELD_ROLE,
    FIELD_TERM,
    FIELD_VOTE,
    FIELD_PROMISED,
    FIELD_ACCEPTED,
    FIELD_COMMIT,
    FIELD_LAST,
    FIELD_STATE,
    FIELD_DECIDED,
    VIEW_FIELDS
};
extern const char *const view_field_names[VIEW_FIELDS];
#define FIELD_TEXT_MAX 48
/* Which field the event changes, and to what ("": gone). At most VIEW_FIELDS changes; returns how many. */
struct field_change {
    uint8_t field;
    char value[FIELD_TEXT_MAX];
};
size_t states_of(const struct view_run *run, const qrt_event *e, const char *says, struct field_change *changes);
