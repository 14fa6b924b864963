#include "cluster/figures/measure.h"

#include <string.h>

#include "base/percentile.h"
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
                                             "valid",
                                             "messages_per_operation",
                                             "stable_p50",
                                             "stable_max"};

/* ---- events ---- */

_Static_assert(SHARDS_MAX == 64, "each group has one bit of a word");

/* A node counts as a leader if it leads, is up and is not paused, as in qrt_cluster_leader. */
static uint64_t led_by(const struct census *t, uint16_t node) {
    return t->gone[node] ? 0 : t->leads[node];
}

/* A group has got its first leader, or lost its last one. A leader that resumes has not failed over. */
static void time_failover(struct census *t, const qrt_event *e, int group) {
    int64_t *lost = &t->lost[group];
    if (*lost >= 0 && e->kind == QRT_KIND_ROLE && e->time - *lost > t->failover) t->failover = e->time - *lost;
    *lost = t->gone[e->node] ? e->time : -1;
}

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

static void on_change(struct census *t, const qrt_event *e) {
    uint64_t before = led_by(t, e->node), group = UINT64_C(1) << e->group % 64;
    if (e->kind == QRT_KIND_ROLE) {
        t->leads[e->node] = e->detail == QRT_ROLE_LEADER ? t->leads[e->node] | group : t->leads[e->node] & ~group;
        t->elections += e->detail == QRT_ROLE_LEADER;
    } else {
        if (e->node > t->nodes) t->nodes = e->node;
        if (e->kind == QRT_KIND_START && is_unnoticed(t, e->node)) t->missed = true;
        t->gone[e->node] = e->kind == QRT_KIND_CRASH || e->kind == QRT_KIND_PAUSE;
        if (e->kind == QRT_KIND_CRASH) t->leads[e->node] = 0;
        t->down[e->node] = e->kind == QRT_KIND_CRASH;
        t->changed[e->node] = e->time;
    }
    uint64_t now = led_by(t, e->node);
    for (uint64_t changed = now ^ before; changed; changed &= changed - 1) {
        int i = __builtin_ctzll(changed);
        t->lasted[t->led] += e->time - t->since;
        t->since = e->time;
        if (now >> i & 1 && !t->leaders[i]++) t->led++;
        if (before >> i & 1 && !--t->leaders[i]) t->led--;
        if (t->leaders[i] == (now >> i & 1)) time_failover(t, e, i);
        if (t->first[t->led] < 0) t->first[t->led] = e->time;
    }
}

static void on_event(void *context, const qrt_event *e, uint64_t number) {
    struct census *t = context;
    if (t->next.kinds >> e->kind & 1) t->next.event(t->next.context, e, number);
    if (e->node > SIM_NODES_MAX) return;
    switch (e->kind) {
    case QRT_KIND_SEND: t->messages += is_between_nodes(e); break;
    case QRT_KIND_PERSIST: t->writes++; break;
    case QRT_KIND_OPINION: time_detection(t, e); break;
    case QRT_KIND_ROLE:
    case QRT_KIND_START:
    case QRT_KIND_CRASH:
    case QRT_KIND_PAUSE:
    case QRT_KIND_RESUME: on_change(t, e); break;
    default: break;
    }
}

static void census_init(struct census *t) {
    *t = (struct census){.failover = -1, .detection = -1};
    for (size_t i = 0; i < SHARDS_MAX; i++) t->lost[i] = -1;
    for (size_t i = 0; i <= SHARDS_MAX; i++) t->first[i] = -1;
}

struct trace_sink census_wrap(void *context, struct trace_sink next) {
    struct census *t = context;
    uint64_t own = KIND(SEND) | KIND(PERSIST) | KIND(ROLE) | KIND(START) | KIND(CRASH) | KIND(PAUSE) | KIND(RESUME) |
                   KIND(OPINION);
    census_init(t);
    t->next = next;
    return (struct trace_sink){own | next.kinds, on_event, t};
}

/* ---- clients ---- */

static double defined(double x) {
    return x < 0 ? NONE : x;
}

