/* See founding.h. */
#include "deploy/founding.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/os/linux.h"

#define FLUSH_BYTES (1u << 20)

struct founding {
    const struct deploy_config *config;
    struct store *to[FAULT_NODES_MAX + 1];
    uint16_t nodes;
    size_t unflushed;
    struct error error;
};

/* ---- preconditions ---- */

static qrt_status check_made_with(const struct fixed_options *old, const struct fixed_options *new, struct error *e) {
    static const char *const same[] = {"protocol", "machine"};
    for (size_t i = 0; i < sizeof same / sizeof *same; i++) {
        const char *was = fixed_options_value(old, same[i]), *is = fixed_options_value(new, same[i]);
        if (was && is && strcmp(was, is) && was != fixed_options_own(old))
            return error_set(e, QRT_EINVAL, "the data was created with %s = %.100s, and the cluster file has %.100s",
                             same[i], was, is);
    }
    return QRT_OK;
}

struct protocol_config founding_reads(const struct cluster *c, uint16_t members[DEPLOY_PLACES]) {
    bool changes = protocol_changes_by_hand(c->config.protocol);
    uint16_t founders = c->config.founders ? c->config.founders : 1;
    for (uint16_t i = 0; i < DEPLOY_PLACES; i++) members[i] = (uint16_t)(i + 1);
    return (struct protocol_config){.node = 1,
                                    .members = members,
                                    .member_count = changes ? DEPLOY_PLACES : 1,
                                    .spares = changes ? (uint16_t)(DEPLOY_PLACES - founders) : 0,
                                    .succession = changes,
                                    .options = c->protocol_options};
}

qrt_status founding_fits(const struct deploy_config *c, const struct protocol *p, const struct fixed_options *old,
                         const char *cluster, uint64_t id, struct error *e) {
    if (check_made_with(old, &c->terms, e)) return e->status;
    for (uint16_t i = 1; i <= c->last; i++)
        if (c->nodes[i].node && (c->nodes[i].added || !deploy_is_member(c, i)))
            return error_set(
                e, QRT_EINVAL,
                "[node.%u] is `added` or `removed`: number the nodes of a new cluster 1, 2, ... and remove these lines",
                c->nodes[i].node);
    if (!p->model->crash_wipes)
        return error_set(e, QRT_EUNSUPPORTED, "nodes of %s cannot start from another node's data", p->name);
    if (!strcmp(cluster, c->cluster) || id == c->cluster_id)
        return error_set(e, QRT_EINVAL,
                         "the old cluster is also named %s: give the new one another name in its cluster file, so that "
                         "its nodes ignore the old ones",
                         c->cluster);
    return QRT_OK;
}

/* A change of members stays in the log, and its voters would overrule the file's quorum. */
qrt_status founding_keeps(const struct cluster *c, const struct recall *log, struct error *e) {
    if (!log->voters || c->config.founders) return QRT_OK;
    return error_set(e, QRT_EUNSUPPORTED,
                     "the members of the old cluster have changed, so its data needs quorum = \"majority\", no "
                     "`capture`, and fewer than %d nodes: change the new cluster file",
                     DEPLOY_PLACES);
}

/* ---- the new nodes' data ---- */

void founding_checkpoint(void *founding, const struct store_checkpoint *c) {
    struct founding *f = founding;
    for (uint16_t i = 1; i <= f->nodes && !f->error.status; i++) (void)!store_save(f->to[i], c, &f->error);
}

static void flush(struct founding *f) {
    f->unflushed = 0;
    for (uint16_t i = 1; i <= f->nodes && !f->error.status; i++) (void)!store_flush(f->to[i], &f->error);
}

void founding_record(void *founding, const struct store_record *record) {
    struct founding *f = founding;
    for (uint16_t i = 1; i <= f->nodes && !f->error.status; i++) store_append(f->to[i], record);
    f->unflushed += record->data.size;
    if (f->unflushed >= FLUSH_BYTES) flush(f);
}

void founding_pardon(struct founding *f, const struct recall *log) {
    const struct store_record pardon = {0, log->last + 1, log->term, bytes_of(log->pardon.data, log->pardon.size)};
    if (pardon.data.size) founding_record(f, &pardon);
}

/* ---- the folders ---- */

/* Ignores the lock file, which a refused start of an earlier release may have left in the folder. */
static bool holds_something(const char *path, const char *except) {
    DIR *folder = opendir(path);
    bool something = false;
    for (struct dirent *entry; folder && (entry = readdir(folder));)
        something = something || (strcmp(entry->d_name, ".") && strcmp(entry->d_name, "..") &&
                                  strcmp(entry->d_name, "lock") && strcmp(entry->d_name, except));
    if (folder) closedir(folder);
    return something;
}

static qrt_status check_free(const struct deploy_config *c, struct error *e) {
    static const char *const ends[] = {"", ".new"};
    char path[DEPLOY_FOLDER_MAX];
    for (uint16_t i = 1; i <= c->node_count; i++)
        for (size_t k = 0; k < 2; k++) {
            deploy_folder(c, i, ends[k], path);
            if (!holds_something(path, "")) continue;
            if (!holds_something(path, "lost+found"))
                return error_set(e, QRT_EINVAL,
                                 "%.300s is not empty: it has lost+found, so it is probably a mount point; set `data` "
                                 "in the cluster file to a subdirectory of it",
                                 path);
            return error_set(e, QRT_EINVAL, "%.300s is not empty: move it away first%s", path,
                             k ? "; it is left over from an unfinished attempt" : "");
        }
    return QRT_OK;
}

