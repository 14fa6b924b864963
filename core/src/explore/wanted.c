/* See wanted.h. */
#include "explore/wanted.h"

#include <stdlib.h>
#include <string.h>

#include "base/pool.h"
#include "base/text.h"
#include "cluster/assumption.h"
#include "cluster/json/values.h"
#include "explore/constraint.h"
#include "explore/eventually.h"
#include "explore/own.h"
#include "explore/symmetric.h"
#include "fault/time.h"
#include "protocol/shard_bugs.h"

#define OPTIONS_MAX 16
#define VALUE_MAX 64
#define MEMORY_DEFAULT (UINT64_C(1) << 30)

/* The error lists the protocols that can be explored. */
static qrt_status refuse_protocol(struct wanted *w) {
    struct buffer names = {0};
    const struct protocol *p;
    for (size_t i = 0; (p = protocol_at(i)); i++)
        if (p->untimed) buffer_printf(&names, "%s%s", names.size ? ", " : "", p->name);
    const char *known = buffer_text(&names);
    if (w->protocol && w->protocol->model->synchrony)
        error_set(w->e, QRT_EUNSUPPORTED,
                  "%s cannot be explored: its safety rests on clocks and a bound on delays, and a search has no time, "
                  "only orders of events; run a campaign of it, or explore one of: %s",
                  w->protocol->name, known);
    else if (w->protocol)
        error_set(w->e, QRT_EUNSUPPORTED,
                  "%s cannot be explored: it has no untimed mode, which says what its state is without clocks and "
                  "random draws; run a campaign of it, or explore one of: %s",
                  w->protocol->name, known);
    else
        error_set(w->e, QRT_EINVAL, "an exploration needs the name of a protocol, one of: %s", known);
    buffer_free(&names);
    return w->e->status;
}

/* What the bug needs that no search has; NULL: a search may reach it. */
static const char *bug_needs(const struct wanted *w) {
    if (shard_bug_find(w->bug)) return "shards";
    const struct bug *b = protocol_bugs(w->protocol);
    while (strcmp(b->name, w->bug) != 0) b++;
    if (b->caches) return "clients with caches";
    if (!checkers_acts(b->property)) return "clients that read";
    return b->changes ? "changes of membership" : NULL;
}

static qrt_status read_protocol(struct wanted *w) {
    const json_t *bug = json_object_get(w->root, "bug");
    const char *name = json_string_value(json_object_get(w->root, "protocol"));
    if (w->caller && w->caller->own && own_read(w)) return w->e->status;
    if (!name && !w->protocol) return refuse_protocol(w);
    if (!w->protocol) w->protocol = protocol_named(name, w->e);
    if (!w->protocol) return w->e->status;
    if (protocol_is_program(w->protocol))
        return error_set(w->e, QRT_EUNSUPPORTED,
                         "a program cannot be explored: a search copies and compares states, and a running process "
                         "allows neither; run a campaign of many seeds");
    if (!w->protocol->untimed) return refuse_protocol(w);
    if (bug && !json_is_null(bug) && !json_is_string(bug))
        return error_set(w->e, QRT_ETYPE, "`bug` is the name of a bug; `quorate bugs` lists them");
    w->bug = json_is_string(bug) ? json_string_value(bug) : "";
    if (protocol_bug(w->protocol, w->bug, &w->bugs, w->e)) return w->e->status;
    if (!w->bugs || !bug_needs(w)) return QRT_OK;
    return error_set(w->e, QRT_EUNSUPPORTED,
                     "no search can reach the bug %s: it needs %s, which a search does not have; run `quorate campaign "
                     "--protocol %s --bug %s`",
                     w->bug, bug_needs(w), w->protocol->name, w->bug);
}

