/* See levels.h. */
#include "check/transactions/levels.h"

#include <string.h>

static const char repeatable[] = "repeatable-read equals serializable here, because the history has no predicates; "
                                 "PostgreSQL's repeatable read is snapshot-isolation";

/* A level's own name comes first. */
static const struct {
    const char *name;
    enum isolation level;
    const char *remark;
} names[] = {
    {"read-uncommitted", READ_UNCOMMITTED, NULL},
    {"read-committed", READ_COMMITTED, NULL},
    {"snapshot-isolation", SNAPSHOT_ISOLATION, NULL},
    {"serializable", SERIALIZABLE, NULL},
    {"strong-session-read-uncommitted", SESSION_READ_UNCOMMITTED, NULL},
    {"strong-session-read-committed", SESSION_READ_COMMITTED, NULL},
    {"strong-session-snapshot-isolation", SESSION_SNAPSHOT_ISOLATION, NULL},
    {"strong-session-serializable", SESSION_SERIALIZABLE, NULL},
    {"strong-read-uncommitted", STRONG_READ_UNCOMMITTED, NULL},
    {"strong-read-committed", STRONG_READ_COMMITTED, NULL},
    {"strong-snapshot-isolation", STRONG_SNAPSHOT_ISOLATION, NULL},
    {"strict-serializable", STRICT_SERIALIZABLE, NULL},
    {"strong-serializable", STRICT_SERIALIZABLE, NULL},
    {"conflict-serializable", SERIALIZABLE, NULL},
    {"repeatable-read", SERIALIZABLE, repeatable},
    {"PL-1", READ_UNCOMMITTED, NULL},
    {"PL-2", READ_COMMITTED, NULL},
    {"PL-SI", SNAPSHOT_ISOLATION, NULL},
    {"PL-2.99", SERIALIZABLE, repeatable},
    {"PL-3", SERIALIZABLE, NULL},
    {"PL-SS", STRICT_SERIALIZABLE, NULL},
    {"strong-session-PL-1", SESSION_READ_UNCOMMITTED, NULL},
    {"strong-session-PL-2", SESSION_READ_COMMITTED, NULL},
    {"strong-PL-1", STRONG_READ_UNCOMMITTED, NULL},
    {"strong-PL-2", STRONG_READ_COMMITTED, NULL},
};
enum { NAMES = sizeof names / sizeof *names };

const char *isolation_name(enum isolation level) {
    for (int i = 0; i < NAMES; i++)
        if (names[i].level == level) return names[i].name;
    return NULL;
}

qrt_status isolation_find(const char *name, enum isolation *level, const char **remark, struct error *e) {
    for (int i = 0; i < NAMES; i++) {
        if (strcmp(name + (*name == ':'), names[i].name) != 0) continue;
        *level = names[i].level;
        *remark = names[i].remark;
        return QRT_OK;
    }
    return error_set(e, QRT_ENOTFOUND,
                     "there is no isolation level '%s'; there are read-uncommitted, read-committed, "
                     "snapshot-isolation and serializable, each also with strong-session- or strong- before it, "
                     "repeatable-read and strict-serializable",
                     name);
}
