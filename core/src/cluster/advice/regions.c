/* See regions.h. */
#include "cluster/advice/regions.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "cluster/advice/bind.h"
#include "fault/fields.h"
#include "fault/roles.h"
#include "fault/verbs.h"
#include "option/option_json.h"

static uint16_t all_nodes(const struct runtime_config *c) {
    return (uint16_t)(c->options.nodes + c->options.spares);
}

/* A class may invent any role, so only the usual ones take precedence there. */
uint8_t region_named(const struct runtime_config *c, const char *word) {
    bool is_role = c->protocol->user ? !strcmp(word, "candidate") : protocol_may_show(c, word);
    return !c->network || is_role || role_id(word) ? 0 : network_region_named(c->network, word);
}

uint8_t region_meant(const struct directive *d, uint16_t id, const struct runtime_config *c) {
    return id_is_role(id) ? region_named(c, role_name(&d->words, id).text) : 0;
}

static void hit_region(struct directive *d, uint8_t region, const struct runtime_config *c) {
    for (uint16_t node = 1; node <= all_nodes(c); node++)
        d->group_of[node] = network_region(c->network, node) == region;
    d->words = (struct role_words){};
    role_add(&d->words, c->network->names[region]);
    d->target = FAULT_REGION;
    d->node = 0;
}

static qrt_status hit_each_region(struct plan *bound, struct directive d, const struct runtime_config *c,
                                  struct error *e) {
    if (!c->network || !c->network->region_count)
        return error_set(e, QRT_EINVAL,
                         "regions cannot fail, because the cluster has none: give a network= with regions");
    for (uint8_t region = 1; region <= c->network->region_count; region++) {
        hit_region(&d, region, c);
        if (!memchr(d.group_of, 1, sizeof d.group_of)) continue;
        plan_add(bound, &d);
        d.id = 0;
    }
    return QRT_OK;
}

/* A node that the groups also name by its id stays in that group. */
static void fill_groups(struct directive *d, const struct runtime_config *c) {
    for (uint16_t id = ID_OF_WORD; id <= ID_OF_LAST; id++) {
        uint8_t region = d->group_of[id] ? region_meant(d, id, c) : 0;
        for (uint16_t node = 1; region && node <= all_nodes(c); node++)
            if (network_region(c->network, node) == region && !d->group_of[node]) d->group_of[node] = d->group_of[id];
        if (region) d->group_of[id] = 0;
    }
}

/* The nodes of an isolated region still reach each other. */
static qrt_status bind_node(struct directive *d, uint8_t region, const struct runtime_config *c, struct error *e) {
    if (verb_scope(d->verb) == SCOPE_NODE || verb_scope(d->verb) == SCOPE_HOST) return hit_region(d, region, c), QRT_OK;
    if (d->shape != FAULT_ONE && d->verb != FAULT_PROMOTE && d->verb != FAULT_REMOVE)
        return error_set(e, QRT_ETYPE, "'%s' takes one node here, and '%s' is a region: give a node's number",
                         fault_verb_name(d->verb), c->network->names[region]);
    d->group_count = d->shape ? 2 : 1;
    for (uint16_t node = 1; node <= all_nodes(c); node++)
        d->group_of[node] = network_region(c->network, node) == region ? 1 : d->shape ? 2 : 0;
    d->shape = FAULT_GROUPS;
    d->node = d->target = 0;
    return QRT_OK;
}

/* Opposite a region, "any" means the nodes of the other regions. */
static uint16_t ends_of(uint16_t end, uint8_t region, uint8_t opposite, const struct runtime_config *c, uint16_t *ids) {
    uint16_t count = 0;
    if (end && !region) return ids[0] = end, 1;
    for (uint16_t node = 1; node <= all_nodes(c); node++)
        if (region ? network_region(c->network, node) == region : network_region(c->network, node) != opposite)
            ids[count++] = node;
    return count;
}

