/* See calls.h. A test runs every example in both languages. */
#include "cluster/calls.h"

#include <string.h>

#include "base/option.h"
#include "base/synonyms.h"
#include "protocol/protocol.h"

enum owner { CLUSTER, CLIENT, MODULE, PLAN, OWNERS };

static const struct {
    const char *name, *python, *lua; /* what precedes a call */
} owners[OWNERS] = {
    {"cluster", "c.", "c:"},
    {"client", "c.client().", "c:client():"},
    {"module", "q.", "q."},
    {"plan", "plan = plan.", "plan = plan:"},
};

/* Each `$` is the name of another protocol. Without `lua`, the call is the same there, with braces for brackets. */
/* clang-format off */
static const struct call {
    enum owner owner;
    const char *python, *lua;
} calls[] = {
#ifndef __wasi__ /* the page of `quorate play` has a size limit */
    {CLUSTER, "crash(1)"},
    {CLUSTER, "restart(1)"},
    {CLUSTER, "pause(1, for_=\"2s\")", "pause(1, { for_ = \"2s\" })"},
    {CLUSTER, "resume(1)"},
    {CLUSTER, "partition([1, 2], [3, 4, 5])"},
    {CLUSTER, "isolate(1)"},
    {CLUSTER, "cut(1, 2)"},
    {CLUSTER, "reconnect(1, 2)"},
    {CLUSTER, "heal()"},
    {CLUSTER, "loss(0.1)"},
    {CLUSTER, "delay(\"50ms\", [1, 2])"},
    {CLUSTER, "reorder(0.1, \"20ms\")"},
    {CLUSTER, "duplicate(0.1)"},
    {CLUSTER, "corrupt(0.01)"},
    {CLUSTER, "lose(\"#10000000005\")"},
    {CLUSTER, "postpone(\"#10000000005\", \"20ms\")"},
    {CLUSTER, "skew(1, \"200ms\")"},
    {CLUSTER, "slow(1, \"20ms\")"},
    {CLUSTER, "lie(1, 0.1)"},
    {CLUSTER, "bandwidth(100000)"},
    {CLUSTER, "fill_disk(1)"},
    {CLUSTER, "free_disk(1)"},
    {CLUSTER, "leak(1, \"10s\")"},
    {CLUSTER, "hog(1, \"10s\")"},
    {CLUSTER, "wear(1, \"10s\")"},
    {CLUSTER, "relieve(1)"},
    {CLUSTER, "move(\"x\", 2)"},
    {CLUSTER, "cancel()"},
    {CLUSTER, "apply(q.Plan().at(1, \"crash\", node=1))", "apply(q.plan():at(1, \"crash\", { node = 1 }))"},
    {CLUSTER, "run(\"500ms\")"},
    {CLUSTER, "run_until(\"leader\", \"5s\")"},
    {CLUSTER, "step(100)"},
    {CLUSTER, "wait_leader(timeout=\"5s\")", "wait_leader { timeout = \"5s\" }"},
    {CLUSTER, "elect(1)"},
    {CLUSTER, "transfer(2)"},
    {CLUSTER, "propose(\"x = 1\")"},
    {CLUSTER, "propose_later(\"x = 1\")"},
    {CLUSTER, "propose_many([\"a\", \"b\"])"},
    {CLUSTER, "transaction([1, 2])"},
    {CLUSTER, "client()"},
    {CLUSTER, "load(clients=4, duration=\"100ms\")", "load { clients = 4, duration = \"100ms\" }"},
    {CLUSTER, "add()"},
    {CLUSTER, "promote(6)"},
    {CLUSTER, "remove(5)"},
    {CLUSTER, "checkpoint()"},
    {CLUSTER, "check()"},
    {CLUSTER, "status()"},
    {CLUSTER, "node(1)"},
    {CLUSTER, "inspect(1)"},
    {CLUSTER, "state(1)"},
    {CLUSTER, "log(1)"},
    {CLUSTER, "value(1, \"x\")"},
    {CLUSTER, "history()"},
    {CLIENT, "put(\"x\", \"1\")"},
    {CLIENT, "get(\"x\")"},
    {CLIENT, "cas(\"x\", \"1\", \"2\")"},
    {CLIENT, "append(\"x\", \"1\")"},
    {CLIENT, "delete(\"x\")"},
    {CLIENT, "scan(\"a\", \"z\")"},
    {CLIENT, "get_many([\"x\", \"y\"])"},
    {CLIENT, "acquire(\"door\")"},
    {CLIENT, "release(\"door\")"},
    {MODULE, "Cluster(\"$\", nodes=5)", "cluster { protocol = \"$\", nodes = 5 }"},
    {MODULE, "Plan().at(1, \"crash\", node=1)", "plan():at(1, \"crash\", { node = 1 })"},
    {MODULE, "Workload(clients=4, operations=100)", "workload { clients = 4, operations = 100 }"},
    {MODULE, "campaign(\"$\", seeds=10)", "campaign { protocol = \"$\", seeds = 10 }"},
    {MODULE, "sweep(\"$\", over={\"nodes\": [3, 5]}, seeds=10)",
     "sweep { protocol = \"$\", over = { nodes = { 3, 5 } }, seeds = 10 }"},
    {MODULE, "compare([\"$\", \"$\"], seed=3)", "compare { \"$\", \"$\", seed = 3 }"},
    {MODULE, "explore(\"$\", timeouts=1)", "explore { protocol = \"$\", timeouts = 1 }"},
    {MODULE, "quorum(\"majority\", 5)"},
    {MODULE, "Ring([\"a\", \"b\"])", "ring { \"a\", \"b\" }"},
    {PLAN, "at(1, \"crash\", node=1)", "at(1, \"crash\", { node = 1 })"},
    {PLAN, "after(1, \"restart\", node=1)", "after(1, \"restart\", { node = 1 })"},
    {PLAN, "every(2, \"pause\", node=1, for_=1)", "every(2, \"pause\", { node = 1, for_ = 1 })"},
    {PLAN, "during(1, 2, \"loss\", probability=0.1)", "during(1, 2, \"loss\", { probability = 0.1 })"},
#endif
    {0},
};

