#include "campaign/campaign.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/order.h"
#include "base/pool.h"
#include "base/stopwatch.h"
#include "base/text.h"
#include "campaign/arguments.h"
#include "campaign/totals.h"
#include "check/unjudged.h"
#include "cluster/json/evidence.h"
#include "cluster/json/values.h"
#include "cluster/program.h"

#define TWICE_EVERY 100   /* every such seed runs twice and must give the same hash */
#define TWICE_PROGRAMS 10 /* the same for programs, where the first seed does so too */
#define SLICE_NS 20000000
#define FAILURES_LISTED 1000 /* failures that the report lists with their run files */

struct failure {
    uint64_t seed, hash;
    struct run_result result;
    bool differed; /* the seed's second run gave another hash */
    char *run_file;
    bool saved;
};

struct campaign {
    struct campaign_arguments asked; /* the lock guards its save and reach */
    json_t *parts;                   /* results of seeds that ran elsewhere */
    bool apart;                      /* the caller runs the seeds */
    const struct protocol *own;      /* a script's */
    const struct runner *given;      /* the run that the caller has; only compared */
    bool again;                      /* the next run is the second one of its seed */
    struct run_result first_run;     /* of that seed */
    uint64_t seeds, first;
    qrt_campaign_row *rows; /* for all seeds; pages are committed as seeds finish */
    uint64_t row_count;
    int64_t started, ended; /* stopwatch_ns */
    _Atomic bool closing;   /* the workers abandon their seeds */

    struct thread_pool pool; /* its lock guards everything below */
    struct failure *failures;
    size_t failure_count, failure_capacity, saved_count;
    uint64_t sometimes[COVERAGE_COUNT + CLAIMS_MAX]; /* seeds, by condition of coverage and then by claim */
    uint64_t unjudged;                               /* see run_result */
    const char *properties[RUN_PROPERTIES_MAX];
    uint64_t property_hits[RUN_PROPERTIES_MAX];
    struct total totals[RUN_PROPERTIES_MAX];
    size_t property_count;
    char error[ERROR_TEXT_MAX]; /* why a seed could not be set up */
    struct error refused;       /* the same, if the given options or a lack of memory are the cause */
    struct buffer report;
};

static void work(void *context, uint64_t i);

static struct campaign *make(struct bytes text, const struct protocol *own, const struct machine_class *machine,
                             struct error *e) {
    struct campaign *c = mem_zero(1, sizeof *c);
    thread_pool_init(&c->pool, 0, work, c);
    if (arguments_read(&c->asked, text, own, machine, e)) {
        campaign_free(c);
        return NULL;
    }
    if (c->asked.jobs) c->pool.jobs = c->asked.jobs;
    c->own = own;
    c->first = c->asked.first;
    c->row_count = c->pool.tasks = c->seeds = c->asked.seeds;
    c->rows = os_reserve(c->seeds * sizeof *c->rows);
    c->started = stopwatch_ns();
    if (c->rows) return c;
    error_set(e, QRT_ETOOLARGE,
              "a campaign of %llu seeds needs %.1f GB of memory for its results: run fewer seeds at a time",
              (unsigned long long)c->seeds, (double)(c->seeds * sizeof *c->rows) / 1e9);
    campaign_free(c);
    return NULL;
}

struct campaign *campaign_new(struct bytes text, struct error *e) {
    return make(text, NULL, NULL, e);
}

struct campaign *campaign_new_apart(struct bytes text, const struct protocol *own, const struct machine_class *machine,
                                    struct error *e) {
    struct campaign *c = make(text, own, machine, e);
    if (c) c->apart = true;
    return c;
}

/* ---- the work ---- */

/* Whether a seed runs a second time, which must give the same hash. */
static bool runs_twice(const struct campaign *c, uint64_t seed, const struct run_result *r) {
    if (!protocol_is_program(c->asked.request.protocol)) return seed % TWICE_EVERY == 0;
    return !r->real_time && (seed == c->first || seed % TWICE_PROGRAMS == 0);
}

