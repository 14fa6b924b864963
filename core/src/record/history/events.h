/* Events, as most tools record a history: a client invokes an operation, and learns later how it ended. Whatever syntax
 * they come in (EDN, JSON, log lines), they are forms of EDN here, and mean what Jepsen means:
 *
 *   :process  the client; any value. Entries of :nemesis, and an :info without an open operation, are not operations
 *   :type     :invoke; then :ok, :fail (it never happened) or :info (it may take effect at any later time, or never)
 *   :f        history_function_find knows it; a completion may leave it out
 *   :value    arguments; a cas has [expected new]. A completed read has what it returned. nil says that the
 *             key had no value
 *   :key      the register or key; or else all values are [key value], which shows in reads that begin with [key nil]
 *   :time     nanoseconds; or seconds, where some have a fraction
 *   :index    the event's number. Without one, events are counted from 0
 *   :node     the node that was asked
 *   :final?   true: a read at the end of the test, after all faults were healed
 *
 * An operation whose value is a list such as [[:r :x nil]] is a transaction, whatever its :f is. A transaction needs no
 * invocation.
 *
 * Other tools call them otherwise (columns.h).
 *
 * An operation is named by the event that tells its end. The order of events is that of their lines, or that of their
 * indices and times where these say otherwise (order.c).
 *
 * Two formats have other meanings. In etcd's log lines of 2014 a failed cas has seen another value.
 * In the output of history_print_edn, :error names a status; :found is what a refused cas,
 * acquire or release saw; :result is the answer to an append, add or acquire; and an :ok deletion says that the key
 * existed, unless it is :blind. */
#pragma once

#include "base/array.h"
#include "record/history/callers.h"
#include "record/history/columns.h"
#include "record/history/edn.h"

enum event_source {
    EVENT_FOREIGN,
    EVENT_OURS, /* laid out as history_print_edn does it */
    EVENT_ETCD, /* a log line of 2014 */
};

enum { UNREAD_MAX = 64, SECOND_PLACES = 9 };

struct event {         /* the forms that matter; kind EDN_END if absent */
    const uint8_t *at; /* where it begins in the text */
    enum event_source source;
    union {
        struct edn_form forms[ROLES];
        struct { /* in the order of enum role */
            struct edn_form process, type, function, time, key, value, error, result, found, blind, stale, index,
                expected, outcome, start, end;
        };
    };
    bool assumed; /* a whole operation does not say how it ended */
    int unread;   /* how many unknown columns have a value; see events.unread */
};

/* An event, while the order of events is determined. */
struct event_place {
    const uint8_t *at;
    int64_t time, index;
    int64_t since; /* of a whole operation: when it began */
    uint64_t position;
    uint32_t number, line;
    uint32_t row; /* of a whole operation: its row */
    bool begins, timed, indexed;
};

/* All times of a text have one scale. It may show only late; then the text is read again. */
struct time_scale {
    int places;          /* a time, multiplied by ten to this power, is in nanoseconds */
    int room;            /* the most places with which every time fits into 64 bits */
    int decimals;        /* the most that a time has; see edn_decimals */
    bool numbers, dates; /* such times occur */
    bool changed;        /* earlier times were read with other places */
};

/* What the successful writes of a text have returned so far. */
struct write_answers {
    struct bytes receipt; /* the number that the first put returned, or "" */
    bool varied, coded;   /* a put returned something else; a put returned a number that it did not write */
    /* Index 0 is about the column result, and 1 about value. */
    uint32_t agreed[2];                         /* bit f: an operation with the function f said yes */
    const uint8_t *silent[2][HISTORY_LAST + 1]; /* by function: the first that said nothing */
    bool denied, doubtful;                      /* a delete said no; that may not mean "not found" */
};

struct events {
    struct history *history;
    struct edn_reader start; /* before the first event */
    struct callers callers;
    struct buffer scratch, words;
    size_t first;         /* operation of this text */
    size_t first_nemesis; /* entry of this text */
    uint64_t base;        /* position of its first event */
    uint32_t count;       /* of events so far, including those that are not operations */

    char line_break;        /* a line feed; a carriage return if the text has no line feed */
    const uint8_t *line_at; /* the beginning of the line that was counted last */
    uint32_t line;

