/* What script.c shares with user_script.c. The page of `quorate play` has no code of a user, and leaves that file out. */
#pragma once

#include "base/json.h"
#include "play/session.h"

enum { NAMES_OF_KINDS, NAMES_OF_TIMERS, NAME_SORTS };

struct exporter {
    struct cluster *cluster; /* which does what the script does */
    bool lua;
    struct buffer *out;
    const struct script_wish *wish;
    json_t *file; /* of the replay with which it begins; else NULL */
    /* Sets of the kinds of message and of the timers: those that the steps name, and all that the code has shown. */
    json_t *named[NAME_SORTS], *known[NAME_SORTS];
    size_t *cluster_at;  /* where the line that makes the cluster begins in `out` */
    const char *excused; /* the kind of caveat that does not fail a regression test; NULL: all do */
};

void script_text(const struct exporter *w, const char *text);
void script_value(const struct exporter *w, json_t *value);      /* as a literal */
void script_json(const struct exporter *w, const json_t *value); /* as a string */

static inline bool script_has_source(const struct exporter *w) {
    return *text_at(w->wish->binding, "source") || has(w->wish->binding, "file");
}

/* ---- user_script.c ---- */

/* Writes how the script gets the user's code into the variable `own`. Makes the paths in w->file relative. */
void user_script_load(const struct exporter *w, const char *own);

/* The parts of a regression test, in their order. */
void user_script_begin(const struct exporter *w);
void user_script_look(const struct exporter *w);                                 /* in the function `step` */
void user_script_note(const struct exporter *w, const json_t *step);             /* after each step */
void user_script_doubt(const struct exporter *w, json_t *options, int64_t rest); /* before the healing */
void user_script_check_names(const struct exporter *w);
void user_script_check_change(const struct exporter *w);