static uint64_t run_once(struct campaign *c, uint64_t seed, struct run_result *result, struct error *e) {
    struct run_spec spec;
    spec_draw(&spec, &c->asked.request, seed);
    struct runner *r = runner_new(&spec, false, e);
    if (!r) return 0;
    while (!runner_step(r, SLICE_NS) && !c->closing) continue;
    runner_spent(r, e);
    *result = r->result;
    runner_free(r);
    return result->hash;
}

static char *run_file(struct campaign *c, uint64_t seed, const struct run_result *result) {
    struct run_spec spec;
    struct buffer out = {0};
    spec_draw(&spec, &c->asked.request, seed);
    spec.settle = run_settle(c->own);
    spec_print(&spec, result->real_time ? 0 : result->hash, result, &out);
    spec_free(&spec);
    return buffer_text(&out);
}

static void note_failure(struct campaign *c, uint64_t seed, const struct run_result *result, bool differed) {
    if (c->failure_count >= FAILURES_LISTED) return;
    c->failures = mem_grow(c->failures, &c->failure_capacity, c->failure_count + 1, sizeof *c->failures);
    struct failure *f = &c->failures[c->failure_count++];
    *f = (struct failure){seed, result->hash, *result, differed, run_file(c, seed, result), false};
    if (differed && protocol_is_program(c->asked.request.protocol))
        text_format(f->result.text, sizeof f->result.text, "%s", PROGRAM_DIFFERS);
    if (*c->asked.save.folder && c->saved_count < SAVED_MAX) f->saved = save_write(&c->asked.save, seed, f->run_file);
    c->saved_count += f->saved;
}

static size_t property_slot(struct campaign *c, const char *name) {
    for (size_t i = 0; i < c->property_count; i++)
        if (!strcmp(c->properties[i], name)) return i;
    c->properties[c->property_count] = name;
    return c->property_count++;
}

/* Records a finished seed. Called with the lock held. */
static void enter_seed(struct campaign *c, uint64_t i, const struct run_result *r, bool differed, double seconds) {
    qrt_campaign_row *row = &c->rows[i];
    *row = (qrt_campaign_row){c->first + i, r->hash,  r->events,  r->faults,          0,
                              seconds,      r->nodes, r->clients, (uint8_t)r->verdict};
    for (size_t k = 0; !c->asked.grade && k < r->property_count; k++) {
        size_t slot = property_slot(c, r->properties[k]);
        total_enter(&c->totals[slot], r, k, row->seed);
        if (!(r->violated >> k & 1)) continue;
        c->property_hits[slot]++;
        row->violated |= 1ull << slot;
    }
    for (size_t k = 0; k < COVERAGE_COUNT; k++) c->sometimes[k] += r->sometimes >> k & 1;
    for (uint64_t left = r->reached; left; left &= left - 1) c->sometimes[COVERAGE_COUNT + __builtin_ctzll(left)]++;
    c->unjudged |= r->unjudged;
    reached_wire(&c->asked.reach, r->received);
    if (differed) row->verdict = RUN_VIOLATED;
    if (!c->asked.grade && (row->verdict == RUN_VIOLATED || row->verdict == RUN_STUCK))
        note_failure(c, row->seed, r, differed);
}

static void work(void *context, uint64_t i) {
    struct campaign *c = context;
    struct run_result result = {0}, second = {0};
    struct error e = {0};
    int64_t begin = stopwatch_ns();
    uint64_t seed = c->first + i, hash = run_once(c, seed, &result, &e);
    bool differed = runs_twice(c, seed, &result) && run_once(c, seed, &second, &e) != hash;
    double seconds = (double)(stopwatch_ns() - begin) / 1e9;
    if (c->closing) return;
    os_lock(&c->pool.lock);
    if (e.status == QRT_ENOMEM || (e.status && c->asked.options)) { /* not the protocol's fault */
        error_set(&c->refused, e.status, "seed %llu: %.400s", (unsigned long long)seed, e.text);
        c->pool.stop = true;
        os_unlock(&c->pool.lock);
        return;
    }
    if (e.status) { /* a seed that cannot be set up is our bug, and must not pass */
        snprintf(c->error, sizeof c->error, "%s", e.text);
        text_format(result.text, sizeof result.text, "%s", e.text);
        result.verdict = RUN_VIOLATED;
    }
    enter_seed(c, i, &result, differed, seconds);
    os_unlock(&c->pool.lock);
}

