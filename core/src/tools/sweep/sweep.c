#include "tools/sweep/sweep.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/csv.h"
#include "base/hash.h"
#include "base/option_json.h"
#include "base/order.h"
#include "base/pool.h"
#include "base/real.h"
#include "base/stopwatch.h"
#include "base/text.h"
#include "cluster/bind.h"
#include "cluster/hosts.h"
#include "cluster/json/directives.h"
#include "cluster/json/values.h"
#include "cluster/measure.h"
#include "cluster/program.h"
#include "fault/at_start.h"
#include "fault/idle.h"
#include "fault/roles.h"
#include "fault/verbs.h"
#include "tools/draw/rpc_run.h"
#include "tools/run/code.h"
#include "tools/run/run.h"
#include "tools/run/unused_options.h"
#include "tools/sweep/compare.h"
#include "tools/sweep/sweep_axis.h"
#include "tools/sweep/sweep_caveats.h"
#include "tools/sweep/sweep_file.h"
#include "tools/sweep/sweep_fixes.h"
#include "tools/sweep/sweep_repeats.h"

#define AXES_MAX 8
#define ROWS_MAX 100000000
#define EXACT_MAX 1000  /* seeds for which an interval's ranks are counted out; beyond, a normal approximation */
#define OUTSIDE 0.025   /* the probability outside each end of an interval */
#define DEVIATIONS 1.96 /* the same, in standard deviations */

struct sweep {
    json_t *root, *options; /* what was given; read by all threads, changed by none */
    char protocol[64];
    char doubt[256]; /* a warning about what was given */
    struct axis axes[AXES_MAX];
    size_t axis_count;
    uint64_t seeds, first, points, rows, from, to;
    uint32_t jobs; /* 0: one for each core */
    int64_t length_ns, warmup_ns;
    json_t *plan, *workload; /* NULL: none */
    const char *save;        /* NULL: no file */
    json_t *notes;           /* of options that were left out; owned */
    enum sweep_rows since;   /* whose files it continues */
    unsigned fixes;          /* the level that a file needs, to be continued (sweep_fixes.h) */
    int64_t revision;        /* that it has taken from its file; 0: none */
    bool loaded;             /* it has a workload */
    const char *names[SWEEP_COLUMNS_MAX];
    struct column measures[SWEEP_COLUMNS_MAX];
    size_t columns;
    bool own;                            /* a column or the protocol is the user's, so the caller runs the rows */
    const struct protocol *script;       /* the caller's own; NULL: the one that is named */
    const struct machine_class *machine; /* likewise */
    const struct cluster *given;         /* the cluster that the caller runs; only compared */
    uint64_t given_row, next;            /* its row; rows before `next` were handed out or are present */

    struct thread_pool pool; /* its lock guards the file and the error */
    uint64_t *todo;
    double *values;
    uint64_t *hashes, present;      /* present: rows that have a hash */
    json_t *directives;             /* their sum (fault/idle.h); NULL: no run has ended */
    struct caveat caveats[CAVEATS]; /* of the worst runs */
    const char *healed;             /* an axis whose fault a heal of a plan may end, or NULL */
    bool brief;                     /* the report has only the caveats, and the sum of the directives */
    int64_t started, ended;
    struct sweep_file file;
    bool user_protocol; /* also a program, whose rows the sweep runs itself */
    struct sweep_repeats repeats;
    char version[32]; /* of the release that saved it, if it was loaded; else "" */
    struct error error;
    struct buffer text;
};

/* ---- one row ---- */

static size_t axis_place(const struct sweep *s, uint64_t point, size_t axis) {
    for (size_t i = s->axis_count - 1; i > axis; i--) point /= s->axes[i].count;
    return point % s->axes[axis].count;
}

static const char *axis_value(const struct sweep *s, uint64_t point, size_t axis) {
    return json_string_value(json_array_get(s->axes[axis].values, axis_place(s, point, axis)));
}

static const char *axis_label(const struct sweep *s, uint64_t point, size_t axis) {
    return json_string_value(json_array_get(s->axes[axis].labels, axis_place(s, point, axis)));
}

/* Whether the axis leaves its option or field as it is. */
static bool is_default(const struct sweep *s, uint64_t point, size_t axis) {
    return !strcmp(axis_value(s, point, axis), "default") && strcmp(s->axes[axis].name, "machine");
}

/* axis_count: there is no such axis. */
static size_t axis_named(const struct sweep *s, const char *name) {
    size_t i = 0;
    while (i < s->axis_count && strcmp(s->axes[i].name, name)) i++;
    return i;
}

/* "protocol.fanout" and "byzantine" are parameters of the caller's protocol, which the caller sets. */
static bool is_parameter(const char *axis) {
    return !strncmp(axis, "protocol.", 9) || !strcmp(axis, "byzantine");
}

static const char *protocol_name(const struct sweep *s, uint64_t point) {
    size_t axis = axis_named(s, "protocol");
    return axis < s->axis_count ? axis_value(s, point, axis) : s->protocol;
}

/* NULL: the point's protocol is not the caller's script. */
static const struct protocol *script_of(const struct sweep *s, uint64_t point) {
    bool varies = axis_named(s, "protocol") < s->axis_count;
    return s->script && varies && strcmp(protocol_name(s, point), s->script->name) ? NULL : s->script;
}

/* NULL: the default. */
static const char *machine_name(const struct sweep *s, uint64_t point) {
    size_t axis = axis_named(s, "machine");
    return axis < s->axis_count ? axis_value(s, point, axis)
                                : json_string_value(json_object_get(s->options, "machine"));
}

/* NULL: the point's machine is not the caller's. Where machines vary, the caller's is any that is not built in. */
static const struct machine_class *machine_of(const struct sweep *s, uint64_t point) {
    return axis_named(s, "machine") < s->axis_count && machine_find(machine_name(s, point)) ? NULL : s->machine;
}

/* Whether only the caller knows the point's protocol. Its rows come through sweep_put. */
static bool is_foreign(const struct sweep *s, uint64_t point) {
    return s->own && !script_of(s, point) && !protocol_find(protocol_name(s, point));
}

/* An axis "workload.rate" is of that field of the workload; NULL: it is an option's. */
static const char *field_of(const char *axis) {
    return strncmp(axis, "workload.", 9) ? NULL : axis + 9;
}

/* Where protocols vary, an option that some of them have is left out for the others. notes may be NULL. */
static void add_option(const struct sweep *s, uint64_t point, qrt_option o, struct option_list *options,
                       json_t *notes) {
    const json_t *protocols = json_object_get(json_object_get(s->root, "over"), "protocol");
    if (is_parameter(o.name)) return;
    if (!option_is_for_others(protocol_name(s, point), protocols, o.name, o.value))
        option_list_add(options, o.name, o.value);
    else if (notes)
        option_note_left_out(notes, protocol_name(s, point), o.name);
}

