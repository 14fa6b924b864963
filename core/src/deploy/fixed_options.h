/* What all nodes of a cluster must have alike, because it decides what they answer: how many they are, the protocol, the state machine,
 * quorum, sessions, and those options of the protocol that it names (protocol_deployment.agreed). Addresses, keys, time-outs and the like are not
 * among them. Terms are written down when a node first takes part, and a cluster file that says otherwise is refused from then on. */
#pragma once

#include <jansson.h>

#include "base/option.h"
#include "base/toml.h"

enum { TERMS_MAX = 16 };

struct term {
    char name[TOML_NAME_MAX], value[OPTION_TEXT_MAX]; /* as option_print writes it, whatever the file's spelling */
    unsigned line; /* in the cluster file; 0: it is not there, so this is the default */
};

struct terms {
    size_t count;
    struct term at[TERMS_MAX];
};

struct hand_file;
/* Of a file that was read without an error. */
void terms_of(const struct hand_file *f, struct terms *t);
/* Behind the others; false: there is no room, or the name or value is too long. */
bool terms_add(struct terms *t, const char *name, const char *value, unsigned line);
/* Those that may change while there is data: deploy/live/sessions.h, upgrade.h. */
#define TERM_SESSIONS "sessions"
#define TERM_MACHINE "machine"
const char *terms_value(const struct terms *t, const char *name); /* NULL: it is not there */
void terms_put(struct terms *t, const char *name,
               const char *value); /* in the place of what is there; NULL: nothing changes */
/* The first that both have, and not alike, *other in theirs; NULL: there is none. Versions may name different ones. */
const struct term *terms_differ(const struct terms *ours, const struct terms *theirs, const struct term **other);
/* "sessions = 1024 (line 7)". */
void term_text(const struct term *t, char *out, size_t size);
/* As nodes and backups have them: {"nodes": "3", "sessions": "1024", ...}. */
json_t *terms_write(const struct terms *t);
void terms_read(const json_t *o, struct terms *t);
