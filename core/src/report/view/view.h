/* The view of a run: one HTML page that opens without a network, and needs no library.
 *
 *   events --words.c, scene.c--> the diagram -------.
 *          --states.c----------> each node's state -+--> model.c: JSON in columns --> page.c: gzip, base64, HTML
 *
 * A simulated run is also repeated (runtime/sim/call_log.c). rerun.c then collects each message field by field, and the
 * protocol's fields of each node after each step.
 *
 * The page's script (viewer.js) knows no protocol: every word and field comes from here.
 *
 * Invariants
 *  1. Users' text stays text: it enters the page only inside the compressed model, and the script inserts it into the
 *     document only as text. The page's policy allows its own script and style, by their hashes, and nothing else, not
 *     even a request. If the simulator is included, it also allows what the page of `quorate play` does.
 *  2. No number in the model needs more than 53 bits: terms, indices and ballots are strings, and an arrival refers to
 *     its send by distance.
 *  3. The page states how much it leaves out. */
#pragma once

#include <jansson.h>

#include "base/lookup.h"
#include "base/memory.h"
#include "check/check.h"
#include "fault/plan.h"
#include "node/shard/layout.h"
#include "protocol/protocol.h"
#include "record/trace/trace.h"
#include "report/explain/explain.h"

#define VIEW_EVENTS_MAX 200000 /* per page, to limit the browser's memory */

#define VIEW_OTHER_EVENTS 1000 /* of another run, from where it diverges */
#define VIEW_OTHER_BEFORE 100  /* and this many before that */

struct rerun;

struct view_history { /* a history that is not linearizable */
    const struct history *all;
    const size_t *order; /* the longest legal order on the offending key: numbers of operations */
    size_t order_count;
    size_t bad;
};

struct view_other {   /* a run to compare with */
    const char *name; /* "the same run without the bug" */
    const struct trace *trace;
    const struct view_run *run;
    uint64_t parting;  /* the number of the first event that differs; EXPLAIN_NONE: equal as far as both go */
    const char *holds; /* the property that is violated here but not there; NULL: not known */
};

struct view_play { /* the page of `quorate play`, to continue from any step */
    struct bytes page;
    const char *run; /* in the format of its URL */
};

struct view_run { /* what the events do not say */
    const char *title;
    uint16_t nodes;
    const char *names;             /* of the nodes: see rpc_node_names */
    json_t *values;                /* proposed or decided values, as texts by their hashes; NULL: unknown */
    struct noted *noted;           /* the values that a user's nodes have decided; may be NULL */
    const struct word *words;      /* of its protocol, like the next two; NULL: it has no words of its own */
    const char *elections;         /* the names of election messages */
    const char *term;              /* its word for a term; NULL: "term" */
    const struct history *clients; /* their requests and replies; NULL: unknown */
    bool elects, replicates;       /* what its other messages are about */
    bool own;                      /* its protocol is a user's: pictures show what steps change */
    bool ballots;                  /* its terms are ballots: a round and a node */
    uint64_t hash;
    struct json_t *outcome; /* check/outcome.h; NULL: the run was not checked */
    const char *standstill; /* of view_standstill */
    const char *warning;    /* about the user's code; may be NULL */
    const struct property *properties;
    size_t property_count;
    const struct explanation *explained; /* of those that are violated */
    size_t explained_count;
    uint64_t focus;        /* the number of the event that matters most */
    const uint64_t *story; /* what led to it: numbers, ascending */
    size_t story_count;
    const struct view_history *history; /* NULL: it is linearizable, or unknown */
    const struct view_other *other;     /* NULL: no comparison */
    const struct view_play *play;       /* NULL: the simulator is not included */
    uint64_t begin;                     /* if this is the other run: the first event of its page; 0: around the focus */
    /* The rerun, from `from` to `to` of view_range. Its texts become the page's. NULL: there is no rerun. */
    struct rerun *rerun;
};

struct view_run view_run_of(const struct protocol *p, const void *options, uint16_t nodes); /* only its words */

/* The events on a page of at most `most` events (0: VIEW_EVENTS_MAX): all of them, or that many around the focus. */
void view_range(const struct trace *t, const struct view_run *run, uint64_t most, uint64_t *from, uint64_t *to);

/* Explains every violation by the events that contradict each other. The caller frees the result. unordered: the
 * explanation of the clients' history; its property is NULL if that is linearizable. */
struct explanation *view_explain(const struct trace *t, const struct property *properties, size_t count,
                                 const struct explanation *unordered, size_t *found);
/* The numbers of the events that led to the focus, ascending, with the messages that were lost meanwhile. If the focus
 * is a violation, a third of the room goes to the events that led to the event that it contradicts. Returns the count,
 * at most `max`. */
size_t view_story(const struct trace *t, const struct explanation *explained, size_t explained_count, uint64_t focus,
                  uint64_t *numbers, size_t max);
/* Extends a run's first events by those that led to its first decision, if that comes later. Returns the new count, at
 * most `max`. */
