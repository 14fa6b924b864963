/* Applies a changed cluster file to a running node.
 *
 * Clients, roles, `sessions`, added nodes and the other nodes' keys apply at once. The new config begins as a copy of
 * the old one, so everything else keeps its value until a restart. Who is a member is left to the log. */
#include <string.h>

#include "base/text.h"
#include "deploy/live/members.h"

static void name_if(struct buffer *waits, bool changed, const char *name, uint16_t node) {
    if (!changed) return;
    buffer_printf(waits, "%s%s", waits->size ? ", " : "", name);
    if (node) buffer_printf(waits, " of n%u", node);
}

static const char *client_key(const struct deploy_config *c, const char *name) {
    for (size_t i = 0; i < c->client_count; i++)
        if (!strcmp(c->clients[i].name, name)) return c->clients[i].public_key;
    return "";
}

/* If the file begins or ceases to use keys, the clients that it still lists keep theirs. */
static void take_clients(struct deploy_config *new, const struct deploy_config *old, const struct deploy_config *file) {
    new->client_count = file->client_count;
    memcpy(new->clients, file->clients, sizeof new->clients);
    for (size_t i = 0; i < new->client_count && file->curve != old->curve; i++)
        text_format(new->clients[i].public_key, DEPLOY_KEY_TEXT, "%s", client_key(old, new->clients[i].name));
}

/* With a new key of its own, the node keeps its peers' keys too. If all are new, no node could reach another. */
static void take_nodes(struct deploy_config *new, const struct deploy_config *file, bool grows, struct buffer *waits) {
    const struct deploy_node *own = &file->nodes[new->self];
    bool listed = own->node == deploy_own(new), secured = file->curve == new->curve;
    bool rekeyed = listed && secured && strcmp(own->public_key, new->public_key) != 0;
    name_if(waits, file->node_count != new->node_count, "nodes", 0);
    name_if(waits, !secured || rekeyed, "the nodes' keys", 0);
    name_if(waits,
            listed && !text_same_endpoint(own->bind, new->nodes[new->self].bind) &&
                text_same_endpoint(own->endpoint, new->nodes[new->self].endpoint),
            "bind", 0);
    for (uint16_t i = 1; i <= file->last; i++) {
        const struct deploy_node *from = &file->nodes[i];
        struct deploy_node *to = &new->nodes[i];
        bool same = from->node == to->node && *to->endpoint;
        if (same && deploy_is_member(new, i))
            name_if(waits, !text_same_endpoint(from->endpoint, to->endpoint), "the endpoint", to->node);
        if (i == new->self || !secured) continue;
        if (same && !rekeyed) memcpy(to->public_key, from->public_key, sizeof to->public_key);
        if (same || !from->added || from->node < to->node || !grows) continue;
        *to = *from;
        if (i > new->last) new->last = i;
    }
}

void deploy_reload(void *runtime, const struct deploy_config *file, struct buffer *waits) {
    struct live *l = runtime;
    const struct deploy_config *old = deploy_of(l)->config;
    struct deploy_config *new = mem_copy(old, sizeof *old);
    const char *sessions = fixed_options_value(&file->terms, FIXED_OPTION_SESSIONS);
    name_if(waits, strcmp(file->cluster, old->cluster) != 0, "name", 0);
    take_clients(new, old, file);
    take_nodes(new, file, l->config.founders != 0, waits);
    if (sessions) fixed_options_put(&new->terms, FIXED_OPTION_SESSIONS, sessions);
    members_merge(l, new);
    deploy_take(l, new);
}
