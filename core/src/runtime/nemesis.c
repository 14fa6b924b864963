/* See nemesis.h. */
#include "runtime/nemesis.h"

#include <string.h>

#define FIRINGS_MAX 5000 /* of one kind */
#define POWER_SHARE 4    /* a power cut is this many times shorter than other faults: what counts is its moment */

/* Each number names a random stream, so it never changes. POWER_IN_SYNC has no name: it comes with POWER. */
enum { PARTITION, KILL, PAUSE, LOSS, DUPLICATE, REORDER, SKEW, POWER, JUMP, KINDS, POWER_IN_SYNC = 9 };
static const char *const names[KINDS] = {"partition", "kill", "pause", "loss", "duplicate",
                                         "reorder",   "skew", "power", "jump"};

/* A replicated system hides the loss of one disk, so most cuts hit all nodes. Without "node", an aimed cut hits the node
 * that has replied. */
static void print_power(struct random *r, struct buffer *out) {
    bool all = random_below(r, 3) > 0;
    bool aimed = random_chance(r, 0.5);
    buffer_printf(out, "\"crash\", \"disk\": \"%s\"", random_below(r, 3) ? "unsynced" : "lost");
    if (all || !aimed) buffer_printf(out, ", \"node\": \"%s\"", all ? "all" : "random");
    if (aimed) buffer_printf(out, ", \"on\": \"reply\"");
}

static int64_t draw_jump_minutes(struct random *r) {
    return random_chance(r, 0.5) ? random_between(r, 1, 59) : 60 * random_between(r, 1, 24);
}

/* Appends the verb and the fields of a directive. */
static void print_fault(int kind, uint16_t nodes, struct random *r, struct buffer *out) {
    static const char *const shapes[] = {"one", "halves", "ring"};
    static const char *const fixed[KINDS] = {
        [KILL] = "\"crash\", \"node\": \"random\"",
        [PAUSE] = "\"pause\", \"node\": \"random\"",
        [LOSS] = "\"loss\", \"probability\": 0.3",
        [DUPLICATE] = "\"duplicate\", \"probability\": 0.3, \"spread\": \"200ms\"",
        [REORDER] = "\"reorder\", \"probability\": 0.3, \"spread\": \"200ms\"",
    };
    if (kind == PARTITION) {
        buffer_printf(out, "\"partition\", \"shape\": \"%s\"", shapes[random_below(r, nodes < 4 ? 2 : 3)]);
    } else if (kind == POWER) {
        print_power(r, out);
    } else if (kind == POWER_IN_SYNC) {
        buffer_printf(out, "\"crash\", \"disk\": \"unsynced\", \"on\": \"unsynced\"");
    } else if (kind == SKEW || kind == JUMP) {
        long long ms = kind == SKEW ? random_between(r, 50, 500) : 60000 * draw_jump_minutes(r);
        buffer_printf(out, "\"skew\", \"node\": \"random\", \"offset\": \"%lldms\"", random_chance(r, 0.5) ? ms : -ms);
    } else {
        buffer_printf(out, "%s", fixed[kind]);
    }
}

static void print_kind(int kind, const struct rpc_options *o, uint16_t nodes, uint64_t seed, struct buffer *out) {
    struct random r = random_stream(seed, 100 + (uint64_t)kind, RANDOM_PLAN);
    int64_t mean = o->nemesis_interval, end = o->time_limit;
    for (int64_t at = random_between(&r, 1, mean < end / 2 ? mean : end / 2); at < end;) {
        int64_t length =
            random_between(&r, 1, kind == POWER || kind == POWER_IN_SYNC ? 2 * mean / POWER_SHARE : 2 * mean);
        buffer_printf(out, "%s{\"at\": \"%lldns\", \"for\": \"%lldns\", \"do\": ", out->size > 1 ? ", " : "",
                      (long long)at, (long long)(length < end - at ? length : end - at));
        print_fault(kind, nodes, &r, out);
        if (kind == KILL && o->revision > 1) buffer_printf(out, ", \"disk\": \"kept\"");
        buffer_printf(out, "}");
        at += length + random_between(&r, 1, 2 * mean);
    }
}

static qrt_status read_kinds(const char *list, bool wanted[KINDS], struct error *e) {
    for (char word[RPC_LIST_MAX]; rpc_word(&list, word);) {
        int kind = strcmp(word, "crash") ? 0 : KILL;
        while (kind < KINDS && strcmp(word, "crash") && strcmp(word, names[kind])) kind++;
        if (kind < KINDS)
            wanted[kind] = true;
        else if (strcmp(word, "none"))
            return error_set(
                e, QRT_ENOTFOUND, "nemesis has no fault '%s'%s", word,
                option_hint(word, names, KINDS,
                            "; it has partition, kill, power, pause, loss, duplicate, reorder, skew and jump"));
    }
    return QRT_OK;
}

bool nemesis_cuts_power(const struct rpc_options *o) {
    bool wanted[KINDS] = {false};
    return !read_kinds(o->nemesis, wanted, &(struct error){0}) && wanted[POWER];
}

qrt_status nemesis_plan(struct plan *plan, const struct rpc_options *o, uint16_t nodes, uint64_t seed,
                        struct error *e) {
    bool wanted[KINDS] = {false};
    struct buffer text = {0};
    qrt_status s = read_kinds(o->nemesis, wanted, e);
    wanted[PARTITION] &= nodes > 1;
    if (s || !memchr(wanted, true, sizeof wanted)) return s;
    if (o->time_limit / o->nemesis_interval > 2 * FIRINGS_MAX)
        return error_set(e, QRT_ERANGE, "this run would have more than %d faults of a kind: raise nemesis_interval",
                         FIRINGS_MAX);
    buffer_printf(&text, "[");
    for (int kind = 0; kind < KINDS; kind++)
        if (wanted[kind]) print_kind(kind, o, nodes, seed, &text);
    if (wanted[POWER]) print_kind(POWER_IN_SYNC, o, nodes, seed, &text);
    buffer_printf(&text, "]");
    s = plan_parse(plan, bytes_of(text.data, text.size), nodes, e);
    buffer_free(&text);
    return s;
}
