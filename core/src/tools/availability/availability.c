/* See availability.h. A sweep that never runs holds the options and the axes. */
#include "tools/availability/availability.h"

#include <stdlib.h>
#include <string.h>

#include "base/real.h"
#include "base/stopwatch.h"
#include "base/text.h"
#include "option/option_json.h"
#include "tools/availability/study.h"

#define DESIGNS_MAX 1000
#define TASKS_OF_JOB 8 /* between two looks at the clock */

struct availability {
    struct sweep grid; /* first, because the table reads into it */
    struct study *studies;
    size_t count, finished;
    struct error error;
};

static qrt_status check_rates(const struct reading *r, const char *name, json_t *value, void *) {
    return rates_read(r, name, value, &(struct rates){});
}

#define AT(member) OPTION_MEMBER(struct sweep, member)
#define FAILING(what) \
    OPTION_ANY, .read = check_rates, .flag = "MTTF,MTTR", .help = what ": mean times to failure and to repair"
/* clang-format off */
static const struct option_spec availability_fields[] = {
    {"protocol", OPTION_TEXT, AT(protocol), .help = "the name of a protocol (default: the first of the list)"},
    {"over", OPTION_OBJECT, .help = "for each option that varies, the list of its values"},
    {"options", OPTION_OBJECT, .read = sweep_read_options, .help = "options that are the same in all rows"},
    {"node_failure", FAILING("a node crashes")},
    {"region_failure", FAILING("all nodes of a region crash")},
    {"disk_failure", FAILING("a node loses its disk")},
    {"network_failure", FAILING("a node is cut off from the others")},
    {"plan", OPTION_ANY, AT(plan), .help = "faults that hold all the time, such as loss"},
    {"workload", OPTION_OBJECT, AT(workload), .help = "which requests count, and where the client is (default: writes)"},
    {"seed", OPTION_INTEGER, AT(first), 0, 0x1p62, "1", .flag = "S", .help = "determines the result"},
    {"jobs", OPTION_INTEGER, AT(jobs), 0, THREAD_POOL_MAX, .flag = "J", .help = "threads (default: all cores)"},
    {"attributes", OPTION_OBJECT, .internal = true, .help = "by class, the options that the caller sets as its attributes"},
    {"labels", OPTION_OBJECT, .internal = true, .help = "by axis, the names of its values"},
    {"from", OPTION_INTEGER, AT(from), 0, DESIGNS_MAX, "0", .internal = true, .help = "the first row to run"},
    {"to", OPTION_INTEGER, AT(to), 0, DESIGNS_MAX, .internal = true, .help = "the row after the last to run (default: the end)"},
    {0},
};
/* clang-format on */
#undef AT
#undef FAILING
const struct option_table availability_table = {"availability", availability_fields};

static void run_task(void *availability, uint64_t number) {
    struct availability *a = availability;
    struct study *s = &a->studies[a->finished];
    study_run(s, &s->tasks.at[s->ran + number]);
}

/* Otherwise it would be taken for an option with a list of values. */
static qrt_status refuse_near_failures(const struct sweep *grid, struct error *e) {
    const char *name;
    json_t *value;
    json_object_foreach(json_object_get(grid->root, "options"), name, value) {
        const char *meant = text_lists("zone zone_failure region", name) ? failure_names[FAILURE_REGION]
                            : text_lists("node mttf mttr failures", name)
                                ? failure_names[FAILURE_NODE]
                                : option_nearest(name, failure_names, FAILURES);
        if (meant && !option_find(&cluster_option_table, name))
            return error_set(e, QRT_EOPTION, "there is no option '%.60s'; did you mean '%s'?", name, meant);
    }
    return QRT_OK;
}

