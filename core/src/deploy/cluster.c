/* A cluster of nodes started by hand is a live cluster in which this process runs one node, or only clients. */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "deploy/deploy.h"
#include "deploy/member.h"

#define FIXED_MAX 11

/* Nodes share a seed, so that their fault engines decide alike. A client gets a random seed. */
static uint64_t seed_of(const struct deploy_config *c) {
    uint64_t seed = c->cluster_id;
    if (!c->self && sodium_init() >= 0) randombytes_buf(&seed, sizeof seed);
    return seed >> 1;
}

struct deploy_settings {
    qrt_option list[FIXED_MAX + DEPLOY_SETTINGS_MAX];
    char nodes[8], spares[8], seed[24];
};

/* How many nodes may join the running cluster. */
static int room_of(const struct deploy_file *f) {
    return deploy_may_change(f) ? DEPLOY_PLACES - f->config.node_count : 0;
}

/* Translates the file into cluster options, and returns their count. The options point into f and s. */
static size_t settings_of(const struct deploy_file *f, struct deploy_settings *s) {
    const struct deploy_setting *witnesses = deploy_setting_named(f, "witnesses"); /* the file lists them as nodes */
    int with_data = f->config.node_count - (witnesses ? (uint8_t)atoi(witnesses->value) : 0);
    snprintf(s->nodes, sizeof s->nodes, "%d", with_data > 0 ? with_data : 1);
    snprintf(s->seed, sizeof s->seed, "%llu", (unsigned long long)seed_of(&f->config));
    snprintf(s->spares, sizeof s->spares, "%d", room_of(f));
    const qrt_option own[] = {
        {"nodes", s->nodes},  {"spares", s->spares},
        {"seed", s->seed},    {"runtime", "live"},
        {"transport", "tcp"}, {"curve", f->config.curve ? "true" : "false"},
        {"disk", "folder"},   {"data", f->config.data},
        {"check", "false"},   {"record", f->config.self ? "last" : "none"},
    };
    size_t count = sizeof own / sizeof *own;
    _Static_assert(sizeof own / sizeof *own < FIXED_MAX, "there is room for them, and for `sessions`");
    memcpy(s->list, own, sizeof own);
    for (size_t i = 0; i < f->setting_count; i++)
        s->list[count++] = (qrt_option){f->settings[i].name, f->settings[i].value};
    return count;
}

struct cluster *deploy_configured(const struct deploy_file *f, struct error *e) {
    struct deploy_settings s;
    size_t count = settings_of(f, &s);
    return cluster_configured(f->protocol, s.list, count, NULL, &(struct cluster_extras){0}, e);
}

qrt_status deploy_check(const struct deploy_file *f, struct error *e) {
    for (uint16_t i = 1; i <= f->config.last; i++) {
        const struct deploy_node *n = &f->config.nodes[i];
        if (deploy_is_member(&f->config, i) && !strncmp(n->bind, "ipc://", 6) && strlen(n->bind + 6) > IPC_PATH_MAX)
            return error_set(e, QRT_ETOOLARGE, "the ipc path of node %u has more than %d bytes: choose a shorter one",
                             n->node, IPC_PATH_MAX);
        if (deploy_is_member(&f->config, i) && deploy_check_endpoint(n->endpoint, e)) return e->status;
    }
    struct cluster *c = deploy_configured(f, e);
    cluster_free(c);
    return c ? QRT_OK : e->status;
}

/* Uses the `sessions` value that the node's log began with, not the file's. Only a log entry can change it. */
static void keep_sessions(const struct deploy_config *c, struct member *m, qrt_option *list, size_t *count) {
    char folder[DEPLOY_FOLDER_MAX];
    size_t at = 0;
    deploy_folder(c, deploy_own(c), "", folder);
    const char *began =
        member_read(folder, m) && m->standing.begun ? fixed_options_value(&m->terms, FIXED_OPTION_SESSIONS) : NULL;
    if (!began) return;
    while (at < *count && strcmp(list[at].name, FIXED_OPTION_SESSIONS)) at++;
    if (at == *count) ++*count;
    list[at] = (qrt_option){FIXED_OPTION_SESSIONS, began};
}

struct cluster *deploy_cluster(const struct deploy_file *f, struct error *e) {
    struct deploy_settings s;
    size_t count = settings_of(f, &s);
    struct member *m = mem_zero(1, sizeof *m);
    if (f->config.self) keep_sessions(&f->config, m, s.list, &count);
    struct cluster_extras extras = {.place = &f->config, .remote = !f->config.self};
#ifdef QRT_HAVE_LIVE
    extras.hosting = f->config.self ? &deploy_node_hosting : &deploy_client_hosting;
#endif
    struct cluster *c = cluster_new_with(f->protocol, s.list, count, f->machine, &extras, e);
    if (c && !f->config.self) c->config.founders = 0; /* only the nodes need this */
    free(m);
    return c;
}
