/* Keeps nodes with diverged histories apart; deploy/divergence.h has the rules.
 *
 * Before each answer of join.h, a node sends its provenance, ["provenance-1", {...}], and then the names of its reigns
 * (deploy/lineage_file.h). For a question, or if that message was dropped, the provenance is taken from the question or
 * answer itself, as far as it has one.
 *
 * The file `doubted` in the data directory lists the peers that have contradicted the data, while it is in doubt.
 *
 * A node does not start if that file is damaged. */
#pragma once

#include "deploy/join_rules.h"
#include "deploy/live/folder.h"
#include "deploy/live/node.h"

/* The main thread. f: kept. last_term: of the log's last entry. The caller frees the result with free. NULL: `doubted`
 * is damaged. */
struct quarantine *quarantine_new(struct live *l, const struct folder *f, uint64_t last_term, struct error *e);
/* Answers the peer's question with this node's provenance. */
void quarantine_say(struct quarantine *q, const struct request *question);
void quarantine_hear_provenance(struct quarantine *q, uint16_t peer, json_t *message);
void quarantine_hear(struct quarantine *q, uint16_t peer, const json_t *message); /* a question or answer of join.h */
void quarantine_forget(struct quarantine *q, uint16_t place);                     /* another node has it now */
/* While the node starts, after each answer: decides whether its data is in doubt, and stores that. */
void quarantine_decide(struct quarantine *q, const struct join_facts *facts);
/* The node is about to take part. Logs it if no peer could tell whose data it has. */
void quarantine_release(struct quarantine *q);
void quarantine_save_again(struct quarantine *q); /* if that has failed */
/* These write the reason for the operator, if they return true. */
bool quarantine_holds_self(const struct quarantine *q, char why[ERROR_TEXT_MAX]);
bool quarantine_holds_peer(const struct quarantine *q, uint16_t peer, char why[ERROR_TEXT_MAX]);
/* Most members conflict with this node, and agree with each other. */
bool quarantine_outvoted(const struct quarantine *q, char why[ERROR_TEXT_MAX]);
/* Warns if this node and that peer both run, and reject each other's messages. */
void quarantine_show(const struct quarantine *q, uint16_t peer, struct node_view *v);

/* Any thread: whether the peer's lineage conflicts with this node's. */
bool quarantine_conflicts(const struct quarantine *q, uint16_t peer);