static int compare_failures(const void *a, const void *b) {
    uint64_t x = ((const struct failure *)a)->seed, y = ((const struct failure *)b)->seed;
    return (x > y) - (x < y);
}

/* Sorts the failures by seed, so that neither the report nor the saved files depend on the number of jobs. Violations
 * are saved first, then stuck seeds. */
static void finish(struct campaign *c) {
    thread_pool_stop(&c->pool);
    c->ended = stopwatch_ns();
    if (!c->failure_count) return;
    sort_stable(c->failures, c->failure_count, sizeof *c->failures, compare_failures);
    if (!*c->asked.save.folder) return;
    size_t chosen = 0;
    for (int stuck = 0; stuck < 2; stuck++)
        for (size_t i = 0; i < c->failure_count; i++) {
            struct failure *f = &c->failures[i];
            if ((f->result.verdict == RUN_STUCK) != stuck) continue;
            bool wanted = chosen++ < SAVED_MAX;
            if (wanted && !f->saved) f->saved = save_write(&c->asked.save, f->seed, f->run_file);
            if (!wanted && f->saved) save_remove(&c->asked.save, f->seed);
            f->saved = wanted && f->saved;
        }
}

void campaign_stop(struct campaign *c) {
    thread_pool_stop(&c->pool);
    c->seeds = c->pool.tasks = c->pool.done; /* seeds start in order, and all started seeds are done */
    finish(c);
}

/* ---- seeds that the caller runs ---- */

/* The seed of the next run. */
static uint64_t next_seed(const struct campaign *c) {
    uint64_t place = c->first + c->pool.done;
    return c->asked.grade ? grade_seed(c->asked.grade, place) : place;
}

/* Whether the seed must run a second time. It need not if the caller has judged determinism in other processes. */
static bool repeats(const struct campaign *c, const struct run_result *r) {
    uint64_t place = c->first + c->pool.done;
    if (!c->asked.grade) return runs_twice(c, place, r);
    bool judged = false;
    for (size_t i = 0; i < r->property_count; i++) judged = judged || !strcmp(r->properties[i], "determinism");
    return grade_repeats(place) && !judged && !r->late;
}

static bool is_over(const struct campaign *c) {
    return c->pool.done >= c->seeds || (c->asked.grade && grade_ended(c->asked.grade));
}

struct reached *campaign_reach(struct campaign *c) {
    return &c->asked.reach;
}

int64_t campaign_time(const struct campaign *c) {
    return c->asked.grade ? grade_time(c->asked.grade) : 0;
}

struct runner *campaign_next(struct campaign *c, struct error *e) {
    struct run_spec spec;
    if (!c->apart) {
        error_set(e, QRT_EINVAL, "this campaign runs its seeds itself");
        return NULL;
    }
    if (is_over(c)) return NULL;
    spec_draw(&spec, &c->asked.request, next_seed(c));
    struct runner *r = runner_new_with(&spec, c->own, true, NULL, e);
    if (r && c->asked.grade) r->asks = c->again ? 0 : grade_asks(c->first + c->pool.done);
    c->given = r;
    return r;
}

qrt_status campaign_enter(struct campaign *c, const struct runner *r, struct error *e) {
    uint64_t place = c->first + c->pool.done;
    if (!r || r != c->given || r->phase != RUN_DONE)
        return error_set(e, QRT_EINVAL,
                         "only the last run that the campaign returned can be entered, and only after its end");
    if (runner_spent(r, e)) return QRT_ENOMEM;
    c->given = NULL;
    bool second = c->again;
    if (c->asked.grade && !second) grade_enter(c->asked.grade, place, r);
    c->again = !second && repeats(c, &r->result);
    if (c->again) {
        c->first_run = r->result;
        return QRT_OK;
    }
    const struct run_result *result = second ? &c->first_run : &r->result;
    if (c->asked.grade && second) grade_compare(c->asked.grade, place, result, &r->result);
    enter_seed(c, c->pool.done++, result, result->hash != r->result.hash, (double)(stopwatch_ns() - r->began) / 1e9);
    return QRT_OK;
}

/* ---- running all seeds ---- */

