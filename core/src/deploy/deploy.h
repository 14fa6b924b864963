/* Clusters of nodes started by hand: the cluster file that all of them and their clients share, key files, a node's process,
 * a client's cluster. */
#pragma once

#include "base/toml.h"
#include "cluster/cluster.h"
#include "deploy/config.h"

#define DEPLOY_SETTINGS_MAX 64

struct deploy_setting {
    char name[TOML_NAME_MAX], value[OPTION_TEXT_MAX];
    unsigned line;
};

/* What a cluster file says. Some 100 KiB: from the heap. */
struct deploy_file {
    struct deploy_config config;
    char protocol[DEPLOY_NAME_MAX];
    unsigned protocol_line; /* where it names the protocol; 0: nowhere */
    struct deploy_setting settings[DEPLOY_SETTINGS_MAX];
    size_t setting_count;
    size_t keyless;                       /* nodes and clients without a key */
    uint64_t removed[NODE_LAST / 64 + 1]; /* bit by number: its table says so */
    /* While it is read. Who came when all places were had; and whoever was there before the latest of a place. */
    struct deploy_node later[DEPLOY_PLACES + 1], earlier;
    const struct machine_class *machine; /* that the program brings; NULL: the one that the file names */
};

const struct deploy_setting *deploy_setting_named(const struct deploy_file *f,
                                                  const char *name); /* NULL: the file has none */

/* path: for messages, and what the file's own paths start from. Everything wrong is said with its line.
 * keys: also refuse a file in which some have keys and others not, or that needs keys and has none. */
qrt_status deploy_file_parse(struct deploy_file *f, struct bytes text, const char *path, bool keys, struct error *e);
qrt_status deploy_file_read(struct deploy_file *f, const char *path, bool keys, struct error *e);
/* A whole small file; errors call it "the `what` file". */
qrt_status deploy_text_read(const char *what, const char *path, struct buffer *out, struct error *e);

/* Who runs with the file: a node by its id, or (0) the client whose key it is. key: a key file, or NULL: that of the node,
 * or of the only client that has one there, in keys/ beside the file. Refuses a key file that others may read. */
qrt_status deploy_identity(struct deploy_file *f, const char *path, uint16_t node, const char *key, struct error *e);

/* Makes a pair for each node and client of the file without a key, and a new one for `rotate` (a client's name or "n2"; NULL:
 * nobody): writes the secret to keys/NAME.key beside the file, mode 0600, and puts the public key into the file.
 * out: JSON [{"name", "public", "file"}]. */
qrt_status deploy_keygen(const char *path, const char *rotate, struct buffer *out, struct error *e);

/* The pair of one who has no table in the file yet; its secret is where keygen puts it. One that is there, of an attempt that failed, is
 * used; *made: it is new. */
qrt_status deploy_key_make(const char *path, const char *cluster, const char *name, char public_key[DEPLOY_KEY_TEXT],
                           bool *made, struct error *e);
void deploy_key_unmake(const char *path, const char *name); /* a new one that nobody will use */
/* Who changes the file or the keys beside it has the file's folder alone, until it closes the descriptor. *lock -1: this file system
 * has no locks. QRT_EBUSY: another process has had it for so long. */
qrt_status deploy_lock(const char *path, int64_t patience, int *lock, struct error *e);
/* Replaces the file; a crash leaves the old one or the new. */
qrt_status deploy_text_write(const char *path, const struct buffer *text, struct error *e);
/* The text that the cluster file should have, now that these are the members; refused where it would be wrong. */
qrt_status deploy_list(const struct deploy_config *known, const char *path, struct buffer *out, struct error *e);

/* Says in which lines the copies of a cluster file differ, a line each. QRT_EINVAL: in something that must be the same. */
qrt_status deploy_compare(const char *const *paths, size_t count, struct buffer *out, struct error *e);

/* Members may come and go: its protocol, its quorums and what it captures allow it. */
bool deploy_may_change(const struct deploy_file *f);

/* The cluster without its runtime. */
struct cluster *deploy_configured(const struct deploy_file *f, struct error *e);
/* Whether its options fit each other, the protocol and the number of nodes: what deploy_cluster would refuse, without making it. */
qrt_status deploy_check(const struct deploy_file *f, struct error *e);

/* A cluster of which this process runs node f->config.self, or is a client of it (self 0). */
struct cluster *deploy_cluster(const struct deploy_file *f, struct error *e);

/* live/change.c: members come and go, as a client wishes; whom: the endpoint of a new one. *node: who is removed, or was added. The file
 * is brought up to date. patience: ns, 0: the file's `timeout`. out: JSON [{"node", "part", "up", "leads", "endpoint"}]. */
enum deploy_change { DEPLOY_LIST = 0, DEPLOY_ADD = 1, DEPLOY_REMOVE = 2 };
qrt_status deploy_member(const char *path, const char *key, enum deploy_change what, const char *whom, int64_t patience,
                         uint16_t *node, struct buffer *out, struct error *e);

/* live/wait.c: until the cluster takes writes and every member has all that was committed when it did, so that the next node may be
 * restarted. patience: ns. out: JSON {"leader", "members", "applied", "text"}. */
qrt_status deploy_wait(const char *path, const char *key, int64_t patience, struct buffer *out, struct error *e);

/* live/backup.c: writes all data of the cluster that c is a client of into that file (backup.h). *progress: 0 at first; QRT_MORE after
 * slice_ns: to be called again. */
qrt_status deploy_backup(struct cluster *c, const char *path, uint64_t *progress, int64_t slice_ns, struct error *e);

/* live/run.c */
enum deploy_code { DEPLOY_FINE = 0, DEPLOY_USAGE = 2, DEPLOY_FAILED = 4 }; /* what the program ends with */
/* Says it on standard error; the code: of QRT_OK, of a mistake, of disk or address. */
int deploy_ended(const struct error *e);
/* Runs a node in this process until a signal, an admin or its disk ends it; machine: of the program's own, or NULL. The code, and why. */
int deploy_run(const char *path, uint16_t node, const char *key, uint8_t begin, const struct machine_class *machine,
               struct error *e);