static qrt_status read_proposals(struct wanted *w) {
    const json_t *list = json_object_get(w->root, "proposals");
    size_t count = json_array_size(list);
    if (!count && !w->protocol->untimed->symmetric && !w->own) /* there, timeouts alone make things happen */
        return error_set(w->e, QRT_EINVAL,
                         "an exploration needs a list of proposals, such as [\"a\", \"b\"]: without a bound on them it "
                         "would never end");
    if (list && !json_is_array(list) && !(json_is_object(list) && !json_object_size(list))) /* Lua's empty table */
        return error_set(w->e, QRT_ETYPE, "the proposals of an exploration are a list, such as [\"a\", \"b\"]");
    if (count > EXPLORE_PROPOSALS_MAX)
        return error_set(w->e, QRT_ERANGE, "an exploration has at most %d proposals, not %zu", EXPLORE_PROPOSALS_MAX,
                         count);
    for (size_t i = 0; i < count; i++) {
        const json_t *value = json_array_get(list, i);
        if (!json_is_string(value) || json_string_length(value) > VALUE_MAX)
            return error_set(w->e, QRT_ETYPE, "a proposal of an exploration is a text of at most %d bytes", VALUE_MAX);
        w->proposals[i] = bytes_of(json_string_value(value), json_string_length(value));
    }
    w->bounds.proposals = (uint32_t)count;
    return QRT_OK;
}

static const struct {
    const char *name;
    uint64_t standard, low, high;
} numbers[] = {{"nodes", 3, 1, EXPLORE_NODES_MAX},
               {"crashes", 0, 0, BOUND_MAX},
               {"timeouts", 0, 0, BOUND_MAX},
               {"rounds", 0, 0, BOUND_MAX},
               {"duplicates", BOUND_NONE, 0, BOUND_MAX},
               {"depth", 0, 1, 1000000},
               {"capacity", 0, 1, 100},
               {"memory", MEMORY_DEFAULT, 1 << 20, UINT64_C(1) << 40},
               {"jobs", 0, 0, THREAD_POOL_MAX},
               {"seconds", 0, 0, 1000000}};
enum { NODES, CRASHES, TIMEOUTS, ROUNDS, DUPLICATES, DEPTH, CAPACITY, MEMORY, JOBS, SECONDS, NUMBERS };

static qrt_status read_bounds(struct wanted *w) {
    double got[NUMBERS];
    for (size_t i = 0; i < NUMBERS; i++) {
        const json_t *v = json_object_get(w->root, numbers[i].name);
        bool given = v && !json_is_null(v), fits = i == SECONDS ? json_is_number(v) : json_is_integer(v);
        int64_t ns;
        got[i] = given ? json_number_value(v) : (double)numbers[i].standard;
        if (i == SECONDS && json_is_string(v) && (fits = fault_time(v, &ns))) got[i] = (double)ns / 1e9;
        if (given && (!fits || got[i] < (double)numbers[i].low || got[i] > (double)numbers[i].high))
            return error_set(w->e, fits ? QRT_ERANGE : QRT_ETYPE,
                             "%s of an exploration must be a %snumber from %llu to %llu", numbers[i].name,
                             i == SECONDS ? "" : "whole ", (unsigned long long)numbers[i].low,
                             (unsigned long long)numbers[i].high);
    }
    w->nodes = (uint64_t)got[NODES];
    w->bounds.crashes = (uint32_t)got[CRASHES];
    w->bounds.timeouts = (uint32_t)got[TIMEOUTS];
    w->bounds.rounds = got[ROUNDS] > 0 ? (uint32_t)got[ROUNDS] : w->protocol->untimed->rounds;
    if (w->bounds.rounds && !w->protocol->untimed->rounds)
        return error_set(w->e, QRT_EOPTION,
                         "rounds changes nothing for %s: its other bounds end every run; leave the option out",
                         w->protocol->name);
    w->bounds.copies = got[DUPLICATES] < BOUND_NONE ? (uint32_t)got[DUPLICATES] + 1 : 0;
    w->bounds.depth = (uint32_t)got[DEPTH];
    w->bounds.capacity = (uint32_t)got[CAPACITY];
    w->bounds.memory = (uint64_t)got[MEMORY];
    w->bounds.jobs = (uint32_t)got[JOBS];
    w->bounds.time_ns = (int64_t)(got[SECONDS] * 1e9);
    for (uint16_t i = 0; i < w->nodes; i++) w->members[i] = (uint16_t)(i + 1);
    return QRT_OK;
}

