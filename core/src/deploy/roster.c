/* See roster.h. */
#include "deploy/roster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "cluster/reports/values.h"
#include "deploy/member.h"

static const char *const parts[] = {"", "voter", "learner", "removed"};

const char *roster_part(uint8_t part) {
    return parts[part <= DEPLOY_REMOVED ? part : 0];
}

static uint8_t part_of(const char *text) {
    for (uint8_t i = DEPLOY_VOTER; text && i <= DEPLOY_REMOVED; i++)
        if (!strcmp(text, parts[i])) return i;
    return DEPLOY_UNKNOWN;
}

/* ---- numbers ---- */

uint16_t deploy_latest(const struct deploy_config *c) {
    uint16_t latest = 0;
    for (uint16_t i = 1; i <= c->last; i++)
        if (c->nodes[i].node > latest) latest = c->nodes[i].node;
    return latest;
}

uint16_t deploy_next(const struct deploy_config *c) {
    uint32_t node = deploy_latest(c) + 1u;
    for (int tries = 0; tries < DEPLOY_PLACES && node <= NODE_LAST; tries++, node++)
        if (!deploy_is_member(c, deploy_place(c, (uint16_t)node))) return (uint16_t)node;
    return 0;
}

qrt_status deploy_refuses(const struct deploy_config *c, uint16_t node, struct error *e) {
    const struct deploy_node *there = &c->nodes[deploy_place(c, node)];
    bool taken = deploy_is_member(c, deploy_place(c, node)), gone = node < there->node;
    uint16_t next = deploy_next(c);
    if (node == there->node && there->part == DEPLOY_REMOVED)
        return error_set(e, QRT_EINVAL, "n%u was removed, and ids are not reused: the next one is n%u", node, next);
    if (node == there->node || (!taken && !gone)) return QRT_OK;
    if (!next)
        return error_set(e, QRT_EFULL, "there are %d members, which is the maximum: remove one first", DEPLOY_PLACES);
    if (gone)
        return error_set(e, QRT_EINVAL, "n%u was removed permanently, and ids are not reused: the next one is n%u",
                         node, next);
    return error_set(e, QRT_EINVAL,
                     "n%u would take the place of n%u, which is a member: remove that node first, or use n%u", node,
                     there->node, next);
}

/* ---- merging ----------------------------------------------------------------------------- */

/* Merges the roster's entry for one place. False: the entry is not about the node that we now have in that place. */
static bool merge_part(struct deploy_config *c, uint16_t place, const struct deploy_node *from) {
    struct deploy_node *to = &c->nodes[place];
    bool same = from->node == to->node, later = from->node > to->node, own = place == c->self;
    if (own) c->other = same ? (struct deploy_node){0} : *from;
    if (same)
        to->part = from->part;
    else if (later && !own)
        *to = (struct deploy_node){.node = from->node, .part = from->part};
    else
        to->part = later ? DEPLOY_REMOVED : DEPLOY_UNKNOWN;
    return to->part && from->node == to->node;
}

void deploy_merge(struct deploy_config *c, const struct roster *r) {
    if (!r->since) return;
    c->since = r->since;
    for (uint16_t i = 1; i <= DEPLOY_PLACES; i++) {
        const struct deploy_node *from = &r->nodes[i];
        struct deploy_node *to = &c->nodes[i];
        if (!merge_part(c, i, from)) continue;
        if (i > c->last) c->last = i;
        if (*to->endpoint) continue;
        memcpy(to->endpoint, from->endpoint, sizeof to->endpoint);
        memcpy(to->bind, from->endpoint, sizeof to->bind);
        memcpy(to->public_key, from->public_key, sizeof to->public_key);
    }
}

bool deploy_unchanged(struct deploy_config *c) {
    bool differed = false;
    for (uint16_t i = 1; i <= c->last && !c->since; i++) {
        uint8_t part = c->nodes[i].node && c->nodes[i].node <= c->node_count ? DEPLOY_VOTER : DEPLOY_UNKNOWN;
        differed = differed || c->nodes[i].part != part;
        c->nodes[i].part = part;
    }
    return differed;
}

/* ---- as JSON ----------------------------------------------------------------------------- */

json_t *roster_write(const struct deploy_config *c) {
    json_t *nodes = json_array();
    for (uint16_t i = 1; i <= c->last && i <= DEPLOY_PLACES; i++) {
        const struct deploy_node *n = i == c->self && c->other.node ? &c->other : &c->nodes[i];
        if (n->part)
            json_array_append_new(nodes,
                                  json_pack("{s:i, s:s, s:s, s:s}", "node", n->node, "part", roster_part(n->part),
                                            "endpoint", n->endpoint, "key", n->public_key));
    }
    return json_pack("{s:o, s:o}", "since", hash_value(c->since), "nodes", nodes);
}

static bool read_text(const json_t *o, const char *name, char *out, size_t size) {
    const char *text = json_string_value(json_object_get(o, name));
    if (!text || strlen(text) >= size) return false;
    memcpy(out, text, strlen(text) + 1);
    return true;
}

bool roster_read(const json_t *o, struct roster *r) {
    const json_t *nodes = json_object_get(o, "nodes"), *one;
    size_t at;
    *r = (struct roster){.since = hash_at(o, "since")};
    bool sound = json_is_array(nodes), votes = false;
    json_array_foreach(nodes, at, one) {
        json_int_t id = json_integer_value(json_object_get(one, "node"));
        if (id < 1 || id > NODE_LAST) return false;
        struct deploy_node *n = &r->nodes[node_place((uint16_t)id, DEPLOY_PLACES)];
        n->node = (uint16_t)id;
        n->part = part_of(json_string_value(json_object_get(one, "part")));
        votes = votes || n->part == DEPLOY_VOTER;
        sound = sound && n->part && read_text(one, "endpoint", n->endpoint, sizeof n->endpoint) &&
                read_text(one, "key", n->public_key, sizeof n->public_key);
    }
    return sound && votes;
}

/* ---- in an entry: "KEY ENDPOINT", "- ENDPOINT" without a key ------------------------------ */

void roster_place(const struct deploy_node *n, char out[ROSTER_TEXT_MAX]) {
    text_format(out, ROSTER_TEXT_MAX, "%s %s", *n->public_key ? n->public_key : "-", n->endpoint);
}

bool roster_placed(struct bytes text, struct deploy_node *n) {
    const char *space = text.size ? memchr(text.data, ' ', text.size) : NULL;
    size_t key = space ? (size_t)(space - (const char *)text.data) : 0, rest = space ? text.size - key - 1 : 0;
    if (!key || !rest || key >= sizeof n->public_key || rest >= sizeof n->endpoint) return false;
    text_format(n->public_key, sizeof n->public_key, "%.*s", key > 1 ? (int)key : 0, (const char *)text.data);
    text_format(n->endpoint, sizeof n->endpoint, "%.*s", (int)rest, space + 1);
    return true;
}
