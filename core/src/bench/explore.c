/* The speed of the exhaustive search (explore/), on all cores. The baseline is the same search on one thread. */
#include "explore/explore.h"

#include "base/json.h"
#include "base/text.h"
#include "bench/case.h"
#include "bench/models.h"

/* Reductions leave few states, each of which represents many. So rates are comparable with another explorer's only
 * without reductions. */
#define ALL_STATES ", \"symmetry\": false, \"partial_order\": false"
#define RAFT "\"protocol\": \"raft\", \"proposals\": [\"a\", \"b\"], \"timeouts\": 1"
static const char *const searches[] = {
    "\"protocol\": \"paxos\", \"proposals\": [\"a\", \"b\"], \"crashes\": 1" ALL_STATES,
    "\"protocol\": \"2pc\", \"proposals\": [\"a\"], \"nodes\": 4, \"crashes\": 1, \"timeouts\": 2" ALL_STATES,
    RAFT ALL_STATES,
    RAFT,
};
#undef RAFT
#undef ALL_STATES

enum { MODEL_COMMIT, MODEL_PAXOS };
static const size_t published[] = {[MODEL_COMMIT] = 296448, [MODEL_PAXOS] = 1194428}; /* distinct states */

static qrt_status search_protocol(const char *fields, uint32_t jobs, double *rate, double *bytes, struct error *e) {
    struct buffer spec = {0}, report = {0};
    json_error_t wrong;
    buffer_printf(&spec, "{%s, \"jobs\": %u}", fields, jobs);
    qrt_status status = explore(bytes_of(spec.data, spec.size), &report, e);
    json_t *found = status ? NULL : text_to_json(report.data, report.size, 0, &wrong);
    *rate = real_at(found, "distinct") / real_at(found, "seconds");
    *bytes = real_at(found, "kept") / real_at(found, "distinct");
    json_decref(found);
    buffer_free(&report);
    buffer_free(&spec);
    return status;
}

static qrt_status run_protocol(const struct bench_case *k, struct sample *s, struct error *e) {
    qrt_status status = search_protocol(searches[k->size], 1, &s->baseline, &s->extra, e);
    return status ? status : search_protocol(searches[k->size], 0, &s->value, &s->extra, e);
}

static qrt_status search_model(uint32_t which, uint32_t jobs, double *rate, double *bytes, struct error *e) {
    struct register_model paxos = register_model(3, 3, register_serve_paxos);
    struct search s = {.space = &paxos.space, .system.bounds.memory = 1 << 30};
    int64_t since = stopwatch_ns();
    if (which == MODEL_COMMIT) model_commit_init(&s, 7);
    s.system.bounds.jobs = jobs;
    search_run(&s);
    search_free(&s);
    *rate = per_second(s.count, stopwatch_ns() - since);
    *bytes = (double)s.kept / (double)s.count;
    if (s.end == SEARCH_COMPLETE && s.count == published[which]) return QRT_OK;
    return error_set(e, QRT_EINTERNAL, "the search met %zu distinct states, and Stateright counts %zu", s.count,
                     published[which]);
}

static qrt_status run_model(const struct bench_case *k, struct sample *s, struct error *e) {
    qrt_status status = search_model(k->size, 1, &s->baseline, &s->extra, e);
    return status ? status : search_model(k->size, 0, &s->value, &s->extra, e);
}

#define SAYS "bytes a state beyond the frontier; the baseline is one thread"
const struct bench_case bench_explore_cases[] = {
    {"explore", "explore/2pc-model", "states/s", MODEL_COMMIT, 0, 0, false, 0, run_model, SAYS "; 296,448 states"},
    {"explore", "explore/paxos-model", "states/s", MODEL_PAXOS, 0, 0, false, 0, run_model, SAYS "; 1,194,428 states"},
    {"explore", "explore/paxos", "states/s", 0, 0, 0, false, 0, run_protocol, SAYS},
    {"explore", "explore/2pc", "states/s", 1, 0, 0, false, 0, run_protocol, SAYS},
    {"explore", "explore/raft", "states/s", 2, 0, 0, false, 0, run_protocol, SAYS},
    {"explore", "explore/raft-reduced", "states/s", 3, 0, 0, false, 0, run_protocol, SAYS "; with reductions"},
    {0},
};
#undef SAYS