static qrt_status run_apart(struct campaign *c, uint64_t *done, uint64_t *total) {
    if (done) *done = c->pool.done;
    if (total) *total = c->seeds;
    if (!is_over(c)) return QRT_MORE;
    if (!c->ended) finish(c);
    return QRT_OK;
}

qrt_status campaign_run(struct campaign *c, int64_t wait_ns, uint64_t *done, uint64_t *total) {
    uint64_t now_done;
    if (c->apart) return run_apart(c, done, total);
    if (!c->pool.started && !c->pool.done) c->started = stopwatch_ns();
    qrt_status s = thread_pool_poll(&c->pool, wait_ns, &now_done);
    if (done) *done = now_done;
    if (total) *total = c->seeds;
    os_lock(&c->pool.lock);
    qrt_status refused = c->refused.status;
    os_unlock(&c->pool.lock);
    if (refused) return refused;
    if (s == QRT_OK && !c->ended) finish(c);
    return s;
}

const char *campaign_refused(const struct campaign *c) {
    return c->refused.text;
}

void campaign_free(struct campaign *c) {
    if (!c) return;
    c->closing = true;
    thread_pool_free(&c->pool);
    for (size_t i = 0; i < c->failure_count; i++) free(c->failures[i].run_file);
    free(c->failures);
    os_release(c->rows, c->row_count * sizeof *c->rows);
    arguments_free(&c->asked);
    json_decref(c->parts);
    buffer_free(&c->report);
    free(c);
}

/* ---- parts that run elsewhere ---- */

/* Omits the run file and the broken assumption: the receiver computes them from the spec and the seed. */
static json_t *failure_part(const struct failure *f) {
    json_t *names = json_array();
    for (size_t i = 0; i < f->result.property_count; i++)
        json_array_append_new(names, json_string(f->result.properties[i]));
    json_t *part = json_pack("{s:I, s:o, s:I, s:I, s:o, s:b}", "seed", (json_int_t)f->seed, "properties", names,
                             "violated", (json_int_t)f->result.violated, "time", (json_int_t)f->result.violated_at,
                             "text", words_value(f->result.text), "differed", f->differed);
    add_raised(part, f->result.raisers, f->result.why_raised);
    return part;
}

const char *campaign_part(struct campaign *c) {
    json_t *rows = json_array(), *failures = json_array(), *names = json_array(), *hits = json_array(),
           *totals = json_array(), *sometimes = json_array();
    for (uint64_t i = 0; i < c->pool.done; i++) { /* the finished seeds are the first ones */
        const qrt_campaign_row *r = &c->rows[i];
        json_array_append_new(rows, json_pack("[I, I, I, I, I, f, i, i, i]", (json_int_t)r->seed, (json_int_t)r->hash,
                                              (json_int_t)r->events, (json_int_t)r->faults, (json_int_t)r->violated,
                                              r->seconds, r->nodes, r->clients, r->verdict));
    }
    for (size_t i = 0; i < c->failure_count; i++) json_array_append_new(failures, failure_part(&c->failures[i]));
    for (size_t i = 0; i < c->property_count; i++) {
        json_array_append_new(names, json_string(c->properties[i]));
        json_array_append_new(hits, json_integer((json_int_t)c->property_hits[i]));
        json_array_append_new(totals, total_part(&c->totals[i]));
    }
    for (size_t i = 0; i < COVERAGE_COUNT + CLAIMS_MAX; i++)
        json_array_append_new(sometimes, json_integer((json_int_t)c->sometimes[i]));
    json_t *root = json_pack("{s:s, s:o, s:o, s:o, s:o, s:o, s:s}", "version", version_text(), "rows", rows, "failures",
                             failures, "properties", names, "hits", hits, "sometimes", sometimes, "error", c->error);
    json_object_set_new(root, "totals", totals);
    json_object_set_new(root, "unjudged", json_integer((json_int_t)c->unjudged));
    json_object_set_new(root, "unreached", reached_value(&c->asked.reach));
    if (c->asked.grade) json_object_set_new(root, "grade", grade_part(c->asked.grade));
    return dump_value(root, &c->report, 17);
}

