/* The options that all nodes of a cluster must share, because they decide the answers: the number of nodes, the
 * protocol, the state machine, quorum, sessions, and the options that the protocol names (protocol_deployment.agreed).
 * Addresses, keys, timeouts and the like are not fixed. A node stores the fixed options when it first takes part, and
 * from then on refuses a cluster file with other values. */
#pragma once

#include <jansson.h>

#include "base/option.h"
#include "base/toml.h"

enum { FIXED_OPTIONS_MAX = 16 };

struct fixed_option {
    char name[TOML_NAME_MAX], value[OPTION_TEXT_MAX]; /* as option_print writes it, whatever the file's spelling */
    unsigned line;                                    /* in the cluster file; 0: not set, so this is the default */
};

struct fixed_options {
    size_t count;
    struct fixed_option at[FIXED_OPTIONS_MAX];
};

struct deploy_file;
/* The fixed options of a file that was read without an error. */
void fixed_options_of(const struct deploy_file *f, struct fixed_options *t);
/* Appends an option. false: the list is full, or the name or value is too long. */
bool fixed_options_add(struct fixed_options *t, const char *name, const char *value, unsigned line);
/* These two can change in a cluster that has data: see deploy/live/sessions.h and upgrade.h. */
#define FIXED_OPTION_SESSIONS "sessions"
#define FIXED_OPTION_MACHINE "machine"
const char *fixed_options_value(const struct fixed_options *t, const char *name); /* NULL: it is not there */
void fixed_options_put(struct fixed_options *t, const char *name,
                       const char *value); /* replaces the value; NULL: no change */
/* The first option that both lists have with different values, or NULL. *other: its counterpart in `theirs`. Options in
 * only one list are ignored, because versions may fix different options. */
const struct fixed_option *fixed_options_differ(const struct fixed_options *ours, const struct fixed_options *theirs,
                                                const struct fixed_option **other);
/* "sessions = 1024 (line 7)". */
void fixed_option_text(const struct fixed_option *t, char *out, size_t size);
/* The JSON form that nodes and backups use: {"nodes": "3", "sessions": "1024", ...}. */
json_t *fixed_options_write(const struct fixed_options *t);
void fixed_options_read(const json_t *o, struct fixed_options *t);