static qrt_status read_grid(struct sweep *grid, struct error *e) {
    if (refuse_near_failures(grid, e)) return e->status;
    if (option_read_json(&availability_table, grid, grid->root, e)) return e->status;
    if (!*grid->protocol) text_format(grid->protocol, sizeof grid->protocol, "%s", protocol_at(0)->name);
    if (sweep_read_axes(grid, e)) return e->status;
    if (grid->points > DESIGNS_MAX)
        return error_set(e, QRT_ETOOLARGE, "availability takes at most %d combinations, not %llu", DESIGNS_MAX,
                         (unsigned long long)grid->points);
    if (!json_object_get(grid->root, "to")) grid->to = grid->points;
    if (grid->from > grid->to || grid->to > grid->points)
        return error_set(e, QRT_ERANGE, "'from' and 'to' lie between 0 and the number of rows, in this order");
    if (grid->jobs) grid->pool.jobs = grid->jobs;
    return sweep_check_parameters(grid, e) ? e->status : sweep_try_points(grid, e);
}

/* Only the caller knows a foreign protocol, and it asks for that row on its own. */
static qrt_status read_designs(struct availability *a, struct error *e) {
    a->studies = mem_zero(a->grid.to - a->grid.from + 1, sizeof *a->studies);
    for (uint64_t point = a->grid.from; point < a->grid.to; point++) {
        if (sweep_is_foreign(&a->grid, point)) continue;
        struct study *s = &a->studies[a->count++];
        if (design_read(&s->design, &a->grid, point, e)) return sweep_name_point(&a->grid, point, e), e->status;
        study_begin(s);
    }
    return QRT_OK;
}

struct availability *availability_new(struct bytes spec_json, const struct protocol *own,
                                      const struct machine_class *machine, struct error *e) {
    struct availability *a = mem_zero(1, sizeof *a);
    struct sweep *grid = &a->grid;
    grid->root = option_parse_json(&availability_table, spec_json, e);
    grid->script = own;
    grid->machine = machine;
    grid->own = own || machine || has(grid->root, "attributes");
    grid->seeds = 1;
    grid->notes = json_array();
    grid->other_axes = "node_failure region_failure disk_failure network_failure";
    thread_pool_init(&grid->pool, 0, run_task, a);
    if (grid->root && !read_grid(grid, e) && !read_designs(a, e)) {
        grid->loaded = true;
        if (!json_object_get(grid->root, "from")) sweep_judge_options(grid);
        if (*grid->doubt && !json_object_get(grid->root, "from")) warning_set("%s", grid->doubt);
        return a;
    }
    availability_free(a);
    return NULL;
}

void availability_free(struct availability *a) {
    if (!a) return;
    thread_pool_stop(&a->grid.pool);
    for (size_t i = 0; i < a->count; i++) study_free(&a->studies[i]);
    free(a->studies);
    sweep_end(&a->grid);
    free(a);
}

/* The user's code runs only on the caller's thread. */
static void run_some(struct availability *a, struct study *s) {
    size_t left = s->tasks.count - s->ran, most = (size_t)TASKS_OF_JOB * a->grid.pool.jobs;
    size_t count = s->design.own_code ? 1 : left < most ? left : most;
    if (count == 1)
        run_task(a, 0);
    else
        thread_pool_round(&a->grid.pool, count);
    bool failed = s->tasks.at[s->ran].error && s->tasks.at[s->ran].error->status == QRT_ESCRIPT;
    s->ran += count;
    if (failed) s->tasks.count = s->ran;
}

qrt_status availability_run(struct availability *a, int64_t slice_ns, uint64_t *done, uint64_t *total,
                            struct error *e) {
    for (int64_t begun = stopwatch_ns(); a->finished < a->count && !a->error.status;) {
        struct study *s = &a->studies[a->finished];
        run_some(a, s);
        if (s->ran == s->tasks.count && study_advance(s, &a->error))
            sweep_name_point(&a->grid, s->design.point, &a->error);
        a->finished += s->stage == STAGE_DONE;
        if (slice_ns && stopwatch_ns() - begun >= slice_ns) break;
    }
    if (done)
        *done = 100 * a->finished + (a->finished < a->count ? (uint64_t)(99 * a->studies[a->finished].progress) : 0);
    if (total) *total = 100 * a->count;
    if (a->error.status) return (*e = a->error).status;
    return a->finished < a->count ? QRT_MORE : QRT_OK;
}

/* ---- results ---- */

