/* Reads JSON arguments through a table of options (option.h). One rule holds for all of them:
 *
 *   - null means absent, so the default applies;
 *   - an unknown name is refused, with a hint;
 *   - a value of another type is refused by name, unless its meaning is plain: 1 is true, 2.0 is 2, and an empty list
 *     is an empty object, because Lua cannot tell them apart.
 *
 * Rows are read in the order of the table, so a row's reader may use the rows above it. Rules between fields are the
 * caller's. abi/arguments.c publishes the tables, and the front ends derive flags and lists of names from them. */
#pragma once

#include <jansson.h>

#include "base/bytes.h"
#include "option/option.h"
#include "option/option_list.h"

/* In a row, in place of the offset: the member that gets the value. A whole number or a choice may have any width. A
 * row with neither a member nor a reader is only checked. */
#define OPTION_MEMBER(type, member) .size = sizeof((type *)0)->member, .offset = offsetof(type, member)

struct reading {
    struct error *e;
    const char *subject;   /* what is read; each error begins with it */
    size_t number;         /* of the subject in its list, from 1; 0: it stands alone */
    int64_t unit;          /* ns that a time without a unit counts; 0: seconds */
    const void *context;   /* for the readers of rows */
    enum error_subject of; /* the field "subject" of its errors, if it stands alone */
};

/* Reads an object into `out`; NULL is an empty object. A row without a default leaves its member as it is. Texts, lists
 * and objects are borrowed from the JSON. The JSON is made plain: it loses its nulls, and has true for 1. */
qrt_status option_read_json(const struct option_table *table, void *out, json_t *json, struct error *e);
/* The same inside another reading, whose subject, unit and context apply. */
qrt_status option_read_nested(const struct reading *r, const struct option_table *table, void *out, json_t *json);
/* Parses the text of a JSON argument. NULL: QRT_EPARSE, with line and column. */
json_t *option_parse_json(const struct option_table *table, struct bytes text, struct error *e);
const struct option_spec *option_find(const struct option_table *table, const char *name); /* NULL: no such row */
/* Copies the word at that place of "a|b|c". NULL: past the end. */
#define OPTION_WORD_MAX 32
const char *option_choice(const char *choices, size_t place, char out[OPTION_WORD_MAX]);

/* --- For the readers of rows. `name` is what an error calls the value. ---------------------------------------- */

qrt_status refuse(const struct reading *r, qrt_status status, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
qrt_status refuse_value(const struct reading *r, qrt_status status, const char *name, const char *wanted,
                        const json_t *value);
/* Names the nearest of `known`, or else all of them. */
qrt_status refuse_word(const struct reading *r, const char *what, const char *word, const char *const *known,
                       size_t count);
const char *word_text(const char *word, char out[64]); /* a user's word for a message */

void drop_nulls(json_t *object);
/* Parses seconds, or text with a unit ("150ms"). Returns false for anything else. Values beyond int64_t saturate. */
bool time_of_json(const json_t *value, int64_t *ns);
qrt_status read_time(const struct reading *r, const char *name, const json_t *value, int64_t low, int64_t high,
                     int64_t *ns);
qrt_status read_real(const struct reading *r, const char *name, const json_t *value, double low, double high,
                     double *out);
qrt_status read_integer(const struct reading *r, const char *name, const json_t *value, int64_t low, int64_t high,
                        int64_t *out);
qrt_status read_bool(const struct reading *r, const char *name, const json_t *value, bool *out);
/* Makes a text of each value of an object of a cluster's options. With `lists`, a value may be a list of them. */
qrt_status read_option_texts(const struct reading *r, json_t *options, bool lists);
/* The same without lists; appends the options to `out`. */
qrt_status read_option_list(const struct reading *r, json_t *options, struct option_list *out);
