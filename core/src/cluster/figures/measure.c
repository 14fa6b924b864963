#include "cluster/figures/measure.h"

#include <string.h>

#include "base/percentile.h"
#include "cluster/figures/harm.h"
#include "cluster/figures/leaders.h"
#include "cluster/guest/rpc.h"
#include "cluster/reports/values.h"

#define CHECK_SECONDS 5
#define NONE __builtin_nan("")
#define ENDLESS __builtin_inf()

const char *const measure_names[MEASURES] = {"leaderless",
                                             "first_leader",
                                             "elections",
                                             "messages",
                                             "bytes",
                                             "writes",
                                             "syncs",
                                             "events",
                                             "failover_time",
                                             "detection_time",
                                             "false_suspicions",
                                             "operations",
                                             "ok",
                                             "failed",
                                             "aborted",
                                             "refused",
                                             "timed_out",
                                             "unknown",
                                             "pending",
                                             "availability",
                                             "p50",
                                             "p99",
                                             "p999",
                                             "max",
                                             "unavailable",
                                             "goodput",
                                             "stale_reads",
                                             "lost_writes",
                                             "valid",
                                             "messages_per_operation",
                                             "stable_p50",
                                             "stable_max"};

/* ---- events ---- */

_Static_assert(SHARDS_MAX == 64, "each group has one bit of a word");

/* T_D of detect/meter.h, for the slowest node that has run since the crash. Suspicions of other nodes are false. */
static void time_detection(struct census *t, const qrt_event *e) {
    if (e->peer > SIM_NODES_MAX) return;
    t->suspected[e->peer] = e->detail;
    if (!e->detail) return;
    t->false_suspicions += !t->down[e->peer];
    if (!t->down[e->peer]) return;
    int64_t crash = t->changed[e->peer];
    if (t->changed[e->node] <= crash && e->time - crash > t->detection) t->detection = e->time - crash;
}

/* Whether the node is down and not suspected, although another has run since its crash. */
static bool is_unnoticed(const struct census *t, uint16_t node) {
    if (!t->down[node] || t->suspected[node]) return false;
    for (uint16_t i = 1; i <= t->nodes; i++)
        if (!t->gone[i] && t->changed[i] <= t->changed[node]) return true;
    return false;
}

static void on_role(struct census *t, const qrt_event *e) {
    uint64_t group = UINT64_C(1) << e->group % 64;
    bool leads = e->detail == QRT_ROLE_LEADER;
    if (leads || t->leads[e->node] & group) array_push(&t->landmarks, *e);
    t->leads[e->node] = leads ? t->leads[e->node] | group : t->leads[e->node] & ~group;
    t->elections += leads;
}

static void on_change(struct census *t, const qrt_event *e) {
    array_push(&t->landmarks, *e);
    if (e->node > t->nodes) t->nodes = e->node;
    if (e->kind == QRT_KIND_START && is_unnoticed(t, e->node)) t->missed = true;
    t->gone[e->node] = e->kind == QRT_KIND_CRASH || e->kind == QRT_KIND_PAUSE;
    t->down[e->node] = e->kind == QRT_KIND_CRASH;
    t->changed[e->node] = e->time;
}

static void on_event(void *context, const qrt_event *e, uint64_t number) {
    struct census *t = context;
    if (t->next.kinds >> e->kind & 1) t->next.event(t->next.context, e, number);
    if (e->node > SIM_NODES_MAX) return;
    switch (e->kind) {
    case QRT_KIND_SEND: t->messages += is_between_nodes(e); break;
    case QRT_KIND_PERSIST: t->writes++; break;
    case QRT_KIND_OPINION: time_detection(t, e); break;
    case QRT_KIND_ROLE: on_role(t, e); break;
    case QRT_KIND_MEMBERS: array_push(&t->landmarks, *e); break;
    case QRT_KIND_START:
    case QRT_KIND_CRASH:
    case QRT_KIND_PAUSE:
    case QRT_KIND_RESUME: on_change(t, e); break;
    default: break;
    }
}

void census_end(struct census *t) {
    array_free(&t->landmarks);
    *t = (struct census){0};
}

struct trace_sink census_wrap(void *context, struct trace_sink next) {
    struct census *t = context;
    t->detection = -1;
    t->next = next;
    return (struct trace_sink){LANDMARK_KINDS | KIND(SEND) | KIND(PERSIST) | KIND(OPINION) | next.kinds, on_event, t};
}

/* ---- clients ---- */

static double defined(double x) {
    return x < 0 ? NONE : x;
}

