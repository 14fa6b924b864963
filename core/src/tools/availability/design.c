/* See design.h. */
#include "tools/availability/design.h"

#include <string.h>

#include "base/text.h"
#include "cluster/advice/regions.h"
#include "cluster/guest/hosts.h"
#include "fault/verbs.h"
#include "option/option_json.h"

#define ALL_UP_LEAST 0.2             /* share of the time; below it, an episode hardly ever ends */
#define DEADLINE_GRACE_NS QRT_SECOND /* a client that gave up in time might never get to open its session */
#define FIELDS_TAKEN "machine mix read commands queries via timeout retry retry_after"

const char *const failure_names[FAILURES] = {"node_failure", "network_failure", "disk_failure", "region_failure"};

/* ---- rates ---- */

/* Commands and axes give a list as one text: "30d,4h". */
static json_t *listed(json_t *value) {
    const char *text = json_string_value(value);
    if (!text) return json_incref(value);
    json_t *list = json_array();
    for (size_t size; *(text += strspn(text, ", ")); text += size)
        json_array_append_new(list, json_stringn(text, size = strcspn(text, ", ")));
    return list;
}

qrt_status rates_read(const struct reading *r, const char *name, json_t *value, void *rates) {
    static const char *const shapes[] = {"exponential", "fixed", "lognormal"};
    json_auto_t *list = listed(value);
    struct rates *out = rates;
    int64_t ns[2];
    *out = (struct rates){};
    if (text_lists("none default", text_of(value))) return QRT_OK;
    if (json_array_size(list) < 2 || json_array_size(list) > 3)
        return refuse_value(r, QRT_ETYPE, name, "a time to failure and a time to repair, such as 30d and 4h", value);
    for (size_t i = 0; i < 2; i++)
        if (read_time(r, name, json_array_get(list, i), QRT_SECOND / 1000, QRT_SECOND * 86400 * 365 * 250, &ns[i]))
            return r->e->status;
    if (ns[1] >= ns[0])
        return refuse(r, QRT_ERANGE, "'%s' takes longer to repair than to fail: give the time to failure first", name);
    *out = (struct rates){(double)ns[0] / 1e9, (double)ns[1] / 1e9};
    if (json_array_size(list) == 2) return QRT_OK;
    for (; out->repair <= REPAIR_LOGNORMAL; out->repair++)
        if (!strcmp(text_of(json_array_get(list, 2)), shapes[out->repair])) return QRT_OK;
    return refuse(r, QRT_EINVAL,
                  "the third value of '%s' is the distribution of repairs: exponential, fixed or lognormal. Times to "
                  "failure are always exponential",
                  name);
}

static qrt_status read_all_rates(struct design *d, struct error *e) {
    struct reading r = {e, "availability"};
    bool any = false;
    for (size_t f = 0; f < FAILURES; f++) {
        size_t axis = sweep_axis_named(d->grid, failure_names[f]);
        json_auto_t *value = axis < d->grid->axis_count ? json_string(sweep_axis_value(d->grid, d->point, axis))
                                                        : json_incref(json_object_get(d->grid->root, failure_names[f]));
        if (value && rates_read(&r, failure_names[f], value, &d->rates[f])) return e->status;
        any |= d->rates[f].mttf > 0;
    }
    if (any) return QRT_OK;
    return error_set(
        e, QRT_EINVAL,
        "nothing fails: give node_failure, region_failure, disk_failure or network_failure, each as a time "
        "to failure and a time to repair, such as 30d and 4h");
}

/* Any node of a ring may coordinate a request, but a client of shards asks only replicas. */
static qrt_status make_process(struct design *d, const struct runtime_config *c, struct error *e) {
    struct failure_process *p = &d->process;
    uint16_t others = c->shards.count ? 0 : d->nodes - d->replicas, regions = c->network ? c->network->region_count : 0;
    for (enum failure f = 0; f < FAILURE_REGION; f++) {
        if (d->rates[f].mttf <= 0) continue;
        p->kinds[p->count++] = (struct kind){f, 0, d->replicas, d->rates[f]};
        if (others) p->kinds[p->count++] = (struct kind){f, d->replicas, others, d->rates[f]};
    }
    if (d->rates[FAILURE_REGION].mttf > 0 && !regions)
        return error_set(e, QRT_EINVAL,
                         "region_failure needs to know the region of each node: give a network= with regions");
    if (d->rates[FAILURE_REGION].mttf > 0)
        p->kinds[p->count++] = (struct kind){FAILURE_REGION, 1, regions, d->rates[FAILURE_REGION]};
    if (level_share(p, (struct level){}) >= ALL_UP_LEAST) return QRT_OK;
    return error_set(
        e, QRT_EUNSUPPORTED,
        "something has failed more than %.0f %% of the time, so there is no quiet time to skip: use a sweep "
        "with a random plan, and measure availability",
        100 * (1 - ALL_UP_LEAST));
}