    struct time_scale scale;

    /* Whether the order of lines can be trusted. */
    bool indexed, timed;          /* every event of a client has an index; has a time */
    bool index_falls, time_falls; /* somewhere, from one event to the next */
    bool contradicted; /* an operation ended before another began by its lines, and after that ended by the times */
    bool unpaired;     /* the error is that invocations and completions do not fit */
    int64_t index_last, time_last, latest_begin; /* latest_begin: the latest invocation among ended operations */
    bool gathers;                                /* events become places, not operations */
    ARRAY(struct event_place) places;
    size_t gathered_nemesis;         /* how many entries of the nemesis the history had when the places were complete */
    const struct event_place *place; /* of the event that is read, when it is known */

    /* The columns of the previous event; the next event usually has the same. */
    struct column_name heads[UNREAD_MAX];
    struct columns columns; /* that are not read */
    struct {
        struct bytes name, value;
    } unread[UNREAD_MAX]; /* what the present event has in them */
    bool answered;        /* a read has told what it returned */
    uint32_t mute;        /* the line of a read with unknown columns and no result, or 0 */

    bool whole;    /* each map is an operation with both of its ends (whole.c) */
    bool outcomes; /* in whole operations: every "result" is an outcome, not a value */
    /* Words for outcomes, as bits of event_word: those that were written as values, and those that reads returned. */
    uint32_t written, returned;
    uint32_t confirmed;    /* bit f: a whole operation with the function f has the outcome ok */
    struct catalog fields; /* of the maps that whole operations write as values */
    struct write_answers answers;
    uint32_t rows;  /* so far */
    size_t *opened; /* the operation of each row */
};

static inline bool has_text(const struct edn_form *form) {
    return is_there(form) && !(form->kind == EDN_STRING && form->text.size == 2);
}

/* Takes one event, of which r reads the forms. */
qrt_status events_take(struct events *s, const struct edn_reader *r, const struct event *v, struct error *e);
/* Takes a whole operation if it belongs to the nemesis; false: it belongs to a client. */
bool events_take_nemesis(struct events *s, const struct event *v);
/* Takes one map that is a whole operation (whole.c). */
qrt_status whole_take(struct events *s, const struct edn_reader *r, struct event *v, struct error *e);
/* Whether a value is a list of operations, such as [[:r :x nil] [:append :y 1]]. */
bool event_is_transaction(const struct edn_reader *r, const struct edn_form *value);
/* The function that a form names; 0: none. */
uint8_t event_function(const struct edn_form *form);
/* HISTORY_OK, HISTORY_FAILED or HISTORY_UNKNOWN, as a word for how an operation ended; HISTORY_PENDING for any other
 * word. */
enum history_outcome event_outcome(const struct edn_form *form);
uint32_t event_word(const struct edn_form *form); /* a bit for each such word; 0 for any other */
/* As event_outcome, for a column of outcomes, which may have any word for true and false. */
enum history_outcome event_ending(const struct edn_form *form);
bool event_has_error(const struct event *v); /* 0, false and the like say that it has no error */
/* Whether a cas, acquire or release was answered with false. Beside an error or a timeout, false is no answer. */
bool event_is_declined(const struct event *v, uint8_t function);
/* Notes the values that an invocation writes in s->written. */
void event_note_written(struct events *s, const struct edn_reader *r, const struct event *v);
/* Refuses the end of a successful operation whose result may say that it did not succeed. */
qrt_status event_result_check(struct events *s, const struct edn_reader *r, const struct event *v, uint8_t function,
                              struct error *e);

/* The syntax of events in a text. */
struct event_syntax {
    qrt_status (*read_all)(struct events *s, struct error *e);
    qrt_status (*read_one)(struct events *s, const uint8_t *at, struct error *e);
};
extern const struct event_syntax syntax_edn, syntax_log; /* syntax_edn: JSON too */
/* Reads the events from the reader's position on, in their true order (order.c), and appends their operations to h. A
 * text without operations is an error. */
qrt_status events_read(struct history *h, const struct edn_reader *start, const struct event_syntax *syntax, bool whole,
                       struct columns *unread, struct error *e);
/* Values that are [key value] pairs become keys and values (pairs.c). */
qrt_status events_split(struct events *s, struct error *e);
