/* Sets up each point before a sweep runs: refuses invalid ones, warns, and notes which saved files they may continue. */
#include <string.h>

#include "cluster/bind.h"
#include "cluster/hosts.h"
#include "cluster/measure.h"
#include "fault/at_start.h"
#include "fault/roles.h"
#include "fault/verbs.h"
#include "option/option_json.h"
#include "tools/draw/rpc_run.h"
#include "tools/run/unused_options.h"
#include "tools/sweep/sweep_fixes.h"
#include "tools/sweep/sweep_state.h"

void sweep_rows_since(struct sweep *s, enum sweep_rows release) {
    if (release > s->since) s->since = release;
}

/* Whether 0.5.0 may have given other rows. It had no queue for locks and no audit of named workloads, and some protocols
 * were corrected since. */
static bool differs_from_0_5(const struct cluster *c) {
    return c->workload.ttl_ns || runtime_workload(&c->config) || c->config.protocol->changed_in_0_6;
}

/* Whether 0.4.0 may have given other rows. It counted aborts as ok, missed outages at the beginning, and counted the
 * bytes of answers to clients. */
static bool differs_from_0_4(const struct sweep *s, const struct cluster *c) {
    bool may_abort = !cluster_refuses(c, FEATURE_ATOMIC_COMMIT, NULL);
    bool disturbed = sweep_has_plan(s) || s->warmup_ns;
    for (size_t i = 0; i < s->columns; i++) {
        if (s->measures[i].measure == MEASURE_GOODPUT && disturbed) return true;
        if (s->measures[i].measure == MEASURE_UNAVAILABLE && (disturbed || c->tally.load.idles)) return true;
    }
    return s->loaded && (may_abort || sweep_lists_measure(s, "bytes"));
}

/* Whether 0.6.0 may have chosen other nodes for that fault, or fired timers at other times. */
static bool differs_from_0_6(const struct cluster *c, const struct directive *d) {
    return directive_has_roles(d) || d->target == FAULT_FOLLOWER || d->drift_ppm != 0 ||
           (directive_needs_leader(d) && c->config.protocol->elects) ||
           (directive_is_drawn(d) && (c->config.founders || d->verb == FAULT_PAUSE || d->effect >= 0));
}

/* Whether the plan may end a crash or pause before its duration has passed, and then begin another. */
static bool ends_early(const struct plan *plan) {
    bool timed = false, revives = false;
    size_t stops = 0;
    for (const struct directive *d = plan->directives; d < plan->directives + plan->count; d++) {
        revives |= d->verb == FAULT_RESTART || d->verb == FAULT_RESUME;
        if (!verb_of(d->verb)->stops) continue;
        timed |= d->hold || d->length.kind || d->timing == FAULT_DURING;
        stops += d->timing == FAULT_EVERY || d->moment_count ? 2 : 1;
    }
    return timed && revives && stops > 1;
}

static void note_fixes(struct sweep *s, uint64_t point, const struct cluster *c, const struct plan *plan, bool drawn) {
    size_t plans = 0;
    for (size_t i = 0; i <= s->axis_count; i++) plans += sweep_plan_at(s, point, i) != NULL;
    unsigned level = sweep_fixes_reaching(&(struct swept_point){c, plan, drawn, s->loaded || plans > 1});
    if (level > s->fixes) s->fixes = level;
}

