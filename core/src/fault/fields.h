/* Values of directives as JSON: how one of each type is read and written. */
#pragma once

#include "fault/plan.h"
#include "fault/verbs.h"
#include "option/option_json.h"

struct plan_nodes { /* the context of a directive's reading */
    uint16_t count;
    const struct plan_names *names; /* NULL: nodes are numbered from 1 on */
};

/* As plan_parse_one, for each directive of a list. */
qrt_status plan_read_now(struct plan *p, json_t *list, uint16_t nodes, struct error *e);

/* The number in a node's name, such as "n3"; -1: the text is no such name. */
int64_t node_name_number(const char *text);
/* A node's number or name, up to `last`. */
qrt_status read_node_number(const struct reading *r, const char *name, const json_t *value, int64_t last, int64_t *out);
qrt_status read_pair(const struct reading *r, const char *name, const json_t *value, const char *wanted);
/* {"uniform": [a, b]} and its like, a from low on and both up to high; a plain duration is left to the caller. */
qrt_status read_distribution(const struct reading *r, const char *name, const json_t *value, int64_t low, int64_t high,
                             struct distribution *d);
void print_end(struct buffer *out, const struct directive *d, unsigned id); /* a node, a client or a role */
void print_time(struct buffer *out, int64_t ns);
void print_distribution(struct buffer *out, const struct distribution *d);

qrt_status field_read(const struct field *f, const struct reading *r, const json_t *value, struct directive *d);
void field_print(const struct field *f, const struct directive *d,
                 struct buffer *out); /* prints nothing for a field that is not set */
