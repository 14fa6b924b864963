/* The session of the page of `quorate play`. The WebAssembly worker, a notebook's widget and the command's server
 * only carry its requests, which docs/internals/play.md lists.
 *
 *   session.c --> branch.c: a run --> cursor.c, origin.c: its cluster at a time --> touch.c: one action
 *       |             '--> events.c, faces.c, network.c: what the page draws
 *       '--> script.c --> recorded.c: a call log as touches; named.c: their messages
 *
 * Invariants
 *  1. The page plays on forks. Only a request that stands changes a simulated cluster of the user.
 *  2. A page never undoes a change that it has not seen: a request with an old version gets {"changed": true}.
 *  3. A request that fails leaves the user's cluster as it was. */
#pragma once

#include "cluster/cluster.h"

#define PLAY_NODES_MAX 25 /* more do not fit */

struct play_host {
    bool (*has_failed)(void *code, struct error *e); /* whether the user's code could not be copied for the last fork */
    void *code;
    qrt_status (*page)(uint16_t nodes, struct bytes *page, struct error *e); /* the standalone page */
};

struct play_replay { /* the saved run from which a cluster comes */
    const void *run; /* NULL: it comes from no such run */
    /* Sets *file to the run's file, and returns a cluster as its replay leaves it, or NULL. until: where that file is
     * cut; 0: nowhere. */
    struct cluster *(*repeat)(const void *run, int64_t until, struct json_t **file, struct error *e);
    bool stalls; /* it is a liveness counterexample */
};

struct play_user {
    struct cluster *cluster;
    bool is_replay; /* the page opens at its first violation, or error of a handler */
    struct play_replay replay;
    struct cluster *successor; /* a result: this fork is to take the cluster's place; NULL: it stays */
};

struct play_session;
struct play_session *play_session_new(struct play_host host);
void play_session_free(struct play_session *s);
/* Replaces the contents of `out` by the answer. */
void play_answer(struct play_session *s, struct play_user *user, const char *request, struct buffer *out);

struct script_wish {
    bool lua, regression;
    /* What a binding of the script's language knows of the user's code; else NULL. Each field may be missing.
     *   source   the name of a Python module, or a Lua expression, which follows dofile(file) if there is a `file`
     *   path     what Python's or Lua's search path needs for that code
     *   code     its record, for `changes_since` */
    const struct json_t *binding;
    const struct json_t *arguments; /* the names of the cluster's arguments that are claims, and `byzantine` */
    struct play_replay replay;
};
/* script.c: the run of a simulated cluster as a script. */
qrt_status play_script(struct cluster *c, const struct script_wish *wish, struct buffer *out, struct error *e);
