/* Values of directives as JSON: how one of each type is read and written, and what a refusal says. */
#pragma once

#include <jansson.h>

#include "base/bytes.h"
#include "base/status.h"
#include "fault/plan.h"
#include "fault/verbs.h"

struct reading {
    struct error *e;
    size_t number; /* of the directive, from 1; 0: a single directive */
    uint16_t nodes;
    const struct plan_names *names; /* NULL: nodes are numbered from 1 on */
    const char *subject;            /* what is read; NULL: a directive */
    int64_t unit;                   /* ns that a time without a unit counts; 0: seconds */
};

qrt_status refuse(const struct reading *r, qrt_status status, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
qrt_status refuse_value(const struct reading *r, qrt_status status, const char *name, const char *wanted,
                        const json_t *value);
/* Names the nearest of `known`, or else all of them. */
qrt_status refuse_word(const struct reading *r, const char *what, const char *word, const char *const *known,
                       size_t count);
const char *word_text(const char *word, char out[64]); /* a user's word for a message */

qrt_status read_time(const struct reading *r, const char *name, const json_t *value, int64_t low, int64_t high,
                     int64_t *ns);
qrt_status read_real(const struct reading *r, const char *name, const json_t *value, double low, double high,
                     double *out);
qrt_status read_integer(const struct reading *r, const char *name, const json_t *value, int64_t low, int64_t high,
                        int64_t *out);
/* The number in a node's name, such as "n3"; -1: the text is no such name. */
int64_t node_name_number(const char *text);
/* A node's number or name, up to `last`. */
qrt_status read_node_number(const struct reading *r, const char *name, const json_t *value, int64_t last, int64_t *out);
qrt_status read_pair(const struct reading *r, const char *name, const json_t *value, const char *wanted);
/* {"uniform": [a, b]} and its like, a from low on and both up to high; a plain duration is left to the caller. */
qrt_status read_distribution(const struct reading *r, const char *name, const json_t *value, int64_t low, int64_t high,
                             struct distribution *d);
void print_time(struct buffer *out, int64_t ns);
void print_distribution(struct buffer *out, const struct distribution *d);

qrt_status field_read(const struct field *f, const struct reading *r, const json_t *value, struct directive *d);
void field_print(const struct field *f, const struct directive *d,
                 struct buffer *out); /* prints nothing for a field that is not set */