static struct option_list options_of(const struct sweep *s, uint64_t point, json_t *notes) {
    struct option_list options = {0};
    const char *name;
    json_t *value;
    if (!s->own) option_list_add(&options, "record", "none"); /* first, so that what is given prevails */
    if (!s->own) option_list_add(&options, "check", "false");
    json_object_foreach(s->options, name, value)
        add_option(s, point, (qrt_option){name, text_of(value)}, &options, notes);
    for (size_t i = 0; i < s->axis_count; i++) {
        name = s->axes[i].name;
        if (field_of(name) || s->axes[i].plans || !strcmp(name, "protocol") || is_default(s, point, i)) continue;
        add_option(s, point, (qrt_option){name, axis_value(s, point, i)}, &options, notes);
    }
    return options;
}

/* A load that does not say how many operations lasts as long as the run. */
static qrt_status load_of(const struct sweep *s, uint64_t point, struct workload *w, struct error *e) {
    const struct protocol *p = script_of(s, point) ? s->script : protocol_find(protocol_name(s, point));
    const char *machine = machine_of(s, point) ? WORKLOAD_OWN : machine_name(s, point);
    json_t *load = s->workload ? json_deep_copy(s->workload) : json_object();
    drop_nulls(load);
    if (!json_object_get(load, "operations")) put_int(load, "operations", 0);
    for (size_t i = 0; i < s->axis_count; i++) {
        if (is_default(s, point, i)) continue;
        const char *field = field_of(s->axes[i].name), *text = axis_value(s, point, i);
        json_t *value =
            field ? text_to_json(text, strlen(text), JSON_DECODE_ANY, NULL) : NULL; /* a number, else a text: "20ms" */
        if (field) json_object_set_new(load, field, value ? value : json_string(text));
    }
    workload_standard_for(w,
                          p && p->values && !machine_of(s, point) ? "values"
                          : machine                               ? machine
                                                                  : "kv",
                          p ? protocol_operations(p) : 0);
    qrt_status status = workload_read(w, load, e);
    json_decref(load);
    return status;
}

/* The plans of a point: number 0 is that of all runs, and each axis may add one. NULL: there is no such plan. */
static const json_t *plan_at(const struct sweep *s, uint64_t point, size_t number) {
    const json_t *plan = number ? json_array_get(s->axes[number - 1].plans, axis_place(s, point, number - 1)) : s->plan;
    return json_is_null(plan) ? NULL : plan;
}

static bool is_drawn(const json_t *plan) {
    return !strcmp(text_of(plan), "drawn");
}

static qrt_status apply_plan(const struct sweep *s, const json_t *given, struct cluster *c, uint64_t seed,
                             struct error *e) {
    struct plan plan = {0};
    qrt_status status = QRT_OK;
    uint16_t nodes = (uint16_t)c->config.options.nodes;
    const struct rpc_options *served = runtime_workload(&c->config);
    if (is_drawn(given))
        spec_draw_plan(&plan, c->config.protocol, nodes, seed, served ? served->time_limit : s->length_ns,
                       runtime_has(&c->config, BEHAVIOUR_SCALED_SWEEPS));
    else if (given)
        status = hosts_read_plan(hosts_of(&c->config), given, &plan, e);
    if (!status && plan.count)
        status = is_drawn(given) ? c->class->fault(c->runtime, &plan, e) : cluster_apply(c, &plan, e);
    plan_free(&plan);
    return status;
}

/* Sets up a row with the same calls as a user would make, so that its events are the same. */
static struct cluster *begin(const struct sweep *s, uint64_t row, struct census *census, struct error *e) {
    char seed[24];
    uint64_t number = s->first + row % s->seeds;
    struct option_list options = options_of(s, row / s->seeds, NULL);
    snprintf(seed, sizeof seed, "%" PRIu64, number);
    option_list_add(&options, "seed", seed);
    struct cluster_extras extras = {.wrap = census ? census_wrap : NULL,
                                    .context = census,
                                    .protocol = script_of(s, row / s->seeds),
                                    .one_of_many = true};
    struct cluster *c = cluster_new_with(protocol_name(s, row / s->seeds), options.all, options.count,
                                         machine_of(s, row / s->seeds), &extras, e);
    option_list_free(&options);
    if (!c) return NULL;
    qrt_status status = cluster_refuses(c, FEATURE_SWEEP, e);
    for (size_t i = 0; !status && i <= s->axis_count; i++)
        status = apply_plan(s, plan_at(s, row / s->seeds, i), c, number, e);
    struct workload load;
    if (!status && s->loaded) status = load_of(s, row / s->seeds, &load, e);
    if (!status && s->loaded) status = cluster_load(c, &load, e);
    if (!status) return c;
    cluster_free(c);
    return NULL;
}

/* Called with the lock held, or before any thread has started. */
static void set_row(struct sweep *s, uint64_t row, uint64_t hash, const double *values) {
    memcpy(&s->values[row * s->columns], values, s->columns * sizeof *values);
    s->present += !s->hashes[row];
    s->hashes[row] = hash ? hash : 1;
}

/* Enters and saves a run; a repeated one keeps its saved row. A complete file is closed at once: on Windows, other
 * programs cannot always remove or read an open one. */
static void keep(struct sweep *s, uint64_t row, uint64_t hash, const double *values) {
    uint64_t saved = sweep_repeats_compare(&s->repeats, row, hash, values, &s->values[row * s->columns], s->columns);
    if (saved) {
        s->hashes[row] = saved;
        s->present++;
        if (s->repeats.differing) sweep_file_note_stale(&s->file);
    } else {
        set_row(s, row, hash, values);
        sweep_file_add(&s->file, row / s->seeds, s->first + row % s->seeds, s->hashes[row], values, s->columns);
    }
    if (s->present == s->rows) sweep_file_close(&s->file);
}

/* Puts the point's options before the text of an error. */
static void name_point(const struct sweep *s, uint64_t point, struct error *e) {
    struct error why = *e;
    size_t at = 0;
    char where[ERROR_TEXT_MAX / 2] = "";
    for (size_t i = 0; i < s->axis_count; i++)
        at += text_format(where + at, sizeof where - at, "%s%s=%s", i ? ", " : "", s->axes[i].name,
                          axis_label(s, point, i));
    bool own = why.status == QRT_EOPTION && script_of(s, point);
    error_set(e, why.status, "%s%s%s%s", where, at ? ": " : "", why.text,
              own ? " (the axis of a parameter of your protocol is 'protocol.NAME')" : "");
    e->fields = why.fields;
    if (at && why.fields.advice) e->fields.advice = (uint16_t)(at + strlen(": ") + why.fields.advice);
}

static bool has_plan(const struct sweep *s) {
    for (size_t i = 0; i < s->axis_count; i++)
        if (s->axes[i].plans) return true;
    return s->plan;
}

/* Called with the lock held, or by the one thread that runs the rows. */
static void add_directives(struct sweep *s, struct cluster *c, uint64_t row) {
    struct error where;
    if (!has_plan(s)) return;
    json_t *rows = directives_value(c);
    error_set(&where, QRT_EFAILED, "seed %" PRIu64, s->first + row % s->seeds);
    name_point(s, row / s->seeds, &where);
    if (!s->directives) s->directives = json_object();
    idle_add_run(s->directives, rows, row, where.text);
    json_decref(rows);
}

