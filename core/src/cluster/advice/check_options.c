/* Checks that options, each valid alone, fit each other and the protocol. */
#include <string.h>

#include "cluster/guest/rpc.h"
#include "cluster/versioned.h"
#include "guest/server/server.h"
#include "option/option_json.h"

#define SPARES_NODES 64 /* a trace event has so many bits for who votes */

static qrt_status spares_fit(const struct cluster *c, struct error *e) {
    const struct cluster_options *o = &c->config.options;
    if (o->nodes + o->spares > SPARES_NODES)
        return error_set(e, QRT_ERANGE, "with spares there are at most %d nodes in all, not %lld", SPARES_NODES,
                         (long long)(o->nodes + o->spares));
    return QRT_OK;
}

static qrt_status repair_fits(const struct cluster *c, struct error *e) {
    const struct cluster_options *o = &c->config.options;
    if (o->nodes < 3)
        return error_set(
            e, QRT_EINVAL,
            "repair= needs at least 3 nodes: of %lld a majority is %lld, so while one is down no repair can be decided",
            (long long)o->nodes, (long long)o->nodes / 2 + 1);
    return QRT_OK;
}

qrt_status cluster_check_size(const struct protocol *p, int64_t nodes, bool live, struct error *e) {
    if (nodes <= FAULT_NODES_MAX || (p->user && !live)) return QRT_OK;
    return error_set(e, QRT_ERANGE,
                     "%s has at most %d nodes, not %lld: only a protocol of your own has up to %d, in the simulator",
                     p->user ? "a live cluster" : p->name, FAULT_NODES_MAX, (long long)nodes, SIM_NODES_MAX);
}

static qrt_status services_fit(const struct cluster *c, struct error *e) {
    const struct protocol *p = c->config.protocol;
    if (!server_has_services(protocol_server(p))) return QRT_OK;
    const char *names = option_find(&p->options, "node_names")->standard;
    if (c->config.options.nodes == protocol_server(p)->nodes && !strcmp(rpc_node_names(p, c->protocol_options), names))
        return QRT_OK;
    return error_set(e, QRT_EINVAL,
                     "the services of %s decide its nodes (%.200s): leave out the number and the names of nodes, or "
                     "change 'replicas'",
                     p->name, names);
}

static qrt_status byzantine_fits(const struct protocol *p, int64_t nodes, struct error *e) {
    struct node_list byzantine = protocol_byzantine(p);
    if (node_list_last(byzantine) > nodes)
        return error_set(e, QRT_ERANGE, "byzantine names node %u, but the cluster has only %lld node(s): set nodes=",
                         node_list_last(byzantine), (long long)nodes);
    if (byzantine.count == nodes)
        return error_set(e, QRT_ERANGE,
                         "byzantine names all %lld nodes, so verdicts would be about no node: leave one honest",
                         (long long)nodes);
    return QRT_OK;
}

qrt_status cluster_check_options(const struct cluster *c, struct error *e) {
    const struct cluster_options *o = &c->config.options;
    const struct protocol *p = c->config.protocol;
    bool live = o->runtime == RUNTIME_LIVE;
    if (cluster_check_size(p, o->nodes, live, e) || byzantine_fits(p, o->nodes, e)) return e->status;
    if (node_list_last(p->model->never_fail) > o->nodes)
        return error_set(e, QRT_ERANGE, "never_fail names node %u, but the cluster has only %lld node(s): set nodes=",
                         node_list_last(p->model->never_fail), (long long)o->nodes);
    if (services_fit(c, e)) return e->status;
    if (o->disk == DISK_FOLDER && !*o->data && !c->threads_only)
        return error_set(e, QRT_EINVAL, "disk=folder needs data=, the directory for the nodes' data");
    if (cluster_refuses_options(c, e)) return e->status;
    if (o->disk != DISK_FOLDER && *o->data)
        return error_set(e, QRT_EINVAL, "data= needs disk=folder: without it nothing is stored in that directory");
    if (c->config.network && network_fits(c->config.network, o->nodes, o->spares, e)) return e->status;
    if (o->spares && spares_fit(c, e)) return e->status;
    if (o->repair && repair_fits(c, e)) return e->status;
    if (cluster_workload(c) && rpc_check_options(c, e)) return e->status;
    return p->fits ? p->fits(c->protocol_options, (uint16_t)(o->shards ? o->replicas : o->nodes), e) : QRT_OK;
}