void measure_clients(struct cluster *c, struct history_tally *t, uint8_t function, double values[MEASURES]) {
    static const double shares[] = {0.5, 0.99, 0.999, 1};
    const struct history *h = cluster_history(c);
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
    struct downtime down = tally_downtime(t, function, h, cluster_now(c));
    values[MEASURE_AVAILABILITY] = down.observed > 0 ? 1 - (double)down.total / (double)down.observed : NONE;
    for (size_t i = 0; i < 4; i++)
        values[MEASURE_P50 + i] = s->latencies.count ? (double)ranked_percentile(&s->latencies, shares[i]) / 1e9 : NONE;
    values[MEASURE_UNAVAILABLE] = down.observed > 0 ? (double)down.longest / 1e9 : NONE;
    values[MEASURE_GOODPUT] = defined(tally_rate(t, ended[ENDING_OK], h, cluster_now(c)));
}

/* Clients start at different times, so each may be one operation short. */
double measure_backlog(struct cluster *c) {
    const struct workload *w = &c->workload;
    const struct history *h = cluster_history(c);
    int64_t ns = cluster_now(c) - c->tally.load.since;
    double due = w->rate * (double)(w->duration_ns && w->duration_ns < ns ? w->duration_ns : ns) / 1e9;
    if (w->operations && (double)w->operations < due) due = (double)w->operations;
    double waiting = due - (double)(h->count + h->dropped.count + h->unsent.count - c->tally.load.before);
    return waiting > w->clients + NOTABLE * due ? waiting / due : 0;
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
static double longest_failover(const struct census *t, int64_t now) {
    for (size_t i = 0; i < SHARDS_MAX; i++)
        if (t->lost[i] >= 0 && now - t->lost[i] > t->failover) return ENDLESS;
    return defined((double)t->failover / 1e9);
}

static double longest_detection(const struct census *t, int64_t now, bool watched) {
    for (uint16_t i = 1; watched && i <= t->nodes; i++)
        if (now - t->changed[i] > t->detection && is_unnoticed(t, i)) return ENDLESS;
    return watched && t->missed && t->detection < 0 ? ENDLESS : defined((double)t->detection / 1e9);
}

static void measure_nodes(struct cluster *c, const struct census *t, double values[MEASURES]) {
    uint16_t groups = c->config.shards.count ? c->config.shards.count : 1;
    int64_t without = t->led < groups ? cluster_now(c) - t->since : 0; /* while some group has no leader */
    for (uint16_t i = 0; i < groups; i++) without += t->lasted[i];
    measure_hosts(c, values);
    values[MEASURE_LEADERLESS] = cluster_has_leaders(c) || t->elections ? (double)without / 1e9 : NONE;
    values[MEASURE_FIRST_LEADER] = t->first[groups] < 0 ? NONE : (double)t->first[groups] / 1e9;
    values[MEASURE_FAILOVER_TIME] = longest_failover(t, cluster_now(c));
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

double measure_columns(struct cluster *c, const struct census *t, int64_t from, const struct column *columns,
                       size_t count, double *values) {
    double all[MEASURES];
    struct history_tally tally = {.from = from, .steady = from && c->endless, .load = c->tally.load};
    bool judged = false;
    tally.no_outages = !shows_outages(columns, count);
    measure_nodes(c, t, all);
    for (size_t i = 0; i < count; i++) {
        if (columns[i].measure == MEASURES) continue;
        if (columns[i].measure >= MEASURE_VALID) {
            if (!judged) measure_workload(c, all);
            judged = true;
        } else if (columns[i].measure >= MEASURE_OF_CLIENTS) {
            measure_clients(c, &tally, columns[i].function, all);
        }
        values[i] = all[columns[i].measure];
    }
    double served = served_share(&tally.all);
    tally_free(&tally);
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
    if (column->measure < MEASURE_OF_CLIENTS || column->measure >= MEASURE_VALID)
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
    if (!c->census) census_init(c->census = mem_alloc(sizeof *c->census));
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
    measure_clients(c, &c->tally, 0, values);
    json_t *root = json_object();
    measure_workload(c, values);
    for (size_t i = 0; i < (cluster_workload(c) ? MEASURES : MEASURE_VALID); i++)
        json_object_set_new(root, measure_names[i], measure_value(values[i]));
    for (uint8_t function = 1; history_function_name(function); function++) {
        if (!endings_all(&c->tally.of[function].endings)) continue;
        measure_clients(c, &c->tally, function, values);
        for (size_t i = MEASURE_P50; i <= MEASURE_MAX; i++) {
            text_format(name, sizeof name, "%s.%s", history_function_name(function), measure_names[i]);
            json_object_set_new(root, name, measure_value(values[i]));
        }
    }
    return dump_value(root, &c->text, 17);
}
