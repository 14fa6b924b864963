/* One check of a history: what the checkers of this folder get, and how they report. */
#pragma once

#include "base/array.h"
#include "base/catalog.h"
#include "check/workloads/workloads.h"
#include "record/history/edn.h"

#define NO_OPERATION SIZE_MAX

struct trial {
    const struct history *history;
    const struct workloads_options *options;
    struct workloads_result *result;
    struct error *error;
    const size_t *numbers; /* the operations to judge now, in order of invocation: those of one key, or all */
    size_t count;
    bool by_key;                       /* each key is judged by itself */
    bool decided;                      /* an answer was judged that could have been wrong */
    size_t untested;                   /* an acknowledged change that no read has tested, or NO_OPERATION */
    bool unread;                       /* a key has final reads, and all of them have failed */
    struct buffer unknown;             /* why something was left unjudged, so that the verdict cannot be ok */
    struct buffer remark;              /* what an ok rests on */
    size_t things, finals, unanswered; /* for the evidence: elements or messages; final reads with and without answer */
    ARRAY(int64_t) latencies;          /* of stable elements, in ms */
    struct buffer scratch;
};

static inline const struct history_operation *trial_operation(const struct trial *t, size_t number) {
    return &t->history->operations[number];
}
static inline bool is_reading(const struct history_operation *op) {
    return op->function == HISTORY_READ || op->function == HISTORY_GET;
}

/* ---- Values ---- */

/* A value as EDN: equal values have equal texts. form: the operation's flag for it. Valid until the next call. */
struct bytes trial_text(struct trial *t, struct bytes value, bool form);
/* The same for a part of a value. */
struct bytes trial_part(struct trial *t, const struct edn_form *part);
/* A value as a form; EDN_END if it is malformed. The form of a string has no text. */
struct edn_form form_of(struct bytes value, bool form);
/* A reader of the parts of a sequence, a set or a map, and the next of them. False: there are no more. */
struct edn_reader parts_of(const struct edn_form *form);
bool parts_next(struct edn_reader *parts, struct edn_form *part);
/* Takes all parts of a sequence, and returns their number; 0 if it is no sequence, or has more than `most`. */
size_t parts_take(const struct edn_form *form, struct edn_form *parts, size_t most);
/* Whether the form is that keyword, or that string. */
bool form_names(const struct edn_form *form, const char *name);

/* ---- Findings ---- */

struct phrase {
    char text[320];
};
/* "add(3) by client 2 at n1 (event 7, line 8)". */
struct phrase operation_phrase(struct trial *t, size_t number);
struct phrase text_phrase(struct bytes text); /* cut, and safe to print */
struct phrase answer_phrase(struct trial *t, size_t number);

/* Counts a finding about an element. True for the first of its kind: trial_tell must follow then. */
bool trial_finds(struct trial *t, const char *anomaly, struct bytes element);
/* bad: the operation that shows it. other: the one that it contradicts, or NO_OPERATION. */
void trial_tell(struct trial *t, size_t bad, size_t other, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* The position from which every add has begun, and every acknowledged add has ended. */
uint64_t trial_last_add(const struct trial *t);
/* Two final reads began after that position, and differ. element: what `one` has and `other` lacks, or empty. */
void trial_diverged(struct trial *t, size_t one, size_t other, struct bytes element);
/* Reports that the answer of an operation is not what the model wants, such as "a list". */
void trial_malformed(struct trial *t, size_t number, const char *wanted);
/* The error for a request that does not fit. why: "adds no whole number". */
qrt_status trial_refuse(struct trial *t, size_t number, const char *why);
void trial_count(struct trial *t, const char *name, uint64_t more); /* adds to a measure */
/* The whole number in options->initial; *number stays if there is no such option. */
qrt_status trial_initial(struct trial *t, int64_t *number);