/* slots: for each property of the part, its index in this campaign. */
static bool add_row(struct campaign *c, json_t *given, const size_t *slots, size_t count) {
    json_int_t seed, hash, events, faults, violated;
    int nodes, clients, verdict;
    double seconds;
    if (json_unpack(given, "[I, I, I, I, I, F, i, i, i]", &seed, &hash, &events, &faults, &violated, &seconds, &nodes,
                    &clients, &verdict))
        return false;
    uint64_t i = (uint64_t)seed - c->first;
    if (i >= c->seeds || c->rows[i].events) return false;
    c->rows[i] = (qrt_campaign_row){(uint64_t)seed, (uint64_t)hash,  (uint64_t)events,  (uint64_t)faults, 0,
                                    seconds,        (uint16_t)nodes, (uint16_t)clients, (uint8_t)verdict};
    for (size_t k = 0; k < count; k++) c->rows[i].violated |= ((uint64_t)violated >> k & 1) << slots[k];
    return true;
}

static bool read_raised(json_t *given, struct run_result *r) {
    json_t *nodes, *node;
    const char *why;
    size_t i;
    if (json_unpack(given, "{s:o, s:s}", "raised", &nodes, "why_raised", &why)) return false;
    text_format(r->why_raised, sizeof r->why_raised, "%s", why);
    json_array_foreach(nodes, i, node) {
        json_int_t bit = json_integer_value(node) - 1;
        if (bit < 0 || bit >= SIM_NODES_MAX) return false;
        r->raisers[bit / 64] |= UINT64_C(1) << bit % 64;
    }
    return true;
}

static bool add_failure(struct campaign *c, json_t *given) {
    json_int_t seed, violated, time;
    json_t *names, *name;
    const char *text;
    int differed;
    size_t k;
    if (json_unpack(given, "{s:I, s:o, s:I, s:I, s:s, s:b}", "seed", &seed, "properties", &names, "violated", &violated,
                    "time", &time, "text", &text, "differed", &differed) ||
        (uint64_t)seed - c->first >= c->seeds || json_array_size(names) > RUN_PROPERTIES_MAX)
        return false;
    const qrt_campaign_row *row = &c->rows[(uint64_t)seed - c->first];
    struct run_result r = {
        .verdict = row->verdict, .hash = row->hash, .violated = (uint64_t)violated, .violated_at = time};
    json_array_foreach(names, k, name) {
        if (!json_is_string(name)) return false;
        r.properties[r.property_count++] = json_string_value(name);
    }
    text_format(r.text, sizeof r.text, "%s", text);
    if (!read_raised(given, &r)) return false;
    struct run_spec spec;
    spec_draw(&spec, &c->asked.request, (uint64_t)seed);
    r.broken = assumption_broken(&spec.plan, c->asked.request.protocol->model);
    spec_free(&spec);
    note_failure(c, (uint64_t)seed, &r, differed);
    return true;
}

static bool add_part(struct campaign *c, json_t *root) {
    json_t *rows, *failures, *names, *hits, *sometimes, *one;
    const char *version, *error;
    size_t slots[RUN_PROPERTIES_MAX], i;
    if (json_unpack(root, "{s:s, s:o, s:o, s:o, s:o, s:o, s:s}", "version", &version, "rows", &rows, "failures",
                    &failures, "properties", &names, "hits", &hits, "sometimes", &sometimes, "error", &error) ||
        strcmp(version, version_text()) || json_array_size(names) > RUN_PROPERTIES_MAX)
        return false;
    json_array_foreach(names, i, one) {
        if (!json_is_string(one)) return false;
        slots[i] = property_slot(c, json_string_value(one));
        c->property_hits[slots[i]] += (uint64_t)json_integer_value(json_array_get(hits, i));
        if (!total_add(&c->totals[slots[i]], json_array_get(json_object_get(root, "totals"), i))) return false;
    }
    for (i = 0; i < COVERAGE_COUNT + CLAIMS_MAX; i++)
        c->sometimes[i] += (uint64_t)json_integer_value(json_array_get(sometimes, i));
    json_array_foreach(rows, i, one) if (!add_row(c, one, slots, json_array_size(names))) return false;
    json_array_foreach(failures, i, one) if (!add_failure(c, one)) return false;
    if (c->asked.grade && !grade_add(c->asked.grade, json_object_get(root, "grade"))) return false;
    c->unjudged |= (uint64_t)json_integer_value(json_object_get(root, "unjudged"));
    reached_add(&c->asked.reach, json_object_get(root, "unreached"));
    if (*error) text_format(c->error, sizeof c->error, "%s", error);
    c->pool.done += json_array_size(rows);
    return true;
}

