/* Collects the values that a run has proposed or decided.
 *
 * Proposals and operations are read from where the previous look stopped. The nodes' logs and the user's calls can only
 * be read whole, so they are read again only if a new event names a value that is still unknown. */
#include "cluster/reports/proposed.h"

#include <inttypes.h>

#include "base/hash.h"
#include "base/json.h"
#include "base/text.h"
#include "cluster/cluster.h"
#include "protocol/face.h"

struct key {
    char text[20];
};

static struct key key_of(uint64_t hash) {
    struct key key;
    text_format(key.text, sizeof key.text, "%016" PRIx64, hash);
    return key;
}

static void know(json_t *known, struct bytes value) {
    json_object_set_new(known, key_of(hash_bytes(value.data, value.size, 0)).text, text_value(value));
}

static bool know_call(void *known, const struct call *call, struct bytes data, const struct plan *plan) {
    if (call && call->kind == CALL_PROPOSE) know(known, data);
    for (size_t i = 0; plan && i < plan->directives.count; i++)
        if (plan->directives.at[i].verb == FAULT_PROPOSE) know(known, bytes_text(plan->directives.at[i].value));
    return true;
}

/* Plans propose values too, as in a counterexample. And the cluster forgets its old proposals. */
static void know_calls(struct cluster *c, json_t *known) {
    struct sim_rerun *r = c->class->rerun ? c->class->rerun(c->runtime) : NULL;
    if (!r) return;
    know_call(known, NULL, (struct bytes){0}, c->class->setup(r)->plan);
    c->class->calls(r, know_call, known);
    c->class->forget_rerun(r);
}

static void know_requests(struct cluster *c, struct proposed *p) {
    const struct history *h = cluster_history(c);
    for (uint64_t i = p->tickets + 1; i <= c->proposals.last; i = ledger_next(&c->proposals, i)) {
        const struct proposal *one = ledger_at(&c->proposals, i);
        if (one && one->data) know(p->values, blob_bytes(one->data));
    }
    for (uint64_t i = p->operations > h->dropped.count ? p->operations - h->dropped.count : 0; i < h->count; i++)
        know(p->values, h->operations[i].value);
    p->tickets = c->proposals.last;
    p->operations = h->dropped.count + h->count;
}

/* The decision of a transaction is an outcome, and no hash. */
static bool names_unknown_value(const struct cluster *c, const struct proposed *p, const struct trace *t) {
    uint64_t naming = KIND(PROPOSE) | (face_of(c->config.protocol)->transacts ? 0 : KIND(DECIDE));
    if (p->events < trace_first(t)) return true;
    for (uint64_t i = p->events; i < t->count; i++) {
        const qrt_event *e = trace_at(t, i);
        if (kind_in(e->kind, naming) && !json_object_get(p->values, key_of(e->value).text)) return true;
    }
    return false;
}

/* Gives the cluster a table that it may change. A run that forgets its events must not keep their values for ever. */
static void own_table(struct proposed *p, const struct trace *t) {
    json_t *before = p->values;
    if (!before || (trace_first(t) && json_object_size(before) > 2 * p->first_size + TOLD_KEPT))
        *p = (struct proposed){.values = json_object()};
    else if (__atomic_load_n(&before->refcount, __ATOMIC_ACQUIRE) > 1)
        p->values = json_copy(before);
    if (p->values != before) json_decref(before);
}

json_t *cluster_proposed(struct cluster *c) {
    if (!c->runtime || !c->config.protocol->values || c->config.protocol->elects) return NULL;
    struct proposed *p = &c->proposed;
    const struct trace *t = cluster_trace(c);
    own_table(p, t);
    bool first = !p->events;
    know_requests(c, p);
    if (first || names_unknown_value(c, p, t)) {
        if (c->config.options.runtime != RUNTIME_LIVE) /* do not burden live nodes */
            for (uint16_t node = 1; node <= (uint16_t)c->config.options.nodes; node++)
                cluster_each_entry(c, node, know, p->values);
        know_calls(c, p->values);
    }
    if (first) p->first_size = json_object_size(p->values);
    p->events = t->count;
    return json_incref(p->values);
}

json_t *cluster_given_logs(const struct cluster *c) {
    const struct protocol_user *user = c->config.protocol->user;
    if (!user || !user->entry || c->config.options.runtime == RUNTIME_LIVE) return NULL;
    json_t *all = NULL;
    struct entry e;
    for (uint16_t node = 1; node <= c->config.options.nodes; node++) {
        const void *state = cluster_view(c, node).state;
        for (uint64_t i = 1; state && user->node(state).has_log && user->entry(state, i, &e); i++)
            json_array_append_new(all = all ? all : json_array(), json_pack("[i, I, I, o]", node, (json_int_t)i,
                                                                            (json_int_t)e.term, text_value(e.data)));
    }
    return all;
}

json_t *cluster_commands_proposed(struct cluster *c) {
    json_t *known = json_object();
    if (c->runtime && !cluster_history(c)->count) know_calls(c, known);
    return known;
}
