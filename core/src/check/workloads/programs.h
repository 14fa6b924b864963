/* A history of registers without its real time: each client is a program, whose steps read and write keys in the
 * client's own order. Sequential and causal consistency are defined on this.
 *
 * A write with an unknown outcome may take effect at any later time, or never. If its client goes on, it becomes a
 * program of its own, which begins after the client's earlier steps. */
#pragma once

#include "check/workloads/trial.h"

#define NO_STEP UINT32_MAX

/* A version is a key with a value. */
struct program_step {
    size_t operation;
    uint32_t program, place; /* place: how many steps of its program come before it */
    uint32_t after;          /* the step that must come before it, or NO_STEP */
    uint32_t next;           /* in its program, or NO_STEP */
    uint32_t key;
    uint32_t needs, makes; /* versions, or NO_TEXT */
    bool differs;          /* it needs any version except `needs` */
    bool optional;         /* its outcome is unknown */
};

struct programs {
    struct program_step *steps; /* in order of invocation */
    size_t count;
    uint32_t *firsts; /* the first step of each program */
    size_t program_count;
    struct catalog keys, values, versions;
    uint32_t *initial; /* the first version of each key */
};

/* An error names an operation that is no read, write, delete or cas. programs_free follows in any case. */
qrt_status programs_read(struct programs *p, struct trial *t);
void programs_free(struct programs *p);

/* Whether causal_find can judge them: they only read and write, and no version is written twice. Otherwise *bad is the
 * step that prevents it. */
bool causal_fits(const struct programs *p, uint32_t *bad);
/* Reports the violations of causal consistency. False: that needs more memory than the trial allows. */
bool causal_find(const struct programs *p, struct trial *t);

static inline size_t trial_memory(const struct trial *t) {
    return t->options->memory ? t->options->memory : (size_t)256 << 20;
}