/* Guesses that no single name answers. They come before synonyms. Without `lua`, Lua gets no such advice. */
static const struct {
    const char *owner, *words, *python, *lua;
} advice[] = {
#ifndef __wasi__
    {"cluster", "at after every during", "a fault takes its time: c.crash(1, at=3); or use c.apply(q.Plan().at(..))",
     "a fault takes its time: c:crash(1, { at = 3 }); or use c:apply(q.plan():at(..))"},
    {"cluster", "save", "save its parts: c.history().save(path), c.plot(path); c.checkpoint() compacts the logs",
     "save its parts: c:history():save(path), c:plot(path); c:checkpoint() compacts the logs"},
    {"cluster", "timeline", "c.plot() draws the run, c.faults() and c.leaders() list it, and c.trace has its events",
     "c:plot() draws the run, and c:faults() and c:leaders() list it"},
    {"module", "plot", "a cluster, a history and a sweep have: c.plot()", "a cluster and a history have: c:plot()"},
    {"module", "run", "a cluster has: c.run(\"500ms\"); q.campaign(..) makes many runs",
     "a cluster has: c:run(\"500ms\"); q.campaign { .. } makes many runs"},
    {"module", "measures", "a cluster has: c.measures(); q.sweep(..) measures many runs",
     "a cluster has: c:measures(); q.sweep { .. } measures many runs"},
    {"module", "load read_csv read_json read_edn from_csv load_history read_history",
     "q.History.load(path) reads a history, q.SweepResult.load(path) a sweep, and q.replay(path) a run; "
     "c.load(..) starts clients"},
    {"History", "from_csv from_json from_edn from_file read_csv read open",
     "History.load(path) reads a file of any format, and History.parse(text) a text"},
    {"SweepResult", "save from_json from_csv read_csv",
     "q.sweep(.., save=path) writes a file that SweepResult.load(path) reads; to_csv(path) writes the rows"},
    {"table", "to_csv save", "write it with to_pandas().to_csv(path), or take to_json()"},
#endif
    {0},
};
/* clang-format on */
#define CALLS (sizeof calls / sizeof *calls)

static enum owner owner_named(const char *name) {
    enum owner owner = CLUSTER;
    while (owner < OWNERS && strcmp(name, owners[owner].name)) owner++;
    return owner;
}

