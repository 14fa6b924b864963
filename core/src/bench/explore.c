/* How fast every order is searched (explore/), on one thread. */
#include "explore/explore.h"

#include <jansson.h>

#include "base/text.h"
#include "bench/case.h"

static const char *const searches[] = {
    "{\"protocol\": \"paxos\", \"proposals\": [\"a\", \"b\"], \"crashes\": 1}",
    "{\"protocol\": \"2pc\", \"proposals\": [\"a\"], \"nodes\": 4, \"crashes\": 1, \"timeouts\": 2}",
    "{\"protocol\": \"raft\", \"proposals\": [\"a\"], \"timeouts\": 2}",
};

static double number_of(const json_t *found, const char *name) {
    return json_number_value(json_object_get(found, name));
}

/* The baseline is the rate of all steps, also of those that lead to a known state. */
static qrt_status run_search(const struct bench_case *k, struct sample *s, struct error *e) {
    struct buffer report = {0};
    json_error_t wrong;
    qrt_status status = explore(bytes_text(searches[k->size]), &report, e);
    json_t *found = status ? NULL : text_to_json(report.data, report.size, 0, &wrong);
    s->value = number_of(found, "distinct") / number_of(found, "seconds");
    s->baseline = number_of(found, "states") / number_of(found, "seconds");
    s->extra = number_of(found, "memory") / number_of(found, "distinct");
    json_decref(found);
    buffer_free(&report);
    return status;
}

#define SAYS "bytes for each distinct state, with the frontier; the baseline counts repeated states too"
const struct bench_case bench_explore_cases[] = {
    {"explore", "explore/paxos", "states/s", 0, 0, 0, false, 0, run_search, SAYS},
    {"explore", "explore/2pc", "states/s", 1, 0, 0, false, 0, run_search, SAYS},
    {"explore", "explore/raft", "states/s", 2, 0, 0, false, 0, run_search, SAYS},
    {0},
};
#undef SAYS
