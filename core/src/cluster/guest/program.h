/* Programs as protocols. A program is defined once, by its command, and gets a name. From then on that name stands
 * wherever the name of a built-in protocol does, on any thread, until this process ends. This file joins the pure part
 * (protocol/program/) to the child processes (guest/process/). */
#pragma once

#include <jansson.h>

#include "cluster/cluster.h"
#include "protocol/program/program.h"

/* given: {"command": [path, arguments...], "environment": {name: text}, "folder"}; only the command is required, and
 * may be one text. The environment is added to a small fixed one. An equal program gets the same protocol again. */
const struct protocol *program_define(json_t *given, struct error *e);
const struct protocol *program_define_server(json_t *given, struct error *e); /* given: see cluster/guest/server.h */
/* The same from what program_value gave. name: of the protocol, then. *changed: its files are no longer those of then.
 * Hidden values (program_saved.h) come from an equal program of this process, or else from a server's TOML file. */
const struct protocol *program_recall(json_t *saved, const char *name, bool *changed, struct error *e);
/* A new reference to {"command", "environment", "folder", "hash"}, without passwords; NULL if p is NULL or not a
 * program. */
json_t *program_value(const struct protocol *p);
const char *program_folder(const struct protocol *p); /* where it keeps its files */
/* Says that two runs of a seed differ, and the likely cause. p is a program. The text lives as long as the process. */
const char *program_differs(const struct protocol *p);
/* An error if this system, and not the program, could cost it points. differed: two runs of a seed were different. */
qrt_status program_markable(bool differed, struct error *e);
qrt_status program_host_failed(struct cluster *c, struct error *e); /* likewise, if the host has ended this run */
const char *
program_replay_advice(void); /* why this system may replay a run differently, as a further sentence; or "" */
static inline enum determinism cluster_determinism(const struct cluster *c) {
    const struct program_options *o = protocol_is_program(c->config.protocol) ? c->protocol_options : NULL;
    return o ? (enum determinism)o->determinism : DETERMINISM_REQUIRE;
}
/* Whether its nodes are programs that run by the wall clock. */
static inline bool program_in_real_time(const struct cluster *c) {
    return protocol_is_program(c->config.protocol) && ((const struct program_options *)c->protocol_options)->real_time;
}
