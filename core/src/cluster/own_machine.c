/* See own_machine.h. */
#include "cluster/own_machine.h"

#include <string.h>

#include "base/text.h"
#include "node/holdings.h"

#define QUERIES 32 /* asked again in a comparison */

bool own_query_raised(struct cluster *c, char *out, size_t size) {
    const struct history *h = c->config.machine == &c->machine ? cluster_history(c) : NULL;
    for (size_t i = 0; h && i < h->count; i++) {
        const struct history_operation *op = &h->operations[i];
        if (op->status != QRT_ESCRIPT || op->function != COMMAND_READ || !op->result.size) continue;
        text_format(out, size, "%.*s", (int)op->result.size, (const char *)op->result.data);
        out[strcspn(out, "\n")] = 0; /* where a traceback begins */
        return true;
    }
    return false;
}

enum answers { UNANSWERED, SAME, DIFFERENT };

/* How both nodes answer that question of node/holdings.h. */
static enum answers compare(struct cluster *c, const uint16_t two[2], uint8_t kind, struct bytes asked) {
    struct buffer one = {0}, other = {0};
    struct error e;
    bool both = !cluster_holds(c, two[0], kind, asked, &one, &e) && !cluster_holds(c, two[1], kind, asked, &other, &e);
    bool differ = one.size != other.size || (one.size && memcmp(one.data, other.data, one.size));
    buffer_free(&one);
    buffer_free(&other);
    return !both ? UNANSWERED : differ ? DIFFERENT : SAME;
}

/* How the machines of two nodes differ; NULL: they do not. Counts the pair if both have shown their whole state. */
static const char *difference(struct cluster *c, const uint16_t two[2], uint64_t *pairs) {
    const struct history *h = cluster_history(c);
    enum answers states = compare(c, two, HOLD_FINGERPRINT, (struct bytes){0});
    *pairs += states != UNANSWERED;
    if (states == DIFFERENT)
        return "their snapshots differ: apply() must be deterministic, restore() must restore everything, and equal "
               "states must give equal snapshots";
    for (size_t i = h->count, asked = 0; i-- > 0 && asked < QUERIES;) {
        if (h->operations[i].function != COMMAND_READ) continue;
        asked++;
        if (compare(c, two, HOLD_VALUE, h->operations[i].value) == DIFFERENT)
            return "they answer a query differently: the machine must be deterministic, and a snapshot must hold all "
                   "of its state";
    }
    return NULL;
}

bool own_states_differ(struct cluster *c, uint64_t *pairs, char *out, size_t size) {
    *pairs = 0;
    for (uint16_t i = 2; i <= c->config.options.nodes; i++) {
        struct node_view v = cluster_view(c, i);
        for (uint16_t k = 1; v.up && v.status.applied && k < i; k++) {
            struct node_view first = cluster_view(c, k);
            if (!first.up || first.status.applied != v.status.applied) continue;
            const char *how = difference(c, (uint16_t[]){first.node, v.node}, pairs);
            if (!how) break;
            return text_format(out, size, "n%u and n%u have applied entry %llu, but %s", first.node, v.node,
                               (unsigned long long)v.status.applied, how);
        }
    }
    return false;
}
