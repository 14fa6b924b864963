/* Events by the names of their kinds and details, and events with names that a user has invented. */
#pragma once

#include "base/status.h"
#include "quorate.h"
#include "user/names.h"

/* Sets kind, detail and link; see qrt_note_numbers. */
qrt_status trace_event_named(const char *kind, const char *detail, qrt_event *out, struct error *e);
/* False: the event has no name of a user's. */
bool trace_own_name(const qrt_event *e, char name[NAME_TEXT_MAX]);
const char *trace_detail_name(const qrt_event *e); /* names.c; "": it has no name */
struct trace;
/* Whether that event is a suspicion which the peer's health metrics have raised, and not its silence. */
bool trace_warns(const struct trace *t, uint64_t number);
/* trace_print for nodes that have names of their own: see rpc_node_names. ballots: every term is a ballot. */
size_t trace_print_naming(const qrt_event *e, const char *names, bool ballots, char *out, size_t size);
