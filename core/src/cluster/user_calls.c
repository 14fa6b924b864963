/* What a user's proposal or fault does to a cluster, besides the request itself. */
#include "cluster/user_calls.h"

#include "cluster/advice/bind.h"
#include "cluster/advice/typed.h"
#include "cluster/guest/hosts.h"
#include "cluster/verdict/breach.h"
#include "cluster/verdict/specified.h"

qrt_status user_proposes(struct cluster *c, uint16_t node, struct bytes data, uint64_t *ticket, struct error *e) {
    cluster_judge_reset(c);
    qrt_status s = cluster_propose(c, node, data, ticket, e);
    if (s) return s;
    routing_adopt(c, *ticket, 1);
    typed_warn_of_value(c);
    return QRT_OK;
}

qrt_status user_proposes_many(struct cluster *c, uint16_t node, const uint8_t *data, const uint32_t *sizes,
                              size_t count, uint64_t *first, struct error *e) {
    cluster_judge_reset(c);
    *first = c->proposals.last + 1;
    qrt_status s = cluster_propose_many(c, node, data, sizes, count, e);
    if (s) return s;
    routing_adopt(c, *first, count);
    typed_warn_of_value(c);
    return QRT_OK;
}

qrt_status user_elects(struct cluster *c, uint16_t node, uint64_t *ticket, struct error *e) {
    cluster_judge_reset(c);
    qrt_status s = cluster_elect(c, node, ticket, e);
    if (!s) routing_adopt(c, *ticket, 1);
    return s;
}

/* A plan may name nodes that are added later. */
static uint16_t nodes_ever(struct cluster *c) {
    cluster_look(c);
    return (uint16_t)(c->config.founders ? c->config.founders + c->config.options.spares : c->config.options.nodes);
}

static uint16_t place_named(void *cluster, uint16_t node) {
    struct error ignored;
    return cluster_place(cluster, node, &ignored);
}

static qrt_status apply_plan(struct cluster *c, const struct plan *plan, bool by_hand, struct error *e) {
    cluster_judge_reset(c);
    specified_judge_timed(c);
    qrt_status s = (by_hand ? cluster_apply_call : cluster_apply)(c, plan, e);
    if (s) return s;
    cluster_warn_of_plan(c, plan);
    cluster_note_assumptions(c, plan);
    return QRT_OK;
}

qrt_status user_gives_fault(struct cluster *c, struct bytes directive_json, struct error *e) {
    struct plan plan = {0};
    const struct plan_names names = {NODE_LAST, place_named, c};
    struct hosts hosts = hosts_of(&c->config);
    qrt_status s = hosts.names ? hosts_parse_step(hosts, directive_json, &plan, e)
                               : plan_parse_one(&plan, directive_json, nodes_ever(c), c->remote ? &names : NULL, e);
    if (!s) s = cluster_moves(c, plan.directives.at, e);
    if (!s) s = apply_plan(c, &plan, true, e);
    plan_free(&plan);
    return s;
}

qrt_status user_gives_plan(struct cluster *c, struct bytes plan_json, struct error *e) {
    struct plan plan = {0};
    const struct plan_names names = {NODE_LAST, place_named, c};
    struct hosts hosts = hosts_of(&c->config);
    qrt_status s = hosts.names ? hosts_parse_plan(hosts, plan_json, &plan, e)
                               : plan_parse_named(&plan, plan_json, nodes_ever(c), c->remote ? &names : NULL, e);
    if (!s && !plan.directives.count)
        warning_set("the plan is empty, so no fault happens. A plan never changes: at(), after(), every() and during() "
                    "return a longer plan, so assign their result");
    if (!s) s = apply_plan(c, &plan, false, e);
    plan_free(&plan);
    return s;
}

struct cluster *user_starts(const char *protocol, const qrt_option *settings, size_t count,
                            const struct machine_class *machine, struct cluster_extras extras, struct error *e) {
    scoped_array ARRAY(qrt_option) options = {};
    const char *plan = NULL;
    for (size_t i = 0; i < count; i++) {
        if (settings[i].name && settings[i].value && !strcmp(settings[i].name, "plan"))
            plan = settings[i].value;
        else
            array_push(&options, settings[i]);
    }
    extras.awaits_plan = plan;
    struct cluster *c = cluster_new_with(protocol, options.at, options.count, machine, &extras, e);
    if (c) cluster_warning(c);
    if (!c || !plan || !user_gives_plan(c, bytes_text(plan), e)) return c;
    cluster_free(c);
    return NULL;
}
