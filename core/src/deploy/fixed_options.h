/* What all nodes of a cluster must have alike, because it decides what they answer: how many they are, the protocol, the state machine,
 * quorum, sessions, and those options of the protocol that it names (protocol_deployment.agreed). Addresses, keys, time-outs and the like are not
 * among them. Terms are written down when a node first takes part, and a cluster file that says otherwise is refused from then on. */
#pragma once

#include <jansson.h>

#include "base/option.h"
#include "base/toml.h"

enum { FIXED_OPTIONS_MAX = 16 };

struct fixed_option {
    char name[TOML_NAME_MAX], value[OPTION_TEXT_MAX]; /* as option_print writes it, whatever the file's spelling */
    unsigned line; /* in the cluster file; 0: it is not there, so this is the default */
};

struct fixed_options {
    size_t count;
    struct fixed_option at[FIXED_OPTIONS_MAX];
};

struct deploy_file;
/* Of a file that was read without an error. */
void fixed_options_of(const struct deploy_file *f, struct fixed_options *t);
/* Behind the others; false: there is no room, or the name or value is too long. */
bool fixed_options_add(struct fixed_options *t, const char *name, const char *value, unsigned line);
/* Those that may change while there is data: deploy/live/sessions.h, upgrade.h. */
#define FIXED_OPTION_SESSIONS "sessions"
#define FIXED_OPTION_MACHINE "machine"
const char *fixed_options_value(const struct fixed_options *t, const char *name); /* NULL: it is not there */
void fixed_options_put(struct fixed_options *t, const char *name,
                       const char *value); /* in the place of what is there; NULL: nothing changes */
/* The first that both have, and not alike, *other in theirs; NULL: there is none. Versions may name different ones. */
const struct fixed_option *fixed_options_differ(const struct fixed_options *ours, const struct fixed_options *theirs,
                                                const struct fixed_option **other);
/* "sessions = 1024 (line 7)". */
void fixed_option_text(const struct fixed_option *t, char *out, size_t size);
/* As nodes and backups have them: {"nodes": "3", "sessions": "1024", ...}. */
json_t *fixed_options_write(const struct fixed_options *t);
void fixed_options_read(const json_t *o, struct fixed_options *t);