bool part_hits(const struct design *d, const struct replica_set *set, struct part part, uint16_t node) {
    const struct kind *k = &d->process.kinds[part.kind];
    unsigned place = k->first + part.number;
    return k->failure == FAILURE_REGION ? d->region_of[node] == place : set->nodes[place] == node;
}

/* ---- requests ---- */

static bool gives_field(const struct design *d, const char *field) {
    char axis[64];
    text_format(axis, sizeof axis, "workload.%s", field);
    return json_object_get(d->grid->workload, field) || sweep_axis_named(d->grid, axis) < d->grid->axis_count;
}

static void add_request(struct design *d, uint8_t function, uint8_t operation, double share) {
    if (share > 0) d->requests[d->request_count++] = (struct request_kind){function, operation, share};
}

/* All writes are alike for availability, and so are all reads of one mode. */
static void find_requests(struct design *d, bool has_mix) {
    const struct workload *w = &d->client.workload;
    double weights[2] = {}, modes = 0;
    uint8_t functions[2] = {};
    for (const struct weighted *one = w->mix; one < w->mix + w->mix_count; one++) {
        bool reads = command_is_read(one->operation);
        weights[reads] += one->weight;
        if (!functions[reads]) functions[reads] = !d->has_keys ? one->operation : reads ? COMMAND_GET : COMMAND_PUT;
    }
    if (!has_mix && weights[0] > 0) weights[1] = 0;
    double reads = weights[1] / (weights[0] + weights[1]);
    add_request(d, functions[0], functions[0] == COMMAND_PROPOSE ? CLIENT_RAW : CLIENT_WRITE, 1 - reads);
    if (!w->read_count) return add_request(d, functions[1], CLIENT_READ, reads);
    for (size_t i = 0; i < w->read_count; i++) modes += w->reads[i].weight;
    for (size_t i = 0; i < w->read_count; i++)
        add_request(d, functions[1], w->reads[i].operation, reads * w->reads[i].weight / modes);
}

/* The client has the times that those of a load would have. */
static qrt_status read_client(struct design *d, struct cluster *c, struct error *e) {
    struct workload w;
    for (const struct option_spec *field = workload_table.specs; field->name; field++)
        if (gives_field(d, field->name) && !text_lists(FIELDS_TAKEN, field->name))
            return error_set(e, QRT_EINVAL,
                             "availability sends its own requests, one at a time: leave out the workload's '%s'; it "
                             "takes mix, read, via, timeout and retry_after",
                             field->name);
    if (sweep_load_of(d->grid, d->point, &w, e) || cluster_load(c, &w, e)) return e->status;
    d->client = (struct client_job){JOB_MANUAL, .workload = c->workload};
    d->deadline = gives_field(d, "timeout") ? w.timeout_ns : 0;
    if (d->deadline) d->client.workload.timeout_ns += DEADLINE_GRACE_NS;
    d->has_keys = !strcmp(w.machine, "kv");
    if (c->config.shards.count && !d->has_keys)
        return error_set(e, QRT_EUNSUPPORTED,
                         "availability asks shards for keys of the machine kv: leave out machine=");
    find_requests(d, gives_field(d, "mix") || w.read_count || w.queries);
    return via_read(c, w.via, &d->client.via, e);
}

/* ---- what the method cannot answer ---- */

static qrt_status refuse_options(const struct runtime_config *c, struct error *e) {
    const struct cluster_options *o = &c->options;
    if (protocol_is_program(c->protocol) || runtime_workload(c))
        return error_set(e, QRT_EUNSUPPORTED,
                         "availability needs a protocol that takes proposals or requests of clients, not a program or "
                         "a named workload: use a sweep with a random plan");
    if (o->nodes > PLACES_MAX)
        return error_set(e, QRT_ERANGE, "availability takes at most %d nodes, not %lld", PLACES_MAX,
                         (long long)o->nodes);
    if (o->replace_after || o->repair || o->spares)
        return error_set(e, QRT_EUNSUPPORTED,
                         "availability repairs each part itself: leave out %s=, and give the time of that automatic "
                         "repair as the time to repair",
                         o->replace_after ? "replace_after"
                         : o->repair      ? "repair"
                                          : "spares");
    if (o->checkpoint_time || o->replay_time)
        return error_set(
            e, QRT_EUNSUPPORTED,
            "availability skips quiet time, in which a log would grow: add a replay to the time to repair, "
            "or measure checkpoint_time and replay_time with a sweep");
    return QRT_OK;
}

