/* Nodes started by hand, across the ABI: a client's cluster, questions to nodes, keys. */
#include <stdlib.h>

#include "abi/cluster.h"
#if defined(__linux__) || defined(QRT_HAVE_LIVE)
#include "deploy/backup.h"
#include "deploy/deploy.h"
#endif
#ifdef QRT_HAVE_PROCESSES
#include "runtime/live/process/share.h"
#endif

static _Thread_local struct buffer text;

#if defined(__linux__) || defined(QRT_HAVE_LIVE)
QRT_API qrt_status qrt_connect(qrt_cluster **out, const char *file, const char *key) {
    struct error e = {0};
    if (!out || !file)
        return last_error_format(QRT_EINVAL, "qrt_connect needs a pointer for the handle, and a cluster file");
    *out = NULL;
    struct deploy_file *f = mem_zero(1, sizeof *f);
    struct cluster *c = NULL;
    if (!deploy_file_read(f, file, true, &e) && !deploy_identity(f, file, 0, key, &e)) c = deploy_cluster(f, &e);
    free(f);
    if (!c) return last_error_set(&e);
    *out = abi_cluster_wrap(c, (struct own_code){0});
    return QRT_OK;
}

QRT_API const char *qrt_backup_read(const char *file) {
    struct error e = {0};
    if (!file) return last_error_format(QRT_EINVAL, "qrt_backup_read wants a backup's name"), NULL;
    if (backup_tell(file, &text, &e)) return last_error_set(&e), NULL;
    return buffer_text(&text);
}

QRT_API const char *qrt_restore(const char *file, const char *backup) {
    struct error e = {0};
    if (!file || !backup) return last_error_format(QRT_EINVAL, "qrt_restore needs a cluster file and a backup"), NULL;
    struct deploy_file *f = mem_zero(1, sizeof *f);
    if (!deploy_file_read(f, file, true, &e)) (void)!backup_restore(f, backup, &text, &e);
    free(f);
    return e.status ? last_error_set(&e), NULL : buffer_text(&text);
}

QRT_API const char *qrt_keygen(const char *file, const char *name) {
    struct error e = {0};
    if (!file) return last_error_format(QRT_EINVAL, "qrt_keygen needs a cluster file"), NULL;
    if (deploy_keygen(file, name, &text, &e)) return last_error_set(&e), NULL;
    return buffer_text(&text);
}
#else
static qrt_status refuse(void) {
    struct error e;
    error_no_live(&e);
    return last_error_set(&e);
}

QRT_API qrt_status qrt_connect(qrt_cluster **out, const char *file, const char *key) {
    if (out) *out = NULL;
    return (void)file, (void)key, refuse();
}

QRT_API const char *qrt_backup_read(const char *file) {
    return (void)file, refuse(), NULL;
}

QRT_API const char *qrt_restore(const char *file, const char *backup) {
    return (void)file, (void)backup, refuse(), NULL;
}

QRT_API const char *qrt_keygen(const char *file, const char *name) {
    return (void)file, (void)name, refuse(), NULL;
}
#endif

QRT_API const char *qrt_node_ask(qrt_cluster *c, uint16_t node, const char *json) {
    ENTER_OR_NULL(c);
    const char *answer = NULL;
    struct error *e = &c->handle.error;
    if (!json)
        error_set(e, QRT_EINVAL, "question_json must not be NULL");
    else if (!c->cluster->remote)
        error_set(e, QRT_EUNSUPPORTED, "this works only for standalone nodes; see qrt_connect");
#ifdef QRT_HAVE_LIVE
    else
        answer = deploy_ask(c->cluster->runtime, node, json, e);
#endif
    (void)node;
    return handle_text(&c->handle, answer);
}

QRT_API qrt_status qrt_backup(qrt_cluster *c, const char *file, uint64_t *progress) {
    qrt_status status = handle_enter(c ? &c->handle : NULL, HANDLE_CLUSTER);
    if (status) return status;
    struct error *e = &c->handle.error;
    if (!file || !progress)
        status = error_set(e, QRT_EINVAL, "qrt_backup needs the name of a file, and a pointer for its progress");
    else if (!c->cluster->remote)
        status = error_set(e, QRT_EUNSUPPORTED, "only standalone nodes have backups; see qrt_connect");
#ifdef QRT_HAVE_LIVE
    else
        status = deploy_backup(c->cluster, file, progress, c->handle.slice_ns, e);
#endif
    return handle_leave(&c->handle, status);
}

QRT_API qrt_status qrt_serve(const char *file, uint16_t node, const char *key, bool lost_data,
                             const qrt_machine *machine) {
    return qrt_serve_upgrade(file, node, key, lost_data, machine, NULL);
}

QRT_API qrt_status qrt_serve_upgrade(const char *file, uint16_t node, const char *key, bool lost_data,
                                     const qrt_machine *machine, const qrt_upgrade *upgrade) {
    return qrt_serve_signals(file, node, key, lost_data, true, machine, upgrade);
}

QRT_API qrt_status qrt_serve_signals(const char *file, uint16_t node, const char *key, bool lost_data, bool signals,
                                     const qrt_machine *machine, const qrt_upgrade *upgrade) {
    struct error e = {0};
    if (!file || !node) return last_error_format(QRT_EINVAL, "qrt_serve needs a cluster file and a node's id");
    struct own_machine *m = machine ? own_machine_new(machine, NULL, &e) : NULL;
    if (m) own_machine_by_hand(m, upgrade);
#ifdef QRT_HAVE_PROCESSES
    if (!e.status)
        deploy_run(file, node, key, lost_data ? DEPLOY_LOST : DEPLOY_RECOVER, signals, own_machine_class(m), &e);
#else
    (void)key, (void)lost_data, (void)signals;
    error_no_live(&e);
#endif
    own_machine_free(m);
    return e.status ? last_error_set(&e) : QRT_OK;
}

QRT_API const char *qrt_node_program(void) {
    struct error e = {0};
    buffer_clear(&text);
    char *path = (char *)buffer_extend(&text, OPTION_TEXT_MAX);
#ifdef QRT_HAVE_PROCESSES
    if (!place_program(path, OPTION_TEXT_MAX, &e)) return path;
#else
    (void)path;
    error_no_live(&e);
#endif
    return last_error_set(&e), NULL;
}