static qrt_status begin_stores(struct founding *f, struct error *e) {
    const struct deploy_config *c = f->config;
    qrt_status status =
        folder_create(c->data)
            ? QRT_OK
            : error_set(e, QRT_EIO, "the data directory %.300s cannot be created: %s", c->data, strerror(errno));
    for (; f->nodes < c->node_count && !status; f->nodes++) {
        uint16_t node = (uint16_t)(f->nodes + 1);
        char path[DEPLOY_FOLDER_MAX];
        bool wiped;
        deploy_folder(c, node, ".new", path);
        struct disk *disk = disk_posix_new(path, e);
        if (!disk) return e->status;
        status = store_open(&f->to[node], disk, (struct store_identity){c->cluster_id, node}, true, &wiped, e);
    }
    return status;
}

struct founding *founding_new(const struct deploy_config *c, struct error *e) {
    struct founding *f = mem_zero(1, sizeof *f);
    f->config = c;
    if (!check_free(c, e) && !begin_stores(f, e)) return f;
    founding_end(f, NULL, e->status, e);
    return NULL;
}

/* ---- the new nodes' identities ---- */

static void draw(void *out, size_t size) {
    while (getrandom(out, size, 0) != (ssize_t)size) {}
}

/* Fills in what all new members share. The new `life` is higher than the old cluster's, and unique by its random
 * bits. */
static void found(const struct deploy_config *c, const struct member *old, struct member *m) {
    *m = (struct member){.store = c->cluster_id, .terms = c->terms};
    text_format(m->cluster, sizeof m->cluster, "%s", c->cluster);
    fixed_options_put(&m->terms, FIXED_OPTION_SESSIONS, fixed_options_value(&old->terms, FIXED_OPTION_SESSIONS));
    fixed_options_inherit(&m->terms, &old->terms);
    if (fixed_options_own(&old->terms)) fixed_options_set_own(&m->terms, fixed_options_own(&old->terms));
    if (old->terms.count && !fixed_options_value(&old->terms, FIXED_OPTION_MACHINE)) { /* see backup.c */
        fixed_options_remove(&m->terms, FIXED_OPTION_MACHINE);
        fixed_options_remove(&m->terms, FIXED_OPTION_OWN);
    }
    m->standing.founded = m->standing.begun = true;
    draw(&m->standing.life, sizeof m->standing.life);
    m->standing.life = ((old->standing.life >> 48) + 1) << 48 | m->standing.life >> 16;
    for (uint16_t i = 1; i <= c->node_count; i++)
        while (!m->standing.founders[i]) draw(&m->standing.founders[i], sizeof m->standing.founders[i]);
}

static qrt_status write_member(const struct deploy_config *c, struct member *m, uint16_t node, struct error *e) {
    char path[DEPLOY_FOLDER_MAX];
    struct member_file *file;
    struct member *ignored = mem_zero(1, sizeof *ignored);
    deploy_folder(c, node, ".new", path);
    qrt_status status = member_open(&file, path, true, ignored, e);
    free(ignored);
    m->standing.number = m->standing.founders[node];
    text_format(m->endpoint, sizeof m->endpoint, "%s", c->nodes[node].endpoint);
    text_format(m->public_key, sizeof m->public_key, "%s", c->nodes[node].public_key);
    if (!status) status = member_save(file, m, e);
    member_close(&file);
    return status;
}

static qrt_status name_folders(const struct deploy_config *c, struct error *e) {
    char made[DEPLOY_FOLDER_MAX], path[DEPLOY_FOLDER_MAX], lock[DEPLOY_FOLDER_MAX];
    for (uint16_t i = 1; i <= c->node_count; i++) {
        deploy_folder(c, i, ".new", made);
        deploy_folder(c, i, "", path);
        deploy_folder(c, i, "/lock", lock);
        unlink(lock); /* the only file that the folder may contain */
        if (rename(made, path)) return error_set(e, QRT_EIO, "naming %.300s failed: %s", path, strerror(errno));
    }
    if (folder_sync(c->data)) return QRT_OK;
    return error_set(e, QRT_EIO, "syncing %.300s failed: %s", c->data, strerror(errno));
}

qrt_status founding_end(struct founding *f, const struct member *old, qrt_status status, struct error *e) {
    const struct deploy_config *c = f->config;
    struct member *m = mem_zero(1, sizeof *m);
    if (!status) flush(f);
    if (!status && f->error.status) {
        *e = f->error;
        status = e->status;
    }
    for (uint16_t i = 1; i <= FAULT_NODES_MAX; i++) store_free(&f->to[i]);
    if (!status) found(c, old, m);
    for (uint16_t i = 1; i <= c->node_count && !status; i++) status = write_member(c, m, i, e);
    if (!status) status = name_folders(c, e);
    free(m);
    free(f);
    return status;
}