/* The owner's call that the name means. `exactly`: synonyms do not count. */
static const struct call *call_for(enum owner owner, const char *name, bool exactly) {
    char names[CALLS][24];
    const char *known[CALLS];
    const struct call *rows[CALLS];
    size_t count = 0;
    for (const struct call *c = calls; c->python; c++) {
        if (c->owner != owner) continue;
        text_format(names[count], sizeof *names, "%.*s", (int)strcspn(c->python, "("), c->python);
        if (synonym_listed(name, names[count])) return c;
        known[count] = names[count];
        rows[count++] = c;
    }
    const char *meant = exactly || !count ? NULL : synonym_among(name, known, count);
    for (size_t i = 0; i < count; i++)
        if (known[i] == meant) return rows[i];
    return NULL;
}

static void write_call(const struct call *c, const struct protocol *p, bool lua, struct buffer *out) {
    for (const char *at = lua && c->lua ? c->lua : c->python; *at; at++)
        if (*at == '$') {
            buffer_printf(out, "%s", p->name);
            p = protocol_at(1);
        } else {
            buffer_append(out, lua && *at == '[' ? "{" : lua && *at == ']' ? "}" : at, 1);
        }
}

static const char *receiver(enum owner owner, bool lua) {
    return lua ? owners[owner].lua : owners[owner].python;
}

void calls_example(const char *owner, const char *name, bool lua, struct buffer *out) {
    const struct call *c = call_for(owner_named(owner), name, owner_named(owner) != CLIENT); /* read("x") */
    if (!c) return;
    buffer_printf(out, "; a correct call: %s", c->owner == MODULE ? receiver(MODULE, lua) : "");
    write_call(c, protocol_at(0), lua, out);
}

/* A name of another owner. Returns false if there is no such name. */
static bool hint_elsewhere(enum owner owner, const char *name, bool lua, struct buffer *out) {
    for (enum owner other = CLUSTER; other < PLAN; other++) {
        const struct call *c = other == owner ? NULL : call_for(other, name, false);
        if (!c || (c == call_for(CLIENT, "delete", true) && strcmp(name, "delete"))) continue; /* too risky a guess */
        int length = (int)strcspn(c->python, "(");
        if (owner == PLAN && other == CLUSTER) {
            buffer_printf(out, "; a fault is added with its time: %sat(1, \"%.*s\", ..)", receiver(PLAN, lua), length,
                          c->python);
        } else if (other == CLIENT) {
            buffer_printf(out, "; a client has: %s%.*s(..)", receiver(CLIENT, lua), length, c->python);
        } else {
            buffer_printf(out, "; %s %s has: %s", other == MODULE ? "the" : "a", owners[other].name,
                          receiver(other, lua));
            write_call(c, protocol_at(0), lua, out);
        }
        return true;
    }
    return false;
}

void calls_hint(const char *of, const char *name, const char *const *known, size_t count, bool lua,
                struct buffer *out) {
    for (size_t i = 0; advice[i].owner; i++) {
        const char *text = lua ? advice[i].lua : advice[i].python;
        if (!text || strcmp(of, advice[i].owner) || !synonym_listed(name, advice[i].words)) continue;
        buffer_printf(out, "; %s", text);
        return;
    }
    enum owner owner = owner_named(of);
    const char *meant = synonym_among(name, known, count);
    const struct protocol *p = owner == MODULE && !meant ? protocol_meant(name) : NULL;
    const struct call *c = p ? call_for(MODULE, "Cluster", true) : meant ? call_for(owner, meant, true) : NULL;
    if (meant) buffer_printf(out, "; did you mean '%s'?", meant);
    if (c) {
        buffer_printf(out, "%s %s",
                      meant ? " For example:" : "; a protocol is given by its name:", receiver(owner, lua));
        write_call(c, p ? p : protocol_at(0), lua, out);
    }
    if (meant || c) return;
    if ((owner < OWNERS || !strcmp(of, "node")) && hint_elsewhere(owner, name, lua, out)) return;
    buffer_printf(out, "%s", option_hint(name, known, count, ""));
}

const char *calls_for_option(const char *option) {
    const struct call *c = call_for(CLUSTER, option, false);
    return c ? c->python : NULL;
}