static void inspect_plans(struct sweep *s, uint64_t point, struct cluster *c) {
    const char *link_axis = NULL;
    int64_t begins = INT64_MAX, heals = -1;
    unsigned streams = 0;
    bool has_orders = false, has_triggers = false;
    if (c->config.protocol->user)
        sweep_rows_since(s, protocol_is_program(c->config.protocol) ? ROWS_OF_0_8 : ROWS_OF_0_7);
    if (protocol_is_program(c->config.protocol) && runtime_has(&c->config, BEHAVIOUR_WRITE_BACK))
        sweep_rows_since(s, runtime_has(&c->config, BEHAVIOUR_LAST_CLOSE) ? ROWS_OF_0_10 : ROWS_OF_0_9);
    for (size_t i = 0; i <= s->axis_count; i++) {
        const json_t *given = sweep_plan_at(s, point, i);
        struct plan plan = {0};
        bool read =
            given && !sweep_is_drawn(given) && !hosts_read_plan(hosts_of(&c->config), given, &plan, &(struct error){0});
        const struct rpc_options *served = runtime_workload(&c->config);
        if (read && served) warn_of_late_directive(&plan, served);
        note_fixes(s, point, c, &plan, sweep_is_drawn(given));
        plan_warn_of_names(&plan, c->config.protocol);
        cluster_warn_of_skews(c, &plan);
        if (read && plan_hits_first_sends(&plan)) sweep_rows_since(s, ROWS_OF_0_5); /* in 0.4.0 it missed them */
        if (given && sweep_is_drawn(given)) sweep_rows_since(s, ROWS_OF_0_6);
        streams += read ? plan_draws(&plan) : given != NULL;
        if (streams > 1) sweep_rows_since(s, ROWS_OF_0_7); /* in 0.6.0 they shared one */
        for (size_t k = 0; read && k < plan.count; k++) {
            const struct directive *d = &plan.directives[k];
            if (d->moment_count || d->target == FAULT_FOLLOWER)
                sweep_rows_since(s, ROWS_OF_0_6); /* 0.5.0 aimed differently */
            if (differs_from_0_6(c, d)) sweep_rows_since(s, ROWS_OF_0_7);
            has_orders |= verb_scope(d->verb) == SCOPE_ORDER;
            has_triggers |= d->moment_count > 0;
            if (d->verb == FAULT_SCENE && runtime_has(&c->config, BEHAVIOUR_MESSAGE_SCENES))
                sweep_rows_since(s, ROWS_OF_0_9);
            if (d->verb == FAULT_HEAL && d->at < s->length_ns && d->at > heals) heals = d->at;
            bool healable = verb_scope(d->verb) == SCOPE_LINK || verb_scope(d->verb) == SCOPE_REACH;
            if (!i || !strcmp(s->axes[i - 1].name, "plan") || !healable || d->hold) continue;
            link_axis = s->axes[i - 1].name;
            begins = d->at;
        }
        if (plan.count && runtime_has(&c->config, BEHAVIOUR_EARLY_ENDS) && ends_early(&plan))
            sweep_rows_since(s, ROWS_OF_0_9);
        plan_free(&plan);
    }
    if (has_orders && has_triggers && runtime_has(&c->config, BEHAVIOUR_WATCHED_ORDERS))
        sweep_rows_since(s, ROWS_OF_0_8);
    if (begins < heals) s->healed = link_axis;
}

/* If an axis is no option but has the name of a workload's field, says how to write that axis. */
static void hint_at_field(const struct sweep *s, uint64_t point, struct error *e) {
    const struct protocol *p =
        sweep_script_of(s, point) ? sweep_script_of(s, point) : protocol_find(sweep_protocol_name(s, point));
    for (size_t i = 0; p && e->status == QRT_EOPTION && i < s->axis_count; i++) {
        const char *name = s->axes[i].name;
        if (option_find(&cluster_option_table, name) || option_find(&p->options, name)) continue;
        if (!option_find(&workload_table, name)) continue;
        char meant[ERROR_NAME_MAX];
        text_format(meant, sizeof meant, "workload.%s", name);
        error_set(e, QRT_EOPTION, "there is no option '%s'; did you mean '%s'?", name, meant);
        error_no_option(e, name, meant);
    }
}

qrt_status sweep_try_points(struct sweep *s, struct error *e) {
    struct census census;
    for (uint64_t point = s->from / s->seeds; point < s->points && point * s->seeds < s->to; point++) {
        struct option_list noted = sweep_options_of(s, point, s->notes);
        option_list_free(&noted);
        if (sweep_is_foreign(s, point)) continue;
        struct cluster *c = sweep_begin_row(s, point * s->seeds, &census, e);
        if (!c) {
            hint_at_field(s, point, e);
            sweep_name_point(s, point, e);
            return e->status;
        }
        if (c->config.protocol->user) s->user_protocol = true;
        inspect_plans(s, point, c);
        if (differs_from_0_4(s, c)) sweep_rows_since(s, ROWS_OF_0_5);
        if (differs_from_0_5(c)) sweep_rows_since(s, ROWS_OF_0_6);
        if (c->workload.ttl_ns && runtime_has(&c->config, BEHAVIOUR_ALL_COUNT_TTL)) sweep_rows_since(s, ROWS_OF_0_8);
        cluster_free(c);
    }
    return QRT_OK;
}

static struct cluster *configure(void *context, uint64_t point) {
    const struct sweep *s = context;
    struct error e;
    struct option_list options = sweep_options_of(s, point, NULL);
    struct cluster_extras extras = {.protocol = sweep_script_of(s, point)};
    struct cluster *c = cluster_configured(sweep_protocol_name(s, point), options.all, options.count,
                                           sweep_machine_of(s, point), &extras, &e);
    option_list_free(&options);
    return c;
}

void sweep_judge_options(struct sweep *s) {
    struct unused_options d = {"a sweep", "timeout", configure, s, s->points};
    if (s->own) d.unused = "";
    if (!s->own && !s->loaded)
        d.call = "a sweep without a workload", d.unused = "timeout client_retry sessions machine";
    if (!unused_options_find(&d, s->options)) unused_options_find(&d, json_object_get(s->root, "over"));
}