qrt_status campaign_add(struct campaign *c, struct bytes part, struct error *e) {
    json_t *root = text_to_json(part.data, part.size, 0, NULL);
    if (!c->parts) c->parts = json_array();
    json_array_append_new(c->parts, root ? root : json_null()); /* results point to its property names */
    if (!c->pool.started && root && add_part(c, root)) return QRT_OK;
    return error_set(e, QRT_EPARSE,
                     "this is not a missing part of this campaign, or another version than this one (%s) ran it",
                     version_text());
}

/* ---- the report ---- */

static json_t *failure_value(const struct campaign *c, const struct failure *f) {
    json_t *names = json_array();
    for (size_t i = 0; i < f->result.property_count; i++)
        if (f->result.violated >> i & 1) json_array_append_new(names, json_string(f->result.properties[i]));
    if (f->differed) json_array_append_new(names, json_string("determinism"));
    json_t *run = text_to_json(f->run_file, strlen(f->run_file), 0, NULL);
    json_t *root = json_pack("{s:I, s:o, s:f, s:o, s:o}", "seed", (json_int_t)f->seed, "properties", names, "time",
                             (double)f->result.violated_at / 1e9, "text", words_value(f->result.text), "run", run);
    add_raised(root, f->result.raisers, f->result.why_raised);
    if (f->saved) {
        char *path = save_path(&c->asked.save, f->seed);
        json_object_set_new(root, "file", words_value(path));
        free(path);
    }
    const struct broken_assumption *broken = &f->result.broken;
    if (!broken->assumes) return root;
    json_object_set_new(root, "assumption",
                        json_pack("{s:s, s:s, s:f}", "assumes", broken->assumes, "broken_by",
                                  fault_verb_name(broken->verb), "time", (double)broken->at / 1e9));
    return root;
}

/* Returns the number of events of all seeds. */
static uint64_t add_counts(const struct campaign *c, json_t *root) {
    json_t *properties = json_object(), *sometimes = json_object();
    const struct protocol_campaign *campaign = c->asked.request.protocol->campaign;
    const char *wanted = campaign ? campaign->sometimes : NULL;
    uint64_t events = 0, hash = 0, unknown = 0, faults_least = UINT64_MAX, events_least = UINT64_MAX;
    for (size_t i = 0; i < c->property_count; i++)
        json_object_set_new(properties, c->properties[i], json_integer((json_int_t)c->property_hits[i]));
    for (size_t i = 0; i < COVERAGE_COUNT; i++)
        if (wanted && text_lists(wanted, coverage_name(i)))
            json_object_set_new(sometimes, coverage_name(i), json_integer((json_int_t)c->sometimes[i]));
    for (uint64_t i = 0; i < c->seeds; i++) {
        const qrt_campaign_row *r = &c->rows[i];
        events += r->events;
        unknown += r->verdict == RUN_UNKNOWN;
        if (r->faults < faults_least) faults_least = r->faults;
        if (r->events < events_least) events_least = r->events;
        hash = hash_bytes(&r->hash, sizeof r->hash, hash);
    }
    json_object_set_new(root, "properties", properties);
    json_object_set_new(root, "sometimes", sometimes);
    specified_add_sometimes(protocol_specification(c->own), c->sometimes + COVERAGE_COUNT, "in any seed", root);
    unjudged_warn(c->unjudged, root);
    json_object_set_new(root, "events", json_integer((json_int_t)events));
    json_object_set_new(root, "events_least", json_integer((json_int_t)events_least));
    json_object_set_new(root, "faults_least", json_integer((json_int_t)faults_least));
    json_object_set_new(root, "unknown", json_integer((json_int_t)unknown));
    json_object_set_new(root, "hash", hash_value(hash));
    return events;
}

static bool is_claim(const struct campaign *c, const char *property) {
    const struct specification *s = protocol_specification(c->own);
    for (size_t i = 0; s && i < s->count; i++)
        if (!strcmp(s->claims[i].name, property)) return true;
    return false;
}

