/* See calls.h. A test runs every example in both languages. */
#include "cluster/advice/calls.h"

#include <string.h>

#include "cluster/cluster.h"
#include "fault/verbs.h"
#include "option/concepts.h"
#include "option/option.h"
#include "option/synonyms.h"

enum owner { CLUSTER, CLIENT, MODULE, PLAN, OWNERS };

static const struct {
    const char *name, *python, *lua; /* what precedes a call */
} owners[OWNERS] = {
    {"cluster", "c.", "c:"},
    {"client", "c.client().", "c:client():"},
    {"module", "q.", "q."},
    {"plan", "plan = plan.", "plan = plan:"},
};

/* Each `$` is the name of another protocol, `@` is the last node, `<` and `>` are the two halves of the nodes, and `+` is
 * what a load needs for this protocol. Without `lua`, the call is the same there, with braces for brackets. */
/* clang-format off */
static const struct example {
    enum owner owner;
    const char *python, *lua;
} calls[] = {
#ifndef __wasi__ /* the page of `quorate play` has a size limit */
    {CLUSTER, "crash(1)"},
    {CLUSTER, "restart(1)"},
    {CLUSTER, "pause(1, for_=\"2s\")", "pause(1, { for_ = \"2s\" })"},
    {CLUSTER, "resume(1)"},
    {CLUSTER, "partition([<], [>])"},
    {CLUSTER, "isolate(1)"},
    {CLUSTER, "cut(1, 2)"},
    {CLUSTER, "reconnect(1, 2)"},
    {CLUSTER, "heal()"},
    {CLUSTER, "loss(0.1)"},
    {CLUSTER, "delay(\"50ms\", [1, 2])"},
    {CLUSTER, "reorder(0.1, \"20ms\")"},
    {CLUSTER, "duplicate(0.1)"},
    {CLUSTER, "corrupt(0.01)"},
    {CLUSTER, "lose(on=\"send:vote_reply\", count=3)", "lose { on = \"send:vote_reply\", count = 3 }"},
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
    {CLUSTER, "move(0, 2)"},
    {CLUSTER, "cancel()"},
    {CLUSTER, "apply(q.Plan().at(1, \"crash\", node=1))", "apply(q.plan():at(1, \"crash\", { node = 1 }))"},
    {CLUSTER, "run(\"500ms\")"},
    {CLUSTER, "run_until(\"idle\", \"5s\")"},
    {CLUSTER, "step(100)"},
    {CLUSTER, "wait_leader(timeout=\"5s\")", "wait_leader { timeout = \"5s\" }"},
    {CLUSTER, "elect(1)"},
    {CLUSTER, "transfer(2)"},
    {CLUSTER, "propose(\"x = 1\")"},
    {CLUSTER, "propose_later(\"x = 1\")"},
    {CLUSTER, "propose_many([\"a\", \"b\"])"},
    {CLUSTER, "transaction([1, 2])"},
    {CLUSTER, "client()"},
    {CLUSTER, "load(clients=4, duration=\"100ms\"+)", "load { clients = 4, duration = \"100ms\"+ }"},
    {CLUSTER, "add()"},
    {CLUSTER, "promote(c.add())", "promote(c:add())"},
    {CLUSTER, "remove(@)"},
    {CLUSTER, "checkpoint()"},
    {CLUSTER, "check()"},
    {CLUSTER, "status()"},
    {CLUSTER, "node(1)"},
    {CLUSTER, "state(1)"},
    {CLUSTER, "log(1)"},
    {CLUSTER, "value(1)"},
    {CLUSTER, "history()"},
    {CLIENT, "put(\"x\", \"1\")"},
    {CLIENT, "get(\"x\")"},
    {CLIENT, "cas(\"x\", \"1\", \"2\")"},
    {CLIENT, "append(\"x\", \"1\")"},
    {CLIENT, "delete(\"x\")"},
    {CLIENT, "scan(\"a\", \"z\")"},
    {CLIENT, "get_many([\"x\", \"y\"])"},
    {CLIENT, "lock(\"door\", ttl=10)", "lock(\"door\", { ttl = 10 })"},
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
    {MODULE, "HashRing([\"a\", \"b\"], vnodes=100)", "hash_ring { \"a\", \"b\", vnodes = 100 }"},
    {PLAN, "at(1, \"crash\", node=1)", "at(1, \"crash\", { node = 1 })"},
    {PLAN, "after(1, \"restart\", node=1)", "after(1, \"restart\", { node = 1 })"},
    {PLAN, "every(2, \"pause\", node=1, for_=1)", "every(2, \"pause\", { node = 1, for_ = 1 })"},
    {PLAN, "during(1, 2, \"loss\", probability=0.1)", "during(1, 2, \"loss\", { probability = 0.1 })"},
#endif
    {0},
};