double measure_clients(const struct cluster *c, const struct history *h, struct history_tally *t, uint8_t function,
                       double values[MEASURES]) {
    static const double shares[] = {0.5, 0.99, 0.999, 1};
    const struct served *s = function ? &t->of[function] : &t->all;
    const size_t *ended = s->endings.of;
    tally_look(t, h);
    values[MEASURE_OPERATIONS] = (double)endings_all(&s->endings);
    values[MEASURE_OK] = (double)ended[ENDING_OK];
    values[MEASURE_FAILED] = (double)endings_failed(&s->endings);
    values[MEASURE_ABORTED] = (double)ended[ENDING_ABORTED];
    values[MEASURE_REFUSED] = (double)ended[ENDING_REFUSED];
    values[MEASURE_TIMED_OUT] = (double)ended[ENDING_TIMED_OUT];
    values[MEASURE_UNKNOWN] = (double)endings_unknown(&s->endings);
    values[MEASURE_PENDING] = (double)ended[ENDING_PENDING];
    struct service service = tally_service(t, function, h, &c->config, cluster_now(c));
    values[MEASURE_AVAILABILITY] = defined(service.availability);
    for (size_t i = 0; i < 4; i++)
        values[MEASURE_P50 + i] = s->latencies.count ? (double)ranked_percentile(&s->latencies, shares[i]) / 1e9 : NONE;
    values[MEASURE_UNAVAILABLE] = defined(service.unavailable);
    values[MEASURE_GOODPUT] = service.seconds > 0 ? (double)ended[ENDING_OK] / service.seconds : NONE;
    return service.seconds;
}

double measure_backlog(const struct history *h) {
    if (!h->latest.waiting) return 0;
    uint64_t due = h->dropped.count + h->count - array_last(&h->loads)->first + h->latest.waiting;
    double share = (double)h->latest.waiting / (double)due;
    return share > NOTABLE ? share : 0;
}

/* ---- all ---- */

void measure_hosts(struct cluster *c, double values[MEASURES]) {
    values[MEASURE_BYTES] = values[MEASURE_SYNCS] = 0;
    for (uint16_t i = 1; i <= c->config.options.nodes; i++) {
        struct node_view v = cluster_view(c, i);
        values[MEASURE_BYTES] += (double)(v.counts.bytes_sent - v.counts.bytes_aside);
        values[MEASURE_SYNCS] += (double)v.counts.flushes;
    }
}

/* A wait that still lasts, and has outlasted all that ended, is the longest: it never ended. */
static double longest_detection(const struct census *t, int64_t now, bool watched) {
    for (uint16_t i = 1; watched && i <= t->nodes; i++)
        if (now - t->changed[i] > t->detection && is_unnoticed(t, i)) return ENDLESS;
    return watched && t->missed && t->detection < 0 ? ENDLESS : defined((double)t->detection / 1e9);
}

static void measure_nodes(struct cluster *c, const struct census *t, double values[MEASURES]) {
    scoped_array struct leads leads = leads_of(c, t->landmarks.at, t->landmarks.count);
    struct leadership led = leadership_of(c, &leads, cluster_now(c));
    bool has_leaders = cluster_has_leaders(c) || leader_is_expected(c) || t->elections;
    measure_hosts(c, values);
    values[MEASURE_LEADERLESS] = has_leaders ? (double)led.without / 1e9 : NONE;
    values[MEASURE_FIRST_LEADER] = defined((double)led.first / 1e9);
    values[MEASURE_FAILOVER_TIME] = led.failover == ONGOING ? ENDLESS : defined((double)led.failover / 1e9);
    values[MEASURE_DETECTION_TIME] = longest_detection(t, cluster_now(c), c->config.watch.on);
    values[MEASURE_FALSE_SUSPICIONS] = c->config.watch.on ? (double)t->false_suspicions : NONE;
    values[MEASURE_ELECTIONS] = (double)t->elections;
    values[MEASURE_MESSAGES] = (double)t->messages;
    values[MEASURE_WRITES] = (double)t->writes;
    values[MEASURE_EVENTS] = (double)cluster_trace(c)->count;
}

static double figure(const json_t *figures, const char *group, const char *name) {
    const json_t *value = json_object_get(json_object_get(figures, group), name);
    return value ? json_number_value(value) : NONE;
}

/* valid: 1 if all properties of the workload hold, 0 if one is violated. Unlike the other measures, which read only
 * what is new, this checks the whole history again at each call. */
static void measure_workload(struct cluster *c, double values[MEASURES]) {
    struct verdicts v = {0};
    json_t *figures = cluster_workload(c) ? rpc_judge(c, CHECK_SECONDS, &v, &(const char *){NULL}) : NULL;
    enum verdict verdict = figures ? verdicts_worst(&v) : VERDICT_UNKNOWN;
    values[MEASURE_VALID] = verdict == VERDICT_UNKNOWN ? NONE : verdict == VERDICT_OK;
    values[MEASURE_MESSAGES_PER_OPERATION] = figure(figures, "messages_per_operation", "servers");
    values[MEASURE_STABLE_P50] = figure(figures, "stable_latencies", "0.5") / 1000;
    values[MEASURE_STABLE_MAX] = figure(figures, "stable_latencies", "1") / 1000;
    json_decref(figures);
    verdicts_free(&v);
}

