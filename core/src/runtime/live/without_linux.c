/* Takes the place of processes, data directories, metrics and listening sockets where only threads are built.
 * cluster/advice/refusals.c refuses the options that would need them. */
#include "runtime/live/hosting.h"
#include "runtime/live/log.h"
#include "runtime/live/net/auth.h"
#include "runtime/live/net/ports.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"
/* NOLINTBEGIN(misc-unused-parameters,readability-non-const-parameter) */

static qrt_status refuse_processes(struct live *l, struct error *e) {
    return error_no_live(e);
}

const struct hosting processes_hosting = {.start = refuse_processes};

qrt_status folder_settings_prepare(struct live *l, struct error *e) {
    return error_no_live(e);
}

qrt_status folder_settings_save(const struct live *l, struct error *e) {
    return error_no_live(e);
}

void folder_settings_stamp(const struct live *l) {}

qrt_status folder_settings_enter(const struct live *l, uint16_t node, struct error *e) {
    return error_no_live(e);
}

bool folder_settings_option(const struct runtime_config *config, const char *name, char value[OPTION_TEXT_MAX]) {
    return false;
}

qrt_status metrics_start(struct live *l, uint16_t first, uint16_t last, int64_t port, bool patient, struct error *e) {
    return port < 0 ? QRT_OK : error_no_live(e);
}

void metrics_stop(struct live *l) {}

qrt_status auth_start(struct net *n, void *socket, struct error *e) {
    return error_no_live(e);
}

void auth_stop(struct net *n, void *socket) {}

void auth_took(struct net *n, zmq_msg_t *m, size_t bytes, int64_t who) {}

/* Threads bind no port that the child of a fork could keep. */
bool ports_bind(const struct net *owner, void *socket, const char *endpoint) {
    return !zmq_bind(socket, endpoint);
}

void ports_forget(const struct net *owner) {}

/* NOLINTEND(misc-unused-parameters,readability-non-const-parameter) */
