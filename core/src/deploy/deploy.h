/* Clusters of nodes started by hand: the cluster file that all of them and their clients share, key files, a node's
 * process, a client's cluster. */
#pragma once

#include "base/toml.h"
#include "cluster/cluster.h"
#include "deploy/config.h"

#define DEPLOY_SETTINGS_MAX 64

struct deploy_setting {
    char name[TOML_NAME_MAX], value[OPTION_TEXT_MAX];
    unsigned line;
};

/* The contents of a cluster file. About 100 KiB, so allocate it on the heap. */
struct deploy_file {
    struct deploy_config config;
    char protocol[DEPLOY_NAME_MAX];
    unsigned protocol_line; /* the line that names the protocol; 0: no line does */
    struct deploy_setting settings[DEPLOY_SETTINGS_MAX];
    size_t setting_count;
    size_t keyless;                       /* nodes and clients without a key */
    uint64_t removed[NODE_LAST / 64 + 1]; /* a bit per node number: its table marks it as removed */
    /* Used while parsing. later: by place, the latest node whose number is beyond the places. earlier: receives the
     * table of a node that such a node has replaced. */
    struct deploy_node later[DEPLOY_PLACES + 1], earlier;
    const struct machine_class *machine; /* the program's own machine; NULL: the one that the file names */
};

const struct deploy_setting *deploy_setting_named(const struct deploy_file *f,
                                                  const char *name); /* NULL: not set in the file */

/* path: used in messages, and as the base of relative paths in the file. Errors name their line. keys: also refuse a
 * file in which only some nodes and clients have keys, or that needs keys and lacks them. */
qrt_status deploy_file_parse(struct deploy_file *f, struct bytes text, const char *path, bool keys, struct error *e);
qrt_status deploy_file_read(struct deploy_file *f, const char *path, bool keys, struct error *e);
/* Reads a small file whole. Errors call it "the `what` file". */
qrt_status deploy_text_read(const char *what, const char *path, struct buffer *out, struct error *e);

/* Sets this process's identity: the node with that id, or (node 0) the client that owns the key. key: a key file. If it
 * is NULL, the node's key or the only client key in keys/ beside the file is used. Refuses a key file that other users
 * can read. */
qrt_status deploy_identity(struct deploy_file *f, const char *path, uint16_t node, const char *key, struct error *e);

/* Creates a key pair for each node and client of the file that has no key, or a new pair for `rotate` (a client's name
 * or "n2") unless it is NULL. Writes the secret key to keys/NAME.key beside the file, mode 0600, and the public key
 * into the file. It replaces only the key file of the key that it rotates. out: JSON [{"name", "public", "file"}]. */
qrt_status deploy_keygen(const char *path, const char *rotate, struct buffer *out, struct error *e);

/* Creates the key pair of a node that has no table in the file yet. The secret key goes where keygen puts it. A key
 * left by a failed attempt is reused. *made: the key is new. */
qrt_status deploy_key_make(const char *path, const char *cluster, const char *name, char public_key[DEPLOY_KEY_TEXT],
                           bool *made, struct error *e);
void deploy_key_unmake(const char *path, const char *name); /* deletes a new key that will not be used */
/* Locks the file's folder, for changing the file or the keys beside it, until the descriptor is closed. *lock -1: this
 * file system has no locks. QRT_EBUSY: another process held the lock for longer than `patience`. */
qrt_status deploy_lock(const char *path, int64_t patience, int *lock, struct error *e);
/* Saves the file as file_export does, and syncs it. */
qrt_status deploy_text_write(const char *path, const struct buffer *text, struct error *e);
/* Writes the cluster file's new text for these members. Fails if that text would be invalid. */
qrt_status deploy_list(const struct deploy_config *known, const char *path, struct buffer *out, struct error *e);

/* Lists the differences between copies of a cluster file, one per line. QRT_EINVAL: they differ in something that must
 * be the same. */
qrt_status deploy_compare(const char *const *paths, size_t count, struct buffer *out, struct error *e);

/* Whether members can change. The protocol, the quorum rule and the capture setting must all allow it. */
bool deploy_may_change(const struct deploy_file *f);

/* The cluster without its runtime. */
struct cluster *deploy_configured(const struct deploy_file *f, struct error *e);
/* Checks that the options fit each other, the protocol and the number of nodes. Refuses what deploy_cluster would
 * refuse, without creating a cluster. */
qrt_status deploy_check(const struct deploy_file *f, struct error *e);

/* A cluster of which this process runs node f->config.self, or is a client of it (self 0). */
struct cluster *deploy_cluster(const struct deploy_file *f, struct error *e);

/* live/change.c: adds, removes or lists members as a client, and updates the file. endpoint: of a new member. *node:
 * the node to remove, or the node that was added. patience: ns; 0: the file's `timeout`. out: JSON [{"node", "part",
 * "up", "leads", "endpoint"}]. */
enum deploy_change { DEPLOY_LIST = 0, DEPLOY_ADD = 1, DEPLOY_REMOVE = 2 };
qrt_status deploy_member(const char *path, const char *key, enum deploy_change what, const char *endpoint,
                         int64_t patience, uint16_t *node, struct buffer *out, struct error *e);

#define DEPLOY_SILENCE_NS INT64_C(5000000000) /* the longest that a command waits without saying why */

/* live/wait.c: waits until the cluster takes writes and every member has all entries that were committed by then, so
 * that the next node may be restarted. patience: ns. out: JSON {"leader", "members", "applied", "text"}. */
qrt_status deploy_wait(const char *path, const char *key, int64_t patience, struct buffer *out, struct error *e);

/* live/backup.c: writes all data of the cluster, of which c is a client, into that file (backup.h). *progress must be 0
 * at first. Returns QRT_MORE after slice_ns: call it again. */
qrt_status deploy_backup(struct cluster *c, const char *path, uint64_t *progress, int64_t slice_ns, struct error *e);

/* live/run.c */
enum deploy_code { DEPLOY_FINE = 0, DEPLOY_USAGE = 2, DEPLOY_FAILED = 4 }; /* the program's exit codes */
/* Prints the error to standard error. Returns the exit code: for success, for wrong usage, or for a failure of a disk
 * or an address. */
int deploy_ended(const struct error *e);
/* Runs a node in this process until a signal, an admin or a disk error ends it. machine: the program's own, or NULL.
 * Returns the exit code; e says why. */
int deploy_run(const char *path, uint16_t node, const char *key, uint8_t begin, bool signals,
               const struct machine_class *machine, struct error *e);
