/* A protocol's face: its roles, state and messages under the names that its paper uses. The page of `quorate play`
 * shows it, and so do a cluster's status, outcomes and logs. A face only reads the state, so it changes no run. */
#pragma once

#include "protocol/protocol.h"

#define FACE_TEXT_MAX 96
#define FACE_TIMERS_MAX 16
#define FACE_FACTS_MAX 5
#define FACE_CELLS_MAX 24

enum cell_look { CELL_OPEN = 0, CELL_FINAL = 1, CELL_BAD = 2 };

struct face_cell {  /* the page shows a table with a row for each node */
    uint64_t order; /* of its column */
    uint64_t term;  /* colours it; 0: no colour */
    uint8_t look;   /* enum cell_look */
    char column[24], text[FACE_TEXT_MAX], details[FACE_TEXT_MAX];
};

struct face { /* of one node; zeroed before the protocol fills it */
    const char *role;
    uint16_t next; /* its successor in a chain or ring */
    bool apart;    /* it supervises the other nodes */
    /* The name of the timeout that it waits for; NULL: it waits for none. The timeout ends at `due` (mono). If that is
     * 0, it ends with the first of the timers `timer` to `last_timer` that is set. */
    const char *timeout;
    int64_t due;
    uint32_t timer, last_timer;
    char facts[FACE_FACTS_MAX][FACE_TEXT_MAX]; /* the most important first */
    struct face_cell cells[FACE_CELLS_MAX];    /* a protocol with a log adds none: the table shows its entries */
    size_t fact_count, cell_count;
};

/* The paper's name for a field: `own` is "node.FIELD", "peer.FIELD" or "MESSAGE.FIELD". A list ends with {0}. */
struct face_name {
    const char *own, *paper;
};

/* What a node's line in the status needs beside struct protocol_status. A live node copies it after every burst, so it
 * is plain data, and only its reader makes words of it. Nodes by hand send it: a number keeps its meaning. */
struct face_row {
    char role[24];       /* "": the node has sent no row */
    uint64_t subject;    /* the instance or transaction that the row is about; 0: none */
    uint64_t numbers[4]; /* the face's own; for a custom protocol, the first is name_number of its role */
    char value[40];      /* the beginning of the subject's value */
    union {
        uint32_t digest;   /* tells apart values that begin alike */
        uint32_t unsynced; /* of transactions, which have no value: decisions that are not yet durable */
    };
};

struct face_node {
    uint16_t id;
    bool up;
    struct protocol_status status;
    struct face_row row;
};

struct face_line { /* receives the cells of one node */
    const struct protocol *protocol;
    inspect_fn *cell;
    void *context;
};

struct face_outcome { /* of a proposal that was answered */
    uint16_t node;
    uint64_t term, index;
    struct bytes proposed, answer;
};

struct protocol_face {
    void (*node)(const void *state, struct face *f);
    /* Writes a message's caption of at most FACE_TEXT_MAX bytes. If it writes nothing, or is NULL, the message has the
     * label of the pictures. */
    void (*message)(const struct message *m, char *out);
    void (*pictured)(const struct message *m,
                     char *out); /* the same, where the label of the pictures says too little */
    void (*row)(const void *state, struct face_row *row); /* it is zeroed; NULL: the status says everything */
    /* Puts the same columns for each node. A column whose cells are all empty is not shown. */
    void (*cells)(const struct face_node *n, const struct face_line *line);
    /* The state of all nodes in one line. If it writes nothing, or is NULL, the cluster says which nodes are up. */
    void (*headline)(const struct protocol *p, const struct face_node *nodes, size_t count, struct buffer *out);
    /* NULL: the fields of the result say it. */
    void (*outcome)(const struct protocol *p, const struct face_outcome *o, struct buffer *out);
    const struct word *deeds; /* captions of events, in place of those of the pictures; # stands for the term */
    const char *table;        /* the title of its table; NULL: it has no table */
    const char *story;        /* how the protocol works, in one or two sentences */
    const char *counted;      /* how its counts of messages differ from those of its paper; NULL: they do not */
    /* For the legend: a node that leads, a node that wants to, and a leader's period. NULL: it has none. */
    const char *leader, *candidate, *term;
    const char *roles; /* those of its rows that a fault can name, beside leader and follower; NULL: none */
    const char *round; /* its word for a term, if the legend has none */
    const char *index; /* its word for a position in its log; NULL: "index" */
    const struct face_name *names;
    /* For the lanes of a plot, by qrt_role. NULL: `leader`, or else the name that the trace has for the role. */
    const char *role_names[QRT_ROLE_RECOVERING + 1];
    const char *dataless;                /* the role of its overseers or witnesses (struct protocol_members) */
    const char *last_in_row;             /* the role of the follower that its overseer has put last */
    const char *timers[FACE_TIMERS_MAX]; /* by id. NULL: it is the `timeout` of a node's face */
    bool instances;                      /* it decides one value in each of many instances */
    bool in_a_row;                       /* the nodes form a row, not a circle */
    bool needs_majority;                 /* for progress, although it has no option `quorum` */
    bool transacts;                      /* a proposal is a transaction */
};

/* A protocol without a face, such as a user's, gets one that assumes nothing. */
const struct protocol_face *face_of(const struct protocol *p);
void face_plain_cells(const struct face_node *n, const struct face_line *line); /* those of that face */
void face_plain_outcome(const struct protocol *p, const struct face_outcome *o, struct buffer *out);
static inline const char *face_roles(const struct protocol *p) {
    return face_of(p)->roles ? face_of(p)->roles : "";
}

void face_fact(struct face *f, const char *format, ...) __attribute__((format(printf, 2, 3)));
void face_waits(struct face *f, const char *timeout, uint32_t timer, uint32_t last_timer);
/* Adds a cell. If the face is full, the cell replaces the one with the lowest order. */
struct face_cell *face_cell(struct face *f, uint64_t order, uint8_t look);

struct face_text {
    char text[FACE_TEXT_MAX];
};
struct face_text face_value(struct bytes value);                       /* its beginning, safe to display */
struct face_text face_ballot(uint64_t ballot);                         /* "2.n3": round and node */
struct face_text face_quoted(struct bytes value);                      /* a longer beginning, in quotes */
struct face_text face_term(const struct protocol *p, uint64_t term);   /* as a ballot, if it is one */
const char *face_term_name(const struct protocol *p);                  /* "term", "ballot", "epoch", "round" */
bool face_field_is_ballot(const struct protocol *p, const char *name); /* a field of its `inspect` */
bool face_field_is_unset(const char *name, const char *value); /* a user's node has a `state` even if it sets none */

void face_row_role(struct face_row *row, const char *role);
void face_row_value(struct face_row *row, struct bytes value);
/* Puts a cell, which is empty unless `shown`. */
void face_put(const struct face_line *line, const char *column, bool shown, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