/* Refuses timeout options that conflict, or with which nothing would happen. */
static qrt_status read_timeouts(struct wanted *w) {
    const json_t *early = json_object_get(w->root, "early_timeouts");
    if (early && !json_is_boolean(early))
        return error_set(w->e, QRT_ETYPE, "early_timeouts of an exploration must be true or false");
    w->bounds.early_timeouts = json_is_true(early);
    if (w->bounds.early_timeouts && !w->protocol->model->synchrony)
        return error_set(w->e, QRT_EOPTION,
                         "early_timeouts changes nothing for %s: it assumes no bound on delays, so its timers always "
                         "fire at any time; leave the option out",
                         w->protocol->name);
    if (!w->bounds.timeouts && !w->protocol->leaderless)
        return error_set(w->e, QRT_ERANGE,
                         "nothing happens in %s without a timeout, because no node starts an election; set timeouts to "
                         "1 or more",
                         w->protocol->name);
    return QRT_OK;
}

static qrt_status read_reduction(struct wanted *w, const char *name, bool *on) {
    const json_t *given = json_object_get(w->root, name);
    if (given && !json_is_null(given) && !json_is_boolean(given))
        return error_set(w->e, QRT_ETYPE, "%s of an exploration must be true or false", name);
    *on = !json_is_false(given);
    return QRT_OK;
}

static qrt_status read_anywhere(struct wanted *w) {
    const json_t *given = json_object_get(w->root, "anywhere");
    bool always = w->protocol->untimed->symmetric;
    if (given && !json_is_null(given) && !json_is_boolean(given))
        return error_set(w->e, QRT_ETYPE, "anywhere of an exploration must be true or false");
    if (always && json_is_false(given))
        return error_set(w->e, QRT_EOPTION,
                         "anywhere cannot be false for %s: any node may become the leader that takes proposals; leave "
                         "the option out",
                         w->protocol->name);
    w->bounds.anywhere = json_is_boolean(given) ? json_is_true(given) : always || w->own;
    return QRT_OK;
}

static qrt_status read_faults(struct wanted *w) {
    const json_t *given = json_object_get(w->root, "disk_loss");
    if (given && !json_is_boolean(given))
        return error_set(w->e, QRT_ETYPE, "disk_loss of an exploration must be true or false");
    w->bounds.disk_loss = json_is_true(given);
    if (w->bounds.disk_loss && !w->protocol->untimed->disk_loss)
        return error_set(w->e, QRT_EUNSUPPORTED,
                         "%s cannot be explored with disk_loss: its untimed mode assumes that synced writes survive; "
                         "leave the option out",
                         w->protocol->name);
    if (w->second) w->bounds.disk_loss = false;
    if (w->eventually && !w->second && (w->bounds.disk_loss || w->bounds.copies))
        return error_set(w->e, QRT_EOPTION,
                         "%s cannot be used with eventually: it is a bound of the search for safety; leave it out",
                         w->bounds.disk_loss ? "disk_loss" : "duplicates");
    if (w->bounds.disk_loss && !w->bounds.crashes)
        return error_set(w->e, QRT_ERANGE, "a disk is lost only in a crash; set crashes to 1 or more");
    return QRT_OK;
}

/* A user's protocol is searched with the links of its fault model, unless the spec names others. */
static qrt_status read_links(struct wanted *w) {
    const json_t *given = json_object_get(w->root, "links");
    struct fault_model model = *w->protocol->model;
    bool named = given && !json_is_null(given), assumed = named || w->own;
    if (named && assumption_links(json_string_value(given), &model, w->e)) return w->e->status;
    w->bounds.fifo = assumed && !model.tolerates_reorder;
    w->bounds.lossless = !model.tolerates_loss;
    if (assumed && !model.tolerates_duplicates && !w->bounds.copies && !w->eventually) w->bounds.copies = 1;
    if (w->bounds.fifo || !w->bounds.capacity) return QRT_OK;
    return error_set(
        w->e, QRT_EOPTION,
        "capacity bounds the queue of a FIFO link, but these links keep no order; set links to \"fifo\" or "
        "\"reliable fifo\", or leave capacity out");
}

static bool is_field(const char *name) {
    for (size_t i = 0; i < NUMBERS; i++)
        if (!strcmp(name, numbers[i].name)) return true;
    return text_lists(
        "protocol proposals anywhere bug save eventually fixed_coins early_timeouts symmetry partial_order disk_loss "
        "links",
        name);
}