/* What a call needs, so that it is not shown to a cluster that would refuse it. */
static const struct {
    enum owner owner;
    const char *names;
    enum feature feature;
} needs[] = {
    {CLUSTER, "elect", FEATURE_ELECTIONS},
    {CLUSTER, "transfer", FEATURE_TRANSFER},
    {CLUSTER, "propose propose_later propose_many", FEATURE_PROPOSALS},
    {CLUSTER, "transaction", FEATURE_ATOMIC_COMMIT},
    {CLUSTER, "client load", FEATURE_CLIENTS},
    {CLUSTER, "load", FEATURE_LOAD},
    {CLUSTER, "promote remove", FEATURE_PROMOTION},
    {CLUSTER, "add promote remove", FEATURE_MEMBER_CHANGES},
    {CLUSTER, "checkpoint", FEATURE_CHECKPOINTS},
    {CLUSTER, "move", FEATURE_MOVES},
    {CLUSTER, "log value", FEATURE_NODE_DATA},
    {CLUSTER, "state", FEATURE_NODE_STATE},
    {CLUSTER, "step", FEATURE_STEP},
    {CLUSTER, "lose postpone", FEATURE_MESSAGE_FAULTS},
    {CLIENT, "cas append scan acquire release", FEATURE_ORDERED_OPERATIONS},
    {CLIENT, "lock", FEATURE_LOCKS},
    {CLIENT, "scan", FEATURE_SCANS},
    {CLIENT, "get_many", FEATURE_TRANSACTIONS},
};

#define MISTAKES "false_suspicions false_suspicion false_positives false_alarms suspicions mistakes"
#define COUNT_MISTAKES(c) \
    "with a detector, " c "measures() has `false_suspicions`; " c "tell() has each suspicion, and " c "plot() marks the false ones"

