/* Takes the place of standalone nodes, and of the tools for their files, where only their client is built. */
#include "deploy/backup.h"
#include "deploy/deploy.h"
#include "deploy/live/backup.h"
#include "deploy/live/node.h"
#include "deploy/member.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"
/* NOLINTBEGIN(misc-unused-parameters,readability-non-const-parameter) */

static qrt_status refuse_node(struct live *l, struct error *e) {
    return error_no_live(e);
}

const struct hosting deploy_node_hosting = {.start = refuse_node};

bool member_read(const char *folder, struct member *m) {
    return false;
}

static qrt_status refuse_tool(const char *what, struct error *e) {
    return error_set(e, QRT_EUNSUPPORTED, "%s need Linux or WSL: run this on a node's host", what);
}

qrt_status deploy_keygen(const char *path, const char *rotate, struct buffer *out, struct error *e) {
    return refuse_tool("new keys", e);
}

qrt_status deploy_backup(struct cluster *c, const char *path, uint64_t *progress, int64_t slice_ns, struct error *e) {
    return refuse_tool("backups", e);
}

qrt_status backup_tell(const char *path, struct buffer *out, struct error *e) {
    return refuse_tool("backups", e);
}

qrt_status backup_restore(const struct deploy_file *f, const char *path, struct buffer *out, struct error *e) {
    return refuse_tool("backups", e);
}

void taking_free(struct taking **taking) {}

/* NOLINTEND(misc-unused-parameters,readability-non-const-parameter) */
