/* Reads the fields of the JSON object that describes a campaign or a sweep. Each error names its field. */
#pragma once

#include <jansson.h>

#include "base/bytes.h"
#include "base/status.h"
#include "fault/plan.h"

struct fields {
    const char *of; /* "campaign" */
    json_t *root;
    struct error *e;
};

/* Sets f->root; release it with json_decref. QRT_EPARSE: the text is not a JSON object. QRT_EOPTION: a field is not in
 * `known`. */
qrt_status fields_read(struct fields *f, struct bytes text, const char *const *known, size_t count);
/* A missing field gives `standard`, or the empty text. */
qrt_status field_number(const struct fields *f, const char *name, uint64_t standard, uint64_t low, uint64_t high,
                        uint64_t *out);
qrt_status field_text(const struct fields *f, const char *name, char *out, size_t size);
/* *given is NULL if the object has no plan. */
qrt_status field_plan(const struct fields *f, uint16_t nodes, struct plan *plan, const struct plan **given);
/* The most nodes beside `nodes`: spares and witnesses. A plan may name them too. */
uint16_t fields_other_nodes(const json_t *root);