/* Guesses that no single name answers. They come before synonyms. Without `lua`, Lua gets no such advice. */
static const struct {
    const char *owner, *words, *python, *lua;
} advice_rows[] = {
#ifndef __wasi__
    {"cluster", "at after every during", "a fault takes its time: c.crash(1, at=3); or use c.apply(q.Plan().at(..))",
     "a fault takes its time: c:crash(1, { at = 3 }); or use c:apply(q.plan():at(..))"},
    {"cluster", "save", "save its parts: c.history().save(path), c.plot(path); q.PlaySession(c).script() repeats a simulated run",
     "save its parts: c:history():save(path), c:plot(path); c:script() repeats a simulated run"},
    {"cluster", "timeline", "c.plot() draws the run, c.faults() and c.leaders() list it, and c.trace has its events",
     "c:plot() draws the run, and c:faults() and c:leaders() list it"},
    {"cluster", "network links", "faults change the network: c.delay(\"50ms\"), c.loss(0.1); the option network= has regions",
     "faults change the network: c:delay(\"50ms\"), c:loss(0.1); the option network has regions"},
    {"cluster", "release unhold", "c.hold(over=True) ends a hold, and a client's release() frees a lock",
     "c:hold { over = true } ends a hold, and a client's release() frees a lock"},
    {"cluster", "inspect", "c.node(1) has the protocol's own fields", "c:node(1) has the protocol's own fields"},
    {"cluster", "metrics", "c.status().counts has the counters, and c.measures() the measures",
     "c:status().counts has the counters, and c:measures() the measures"},
    {"cluster", "len length", "count its nodes: len(c.nodes)", "count its nodes: #c.nodes"},
    {"client()", "node at to server replica region zone",
     "via= ties a client to a node, or puts it into a region; c.value(1, \"x\") reads one node",
     "via ties a client to a node, or puts it into a region; c:value(1, \"x\") reads one node"},
    {"module", "protocol node", NULL,
     "a protocol of your own is a plain table with handlers: local P = {}; function P:on_message(from, message) .. end; "
     "q.cluster { protocol = P }"},
    {"module", "ring",
     "q.HashRing(..) places keys; for the places that q.Ring gave them, add dialect=\"xxh3\". The election is q.Cluster(\"ring\")",
     "q.hash_ring { .. } places keys; for the places that q.ring gave them, add dialect = \"xxh3\". The election is q.cluster { protocol = \"ring\" }"},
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
    {"history", "json", NULL, "history:to_json() returns it as JSON"},
    {"sweep", "csv", NULL, "result:to_csv() returns the rows as CSV"},
    {"ring", "plot draw show plot_svg", "svg() returns its picture, which a notebook shows by itself",
     "ring:svg() returns its picture"},
    {"ring", "shares share loads distribution", "balance().shares has each node's share of the keys",
     "ring:balance().shares has each node's share of the keys"},
    {"plot", "savefig save show", "c.plot(\"run.png\") saves it, and its attribute figure is matplotlib's: c.plot().figure.show()"},
    {"diagnosis", MISTAKES, COUNT_MISTAKES("c."), COUNT_MISTAKES("c:")},
    {"table of measures", MISTAKES, COUNT_MISTAKES("c."), COUNT_MISTAKES("c:")},
    {"list of moves", "plot draw show plot_svg", "svg() returns its picture, which a notebook shows by itself",
     "moves:svg() returns its picture"},
    {"table", "to_csv save", "write it with to_pandas().to_csv(path), or take to_json()"},
#endif
    {0},
};
/* clang-format on */
#undef MISTAKES
#undef COUNT_MISTAKES
#define CALLS (sizeof calls / sizeof *calls)

static enum owner owner_named(const char *name) {
    enum owner owner = CLUSTER;
    while (owner < OWNERS && strcmp(name, owners[owner].name)) owner++;
    return owner;
}

