/* Marks in the trace of a class that changes rules of a paper. A mark is a note with a name, such as "may_commit
 * differs" or "own follow", and with the value RULE_MARK. */
#pragma once

#include "base/memory.h"
#include "quorate.h"

#define RULE_MARK UINT64_C(0x72756c656d61726b)
/* The detail of a commit that a node has told a client, although its commit index does not cover that entry. */
#define COMMIT_ANSWERED 2

/* differs: the rule has answered otherwise than the paper's; else the class's own version of it runs. */
uint64_t rule_mark_name(const char *rule, bool differs);
static inline bool rule_is_mark(const qrt_event *e) {
    return e->kind == QRT_KIND_NOTE && e->detail == QRT_NAMED_NOTE && e->value == RULE_MARK;
}
void rule_say_mark(const qrt_event *mark, char *out, size_t size); /* what the node does: "runs its own follow" */