size_t view_beginning(const struct trace *t, uint64_t *numbers, size_t count, size_t max);
/* These two say why a run makes no progress at its end; "": no known reason. The first asks the checkers that have seen
 * the run, which may be NULL: "blocked: n2 and n3 for 1.7 s". The second reads all events: "no leader for 2.0 s".
 * decides: the protocol should decide each proposal. */
void view_blocked(const struct checkers *checkers, const struct trace *t, char *out, size_t size);
void view_standstill(const struct trace *t, bool decides, char *out, size_t size);
/* The first event in which two runs differ; EXPLAIN_NONE: they are equal as far as both go. */
uint64_t view_parting(const struct trace *a, const struct trace *b);
/* Records a rerun that is expected to diverge from `was`, until VIEW_OTHER_EVENTS after it does. */
struct view_rerun {
    const struct trace *was;
    struct trace trace;
    uint64_t parting;
};
void view_rerun_init(struct view_rerun *r, const struct trace *was);
/* An onlooker's callback (runtime/runtime.h). */
bool view_rerun_event(void *rerun, const qrt_event *e, uint64_t number);
/* The model as JSON. */
void view_model(const struct trace *t, const struct view_run *run, uint64_t most, struct buffer *out);
/* The page around it. */
void view_page(const struct trace *t, const struct view_run *run, uint64_t most, struct buffer *out);

/* Events from number `first` on in words, as JSON: see qrt_cluster_tell. run: has the protocol's words, and a rerun
 * with the messages sent since. */
void view_tell(const struct trace *t, const struct view_run *run, uint64_t first, struct buffer *out);
/* The same for messages in flight. view_under_way is called for each (runtime/runtime.h), and appends it to an open
 * JSON list. */
struct view_under_way {
    const struct trace *trace;
    struct rerun *rerun;
    struct buffer *out;
    struct lookup sends; /* among the last `searched` events, by their distance from the end; the caller frees it */
    uint64_t searched;
};
void view_under_way(void *under_way, struct bytes frame, uint16_t from, uint16_t to, int64_t arrives);

/* ---- shared by the files of this folder ---- */

/* Writes a JSON string that is safe in any page: no character of it ends a script or controls the text's display. */
void view_text(struct buffer *out, const char *text, size_t size);
void view_write_history(const struct view_history *h, int64_t origin, struct buffer *out);

/* Whether the event hands a client's read or write to a protocol that executes it itself. That is no proposal, but a
 * part of the request's arrival. */
static inline bool view_is_operation(const struct view_run *run, const qrt_event *e) {
    return e->kind == QRT_KIND_PROPOSE && e->detail == ENTRY_COMMAND && !run->replicates;
}

#define VIEW_NODES (UINT16_MAX + 1)
#define VIEW_SAYS_MAX 64
#define VIEW_ALL_MAX 160
#define MESSAGE_SAYS_MAX 160 /* a message's words, with the value that it carries */

enum view_look { LOOK_PLAIN = 0, LOOK_GOOD = 1, LOOK_BAD = 2, VIEW_LOOKS };

struct event_words {
    char says[VIEW_SAYS_MAX];  /* in the diagram; "": its message or state already says it */
    char all[VIEW_ALL_MAX];    /* the details beside the diagram */
    char value[VIEW_SAYS_MAX]; /* the quoted value in `says`, or "" */
    uint8_t look;
};

/* Puts a value in quotation marks. A long value is truncated. */
void words_quote(struct bytes value, char *out, size_t size);
/* A node has a role, a term and a log in each of its shards. Arrays by node have them at node + shard * VIEW_SHARD. */
#define VIEW_SHARD 256
static inline uint16_t view_replica(const qrt_event *e) {
    return e->node < VIEW_SHARD && e->group <= SHARDS_MAX ? (uint16_t)(e->node + e->group * VIEW_SHARD) : e->node;
}
/* role: the node's role before the event. The entries that one step appends form one phrase, which belongs to the first
 * of them. */
void words_of(const struct view_run *run, const struct trace *t, uint64_t number, uint8_t role, struct event_words *w);

enum view_topic {
    TOPIC_ALWAYS = 0, /* crashes, starts, faults: no switch hides them */
    TOPIC_ELECTIONS = 1,
    TOPIC_LOG = 2,
    TOPIC_PROTOCOL = 3,
    TOPIC_CLIENTS = 4,
    TOPIC_DISK = 5,
    TOPIC_DETECTOR = 6,
    TOPIC_LOST = 7,        /* every message that did not arrive, whatever it was about */
    TOPIC_CONNECTIONS = 8, /* of servers, like the next two */
    TOPIC_LOG_LINES = 9,
    TOPIC_TRAFFIC = 10, /* acknowledgements, and data between servers: hidden until it is asked for */
    VIEW_TOPICS
};
extern const char *const view_topics[VIEW_TOPICS];
uint8_t topic_of(const struct view_run *run, const qrt_event *e);

/* The fields of a node's state, as its events give them. */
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
