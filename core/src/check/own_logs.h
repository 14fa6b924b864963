/* The notes of a custom protocol about its log, completed to the events of a built-in protocol. The checkers of logs
 * (replicated_log.c, primary.c) read them through this file.
 *
 *   - An entry is named by its term and its value, which is optional.
 *   - A commit or an apply is about the node's own entry at that index, unless it gives another value.
 *   - A commit is a leader's if the node leads.
 *   - A node that finds its writes after a restart has kept its log and its vote, and may have kept its machine. These
 *     notes wait for the disk, so the trace has exactly those of the writes that have survived.
 *
 * protocol/script/script.c marks three notes. A start with index 0 and value 1 has found the node's writes. An append
 * with link 1 was noted during the start, and may repeat the log. A commit with link 1 is of a node that chooses its
 * own voters. A commit with the detail COMMIT_ANSWERED has the term and value of its entry. */
#pragma once

#include "base/array.h"
#include "check/check.h"

struct own_logs { /* zero-initialise */
    ARRAY(struct own_log) nodes;
    bool appends; /* some node has noted an append */
};

struct own_note {
    qrt_event event;
    uint64_t term;    /* the highest that the node is known to have reached */
    bool resumes;     /* a start has kept the log and the vote; an apply continues the machine of an earlier life */
    bool nameless;    /* nothing tells which entry this commit or apply is about */
    bool uncountable; /* nothing tells which quorum this commit needs, or which nodes have the entry */
};

/* False: the note repeats what is known, and must be ignored. */
bool own_logs_read(struct own_logs *logs, const qrt_event *e, struct own_note *out);
void own_logs_clone(struct own_logs *to, const struct own_logs *from);
void own_logs_save(const struct own_logs *logs, struct buffer *out);
void own_logs_free(struct own_logs *logs);