static json_t *options_of_row(const struct design *d) {
    json_t *options = json_object();
    for (size_t i = 0; i < d->grid->axis_count; i++)
        put_text(options, d->grid->axes[i].name, sweep_axis_label(d->grid, d->point, i));
    return options;
}

static json_t *bounds_value(struct estimate e, double scale) {
    return json_pack("[f, f]", e.low * scale, e.high * scale);
}

static void put_harm(json_t *row, const struct study *s, const char *name, enum figure figure) {
    struct estimate e = study_estimate(s, figure);
    bool known = s->design.has_keys || figure == FIGURE_STOPS;
    json_object_set_new(row, name, known ? json_real(e.value * YEAR_SECONDS) : json_null());
    json_object_set_new(json_object_get(row, "_bounds"), name, bounds_value(e, YEAR_SECONDS));
}

static json_t *row_value(const struct study *s) {
    static const char *const causes[FIGURE_DOWN] = {"nodes", "network", "disks", "regions", "fail_over", "no_failure"};
    const double minutes = YEAR_SECONDS / 60;
    struct estimate down = study_estimate(s, FIGURE_DOWN);
    struct task costliest = study_costliest(s);
    scoped_buffer story = {};
    int64_t watched = 0;
    json_t *row = json_pack("{s:o, s:f, s:o, s:{}, s:{}}", "options", options_of_row(&s->design), "minutes",
                            down.value * minutes, "interval", bounds_value(down, minutes), "causes", "_bounds");
    put_real(row, "nines", -real_log(down.value) / real_log(10));
    double sum = 0; /* it exceeds the downtime if an estimate was below 0 */
    for (enum figure f = 0; f < FIGURE_DOWN; f++) sum += study_estimate(s, f).value;
    for (enum figure f = 0; f < FIGURE_DOWN; f++)
        put_real(json_object_get(row, "causes"), causes[f], study_estimate(s, f).value * minutes * down.value / sum);
    put_harm(row, s, "losses", FIGURE_LOSSES);
    put_harm(row, s, "stops", FIGURE_STOPS);
    put_harm(row, s, "lost_time", FIGURE_LOST_TIME);
    for (size_t i = 0; i < s->strata.at->done.count; i++) watched += s->strata.at->done.at[i].time;
    sample_tell(s, &costliest, &story);
    put_int(row, "episodes", study_episodes(s));
    put_seconds(row, "watched", watched);
    put_text(row, "_costliest", buffer_text(&story));
    put_text(row, "_protocol", s->design.protocol);
    put_int(row, "_nodes", s->design.nodes);
    put_bool(row, "_reads",
             s->design.requests[s->design.request_count - 1].operation != CLIENT_WRITE &&
                 s->design.requests[s->design.request_count - 1].operation != CLIENT_RAW);
    put_bool(row, "_writes", !command_is_read(s->design.requests->function));
    return row;
}

const char *availability_report(struct availability *a) {
    json_t *report = json_pack("{s:[], s:[], s:I, s:O}", "over", "rows", "combinations", (json_int_t)a->grid.points,
                               "notes", a->grid.notes);
    for (size_t i = 0; i < a->grid.axis_count; i++)
        json_array_append_new(json_object_get(report, "over"), axis_report(&a->grid.axes[i]));
    for (size_t i = 0; i < a->finished; i++)
        json_array_append_new(json_object_get(report, "rows"), row_value(&a->studies[i]));
    return dump_value(report, &a->grid.text, 15);
}

struct cluster *availability_episode(const struct availability *a, uint64_t row, struct error *e) {
    if (row >= a->finished) {
        error_set(e, QRT_ENOTFOUND, "there is no row %llu: %zu row(s) (are) finished", (unsigned long long)row,
                  a->finished);
        return NULL;
    }
    const struct study *s = &a->studies[row];
    struct task costliest = study_costliest(s);
    struct probe_run p = {&s->design, .pace = s->pace, .error = e};
    sample_play(s, &costliest, &p, true);
    struct cluster *c = e->status ? NULL : p.cluster;
    if (c) p.cluster = NULL;
    probe_end(&p);
    return c;
}