/* The owner's call that the name means. `exactly`: synonyms do not count. */
static const struct example *call_for(enum owner owner, const char *name, bool exactly) {
    char names[CALLS][24];
    const char *known[CALLS];
    const struct example *rows[CALLS];
    size_t count = 0;
    for (const struct example *c = calls; c->python; c++) {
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

struct call_name {
    char text[24];
};

static struct call_name name_of(const char *call) {
    struct call_name name;
    text_format(name.text, sizeof name.text, "%.*s", (int)strcspn(call, "("), call);
    return name;
}

static qrt_status client_lacks(const struct cluster *on, const char *name, struct error *why) {
    const struct protocol *p = on->config.protocol;
    const char *machine = text_lists("acquire release", name) ? "lock" : "kv";
    if (cluster_refuses(on, FEATURE_CLIENTS, why)) return why->status;
    if (protocol_operations(p))
        return error_set(why, QRT_EUNSUPPORTED, "%s is a register: its clients read and write", p->name);
    if (p->values)
        return error_set(why, QRT_EUNSUPPORTED, "%s stores no keys: call the cluster's %s", p->name,
                         p->elects ? "elect()" : "propose(\"x = 1\")");
    if (p->versioned || on->remote || !strcmp(on->config.machine->name, machine)) return QRT_OK;
    return error_set(why, QRT_EUNSUPPORTED, "'%s' needs machine=%s, and this cluster has %s", name, machine,
                     on->config.machine->name);
}

static qrt_status cluster_lacks(const struct cluster *on, const char *name, struct error *why) {
    const struct protocol *p = on->config.protocol;
    bool waits = !strcmp(name, "wait_leader");
    if (p->user && p->user->entry && !strcmp(name, "log")) return QRT_OK;
    if (!p->log && text_lists(p->store ? "log" : "log value", name))
        return error_set(why, QRT_EUNSUPPORTED, "a node of %s has no log%s: call the cluster's node(1)", p->name,
                         p->store ? "" : ", and no values to read");
    if (!strcmp(name, "checkpoint") && !strncmp(p->name, "ChandyLamport", strlen("ChandyLamport")))
        return error_set(why, QRT_EUNSUPPORTED,
                         "in quorate.textbook's ChandyLamport, a timer starts the snapshot within 3 s: call the "
                         "cluster's run(4), and read `recorded` and `in_channels` of each node(1)");
    if (p->user) return QRT_OK;
    if (!strcmp(name, "state"))
        return error_set(why, QRT_EUNSUPPORTED, "%s is no protocol of yours: call the cluster's node(1)", p->name);
    if (p->elects && (waits || text_lists("propose propose_later propose_many", name)))
        return error_set(why, QRT_EUNSUPPORTED, "%s only elects, and does so on request: call the cluster's elect()",
                         p->name);
    return waits && p->leaderless ? error_set(why, QRT_EUNSUPPORTED, "%s has no leader to wait for", p->name) : QRT_OK;
}

/* Appends why the cluster would refuse the call. False: it would not. */
static bool write_obstacle(const struct cluster *on, const struct example *c, struct buffer *out) {
    struct call_name name = name_of(c->python);
    struct error why;
    if (!on || c->owner > CLIENT) return false;
    qrt_status status = (c->owner == CLIENT ? client_lacks : cluster_lacks)(on, name.text, &why);
    for (size_t i = 0; !status && i < sizeof needs / sizeof *needs; i++)
        if (needs[i].owner == c->owner && text_lists(needs[i].names, name.text))
            status = cluster_refuses_this(on, needs[i].feature, needs[i].feature == FEATURE_ELECTIONS ? "" : name.text,
                                          &why);
    if (status) buffer_printf(out, "; %s", why.text);
    return status;
}

static void write_nodes(int first, int last, struct buffer *out) {
    for (int node = first; node <= last; node++) buffer_printf(out, node > first ? ", %d" : "%d", node);
}

static void write_call(const struct cluster *on, const struct example *c, const struct protocol *p, bool lua,
                       struct buffer *out) {
    int nodes = on && on->config.options.nodes < 10 ? (int)on->config.options.nodes : 5;
    for (const char *at = lua && c->lua ? c->lua : c->python; *at; at++) {
        switch (*at) {
        case '$':
            buffer_printf(out, "%s", p->name);
            p = protocol_at(1);
            break;
        case '+':
            if (on && on->config.protocol->values && !protocol_operations(on->config.protocol))
                buffer_printf(out, lua ? ", machine = \"values\"" : ", machine=\"values\"");
            break;
        case '@': write_nodes(nodes, nodes, out); break;
        case '<': write_nodes(1, nodes / 2, out); break;
        case '>': write_nodes(nodes / 2 + 1, nodes, out); break;
        default: buffer_append(out, lua && *at == '[' ? "{" : lua && *at == ']' ? "}" : at, 1);
        }
    }
}

static const char *receiver(enum owner owner, bool lua) {
    return lua ? owners[owner].lua : owners[owner].python;
}

void calls_example(const struct cluster *on, const char *owner, const char *name, bool lua, struct buffer *out) {
    const struct example *c = call_for(owner_named(owner), name, owner_named(owner) != CLIENT); /* read("x") */
    if (!c || write_obstacle(on, c, out)) return;
    buffer_printf(out, "; a correct call: %s", c->owner == MODULE ? receiver(MODULE, lua) : "");
    write_call(on, c, protocol_at(0), lua, out);
}

/* A name of another owner. Returns false if there is no such name. */
static bool hint_elsewhere(const struct cluster *on, enum owner owner, const char *name, bool lua, struct buffer *out) {
    for (enum owner other = CLUSTER; other < PLAN; other++) {
        const struct example *c = other == owner ? NULL : call_for(other, name, false);
        if (!c || (c == call_for(CLIENT, "delete", true) && strcmp(name, "delete"))) continue; /* too risky a guess */
        if (write_obstacle(on, c, out)) return true;
        if (owner == PLAN && other == CLUSTER && verb_named(name_of(c->python).text)) {
            buffer_printf(out, "; a fault is added with its time: %sat(1, \"%s\", ..)", receiver(PLAN, lua),
                          name_of(c->python).text);
        } else {
            buffer_printf(out, "; %s %s has: %s", other == MODULE ? "the" : "a", owners[other].name,
                          receiver(other, lua));
            write_call(on, c, protocol_at(0), lua, out);
        }
        return true;
    }
    return false;
}

/* 0: no concept applies to that owner. */
static enum guess guess_of(const char *owner) {
    static const enum guess guesses[OWNERS + 1] = {
        [CLUSTER] = GUESS_CLUSTER, [CLIENT] = GUESS_CLIENT, [MODULE] = GUESS_MODULE};
    return !strcmp(owner, "argument") ? GUESS_ARGUMENT : guesses[owner_named(owner)];
}

/* For a name that is neither a synonym nor another owner's call. The surest guess comes first. */
static void hint_loosely(enum guess where, const char *name, const char *const *known, size_t count,
                         struct buffer *out) {
    const char *advice = concept_named(name, where), *typo = option_hint(name, known, count, "");
    if (!advice && !*typo && where != GUESS_CLIENT) advice = concept_within(name, where);
    const char *similar = where == GUESS_CLUSTER && !*typo ? synonym_within(name, known, count) : NULL;
    if (advice)
        buffer_printf(out, "; %s", advice);
    else if (similar)
        buffer_printf(out, "; a similar name is '%s'", similar);
    else
        buffer_printf(out, "%s", typo);
}

void calls_hint(const struct cluster *on, const char *of, const char *name, const char *const *known, size_t count,
                bool lua, struct buffer *out) {
    for (size_t i = 0; advice_rows[i].owner; i++) {
        const char *text = lua ? advice_rows[i].lua : advice_rows[i].python;
        if (!text || strcmp(of, advice_rows[i].owner) || !synonym_listed(name, advice_rows[i].words)) continue;
        buffer_printf(out, "; %s", text);
        return;
    }
    enum owner owner = owner_named(of);
    const char *meant = synonym_among(name, known, count);
    const struct protocol *p = owner == MODULE && !meant ? protocol_meant(name) : NULL;
    const struct example *c = p ? call_for(MODULE, "Cluster", true) : meant ? call_for(owner, meant, true) : NULL;
    if (c && write_obstacle(on, c, out)) return;
    if (meant) buffer_printf(out, "; did you mean '%s'?", meant);
    if (c) {
        buffer_printf(out, "%s %s",
                      meant ? " For example:" : "; a protocol is given by its name:", receiver(owner, lua));
        write_call(on, c, p ? p : protocol_at(0), lua, out);
    }
    const char *also = meant ? concept_named(name, guess_of(of)) : NULL;
    if (also) buffer_printf(out, "%s Also: %s", c ? "." : "", also);
    if (meant || c) return;
    if ((owner < OWNERS || !strcmp(of, "node")) && hint_elsewhere(on, owner, name, lua, out)) return;
    hint_loosely(guess_of(of), name, known, count, out);
}

void calls_for_option(const char *option, struct buffer *out) {
    const struct example *c = call_for(CLUSTER, option, false);
    if (!c) return;
    const struct verb *verb = verb_named(name_of(c->python).text);
    buffer_printf(out, "; a cluster has a call for that: ");
    write_call(NULL, c, protocol_at(0), false, out);
    if (verb && verb->method) buffer_printf(out, "; so has a plan, which you give as plan=");
}