/* Whether delay and jitter are set so that the profile has no effect. */
static bool sets_links(const struct cluster_options *o) {
    uint8_t kind = (uint8_t)(o->delay_kind + 1);
    return o->delay != OPTION_UNSET && (o->jitter != OPTION_UNSET || (kind != DIST_UNIFORM && kind != DIST_NORMAL));
}

enum option_use cluster_uses(const struct cluster *c, const char *option, struct error *why) {
    const struct protocol *p = c->config.protocol;
    struct option_table tables[] = {cluster_option_table, p->options};
    void *places[] = {(void *)&c->config.options, c->protocol_options};
    enum option_use use = option_used(tables, places, p->options.specs ? 2 : 1, option, why);
    if (use != OPTION_USED) return use;
    if ((p->values || p->versioned) && (!strcmp(option, "machine") || !strcmp(option, "sessions"))) {
        error_set(why, QRT_EOPTION, "option '%s' has no effect here: %s %s and runs no state machine", option, p->name,
                  p->elects   ? "elects"
                  : p->values ? "decides values"
                              : "keeps versions");
        return OPTION_IDLE;
    }
    if (!strcmp(option, "spread") && !c->config.options.shards && !p->store) {
        error_set(why, QRT_EOPTION, "option 'spread' has no effect without shards: every node has all data");
        return OPTION_IDLE;
    }
    if (!strcmp(option, "checkpoint_time") && !(p->log && p->log->saves)) {
        error_set(why, QRT_EOPTION, "option 'checkpoint_time' has no effect here: %s takes no checkpoints", p->name);
        return OPTION_IDLE;
    }
    if (p->watches && !strcmp(option, "timeout")) {
        error_set(why, QRT_EOPTION,
                  "option 'timeout' only limits how long a call waits: set detector_timeout, after which a silent "
                  "node is suspected");
        return OPTION_IDLE;
    }
    if (p->watches && text_lists("client_retry machine sessions", option)) {
        error_set(why, QRT_EOPTION, "option '%s' has no effect here: %s has no clients", option, p->name);
        return OPTION_IDLE;
    }
    int64_t nodes = c->config.options.nodes + c->config.options.spares;
    if (!strcmp(option, "network") && c->config.network && c->config.network->nodes > nodes) {
        unsigned placed = c->config.network->nodes;
        error_set(why, QRT_EOPTION,
                  "the network places %u node(s), and the cluster has only the first %lld: use nodes=%u", placed,
                  (long long)nodes, placed - runtime_witnesses(&c->config));
        return OPTION_IDLE;
    }
    if (strcmp(option, "profile") || !sets_links(&c->config.options)) return OPTION_USED;
    error_set(why, QRT_EOPTION, "option 'profile' has no effect here: delay and jitter are set, and replace it");
    return OPTION_IDLE;
}

void cluster_warning(const struct cluster *c) {
    const struct option_spec *tables[] = {cluster_option_table.specs, c->config.protocol->options.specs};
    const struct cluster_options *o = &c->config.options;
    struct error why;
    if (c->config.protocol->user) rpc_warning(c->config.protocol, cluster_workload(c), (uint16_t)o->nodes);
    if (c->config.protocol->store) versioned_warning(c);
    if (o->cache_lease >= o->timeout)
        warning_set("cache_lease is %g s and timeout is %g s, so writes will time out after a change of leader: use a "
                    "shorter lease or a longer timeout",
                    (double)o->cache_lease / 1e9, (double)o->timeout / 1e9);
    for (size_t i = 0; i < 2; i++)
        for (const struct option_spec *s = tables[i]; s && s->name; s++) {
            if (cluster_uses(c, s->name, &why) != OPTION_IDLE) continue;
            warning_set("%s", why.text);
            return;
        }
}