/* Adds what each property has judged. False: a checker met an event that it could not judge. */
static bool add_totals(const struct campaign *c, json_t *root) {
    json_t *judged = json_object(), *evidence = json_object(), *why_unknown = json_object();
    bool known = true;
    for (size_t i = 0; i < c->property_count; i++) {
        const struct total *t = &c->totals[i];
        char why[TOTAL_WHY_MAX];
        json_object_set_new(judged, c->properties[i], json_integer((json_int_t)t->judged));
        json_object_set_new(evidence, c->properties[i], json_string(evidence_words(total_evidence(t)).text));
        if (!t->unknown) continue;
        total_why(t, t->first_unknown, why);
        json_object_set_new(why_unknown, c->properties[i], words_value(why));
        known = known && !checkers_acts(c->properties[i]) && !is_claim(c, c->properties[i]);
    }
    json_object_set_new(root, "judged", judged);
    json_object_set_new(root, "evidence", evidence);
    json_object_set_new(root, "why_unknown", why_unknown);
    return known;
}

/* The properties that the checkers leave out, by the configuration of the first seed. */
static json_t *left_out_of(struct campaign *c) {
    struct cluster *first = arguments_cluster(&c->asked, 0);
    json_t *left_out = left_out_value(first);
    cluster_free(first);
    return left_out;
}

const char *campaign_report(struct campaign *c) {
    json_t *violations = json_array(), *stuck = json_array();
    for (size_t i = 0; i < c->failure_count; i++)
        json_array_append_new(c->failures[i].result.verdict == RUN_STUCK ? stuck : violations,
                              failure_value(c, &c->failures[i]));
    json_t *root =
        json_pack("{s:I, s:I, s:s, s:s, s:o, s:o, s:f, s:I, s:s, s:o}", "seeds", (json_int_t)c->pool.done, "first",
                  (json_int_t)c->first, "protocol", c->asked.request.protocol->name, "bug", c->asked.bug, "violations",
                  violations, "stuck", stuck, "seconds", (double)(c->ended - c->started) / 1e9, "jobs",
                  (json_int_t)c->pool.jobs, "error", c->error, "unsaved", words_value(c->asked.save.why));
    uint64_t events = add_counts(c, root);
    bool known = add_totals(c, root);
    json_t *left_out = left_out_of(c);
    json_object_set_new(root, "ok", json_boolean(known && !c->failure_count));
    json_object_set_new(root, "not_judged", left_out);
    json_object_set_new(root, "unreached", reached_value(&c->asked.reach));
    add_build(root);
    if (c->asked.grade)
        json_object_set_new(
            root, "grade",
            grade_value(c->asked.grade, c->pool.done, events, (double)(c->ended - c->started) / 1e9, left_out));
    json_array_extend(json_object_get(json_object_get(root, "grade"), "hints"), json_object_get(root, "warnings"));
    return dump_value(root, &c->report, 12);
}

qrt_verdict campaign_verdict(const struct campaign *c) {
    static const uint8_t badness[] = {[RUN_UNKNOWN] = 1, [RUN_STUCK] = 2, [RUN_VIOLATED] = 3};
    uint8_t worst = RUN_OK;
    for (uint64_t i = 0; i < c->seeds; i++)
        if (badness[c->rows[i].verdict] > badness[worst]) worst = c->rows[i].verdict;
    return (qrt_verdict)worst;
}

const qrt_campaign_row *campaign_rows(const struct campaign *c, size_t *count) {
    *count = c->seeds;
    return c->rows;
}

qrt_status campaign_draw(struct bytes text, const struct protocol *own, uint64_t seed, struct run_spec *spec,
                         struct error *e) {
    struct campaign_arguments *asked = mem_zero(1, sizeof *asked);
    qrt_status s = arguments_read(asked, text, own, NULL, e);
    if (!s) spec_draw(spec, &asked->request, seed);
    arguments_free(asked);
    free(asked);
    return s;
}

qrt_status campaign_run_file(struct bytes text, uint64_t seed, struct buffer *out, struct error *e) {
    struct run_spec spec;
    if (campaign_draw(text, NULL, seed, &spec, e)) return e->status;
    spec_print(&spec, 0, NULL, out);
    spec_free(&spec);
    return QRT_OK;
}
