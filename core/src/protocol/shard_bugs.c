#include "protocol/shard_bugs.h"

#include <string.h>

const struct bug shard_bugs[] = {
    {.name = "old-shard-keeps-serving",
     .mistake = "a shard serves a slot that it has given away, until it deletes its copy",
     .property = "linearizability",
     .source = "a move that copies first and switches afterwards"},
    {.name = "move-forgets-sessions",
     .mistake = "a slot moves without the sessions of clients, so its new shard executes a retry again",
     .property = "linearizability",
     .source = "a move that leaves sessions out"},
    {.name = "move-ignores-locks",
     .mistake = "a slot moves without the locks and pending writes of prepared transactions",
     .property = "bank-total",
     .source = "a move that copies only the keys"},
    {.name = "reads-take-no-locks",
     .mistake = "a transaction locks only the keys that it writes",
     .property = "strict-serializability",
     .source = "read skew and write skew"},
    {.name = "coordinator-is-one-node",
     .mistake = "only the node that led when a transaction began can decide it, so its failure leaves locks for ever",
     .property = "progress",
     .source = "a textbook's two-phase commit"},
    {0},
};

const struct bug *shard_bug_find(const char *name) {
    for (const struct bug *b = shard_bugs; b->name; b++)
        if (!strcmp(b->name, name)) return b;
    return NULL;
}
