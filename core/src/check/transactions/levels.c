/* See levels.h. */
#include "check/transactions/levels.h"

#include <string.h>

static const char repeatable[] = "repeatable-read equals serializable here, because the history has no predicates; "
                                 "PostgreSQL's repeatable read is snapshot-isolation";

/* A level's own name comes first. */
static const struct level_name names[] = {
    {"read-uncommitted", READ_UNCOMMITTED},
    {"read-committed", READ_COMMITTED},
    {"snapshot-isolation", SNAPSHOT_ISOLATION},
    {"serializable", SERIALIZABLE},
    {"strong-session-read-uncommitted", SESSION_READ_UNCOMMITTED},
    {"strong-session-read-committed", SESSION_READ_COMMITTED},
    {"strong-session-snapshot-isolation", SESSION_SNAPSHOT_ISOLATION},
    {"strong-session-serializable", SESSION_SERIALIZABLE},
    {"strong-read-uncommitted", STRONG_READ_UNCOMMITTED},
    {"strong-read-committed", STRONG_READ_COMMITTED},
    {"strong-snapshot-isolation", STRONG_SNAPSHOT_ISOLATION},
    {"strict-serializable", STRICT_SERIALIZABLE},
    {"strong-serializable", STRICT_SERIALIZABLE},
    {"conflict-serializable", SERIALIZABLE},
    {"repeatable-read", SERIALIZABLE, .remark = repeatable},
    {"PL-1", READ_UNCOMMITTED},
    {"PL-2", READ_COMMITTED},
    {"PL-SI", SNAPSHOT_ISOLATION},
    {"PL-2.99", SERIALIZABLE, .remark = repeatable},
    {"PL-3", SERIALIZABLE},
    {"PL-SS", STRICT_SERIALIZABLE},
    {"strong-session-PL-1", SESSION_READ_UNCOMMITTED},
    {"strong-session-PL-2", SESSION_READ_COMMITTED},
    {"strong-PL-1", STRONG_READ_UNCOMMITTED},
    {"strong-PL-2", STRONG_READ_COMMITTED},

    /* Models that are not judged exactly. The implications are those of Elle's graph of models. */
    {"cursor-stability", READ_COMMITTED, SNAPSHOT_ISOLATION},
    {"PL-CS", READ_COMMITTED, SNAPSHOT_ISOLATION},
    {"monotonic-view", READ_COMMITTED, SNAPSHOT_ISOLATION},
    {"PL-2L", READ_COMMITTED, SNAPSHOT_ISOLATION},
    {"monotonic-snapshot-read", READ_COMMITTED, SNAPSHOT_ISOLATION},
    {"PL-MSR", READ_COMMITTED, SNAPSHOT_ISOLATION},
    {"consistent-view", READ_COMMITTED, SNAPSHOT_ISOLATION},
    {"PL-2+", READ_COMMITTED, SNAPSHOT_ISOLATION},
    {"forward-consistent-view", READ_COMMITTED, SNAPSHOT_ISOLATION},
    {"PL-FCV", READ_COMMITTED, SNAPSHOT_ISOLATION},
    {"monotonic-atomic-view", READ_COMMITTED, SNAPSHOT_ISOLATION},
    {"read-atomic", READ_COMMITTED, SNAPSHOT_ISOLATION},
    {"update-atomic", READ_COMMITTED, SNAPSHOT_ISOLATION},
    {"causal-cerone", READ_COMMITTED, SNAPSHOT_ISOLATION},
    {"prefix", READ_COMMITTED, SNAPSHOT_ISOLATION},
    {"parallel-snapshot-isolation", READ_COMMITTED, SNAPSHOT_ISOLATION},
    {"update-serializable", READ_COMMITTED, SERIALIZABLE},
    {"PL-3U", READ_COMMITTED, SERIALIZABLE},
    {"view-serializable", ISOLATION_NONE, SERIALIZABLE},
    {"session-serializable", ISOLATION_NONE, STRICT_SERIALIZABLE},
    {"1SR", ISOLATION_NONE, STRICT_SERIALIZABLE},
    {"linearizable", ISOLATION_NONE, STRICT_SERIALIZABLE},
    {"sequential", ISOLATION_NONE, STRICT_SERIALIZABLE},
    {"causal", ISOLATION_NONE, STRICT_SERIALIZABLE},
    {"PRAM", ISOLATION_NONE, STRICT_SERIALIZABLE},
    {"writes-follow-reads", ISOLATION_NONE, STRICT_SERIALIZABLE},
    {"monotonic-reads", ISOLATION_NONE, STRICT_SERIALIZABLE},
    {"monotonic-writes", ISOLATION_NONE, STRICT_SERIALIZABLE},
    {"read-your-writes", ISOLATION_NONE, STRICT_SERIALIZABLE},
};
enum { NAMES = sizeof names / sizeof *names };

const char *isolation_name(enum isolation level) {
    for (int i = 0; i < NAMES; i++)
        if (names[i].level == level) return names[i].name;
    return NULL;
}

const struct level_name *isolation_find(const char *name, struct error *e) {
    for (int i = 0; i < NAMES; i++)
        if (!strcmp(name + (*name == ':'), names[i].name)) return &names[i];
    error_set(e, QRT_ENOTFOUND,
              "there is no isolation level '%s'; there are read-uncommitted, read-committed, "
              "snapshot-isolation and serializable, each also with strong-session- or strong- before it, "
              "repeatable-read and strict-serializable",
              name);
    return NULL;
}