/* Likewise. Of equally bad runs it keeps the first, so the order in which they end does not matter. */
static void keep_worst(struct sweep *s, const struct caveat found[CAVEATS], uint64_t row) {
    for (size_t i = 0; i < CAVEATS; i++) {
        struct caveat *worst = &s->caveats[i];
        if (found[i].weight < worst->weight || (found[i].weight == worst->weight && row >= worst->row)) continue;
        *worst = found[i];
        worst->row = row;
    }
}

/* A named workload runs to its end, however long that takes. */
static qrt_status run_row(struct cluster *c, int64_t length_ns, int64_t slice_ns, struct error *e) {
    if (runtime_workload(&c->config)) return cluster_run(c, INT64_MAX, "idle", slice_ns, e);
    return cluster_run(c, length_ns, NULL, slice_ns, e);
}

static void work(void *context, uint64_t number) {
    struct sweep *s = context;
    struct census census;
    struct error e = {0};
    uint64_t row = s->todo[number];
    double values[SWEEP_COLUMNS_MAX];
    struct caveat caveats[CAVEATS];
    struct cluster *c = begin(s, row, &census, &e);
    bool ran = c && !run_row(c, s->length_ns, 0, &e);
    if (ran) measure_columns(c, &census, s->warmup_ns, s->measures, s->columns, values);
    if (ran) caveats_find(c, s->warmup_ns, s->measures, s->columns, caveats);
    os_lock(&s->pool.lock);
    if (ran) {
        keep(s, row, trace_hash(cluster_trace(c)), values);
        add_directives(s, c, row);
        keep_worst(s, caveats, row);
    } else if (!s->error.status) {
        name_point(s, row / s->seeds, &e);
        s->error = e;
        s->pool.stop = e.status == QRT_ENOMEM; /* each further row could take as long to fail */
    }
    os_unlock(&s->pool.lock);
    cluster_free(c);
}

/* ---- the spec ---- */

static qrt_status refuse_seed(struct error *e) {
    return error_set(e, QRT_EINVAL, "every point of a sweep has the same seeds: say how many with seeds=");
}

static bool takes_range(const struct option_table *table, const char *name) {
    const struct option_spec *o = option_find(table, name);
    return o && o->spread;
}

/* A list for an option is probably an axis without `over`. A pair of times is a range, as in a cluster. */
static qrt_status read_list(struct sweep *s, const char *name, const json_t *list, struct error *e) {
    const char *low = json_string_value(json_array_get(list, 0)), *high = json_string_value(json_array_get(list, 1));
    bool ranged = takes_range(&cluster_option_table, name);
    char range[128];
    for (size_t i = 0; protocol_at(i); i++) ranged = ranged || takes_range(&protocol_at(i)->options, name);
    if (!ranged || json_array_size(list) != 2)
        return error_set(e, QRT_ETYPE,
                         "the option '%.60s' takes one value; to compare several, give their list in over=", name);
    text_format(range, sizeof range, "%.60s..%.60s", low, high);
    json_object_set_new(s->options, name, json_string(range));
    text_format(
        s->doubt, sizeof s->doubt,
        "the pair for '%s' is one range; write it as \"%s\", or give the list in over= to compare the two values", name,
        range);
    return QRT_OK;
}

static qrt_status read_options(const struct reading *r, const char *field, json_t *options, void *sweep) {
    struct sweep *s = sweep;
    const char *name;
    json_t *value;
    (void)field;
    s->options = options;
    if (read_option_texts(r, options, true)) return r->e->status;
    json_object_foreach(options, name,
                        value) if (json_is_array(value) && read_list(s, name, value, r->e)) return r->e->status;
    return json_object_get(options, "seed") ? refuse_seed(r->e) : QRT_OK;
}

static qrt_status read_axis(struct sweep *s, const char *name, json_t *values, struct error *e) {
    if (axis_read(&s->axes[s->axis_count++], name, values, e)) return e->status;
    if (!strcmp(name, "seed")) return refuse_seed(e);
    s->loaded = s->loaded || field_of(name);
    s->points *= json_array_size(values);
    if (s->points > ROWS_MAX / s->seeds) return error_set(e, QRT_ETOOLARGE, "a sweep has at most %d runs", ROWS_MAX);
    return QRT_OK;
}

static qrt_status read_axes(struct sweep *s, struct error *e) {
    json_t *over = json_object_get(s->root, "over"), *values;
    const char *name;
    s->points = 1;
    if (json_object_size(over) > AXES_MAX)
        return error_set(e, QRT_ERANGE, "a sweep varies at most %d options", AXES_MAX);
    if (read_option_texts(&(struct reading){e, "over"}, over, true)) return e->status;
    json_object_foreach(over, name, values) if (read_axis(s, name, values, e)) return e->status;
    return QRT_OK;
}

/* Whether its protocol has the clients of a named workload. */
static bool serves(const struct sweep *s) {
    const struct protocol *p = s->script ? s->script : protocol_find(s->protocol);
    if (!p || !p->user || !p->user->serves) return false;
    return json_object_get(s->options, "workload") || axis_named(s, "workload") < s->axis_count ||
           strcmp(p->options.specs->standard, "none");
}

static qrt_status read_measure(struct sweep *s, const char *name, struct error *e) {
    if (column_named(name, &s->measures[s->columns], e)) return e->status;
    if (s->measures[s->columns].measure >= MEASURE_VALID && !serves(s))
        return error_set(e, QRT_EINVAL, "'%s' is a measure of a named workload, such as workload=\"broadcast\"", name);
    if (s->measures[s->columns].measure >= MEASURE_OF_CLIENTS && !s->loaded && !serves(s))
        return error_set(e, QRT_EINVAL, "'%s' is measured by clients: give the sweep a workload", name);
    return QRT_OK;
}

/* Whether the caller wants the measure of that name, and has no measure of its own with that name. */
static bool listed(const struct sweep *s, const char *name) {
    size_t i;
    json_t *one;
    json_array_foreach(json_object_get(s->root, "measure"), i,
                       one) if (!strcmp(json_string_value(one), name)) return true;
    return false;
}

/* ours: known measures; else columns whose values the caller supplies. */
static qrt_status read_columns(struct sweep *s, const char *field, bool ours, struct error *e) {
    json_t *names = json_object_get(s->root, field), *name;
    size_t i;
    json_array_foreach(names, i, name) {
        if (!json_is_string(name)) return error_set(e, QRT_ETYPE, "a measure is given by its name");
        if (s->columns == SWEEP_COLUMNS_MAX)
            return error_set(e, QRT_ERANGE, "a sweep has at most %d measures", SWEEP_COLUMNS_MAX);
        s->measures[s->columns] = (struct column){MEASURES, 0};
        s->names[s->columns] = json_string_value(name);
        qrt_status status = ours || listed(s, s->names[s->columns]) ? read_measure(s, s->names[s->columns], e) : QRT_OK;
        if (status) return status;
        for (size_t k = 0; k < s->columns; k++)
            if (s->measures[k].measure == MEASURES && !strcmp(s->names[k], s->names[s->columns]))
                return error_set(e, QRT_EINVAL, "two measures have the name '%.60s': rename one", s->names[k]);
        s->columns++;
    }
    return QRT_OK;
}

