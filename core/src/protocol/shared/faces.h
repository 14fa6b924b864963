/* The columns, headlines and outcomes that the faces of a family of protocols share (protocol/face.h). */
#pragma once

#include "protocol/face.h"

/* ---- elections and replicated logs ---- */

void leader_cells(const struct face_node *n, const struct face_line *line);
void leader_headline(const struct protocol *p, const struct face_node *nodes, size_t count, struct buffer *out);
void replica_cells(const struct face_node *n, const struct face_line *line); /* leader_cells, and those of the log */
void replica_outcome(const struct protocol *p, const struct face_outcome *o, struct buffer *out);

/* ---- one decision in each instance ---- */

/* The numbers of a row. Each is a ballot or a round, or 0. ROW_WORKING: the one in which the node seeks a decision. */
enum { ROW_DECIDED = 0, ROW_WORKING = 1, ROW_PROMISED = 2, ROW_ACCEPTED = 3 };

struct instances;
void instance_row(const struct instances *all, uint64_t instance, struct face_row *row);
void instance_cells(const struct face_node *n, const struct face_line *line);        /* of a protocol with rounds */
void instance_inspect(const struct face_row *row, inspect_fn *field, void *context); /* as the cells have them */
void instance_headline(const struct protocol *p, const struct face_node *nodes, size_t count, struct buffer *out);
void instance_outcome(const struct protocol *p, const struct face_outcome *o, struct buffer *out);

/* ---- atomic commit ---- */

/* The numbers of a row: qrt_transaction_state, commit.manager, qrt_vote, and for how long the node has been blocked. A
 * node keeps no votes and no times, so its own row only names a blocked transaction. A cluster that sees the events of
 * its nodes adds the rest. */
enum { ROW_STATE = 0, ROW_MANAGER = 1, ROW_VOTE = 2, ROW_BLOCKED_NS = 3 };
/* At most one of these is added to a state: the disk does not have it yet, has lost it, or may have lost it. */
enum { STATE_UNSYNCED = 8, STATE_LOST = 16, STATE_DAMAGED = 24 };

struct commit;
void transaction_row(const struct commit *c, const uint64_t *blocked, struct face_row *row); /* blocked: may be NULL */
void transaction_cells(const struct face_node *n, const struct face_line *line);
void transaction_headline(const struct protocol *p, const struct face_node *nodes, size_t count, struct buffer *out);
const char *transaction_vote_name(uint64_t vote);
const char *transaction_state_name(uint64_t state);
