/* See lemmas.h. */
#include "tools/run/lemmas.h"

#include "cluster/verdict/breach.h"
#include "option/option_json.h"
#include "tools/run/run.h"

/* An injected bug breaks a lemma on purpose, and its run is to show the harm. */
static enum lemmas_family family_of(const struct runner *r) {
    const struct protocol *p = r->own ? NULL : protocol_find(r->spec.protocol);
    const char *bug = spec_get(&r->spec, "bug");
    if (!p || p->user || !p->judged_by || (bug && *bug)) return LEMMAS_NONE;
    if (text_lists(p->judged_by, "acknowledged-log")) return protocol_overseers(p) ? LEMMAS_CHAIN : LEMMAS_VIEWS;
    if (text_lists(p->judged_by, "replicated-log")) return LEMMAS_QUORUMS;
    return text_lists(p->judged_by, "consensus") && protocol_votes(p) ? LEMMAS_BALLOTS : LEMMAS_NONE;
}

struct trace_sink run_lemmas_wrap(struct runner *r, struct trace_sink next) {
    if (!family_of(r)) return next;
    r->lemmas = lemmas_new(family_of(r));
    return lemmas_sink(r->lemmas, next);
}

/* The voters of a log are the first nodes, and acceptors are the last ones. */
static bool holds_quorum(const void *config, uint16_t group, bool elects, uint64_t nodes) {
    const struct runtime_config *c = config;
    uint16_t members[SHARD_REPLICAS_MAX], count = group ? shards_members(&c->shards, group, members) : 0;
    uint64_t places[QUORUM_WORDS] = {0};
    for (uint16_t i = 0; i < count; i++) places[0] |= (nodes >> (members[i] - 1) & 1) << i;
    if (c->protocol->values) nodes >>= c->options.nodes - c->quorum.nodes;
    if (!group) places[0] = nodes & UINT64_MAX >> (64 - c->quorum.nodes);
    return quorum_rule_met(&c->quorum, elects ? QUORUM_READ : QUORUM_WRITE, places);
}

static int64_t longest_lease(const struct runtime_config *c) {
    const struct option_spec *s = option_find(&c->protocol->options, "lease");
    int64_t lease = s ? *(const int64_t *)((const char *)c->protocol_options + s->offset) : 0;
    return (int64_t)((double)lease / (1 - c->protocol->model->drift_ppm / 1e6));
}

void run_lemmas_begin(struct runner *r) {
    const struct runtime_config *c = &r->cluster->config;
    uint16_t master = protocol_overseers(c->protocol) ? (uint16_t)c->options.nodes : 0;
    if (r->lemmas) lemmas_configure(r->lemmas, (struct lemmas_config){holds_quorum, c, longest_lease(c), master});
}

bool run_lemmas_verdict(struct runner *r, struct property *p) {
    if (!r->lemmas || r->result.broken.assumes || cluster_breach(r->cluster).assumes) return false;
    const struct lemmas_verdict *v = lemmas_verdict(r->lemmas);
    *p = property_of_run(r->cluster, BY_RUN, LEMMAS, v->broken ? v->text : NULL);
    if (!v->broken) return true;
    p->terms = terms_take(p->text);
    p->node = v->node;
    p->time = v->time;
    p->event = v->event;
    p->at_end = false;
    return true;
}