static qrt_status hit_links(struct plan *bound, struct directive d, const struct runtime_config *c, struct error *e) {
    uint8_t from = region_meant(&d, d.from, c), to = region_meant(&d, d.to, c);
    uint16_t senders[SIM_NODES_MAX], receivers[SIM_NODES_MAX];
    uint16_t sending = ends_of(d.from, from, to, c, senders), receiving = ends_of(d.to, to, from, c, receivers);
    bool reaches = verb_scope(d.verb) == SCOPE_REACH, both = reaches ? !d.one_way : d.both;
    size_t before = bound->directives.count;
    if (d.moment_count || d.gap.kind || (!reaches && verb_scope(d.verb) != SCOPE_LINK))
        return error_set(e, QRT_EUNSUPPORTED,
                         "'%s' with a region in its link cannot have a trigger or random times, or hit one message: "
                         "give nodes, or isolate the region",
                         fault_verb_name(d.verb));
    if (before + (size_t)sending * receiving > FAULT_DIRECTIVES_MAX)
        return error_set(e, QRT_ERANGE, "these regions have more links than the %d steps of a plan: use a partition",
                         FAULT_DIRECTIVES_MAX);
    for (size_t i = 0; i < (size_t)sending * receiving; i++) {
        d.from = senders[i / receiving];
        d.to = receivers[i % receiving];
        if (d.from == d.to || (both && from == to && d.from > d.to)) continue;
        plan_add(bound, &d);
        d.id = 0;
        if (d.timing == FAULT_AFTER) d.at = 0;
    }
    if (bound->directives.count > before) return QRT_OK;
    return error_set(e, QRT_ENOTFOUND, "'%s' finds no such link, because '%s' has too few nodes",
                     fault_verb_name(d.verb), c->network->names[from ? from : to]);
}

static qrt_status bind_step(struct plan *bound, struct directive *d, const struct runtime_config *c, struct error *e) {
    uint8_t region = region_meant(d, d->node, c);
    if (id_is_role(d->node) && d->verb == FAULT_CRASH && !strcmp(role_name(&d->words, d->node).text, EACH_REGION))
        return hit_each_region(bound, *d, c, e);
    if (region_meant(d, d->from, c) || region_meant(d, d->to, c)) return hit_links(bound, *d, c, e);
    if (region && !id_is_role(d->by) && bind_node(d, region, c, e)) return e->status;
    fill_groups(d, c);
    plan_add(bound, d);
    return QRT_OK;
}

qrt_status regions_bind(struct plan *p, const struct runtime_config *c, struct error *e) {
    struct plan bound = {.last_id = p->last_id};
    qrt_status status = QRT_OK;
    for (size_t i = 0; i < p->directives.count && !status; i++) status = bind_step(&bound, &p->directives.at[i], c, e);
    plan_free(p);
    *p = bound;
    return status;
}

static qrt_status via_node(struct cluster *c, int64_t node, struct via *via, struct error *e) {
    if (cluster_refuses(c, FEATURE_TIED_CLIENTS, e)) return e->status;
    if (node < 1 || node >= QRT_CLIENT)
        return error_set(e, QRT_ENOTFOUND, "via: there is no node %lld", (long long)node);
    if (!(via->node = cluster_place(c, (uint16_t)node, e))) return e->status;
    if (runtime_is_witness(&c->config, via->node))
        return error_set(e, QRT_EINVAL, "via: n%u is a witness, which takes no requests: give another node", via->node);
    via->region = c->config.network ? network_region(c->config.network, via->node) : 0;
    return QRT_OK;
}

qrt_status via_read(struct cluster *c, const char *text, struct via *via, struct error *e) {
    const struct network *n = c->config.network;
    const char *known[NETWORK_REGIONS_MAX];
    *via = (struct via){};
    if (!*text) return QRT_OK;
    if (node_name_number(text) >= 0) return via_node(c, node_name_number(text), via, e);
    if (strspn(text, "-0123456789") == strlen(text)) return via_node(c, strtoll(text, NULL, 10), via, e);
    if (!n || !n->region_count)
        return error_set(e, QRT_ENOTFOUND,
                         "via: there is no region '%.60s': give a node's number, or a network= with regions", text);
    if ((via->region = network_region_named(n, text))) return QRT_OK;
    for (uint8_t i = 0; i < n->region_count; i++) known[i] = n->names[i + 1];
    return refuse_word(&(struct reading){e, "via"}, "the region", text, known, n->region_count);
}