static qrt_status check_warmup(const struct sweep *s, struct error *e) {
    if (s->warmup_ns >= s->length_ns)
        return error_set(e, QRT_ERANGE, "a sweep's warmup must be less than its time, %.6g s",
                         (double)s->length_ns / 1e9);
    if (s->warmup_ns && !s->loaded && !serves(s)) warning_set("'warmup' has no effect in a sweep without a workload");
    return QRT_OK;
}

static qrt_status check_parameters(const struct sweep *s, struct error *e) {
    if (s->own) return QRT_OK;
    if (axis_named(s, "byzantine") < s->axis_count || json_object_get(s->options, "byzantine"))
        return error_set(
            e, QRT_EOPTION,
            "byzantine needs a protocol of your own; the fault `lie` falsifies messages of a built-in one");
    for (size_t i = 0; i < s->axis_count; i++)
        if (is_parameter(s->axes[i].name))
            return error_set(e, QRT_EOPTION,
                             "'%.60s' is a parameter of a protocol of your own; for an option, write '%.60s'",
                             s->axes[i].name, s->axes[i].name + 9);
    return QRT_OK;
}

static qrt_status read_load(struct sweep *s, struct error *e) {
    struct workload load;
    s->loaded = s->loaded || s->workload;
    if (is_foreign(s, 0)) return QRT_OK;
    if (!script_of(s, 0) && !protocol_named(protocol_name(s, 0), e)) return e->status;
    qrt_status status = s->loaded ? load_of(s, 0, &load, e) : QRT_OK;
    if (!status && s->loaded) workload_warning(&load);
    return status;
}

/* Add no rule that calls this: see enum sweep_rows. */
static void rows_since(struct sweep *s, enum sweep_rows release) {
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
    bool disturbed = has_plan(s) || s->warmup_ns;
    for (size_t i = 0; i < s->columns; i++) {
        if (s->measures[i].measure == MEASURE_GOODPUT && disturbed) return true;
        if (s->measures[i].measure == MEASURE_UNAVAILABLE && (disturbed || c->tally.load.idles)) return true;
    }
    return s->loaded && (may_abort || listed(s, "bytes"));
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
    for (size_t i = 0; i <= s->axis_count; i++) plans += plan_at(s, point, i) != NULL;
    unsigned level = sweep_fixes_reaching(&(struct swept_point){c, plan, drawn, s->loaded || plans > 1});
    if (level > s->fixes) s->fixes = level;
}

static void inspect_plans(struct sweep *s, uint64_t point, struct cluster *c) {
    const char *link_axis = NULL;
    int64_t begins = INT64_MAX, heals = -1;
    unsigned streams = 0;
    bool has_orders = false, has_triggers = false;
    if (c->config.protocol->user) rows_since(s, protocol_is_program(c->config.protocol) ? ROWS_OF_0_8 : ROWS_OF_0_7);
    if (protocol_is_program(c->config.protocol) && runtime_has(&c->config, BEHAVIOUR_WRITE_BACK))
        rows_since(s, runtime_has(&c->config, BEHAVIOUR_LAST_CLOSE) ? ROWS_OF_0_10 : ROWS_OF_0_9);
    for (size_t i = 0; i <= s->axis_count; i++) {
        const json_t *given = plan_at(s, point, i);
        struct plan plan = {0};
        bool read =
            given && !is_drawn(given) && !hosts_read_plan(hosts_of(&c->config), given, &plan, &(struct error){0});
        const struct rpc_options *served = runtime_workload(&c->config);
        if (read && served) warn_of_late_directive(&plan, served);
        note_fixes(s, point, c, &plan, is_drawn(given));
        plan_warn_of_names(&plan, c->config.protocol);
        cluster_warn_of_skews(c, &plan);
        if (read && plan_hits_first_sends(&plan)) rows_since(s, ROWS_OF_0_5); /* in 0.4.0 it missed them */
        if (given && is_drawn(given)) rows_since(s, ROWS_OF_0_6);
        streams += read ? plan_draws(&plan) : given != NULL;
        if (streams > 1) rows_since(s, ROWS_OF_0_7); /* in 0.6.0 they shared one */
        for (size_t k = 0; read && k < plan.count; k++) {
            const struct directive *d = &plan.directives[k];
            if (d->moment_count || d->target == FAULT_FOLLOWER)
                rows_since(s, ROWS_OF_0_6); /* 0.5.0 aimed differently */
            if (differs_from_0_6(c, d)) rows_since(s, ROWS_OF_0_7);
            has_orders |= verb_scope(d->verb) == SCOPE_ORDER;
            has_triggers |= d->moment_count > 0;
            if (d->verb == FAULT_SCENE && runtime_has(&c->config, BEHAVIOUR_MESSAGE_SCENES)) rows_since(s, ROWS_OF_0_9);
            if (d->verb == FAULT_HEAL && d->at < s->length_ns && d->at > heals) heals = d->at;
            bool healable = verb_scope(d->verb) == SCOPE_LINK || verb_scope(d->verb) == SCOPE_REACH;
            if (!i || !strcmp(s->axes[i - 1].name, "plan") || !healable || d->hold) continue;
            link_axis = s->axes[i - 1].name;
            begins = d->at;
        }
        if (plan.count && runtime_has(&c->config, BEHAVIOUR_EARLY_ENDS) && ends_early(&plan))
            rows_since(s, ROWS_OF_0_9);
        plan_free(&plan);
    }
    if (has_orders && has_triggers && runtime_has(&c->config, BEHAVIOUR_WATCHED_ORDERS)) rows_since(s, ROWS_OF_0_8);
    if (begins < heals) s->healed = link_axis;
}

