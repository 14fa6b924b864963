/* What a data folder must be opened with: its protocol, its state machine, and the options whose rows do not let them
 * change (enum option_change). Live clusters store this list in the file made-with (live/folder_settings.c), and nodes
 * by hand in the file member (deploy/member.h). Both compare it with that of their start before they write anything.
 *
 * A list of an earlier release lacks some options. These are tried on the data, and recorded afterwards. */
#pragma once

#include <jansson.h>

#include "base/toml.h"
#include "option/option.h"

enum { FIXED_OPTIONS_MAX = 24 };

#define FIXED_OPTION_NODES "nodes"
#define FIXED_OPTION_PROTOCOL "protocol"
#define FIXED_OPTION_OWN "own_machine" /* the user's machine may have the name of a built-in one */
/* Nodes by hand change these two by an entry of their log: see deploy/live/sessions.h and upgrade.h. */
#define FIXED_OPTION_SESSIONS "sessions"
#define FIXED_OPTION_MACHINE "machine"

struct fixed_option {
    char name[TOML_NAME_MAX], value[OPTION_TEXT_MAX]; /* as option_print writes it, whatever the user's spelling */
    unsigned line;                                    /* in a cluster file; 0: not set there */
};

struct fixed_options {
    size_t count;
    struct fixed_option at[FIXED_OPTIONS_MAX];
};

struct cluster_options;
struct protocol;
struct protocol_config;
struct runtime_config;
struct store_identity;

/* The list of a start with a built-in machine. apart: the nodes start one by one, so OPTION_TOGETHER is fixed too. */
void fixed_options_of(struct fixed_options *t, const struct protocol *p, const struct cluster_options *options,
                      const void *protocol_options, bool apart);
void fixed_options_set_own(struct fixed_options *t, const char *machine); /* the machine is the user's own */
const char *fixed_options_own(const struct fixed_options *t); /* the name of such a machine; NULL: no name is known */

/* Appends an option. false: the list is full, or the name or value is too long. */
bool fixed_options_add(struct fixed_options *t, const char *name, const char *value, unsigned line);
const char *fixed_options_value(const struct fixed_options *t, const char *name); /* NULL: it is not there */
/* Replaces the value of an option that is there; value NULL: no change. */
void fixed_options_put(struct fixed_options *t, const char *name, const char *value);
void fixed_options_remove(struct fixed_options *t, const char *name);

/* Takes from `other`, the list of a node's data or of a peer, each option with a `former` default (option.h) that the
 * cluster file does not set. A peer's present default changes nothing, so new nodes agree in any order. */
void fixed_options_inherit(struct fixed_options *t, const struct fixed_options *other);
/* Sets these options in the protocol's struct. */
void fixed_options_apply(const struct fixed_options *t, const struct protocol *p, void *protocol_options);

/* The first option that both lists have with different values, or NULL. *other: its counterpart in `theirs`. Options in
 * only one list are ignored, because releases fix different options. */
const struct fixed_option *fixed_options_differ(const struct fixed_options *ours, const struct fixed_options *theirs,
                                                const struct fixed_option **other);
/* What to do if that option differs, because the machine does. NULL: there is nothing special to say. */
const char *fixed_options_advice(const struct fixed_options *recorded, const struct fixed_options *now,
                                 const char *name);
/* Fails if the data in a node's folder contradicts this start in something that the record lacks. It writes nothing.
 * Data that cannot be read contradicts nothing. */
qrt_status fixed_options_try(const struct fixed_options *recorded, const char *folder, struct store_identity id,
                             const struct runtime_config *c, const struct protocol_config *config, struct error *e);

/* "sessions = 1024 (line 7)". */
void fixed_option_text(const struct fixed_option *t, char *out, size_t size);
/* Appends the lines of TOML that folders have: sessions = "1024". */
void fixed_options_print(const struct fixed_options *t, struct buffer *out);
/* The JSON form that nodes and backups use: {"nodes": "3", "sessions": "1024", ...}. */
json_t *fixed_options_write(const struct fixed_options *t);
void fixed_options_read(const json_t *o, struct fixed_options *t);