static qrt_status read_plans(struct design *d, const struct runtime_config *c, struct error *e) {
    for (size_t i = 0; i <= d->grid->axis_count; i++) {
        const json_t *given = sweep_plan_at(d->grid, d->point, i);
        struct plan plan = {};
        bool lasts = !sweep_is_drawn(given);
        if (given && lasts && hosts_read_plan(hosts_of(c), given, &plan, e)) return e->status;
        for (size_t k = 0; k < plan.directives.count; k++) {
            const struct directive *step = &plan.directives.at[k];
            bool is_condition = verb_scope(step->verb) == SCOPE_LINK || verb_of(step->verb)->replaces;
            lasts &= is_condition && step->timing <= FAULT_AFTER && !step->at && !step->hold && !step->moment_count;
            d->irregular = true;
        }
        plan_free(&plan);
        if (!lasts)
            return error_set(
                e, QRT_EUNSUPPORTED,
                "availability takes only faults of links, clocks and speed that hold all the time, such as loss from "
                "time 0; for crashes and others, use a sweep");
    }
    return QRT_OK;
}

static bool has_bound(uint8_t distribution) {
    return distribution <= DIST_UNIFORM;
}

/* A lease has no timer, so options count too. */
static void note_times(struct design *d, const struct runtime_config *c) {
    const struct network *n = c->network;
    d->longest_option =
        c->options.cache_lease > c->options.detector_timeout ? c->options.cache_lease : c->options.detector_timeout;
    for (const struct option_spec *s = c->protocol->options.specs; s && s->name && !c->protocol->user; s++) {
        int64_t ns = 0;
        if (s->type == OPTION_DURATION) memcpy(&ns, (const char *)c->protocol_options + s->offset, sizeof ns);
        if (ns > d->longest_option) d->longest_option = ns;
    }
    for (size_t i = 0; n && i < n->burst_count; i++) {
        if (n->bursts[i].lasts > d->longest_burst) d->longest_burst = n->bursts[i].lasts;
        if (n->bursts[i].every > d->between_bursts) d->between_bursts = n->bursts[i].every;
    }
    d->irregular |= !has_bound(cluster_link_delay(&c->options).kind) ||
                    (n && (n->burst_count || n->sample || !has_bound(n->jitter.kind)));
}

static qrt_status read_cluster(struct design *d, struct cluster *c, struct error *e) {
    const struct runtime_config *config = &c->config;
    if (refuse_options(config, e) || read_plans(d, config, e)) return e->status;
    text_format(d->protocol, sizeof d->protocol, "%s", config->protocol->name);
    d->nodes = (uint16_t)config->options.nodes;
    d->own_code = config->protocol->user || config->machine == &c->machine;
    d->may_lose = !cluster_promises_linearizability(c) || config->bugs;
    d->forgets = d->rates[FAILURE_DISK].mttf > 0 || config->options.disk == DISK_MEMORY;
    for (uint16_t node = 1; config->network && node <= d->nodes; node++)
        d->region_of[node] = network_region(config->network, node);
    if (config->network) memcpy(d->region_names, config->network->names, sizeof d->region_names);
    note_times(d, config);
    if (read_client(d, c, e) || design_find_sets(d, config, e)) return e->status;
    return make_process(d, config, e);
}

qrt_status design_read(struct design *d, const struct sweep *grid, uint64_t point, struct error *e) {
    *d = (struct design){grid, point, grid->first};
    if (read_all_rates(d, e)) return e->status;
    struct cluster *c = design_cluster(d, d->seed, false, e);
    qrt_status status = c ? read_cluster(d, c, e) : e->status;
    cluster_free(c);
    return status;
}

void design_free(struct design *d) {
    for (size_t i = 0; i < d->sets.count; i++) array_free(&d->sets.at[i].keys);
    array_free(&d->sets);
}

struct cluster *design_cluster(const struct design *d, uint64_t seed, bool shown, struct error *e) {
    struct option_list options = sweep_options_of(d->grid, d->point, NULL);
    char timeout[32];
    text_format(timeout, sizeof timeout, "%lldns", (long long)d->client.workload.timeout_ns);
    if (d->client.workload.timeout_ns) option_list_add(&options, "timeout", timeout);
    option_list_add(&options, "record", shown ? "all" : "none");
    if (!shown) option_list_add(&options, "check", "false");
    return sweep_begin_point(d->grid, d->point, seed, &options, NULL, e);
}