static bool shows_outages(const struct column *columns, size_t count) {
    for (size_t i = 0; i < count; i++)
        if (columns[i].measure == MEASURE_AVAILABILITY || columns[i].measure == MEASURE_UNAVAILABLE) return true;
    return false;
}

double measure_columns(struct cluster *c, const struct census *t, int64_t warmup_ns, const struct column *columns,
                       size_t count, double *values) {
    const struct history *h = cluster_history(c);
    double all[MEASURES];
    int64_t from = load_window(h, cluster_now(c)).from + warmup_ns;
    struct history_tally tally = {
        {(uint32_t)h->loads.count, from, c->tally.scope.pause, shows_outages(columns, count)}};
    struct stale_reads stale = {from};
    bool judged = false;
    int function = -1; /* whose measures `all` has */
    measure_nodes(c, t, all);
    for (size_t i = 0; i < count; i++) {
        uint8_t measure = columns[i].measure;
        if (measure == MEASURES) continue;
        if (measure >= MEASURE_VALID) {
            if (!judged) measure_workload(c, all);
            judged = true;
        } else if (measure >= MEASURE_STALE_READS) {
            int64_t harm = measure == MEASURE_STALE_READS ? harm_stale_reads(c, &stale) : harm_lost_writes(c);
            all[measure] = defined((double)harm);
        } else if (measure >= MEASURE_OF_CLIENTS && function != columns[i].function) {
            function = columns[i].function;
            measure_clients(c, h, &tally, columns[i].function, all);
        }
        values[i] = all[measure];
    }
    double served = served_share(&tally.all);
    tally_free(&tally);
    stale_reads_free(&stale);
    return served;
}

static qrt_status no_measure(const char *name, struct error *e) {
    char all[ERROR_TEXT_MAX];
    for (size_t i = 0, at = 0; i < MEASURES; i++)
        at += text_format(all + at, sizeof all - at, "%s %s", i ? "," : "; there are", measure_names[i]);
    return error_set(e, QRT_ENOTFOUND, "there is no measure '%.60s'%s", name,
                     option_hint(name, measure_names, MEASURES, all));
}

qrt_status column_named(const char *name, struct column *column, struct error *e) {
    const char *dot = strchr(name, '.'), *measure = dot ? dot + 1 : name;
    *column = (struct column){0};
    while (column->measure < MEASURES && strcmp(measure, measure_names[column->measure])) column->measure++;
    if (column->measure == MEASURES) return no_measure(measure, e);
    if (!dot) return QRT_OK;
    if (column->measure < MEASURE_OF_CLIENTS || column->measure >= MEASURE_STALE_READS)
        return error_set(e, QRT_EINVAL, "'%s' is not measured by kind of operation: write it alone", measure);
    column->function = history_function_find(bytes_of(name, (size_t)(dot - name)));
    if (column->function) return QRT_OK;
    return error_set(e, QRT_ENOTFOUND, "'%.60s' does not begin with an operation of a workload, as 'put.%s' does", name,
                     measure);
}

const struct census *census_recorded(struct cluster *c, struct error *e) {
    const struct trace *t = cluster_trace(c);
    if (trace_first(t)) {
        error_set(e, QRT_EUNSUPPORTED,
                  "measures are counted from the whole trace, of which only the events from %llu on "
                  "are recorded: use record=all",
                  (unsigned long long)trace_first(t));
        return NULL;
    }
    if (!c->census) census_wrap(c->census = mem_zero(1, sizeof *c->census), (struct trace_sink){0});
    for (uint64_t i = c->census->recorded; i < t->count; i++) on_event(c->census, trace_at(t, i), i);
    c->census->recorded = t->count;
    return c->census;
}

static json_t *measure_value(double x) {
    return x == ENDLESS ? json_string("inf") : __builtin_isfinite(x) ? json_real(x) : json_null();
}

const char *report_measures(struct cluster *c, struct error *e) {
    const struct census *census = census_recorded(c, e);
    double values[MEASURES];
    char name[64];
    if (!census) return NULL;
    measure_nodes(c, census, values);
    measure_workload(c, values);
    values[MEASURE_STALE_READS] = defined((double)harm_stale_reads(c, &c->stale));
    values[MEASURE_LOST_WRITES] = defined((double)harm_lost_writes(c));
    const struct history *h = cluster_history(c);
    measure_clients(c, h, &c->tally, 0, values);
    json_t *root = json_object();
    for (size_t i = 0; i < (cluster_workload(c) ? MEASURES : MEASURE_VALID); i++)
        json_object_set_new(root, measure_names[i], measure_value(values[i]));
    for (uint8_t function = 1; history_function_name(function); function++) {
        if (!endings_all(&c->tally.of[function].endings)) continue;
        measure_clients(c, h, &c->tally, function, values);
        for (size_t i = MEASURE_P50; i <= MEASURE_MAX; i++) {
            text_format(name, sizeof name, "%s.%s", history_function_name(function), measure_names[i]);
            json_object_set_new(root, name, measure_value(values[i]));
        }
    }
    return dump_value(root, &c->text, 17);
}