/* If an axis is no option but has the name of a workload's field, says how to write that axis. */
static void hint_at_field(const struct sweep *s, uint64_t point, struct error *e) {
    const struct protocol *p = script_of(s, point) ? script_of(s, point) : protocol_find(protocol_name(s, point));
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

/* Refuses an invalid point now, not after an hour, and names its options. */
static qrt_status try_points(struct sweep *s, struct error *e) {
    struct census census;
    for (uint64_t point = s->from / s->seeds; point < s->points && point * s->seeds < s->to; point++) {
        struct option_list noted = options_of(s, point, s->notes);
        option_list_free(&noted);
        if (is_foreign(s, point)) continue;
        struct cluster *c = begin(s, point * s->seeds, &census, e);
        if (!c) {
            hint_at_field(s, point, e);
            name_point(s, point, e);
            return e->status;
        }
        if (c->config.protocol->user) s->user_protocol = true;
        inspect_plans(s, point, c);
        if (differs_from_0_4(s, c)) rows_since(s, ROWS_OF_0_5);
        if (differs_from_0_5(c)) rows_since(s, ROWS_OF_0_6);
        if (c->workload.ttl_ns && runtime_has(&c->config, BEHAVIOUR_ALL_COUNT_TTL)) rows_since(s, ROWS_OF_0_8);
        cluster_free(c);
    }
    return QRT_OK;
}

static struct cluster *configure(void *context, uint64_t point) {
    const struct sweep *s = context;
    struct error e;
    struct option_list options = options_of(s, point, NULL);
    struct cluster_extras extras = {.protocol = script_of(s, point)};
    struct cluster *c =
        cluster_configured(protocol_name(s, point), options.all, options.count, machine_of(s, point), &extras, &e);
    option_list_free(&options);
    return c;
}

/* A measure of the caller's own may use any option. */
static void judge_options(struct sweep *s) {
    struct unused_options d = {"a sweep", "timeout", configure, s, s->points};
    if (s->own) d.unused = "";
    if (!s->own && !s->loaded)
        d.call = "a sweep without a workload", d.unused = "timeout client_retry sessions machine";
    if (!unused_options_find(&d, s->options)) unused_options_find(&d, json_object_get(s->root, "over"));
}

static void found(void *context, uint64_t point, uint64_t seed, uint64_t hash, const double *values) {
    struct sweep *s = context;
    if (point >= s->points || seed < s->first || seed - s->first >= s->seeds) return;
    set_row(s, point * s->seeds + seed - s->first, hash, values);
}

/* Only its hashes: its environment may have passwords. */
static void record_program(struct sweep *s) {
    json_t *program = program_value(protocol_find(s->protocol));
    if (!program) return;
    if (!has(s->root, "code")) json_object_set_new(s->root, "code", json_object());
    json_object_set_new(json_object_get(s->root, "code"), "program",
                        json_pack("{s:O*, s:O*}", "hash", json_object_get(program, "hash"), "hashes",
                                  json_object_get(program, "hashes")));
    json_decref(program);
}

static qrt_status make_rows(struct sweep *s, struct error *e) {
    s->values = os_reserve(s->rows * s->columns * sizeof *s->values);
    s->hashes = os_reserve(s->rows * sizeof *s->hashes);
    if (!s->values || !s->hashes)
        return error_set(e, QRT_ETOOLARGE, "there is no room for the results of %" PRIu64 " run(s)", s->rows);
    if (s->own) rows_since(s, ROWS_OF_0_7);
    if (s->save) record_program(s);
    qrt_status status =
        s->save && *s->save ? sweep_file_open(&s->file, s->save, s->root, s->since, s->columns, found, s, e) : QRT_OK;
    if (!status && s->file.open && s->file.fixes < s->fixes && s->present < s->rows)
        return error_set(e, QRT_EFOREIGN,
                         "%.200s cannot be continued: another version wrote it, and bugs that may change its rows have "
                         "been fixed since. Save to a new file; SweepResult.load reads the rows of any saved sweep",
                         s->save);
    if (s->present == s->rows) sweep_file_close(&s->file);
    bool whole = s->to - s->from == s->rows; /* a part cannot run the rows of other parts */
    if ((s->own || s->user_protocol) && s->present && whole) {
        sweep_repeats_choose(&s->repeats, s->hashes, s->rows, s->present);
        s->present -= s->repeats.count;
    }
    return status;
}

#define AT(member) OPTION_MEMBER(struct sweep, member)
/* clang-format off */
static const struct option_spec fields[] = {
    {"protocol", OPTION_TEXT, AT(protocol), .help = "the name of a protocol (default: the first of the list)"},
    {"over", OPTION_OBJECT, .help = "for each option that varies, the list of its values"},
    {"options", OPTION_OBJECT, .read = read_options, .help = "options that are the same in all runs"},
    {"seeds", OPTION_INTEGER, AT(seeds), 1, ROWS_MAX, "100", NULL, "how many seeds for each point"},
    {"first", OPTION_INTEGER, AT(first), 0, 0x1p62, "1", NULL, "the first seed"},
    {"time", OPTION_DURATION, AT(length_ns), 1e-9, 1e6, "10", NULL, "of each run"},
    {"warmup", OPTION_DURATION, AT(warmup_ns), 0, 1e6, "0", NULL, "measures of clients begin after this time"},
    {"plan", OPTION_ANY, AT(plan), .help = "the faults of every run; \"drawn\": a plan for each seed"},
    {"workload", OPTION_ANY, AT(workload), .help = "the fields of the load, or a workload's name"},
    {"measure", OPTION_LIST, .help = "the names of the measures"},
    {"jobs", OPTION_INTEGER, AT(jobs), 0, THREAD_POOL_MAX, .flag = "J", .help = "threads (default: all cores)"},
    {"save", OPTION_DOCUMENT, AT(save), .flag = "ROWS", .help = "save finished runs to this file, and continue from it"},
    {"own", OPTION_LIST, .internal = true, .help = "the names of all columns, if the caller runs the rows"},
    {"code", OPTION_ANY, .read = code_check, .internal = true, .help = "the record of the caller's code, for the file"},
    {"brief", OPTION_BOOL, AT(brief), 0, 0, "false", .internal = true, .help = "report only the caveats"},
    {"from", OPTION_INTEGER, AT(from), 0, ROWS_MAX, "0", .internal = true, .help = "the first row to run"},
    {"to", OPTION_INTEGER, AT(to), 0, ROWS_MAX, .internal = true, .help = "the row after the last to run (default: the end)"},
    {0},
};
/* clang-format on */
const struct option_table sweep_table = {"sweep", fields};

static qrt_status read_all(struct sweep *s, struct error *e) {
    workload_to_options(s->root, s->script);
    if (option_read_json(&sweep_table, s, s->root, e) || read_axes(s, e)) return e->status;
    if (!*s->protocol) snprintf(s->protocol, sizeof s->protocol, "%s", protocol_at(0)->name);
    if (s->jobs) s->pool.jobs = s->jobs;
    bool more_columns = json_array_size(json_object_get(s->root, "own")) > 0;
    s->own = more_columns || s->script || s->machine;
    if (check_parameters(s, e) || read_load(s, e) || check_warmup(s, e) || read_columns(s, "measure", true, e))
        return e->status;
    if (more_columns) s->columns = 0; /* the field "own" then lists all columns, in their order */
    if (read_columns(s, "own", false, e)) return e->status;
    if (!s->columns) return error_set(e, QRT_EINVAL, "a sweep needs at least one measure");
    s->rows = s->points * s->seeds;
    if (!json_object_get(s->root, "to")) s->to = s->rows;
    if (s->from <= s->to && s->to <= s->rows) return QRT_OK;
    return error_set(e, QRT_ERANGE, "'from' and 'to' lie between 0 and the sweep's %" PRIu64 " row(s), in this order",
                     s->rows);
}

/* A file goes on in the revision of its rows. */
static qrt_status adopt_saved_revision(struct sweep *s, struct error *e) {
    int64_t revision = !s->save || has(s->options, "revision") ? 0 : sweep_file_revision(s->save);
    char text[24];
    if (!revision || revision == REVISION_MAX) return QRT_OK;
    if (!s->options) json_object_set_new(s->root, "options", s->options = json_object());
    text_format(text, sizeof text, "%" PRId64, revision);
    put_text(s->options, "revision", text);
    s->revision = revision;
    json_array_clear(s->notes);
    s->since = ROWS_OF_0_4;
    return try_points(s, e);
}

struct sweep *sweep_new(struct bytes text, const struct protocol *own, const struct machine_class *machine,
                        struct error *e) {
    struct sweep *s = mem_zero(1, sizeof *s);
    s->script = own;
    s->machine = machine;
    s->notes = json_array();
    thread_pool_init(&s->pool, 0, work, s);
    s->root = option_parse_json(&sweep_table, text, e);
    qrt_status status = s->root ? read_all(s, e) : QRT_EPARSE;
    if (!status) status = try_points(s, e);
    if (!status) status = adopt_saved_revision(s, e);
    if (!status) judge_options(s);
    if (!status && *s->doubt && !json_object_get(s->root, "from"))
        warning_set("%s", s->doubt); /* once, not for parts */
    if (!status) status = make_rows(s, e);
    if (!status) return s;
    sweep_free(s);
    return NULL;
}

/* ---- a saved sweep ---- */

/* Adds the axes in the order of `names`; NULL: in that of the file, which is alphabetical. */
static qrt_status load_axes(struct sweep *s, const json_t *names, struct error *e) {
    json_t *over = json_object_get(s->root, "over"), *ordered = json_object(), *name;
    size_t i;
    json_array_foreach(names, i, name) {
        json_t *values = json_is_string(name) ? json_object_get(over, json_string_value(name)) : NULL;
        if (values) json_object_set(ordered, json_string_value(name), values);
    }
    bool whole =
        json_object_size(ordered) == json_object_size(over) && json_object_size(over) == json_array_size(names);
    if (names && whole) json_object_set(s->root, "over", ordered);
    json_decref(ordered);
    if (!names || whole) return read_axes(s, e);
    return error_set(e, QRT_EINVAL, "axes must name each of the %zu axes of the saved sweep once",
                     json_object_size(over));
}

static void warn_of_order(const struct sweep *s, const struct sweep_saved *saved) {
    char names[ERROR_TEXT_MAX / 4];
    size_t at = 0, varied = 0;
    for (size_t i = 0; i < s->axis_count; i++) {
        at += text_format(names + at, sizeof names - at, "%s%s", i ? ", " : "", s->axes[i].name);
        varied += s->axes[i].count > 1;
    }
    if (varied > 1)
        warning_set("%.150s does not record the order of its axes, so it is read as %s; if over= had another order, "
                    "the rows get wrong options: give that order as axes=",
                    saved->path, names);
}

/* The measures of another release need not be known to this one. */
static qrt_status load_columns(struct sweep *s, struct error *e) {
    json_t *names = json_object_get(s->root, json_array_size(json_object_get(s->root, "own")) ? "own" : "measure");
    for (; s->columns < json_array_size(names) && s->columns < SWEEP_COLUMNS_MAX; s->columns++) {
        const char *name = s->names[s->columns] = json_string_value(json_array_get(names, s->columns));
        if (!name) break;
        if (column_named(name, &s->measures[s->columns], NULL)) s->measures[s->columns] = (struct column){MEASURES, 0};
    }
    if (s->columns && s->columns == json_array_size(names)) return QRT_OK;
    return error_set(e, QRT_ECORRUPT, "the first line of the saved sweep does not list its measures");
}

struct extent { /* of the rows of a file */
    uint64_t first, last, point;
};

static void extend(void *context, uint64_t point, uint64_t seed, uint64_t hash, const double *values) {
    struct extent *x = context;
    (void)hash, (void)values;
    if (seed < x->first) x->first = seed;
    if (seed > x->last) x->last = seed;
    if (point > x->point) x->point = point;
}

/* A file does not say which seeds were asked for: the table has all from its lowest to its highest. */
static qrt_status load_rows(struct sweep *s, struct sweep_saved *saved, struct error *e) {
    struct extent x = {.first = UINT64_MAX};
    if (sweep_saved_rows(saved, s->columns, extend, &x, e)) return e->status;
    if (x.first > x.last) x.first = x.last = 1;
    if (x.point >= s->points || x.last > INT64_MAX)
        return error_set(e, QRT_ECORRUPT, "%.300s has a row of another sweep: remove that line", saved->path);
    if (x.last - x.first >= ROWS_MAX / s->points)
        return error_set(e, QRT_ETOOLARGE, "the seeds in %.300s span more than %d runs: split the file", saved->path,
                         ROWS_MAX);
    s->first = x.first;
    s->seeds = x.last - x.first + 1;
    s->rows = s->points * s->seeds;
    return make_rows(s, e) ? e->status : sweep_saved_rows(saved, s->columns, found, s, e);
}

static qrt_status load_all(struct sweep *s, struct sweep_saved *saved, const json_t *given, struct error *e) {
    const json_t *axes = json_object_get(saved->head, "axes") ? json_object_get(saved->head, "axes") : given;
    s->root = json_incref(json_object_get(saved->head, "sweep"));
    text_format(s->version, sizeof s->version, "%s", json_string_value(json_object_get(saved->head, "quorate")));
    s->seeds = 1;
    text_format(s->protocol, sizeof s->protocol, "%s",
                has(s->root, "protocol") ? text_at(s->root, "protocol") : protocol_at(0)->name);
    qrt_status status = load_axes(s, axes, e);
    if (!status) status = load_columns(s, e);
    if (!status) status = load_rows(s, saved, e);
    memcpy(s->file.change, saved->change, sizeof s->file.change);
    if (!status && !axes) warn_of_order(s, saved);
    return status;
}

struct sweep *sweep_load(const char *path, const char *axes_json, struct error *e) {
    struct sweep_saved saved;
    struct sweep *s = mem_zero(1, sizeof *s);
    json_t *axes = axes_json ? text_to_json(axes_json, strlen(axes_json), 0, NULL) : NULL;
    thread_pool_init(&s->pool, 1, work, s);
    qrt_status status = sweep_saved_read(&saved, path, e);
    if (!status && axes_json && !json_is_array(axes)) status = error_set(e, QRT_ETYPE, "axes takes a list of names");
    if (!status) status = load_all(s, &saved, axes, e);
    sweep_saved_free(&saved);
    json_decref(axes);
    if (!status) return s;
    sweep_free(s);
    return NULL;
}

void sweep_free(struct sweep *s) {
    if (!s) return;
    thread_pool_free(&s->pool);
    sweep_file_close(&s->file);
    os_release(s->values, s->rows * s->columns * sizeof *s->values);
    os_release(s->hashes, s->rows * sizeof *s->hashes);
    for (size_t i = 0; i < s->axis_count; i++) axis_free(&s->axes[i]);
    json_decref(s->notes);
    json_decref(s->directives);
    free(s->todo);
    buffer_free(&s->text);
    json_decref(s->root);
    free(s);
}

/* ---- the table ---- */

static void start(struct sweep *s) {
    s->started = stopwatch_ns();
    s->todo = mem_alloc((s->to - s->from + 1) * sizeof *s->todo);
    for (uint64_t row = s->from; row < s->to; row++)
        if (!s->hashes[row]) s->todo[s->pool.tasks++] = row;
}

qrt_status sweep_run(struct sweep *s, int64_t wait_ns, uint64_t *done, uint64_t *total, struct error *e) {
    uint64_t now_done;
    if (s->own)
        return error_set(
            e, QRT_EINVAL,
            "this sweep has a protocol or measures of your own: run its rows yourself, with qrt_sweep_next");
    if (!s->started) start(s);
    qrt_status status = thread_pool_poll(&s->pool, wait_ns, &now_done);
    if (total) *total = s->to - s->from;
    if (done) *done = s->to - s->from - s->pool.tasks + now_done;
    os_lock(&s->pool.lock);
    bool stopped = s->pool.stop;
    os_unlock(&s->pool.lock);
    if (status == QRT_MORE && !stopped) return status;
    thread_pool_stop(&s->pool);
    if (!s->ended) s->ended = stopwatch_ns();
    return s->error.status ? error_set(e, s->error.status, "%s", s->error.text) : QRT_OK;
}

void sweep_stop(struct sweep *s) {
    thread_pool_stop(&s->pool);
    s->pool.tasks = s->pool.done; /* so a later sweep_run finds it finished */
    s->next = s->to;
    s->ended = stopwatch_ns();
    if (!s->started) s->started = s->ended;
}

bool sweep_runs(const struct sweep *s) {
    return s->pool.started;
}

qrt_status sweep_put(struct sweep *s, uint64_t row, uint64_t hash, const double *values, struct error *e) {
    if (row >= s->rows) return error_set(e, QRT_ERANGE, "the sweep has %" PRIu64 " row(s), from 0 on", s->rows);
    os_lock(&s->pool.lock);
    keep(s, row, hash, values);
    os_unlock(&s->pool.lock);
    return QRT_OK;
}

static void skip_present(struct sweep *s) {
    if (s->next < s->from) s->next = s->from;
    while (s->next < s->to && s->hashes[s->next]) s->next++;
}

const char *sweep_parameter(struct sweep *s, const char *axis, struct error *e) {
    size_t i = axis_named(s, axis);
    if (i == s->axis_count) return error_set(e, QRT_ENOTFOUND, "the sweep has no axis '%.60s'", axis), NULL;
    skip_present(s);
    return s->next < s->to ? axis_value(s, s->next / s->seeds, i) : "";
}

struct cluster *sweep_next(struct sweep *s, struct sweep_run *run, struct error *e) {
    if (!s->own) {
        error_set(e, QRT_EINVAL, "this sweep runs its rows itself");
        return NULL;
    }
    skip_present(s);
    if (!s->started) s->started = stopwatch_ns();
    s->ended = stopwatch_ns();
    if (s->next >= s->to) return NULL;
    s->given_row = s->next++;
    *run = (struct sweep_run){.lasts_ns = s->length_ns, .warmup_ns = s->warmup_ns, .count = s->columns};
    memcpy(run->columns, s->measures, sizeof run->columns);
    struct cluster *c = begin(s, s->given_row, NULL, e);
    s->given = c;
    return c;
}

qrt_status sweep_run_row(struct sweep_run *run, struct cluster *c, int64_t slice_ns, struct error *e) {
    if (run->measured) return QRT_OK;
    qrt_status status = run_row(c, run->lasts_ns, slice_ns, e);
    char why[ERROR_TEXT_MAX];
    if (status) return status;
    if (cluster_machine_raised(c, why, sizeof why)) return error_set(e, QRT_ESCRIPT, "%s", why);
    bool wanted = false;
    for (size_t i = 0; i < run->count; i++) wanted = wanted || run->columns[i].measure != MEASURES;
    const struct census *census = wanted ? census_recorded(c, e) : NULL;
    if (wanted && !census) return e->status;
    if (wanted) measure_columns(c, census, run->warmup_ns, run->columns, run->count, run->values);
    run->measured = true;
    return QRT_OK;
}

qrt_status sweep_enter(struct sweep *s, struct cluster *c, const struct sweep_run *run, const double *values,
                       size_t count, struct error *e) {
    double row[SWEEP_COLUMNS_MAX];
    size_t own = 0;
    for (size_t i = 0; i < s->columns; i++) own += s->measures[i].measure == MEASURES;
    if (count != own) return error_set(e, QRT_EINVAL, "a row has %zu value(s) of your own, not %zu", own, count);
    if (c != s->given || !run->measured)
        return error_set(e, QRT_EINVAL,
                         "only the last run that the sweep returned can be entered, and only after its end");
    for (size_t i = 0; i < s->columns; i++) row[i] = s->measures[i].measure == MEASURES ? *values++ : run->values[i];
    s->given = NULL;
    add_directives(s, c, s->given_row);
    struct caveat caveats[CAVEATS];
    caveats_find(c, s->warmup_ns, s->measures, s->columns, caveats);
    keep_worst(s, caveats, s->given_row);
    return sweep_put(s, s->given_row, trace_hash(cluster_trace(c)), row, e);
}

const double *sweep_values(const struct sweep *s, size_t *rows, size_t *columns) {
    *rows = s->rows;
    *columns = s->columns;
    return s->values;
}

const uint64_t *sweep_hashes(const struct sweep *s) {
    return s->hashes;
}

/* ---- medians ---- */

/* A missing value means that the event did not occur within the run. It sorts after all other values. */
static int compare_values(const void *a, const void *b) {
    double x = *(const double *)a, y = *(const double *)b;
    if (x != x || y != y) return (x != x) - (y != y);
    return (x > y) - (x < y);
}

/* How many of n sorted values lie outside the median's 95 % confidence interval, at each end. This is the 2.5 %
 * quantile of the heads in n coin tosses, which holds for every distribution. 0: n is too small. */
static size_t values_outside(size_t n) {
    if (n > EXACT_MAX) return (size_t)(((double)n - DEVIATIONS * real_sqrt((double)n)) / 2);
    double chance = 1, sum = 0;
    for (size_t i = 0; i < n; i++) chance /= 2;
    size_t k = 0;
    while ((sum += chance) <= OUTSIDE) {
        chance *= (double)(n - k) / (double)(k + 1);
        k++;
    }
    return k;
}

static json_t *number_value(double x) {
    return __builtin_isfinite(x) ? json_real(x) : json_null();
}

/* [median, low, high] */
static json_t *median_value(const struct sweep *s, uint64_t point, size_t column, double *room) {
    size_t n = 0;
    for (uint64_t i = point * s->seeds; i < (point + 1) * s->seeds; i++)
        if (s->hashes[i]) room[n++] = s->values[i * s->columns + column];
    sort_stable(room, n, sizeof *room, compare_values);
    size_t outside = values_outside(n);
    json_t *list = json_array();
    json_array_append_new(list, n ? number_value((room[(n - 1) / 2] + room[n / 2]) / 2) : json_null());
    json_array_append_new(list, outside ? number_value(room[outside - 1]) : json_null());
    json_array_append_new(list, outside ? number_value(room[n - outside]) : json_null());
    return list;
}

static bool has_run(const struct sweep *s, uint64_t point) {
    for (uint64_t i = point * s->seeds; i < (point + 1) * s->seeds; i++)
        if (s->hashes[i]) return true;
    return false;
}

static json_t *points_value(const struct sweep *s) {
    json_t *list = json_array();
    double *room = mem_alloc(s->seeds * sizeof *room);
    for (uint64_t point = 0; point < s->points; point++) {
        json_t *options = json_object(), *medians = json_object();
        for (size_t i = 0; i < s->axis_count; i++)
            json_object_set_new(options, s->axes[i].name, json_string(axis_label(s, point, i)));
        for (size_t i = 0; i < s->columns; i++)
            json_object_set_new(medians, s->names[i], median_value(s, point, i, room));
        json_t *value = json_pack("{s:o, s:o}", "options", options, "medians", medians);
        if (!has_run(s, point)) put_bool(value, "missing", true);
        json_array_append_new(list, value);
    }
    free(room);
    return list;
}

/* For each kind of caveat {"weight", "row", "note"}, or null. With these, a caller finds the worst run of several parts. */
static json_t *caveats_value(const struct sweep *s) {
    json_t *list = json_array();
    for (const struct caveat *one = s->caveats; one < s->caveats + CAVEATS; one++) {
        struct error e;
        error_set(&e, QRT_EFAILED, "%s (seed %" PRIu64 ")", one->text, s->first + one->row % s->seeds);
        name_point(s, one->row / s->seeds, &e);
        json_array_append_new(list, one->weight > 0 ? json_pack("{s:f, s:I, s:o}", "weight", one->weight, "row",
                                                                (json_int_t)one->row, "note", words_value(e.text))
                                                    : json_null());
    }
    return list;
}

/* Whether the axis has several values, and all gave the same runs and measures. */
static bool changes_nothing(const struct sweep *s, size_t axis) {
    uint64_t stride = s->seeds;
    if (s->present < s->rows || s->axes[axis].count < 2) return false;
    for (size_t i = axis + 1; i < s->axis_count; i++) stride *= s->axes[i].count;
    for (uint64_t row = 0; row < s->rows; row++) {
        uint64_t first = row - stride * axis_place(s, row / s->seeds, axis);
        if (s->hashes[row] != s->hashes[first]) return false;
        if (memcmp(&s->values[row * s->columns], &s->values[first * s->columns], s->columns * sizeof *s->values))
            return false;
    }
    return true;
}

static void note_warmup(const struct sweep *s, json_t *notes) {
    struct buffer names = {0};
    for (size_t i = 0; s->warmup_ns && i < s->columns; i++)
        if (measure_ignores_warmup(s->measures[i].measure))
            buffer_printf(&names, "%s %s",
                          names.size ? "," : "measured over the whole run, including the warmup:", s->names[i]);
    if (names.size) json_array_append_new(notes, words_value(buffer_text(&names)));
    buffer_free(&names);
}

static json_t *notes_value(const struct sweep *s) {
    json_t *notes = s->notes ? json_copy(s->notes) : json_array(), *caveats = caveats_value(s), *one;
    struct error e;
    size_t i;
    note_warmup(s, notes);
    if (s->healed) {
        text_format(e.text, sizeof e.text,
                    "the plan's heal also ends the fault of the axis %.60s: end the plan's faults with `for` instead",
                    s->healed);
        json_array_append_new(notes, json_string(e.text));
    }
    for (i = 0; i < s->axis_count; i++) {
        const char *name = s->axes[i].name;
        if (!text_skip(&name, "protocol.") || !changes_nothing(s, i)) continue;
        text_format(
            e.text, sizeof e.text,
            "all values of protocol.%.60s gave the same runs: check that nodes read self.%.60s, and do not set it",
            name, name);
        json_array_append_new(notes, words_value(e.text));
    }
    json_array_foreach(caveats, i, one) if (has(one, "note")) json_array_append(notes, json_object_get(one, "note"));
    json_decref(caveats);
    json_t *idle = idle_notes(s->directives);
    json_array_extend(notes, idle);
    json_decref(idle);
    return notes;
}

const char *sweep_report(struct sweep *s) {
    if (s->brief) return dump_value(json_pack("[o, O?]", caveats_value(s), s->directives), &s->text, 17);
    uint64_t done = 0, hash = 0;
    bool varies = axis_named(s, "protocol") < s->axis_count;
    json_t *columns = json_array(), *over = json_array();
    for (uint64_t i = 0; i < s->rows; i++) {
        done += s->hashes[i] != 0;
        hash = hash_bytes(&s->hashes[i], sizeof hash, hash);
    }
    for (size_t i = 0; i < s->columns; i++) json_array_append_new(columns, json_string(s->names[i]));
    for (size_t i = 0; i < s->axis_count; i++) json_array_append_new(over, axis_report(&s->axes[i]));
    json_t *root =
        json_pack("{s:s, s:o, s:o, s:I, s:I, s:I, s:I, s:o, s:f, s:o, s:o}", "protocol",
                  varies ? "several protocols" : s->protocol, "over", over, "columns", columns, "seeds",
                  (json_int_t)s->seeds, "first", (json_int_t)s->first, "rows", (json_int_t)s->rows, "done",
                  (json_int_t)done, "hash", hash_value(hash), "seconds", (double)(s->ended - s->started) / 1e9,
                  "unsaved", words_value(s->file.why), "points", points_value(s));
    json_t *own = json_array();
    for (size_t i = 0; i < s->columns; i++)
        if (s->measures[i].measure == MEASURES) json_array_append_new(own, json_string(s->names[i]));
    json_object_set_new(root, "own", own);
    json_object_set_new(root, "notes", notes_value(s));
    if (sweep_repeats_note(&s->repeats, s->save ? s->save : "the file", s->file.change, json_object_get(root, "notes")))
        put_bool(root, "stale", true);
    if (s->revision) put_int(root, "revision", (uint64_t)s->revision); /* parts that run elsewhere need it */
    add_build(root);
    if (*s->version) put_text(root, "version", s->version);
    if (*s->version) json_object_set_new(root, "commit", json_string(""));
    return dump_value(root, &s->text, 17);
}

const char *sweep_csv(struct sweep *s) {
    struct buffer *out = &s->text;
    buffer_clear(out);
    for (size_t i = 0; i < s->axis_count; i++) {
        csv_print_text(out, s->axes[i].name);
        buffer_append(out, ",", 1);
    }
    buffer_printf(out, "seed");
    for (size_t i = 0; i < s->columns; i++) {
        buffer_append(out, ",", 1);
        csv_print_text(out, s->names[i]);
    }
    for (uint64_t row = 0; row < s->rows; row++) {
        if (!s->hashes[row]) continue;
        buffer_append(out, "\n", 1);
        for (size_t i = 0; i < s->axis_count; i++) {
            csv_print_text(out, axis_label(s, row / s->seeds, i));
            buffer_append(out, ",", 1);
        }
        buffer_printf(out, "%" PRIu64, s->first + row % s->seeds);
        for (size_t i = 0; i < s->columns; i++) {
            double x = s->values[row * s->columns + i];
            buffer_append(out, ",", 1);
            if (x == x) buffer_real(out, x);
        }
    }
    buffer_append(out, "\n", 1);
    return buffer_text(out);
}