/* Options that people try, and that no search can have. */
static qrt_status refuse_known(struct wanted *w, const char *name) {
    static const struct {
        const char *names, *why;
    } known[] = {{"lease cache_lease", "the safety of a lease rests on clocks, and a search has no time, only orders "
                                       "of events; run a campaign to test leases"},
                 {"runtime transport curve data log metrics",
                  "it is about live clusters, but a search runs the protocol's code in this process, without sockets, "
                  "files and clocks; leave it out"},
                 {"properties", "a property judges a finished run, and a search has only states; for a protocol of "
                                "your own, pass invariants, which must hold in every state"},
                 {"ordered", "it is about the dicts in a protocol of your own; leave it out"},
                 {"clients", "they use a register of your own; a built-in protocol takes proposals"},
                 {"invariants sometimes deadlock constraint",
                  "they judge the nodes of a protocol of your own; a built-in protocol is judged by its checkers"}};
    for (size_t i = 0; i < sizeof known / sizeof *known; i++)
        if (text_lists(known[i].names, name))
            return error_set(w->e, QRT_EOPTION, "an exploration has no option '%s': %s", name, known[i].why);
    return QRT_OK;
}

/* All other fields are options of the protocol, and only those that decide an outcome: the rest is about time, disks
 * and sockets, or prefers one order among many. */
static qrt_status read_options(struct wanted *w) {
    const char *name, *taken = w->protocol->untimed->options;
    json_t *value;
    qrt_option given[OPTIONS_MAX];
    char texts[OPTIONS_MAX][24];
    size_t count = 0;
    for (const qrt_option *fixed = w->protocol->untimed->fixed; fixed && fixed->name; fixed++) given[count++] = *fixed;
    json_object_foreach(w->root, name, value) {
        if (is_field(name) ||
            (w->own && text_lists("invariants code ordered clients constraint symmetric lines", name)))
            continue;
        if (refuse_known(w, name)) return w->e->status;
        if (!text_lists(taken, name) || count == OPTIONS_MAX)
            return error_set(
                w->e, QRT_EOPTION,
                "an exploration has no option '%.60s': it tries every order, without clocks, networks and "
                "threads; it takes protocol, nodes, proposals, anywhere, crashes, disk_loss, timeouts, duplicates, "
                "links, capacity, depth, rounds, early_timeouts, bug, "
                "eventually, fixed_coins, symmetry, partial_order, memory, seconds, jobs, and "
                "of %s's options: %s",
                name, w->protocol->name, *taken ? taken : "none");
        if (!json_is_string(value) && !json_is_integer(value) && !json_is_boolean(value))
            return error_set(w->e, QRT_ETYPE, "%s of an exploration must be a whole number, a text, true or false",
                             name);
        text_format(texts[count], sizeof texts[count], "%lld", (long long)json_integer_value(value));
        if (json_is_boolean(value))
            text_format(texts[count], sizeof texts[count], json_is_true(value) ? "true" : "false");
        given[count] = (qrt_option){name, json_is_string(value) ? json_string_value(value) : texts[count]};
        count++;
    }
    qrt_status s = option_read(&w->protocol->options, w->options, given, count, w->e);
    if (s || !w->protocol->fits) return s;
    return w->protocol->fits(w->options, (uint16_t)w->nodes, w->e);
}

qrt_status wanted_read(struct wanted *w, struct bytes text) {
    json_error_t wrong;
    w->root = text_to_json(text.data, text.size, JSON_REJECT_DUPLICATES, &wrong);
    if (!json_is_object(w->root)) return error_set(w->e, QRT_EPARSE, "what to explore must be a JSON object");
    qrt_status s = read_protocol(w);
    if (s || (s = read_proposals(w)) || (s = read_bounds(w))) return s;
    if ((s = read_reduction(w, "symmetry", &w->bounds.symmetry))) return s;
    if ((s = read_reduction(w, "partial_order", &w->bounds.partial_order))) return s;
    if ((s = eventually_read(w)) || (s = read_timeouts(w))) return s;
    if ((s = read_anywhere(w)) || (s = read_faults(w)) || (s = read_links(w))) return s;
    w->options = mem_zero(1, w->protocol->options_size);
    if ((s = read_options(w))) return s;
    if (!w->own || (s = register_read(w)) || (s = constraint_read(w)) || (s = symmetric_read(w))) return s;
    return own_fits(w);
}

void wanted_free(struct wanted *w) {
    own_free(w->own);
    register_free(w->clients);
    free(w->options);
    json_decref(w->root);
}
