/* Quorate's side of the rows of compare.py that the Python package cannot run. It prints one rate.
 *
 *   quorate-side 2pc | paxos             distinct states a second, in a model that Stateright has too
 *   quorate-side WINDOW COUNT [FOLDER]   commits a second of live Raft, as in etcd/main.go
 *
 * `quorate bench` does the same work, but pins processes and takes turns with baselines of its own. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/os/os.h"
#include "cluster/cluster.h"
#include "runtime/live/load.h"
#include "tools/bench/case.h"
#include "tools/bench/models.h"

#define GIVE_UP_NS INT64_C(120000000000)

static double search(bool two_phase) {
    struct register_model paxos = register_model(3, 3, register_serve_paxos);
    struct search s = {.space = &paxos.space, .system.bounds.memory = 1 << 30};
    int64_t began = stopwatch_ns();
    if (two_phase) model_commit_init(&s, 7);
    s.system.bounds.jobs = (uint32_t)os_processors();
    search_run(&s);
    search_free(&s);
    CHECK(s.count == (two_phase ? 296448 : 1194428));
    return per_second(s.count, stopwatch_ns() - began);
}

/* Returns 0 if the leader did not commit all. */
static double load(struct cluster *c, uint16_t leader, uint32_t window, uint32_t count) {
    struct load_spec spec = {.window = window, .count = count, .size = 128};
    struct load_report r;
    struct ticket t;
    struct bytes data;
    uint64_t number;
    if (live_load(c->runtime, leader, &spec, &number)) return 0;
    struct condition answered = {CONDITION_TICKET, 0, number};
    if (c->class->run(c->runtime, c->class->now(c->runtime) + GIVE_UP_NS, &answered, GIVE_UP_NS)) return 0;
    if (!c->class->ticket(c->runtime, number, &t, &data) || t.status || data.size != sizeof r) return 0;
    memcpy(&r, data.data, sizeof r);
    return per_second(r.committed, r.ns);
}

static double commit(uint32_t window, uint32_t count, const char *folder, struct error *e) {
    qrt_option settings[] = {{"runtime", "live"},     {"transport", "tcp"},      {"curve", "false"},
                             {"nodes", "3"},          {"record", "none"},        {"check", "false"},
                             {"machine", "register"}, {"election_timeout", "1"}, {"disk", folder ? "folder" : "memory"},
                             {"data", folder}};
    struct cluster *c = cluster_new("raft", settings, sizeof settings / sizeof *settings - !folder, NULL, e);
    if (!c) return 0;
    uint16_t leader = 0;
    bool led = !cluster_run(c, GIVE_UP_NS, "leader", 0, e) && !cluster_leader(c, &leader, e);
    double rate = led && load(c, leader, window, count / 10) > 0 ? load(c, leader, window, count) : 0;
    cluster_free(c);
    return rate;
}

int main(int argc, char **argv) {
    struct error e = {0};
    if (argc < 2) return fputs("usage: quorate-side 2pc | paxos | WINDOW COUNT [FOLDER]\n", stderr), 2;
    double rate = argc == 2 ? search(!strcmp(argv[1], "2pc"))
                            : commit((uint32_t)atoi(argv[1]), (uint32_t)atoi(argv[2]), argv[3], &e);
    if (rate <= 0) return fprintf(stderr, "%s\n", e.status ? e.text : "the leader did not commit all: try again"), 1;
    printf("%.0f\n", rate);
    return 0;
}
