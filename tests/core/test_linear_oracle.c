/* The linearizability checker against an oracle that tries every order, on small random histories of each model. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "check/linear/keys.h"
#include "check/linear/linear.h"
#include "support/oracle.h"
#include "support/slow.h"

/* The oracle: an independent, naive reading of what each operation means, over states as text. */
struct plain {
    bool absent;
    char text[64];
    int64_t number; /* the counter; the lock's last token */
};

static bool plain_is(const struct plain *s, struct bytes value) {
    if (s->absent || !value.data) return s->absent && !value.data;
    return bytes_equal(bytes_text(s->text), value);
}

static void plain_set(struct plain *s, struct bytes value) {
    s->absent = !value.data;
    snprintf(s->text, sizeof s->text, "%.*s", (int)value.size, value.data ? (const char *)value.data : "");
}

static int64_t number_of(struct bytes text) {
    char digits[32];
    snprintf(digits, sizeof digits, "%.*s", (int)text.size, (const char *)text.data);
    return atoll(digits);
}

static bool plain_lock(struct plain *s, const struct history_operation *op, bool open) {
    bool held = !s->absent, mine = plain_is(s, op->value);
    if (!open && op->status == QRT_ECAS) return held && plain_is(s, op->result);
    if (!open && op->status == QRT_ENOTFOUND) return !held;
    if (op->function == HISTORY_RELEASE) {
        s->absent = true;
        return held && mine;
    }
    if (held || (!open && number_of(op->result) <= s->number)) return false;
    if (!open) s->number = number_of(op->result);
    plain_set(s, op->value);
    return true;
}

/* Whether the operation can happen in the state, and the state after it. */
static bool plain_step(struct plain *s, const struct history_operation *op, bool open) {
    switch (op->function) {
    case HISTORY_GET: return !open && plain_is(s, op->status == QRT_ENOTFOUND ? (struct bytes){0} : op->result);
    case HISTORY_PUT: plain_set(s, op->value); return true;
    case HISTORY_DELETE: {
        bool was = !s->absent;
        s->absent = true;
        return open || was == (op->status == QRT_OK);
    }
    case HISTORY_APPEND: {
        size_t length = s->absent ? 0 : strlen(s->text);
        snprintf(s->text + length, sizeof s->text - length, "%.*s", (int)op->value.size, (const char *)op->value.data);
        s->absent = false;
        return open || !op->result.data || number_of(op->result) == (int64_t)strlen(s->text);
    }
    case HISTORY_CAS: {
        bool match = plain_is(s, op->expected);
        if (open || op->status == QRT_OK) {
            plain_set(s, op->value);
            return match;
        }
        bool empty = op->result.data && op->result.size == 0 && s->absent; /* machines answer "" for nil */
        return !match && (!op->result.data || empty || plain_is(s, op->result));
    }
    case HISTORY_ADD: s->number += number_of(op->value); return open || s->number == number_of(op->result);
    case HISTORY_READ: return !open && s->number == number_of(op->result);
    default: return plain_lock(s, op, open);
    }
}

enum { CLIENTS = 4, OPERATIONS = 7, KEYS = 2 };

struct store {
    struct plain keys[KEYS];
};

static int key_of(const struct history_operation *op) {
    return op->key.size > 0;
}

static struct plain plain_of(enum linear_model model, const char *initial) {
    struct plain s = {.absent = true};
    if (initial && model == LINEAR_COUNTER)
        s.number = atoll(initial);
    else if (initial)
        plain_set(&s, bytes_text(initial));
    return s;
}

/* Real time, and the order of one client's operations. */
static bool precedes(const struct history_operation *a, const struct history_operation *b) {
    return a->outcome == HISTORY_OK && (a->return_ns < b->invoke_ns || (a->process == b->process && a < b));
}

/* Tries every order: an operation may go next when nothing that is left precedes it. Operations that return after
 * `until` need not go. */
static bool oracle_order(const struct history *h, uint32_t left, const struct store *s, uint64_t until) {
    bool complete = true;
    for (size_t i = 0; i < h->count; i++)
        if (left >> i & 1 && h->operations[i].outcome == HISTORY_OK && h->operations[i].return_order <= until)
            complete = false;
    for (size_t i = 0; i < h->count && !complete; i++) {
        const struct history_operation *op = &h->operations[i];
        bool may = left >> i & 1 && op->outcome != HISTORY_FAILED;
        for (size_t k = 0; k < h->count && may; k++) may = !(left >> k & 1 && precedes(&h->operations[k], op));
        if (!may) continue;
        struct store after = *s;
        complete = plain_step(&after.keys[key_of(op)], op, op->outcome != HISTORY_OK) &&
                   oracle_order(h, left & ~(1u << i), &after, until);
    }
    return complete;
}

/* "any" is every value that the histories have, and one that they do not have. Such histories have one key. */
static bool oracle_is_linearizable(const struct history *h, enum linear_model model, const char *initial,
                                   uint64_t until) {
    static const char *const all[] = {NULL, "", "a", "b", "ab", "c", "other"};
    bool any = initial && !strcmp(initial, "any"), found = false;
    for (size_t i = 0; i < (any ? sizeof all / sizeof *all : 1) && !found; i++) {
        struct plain first = plain_of(model, any ? all[i] : initial);
        found = oracle_order(h, (1u << h->count) - 1, &(struct store){{first, first}}, until);
    }
    return found;
}

/* The first return such that the history up to it is not linearizable. */
static uint64_t oracle_first_bad(const struct history *h, enum linear_model model, const char *initial) {
    uint64_t bad = UINT64_MAX;
    for (size_t i = 0; i < h->count; i++) {
        uint64_t until = h->operations[i].return_order;
        if (until < bad && !oracle_is_linearizable(h, model, initial, until)) bad = until;
    }
    return bad;
}

/* Runs a true machine under overlapping clients: each invokes, its operation happens at some moment, it is
 * answered or not. So the history is linearizable. */
struct run {
    struct history history;
    struct random random;
    struct store truth;
    const char *initial; /* as the checker is told it */
    bool any;
    uint64_t keys;
    int64_t tick; /* so many events have the same time */
    enum linear_model model;
    int64_t token;
    double loss;
    bool appending;         /* half of the operations are appends */
    double untold;          /* the probability that an append does not return the length */
    size_t number[CLIENTS]; /* of the operation under way; SIZE_MAX: none */
    bool happened[CLIENTS];
    struct history_operation answer[CLIENTS]; /* result and status */
    char result[CLIENTS][64];
};

static const uint8_t functions[][6] = {
    [LINEAR_CAS_REGISTER] = {HISTORY_GET, HISTORY_GET, HISTORY_PUT, HISTORY_PUT, HISTORY_CAS, HISTORY_CAS},
    [LINEAR_APPEND_KV] = {HISTORY_GET, HISTORY_GET, HISTORY_PUT, HISTORY_APPEND, HISTORY_APPEND, HISTORY_APPEND},
    [LINEAR_KV] = {HISTORY_GET, HISTORY_PUT, HISTORY_DELETE, HISTORY_APPEND, HISTORY_CAS, HISTORY_CAS},
    [LINEAR_COUNTER] = {HISTORY_ADD, HISTORY_ADD, HISTORY_READ, HISTORY_ADD, HISTORY_ADD, HISTORY_READ},
    [LINEAR_LOCK] = {HISTORY_ACQUIRE, HISTORY_RELEASE, HISTORY_ACQUIRE, HISTORY_RELEASE, HISTORY_ACQUIRE,
                     HISTORY_RELEASE},
};

static void run_invoke(struct run *r, uint32_t client) {
    static const char *const values[] = {"a", "b", "ab", "", "c"}, *const deltas[] = {"1", "2", "-1", "5", "1"};
    struct history_operation op = {.process = client, .function = functions[r->model][random_below(&r->random, 6)]};
    if (r->appending && random_chance(&r->random, 0.4)) op.function = HISTORY_APPEND;
    op.value = bytes_text((r->model == LINEAR_COUNTER ? deltas : values)[random_below(&r->random, 5)]);
    if (r->model == LINEAR_LOCK) op.value = bytes_text(values[client % 3]);
    if (op.function == HISTORY_CAS && random_chance(&r->random, 0.8))
        op.expected = bytes_text(values[random_below(&r->random, 4)]);
    if (r->any && op.function == HISTORY_APPEND) op.function = HISTORY_PUT;
    if (r->keys > 1 && random_chance(&r->random, 0.5)) op.key = bytes_text("k");
    op.invoke_ns = (int64_t)r->history.order / r->tick;
    r->number[client] = history_invoke(&r->history, &op);
    r->happened[client] = false;
}

static void run_answer(struct run *r, uint32_t client, qrt_status status, const char *result) {
    if (result) snprintf(r->result[client], sizeof r->result[client], "%s", result);
    r->answer[client].result = result ? bytes_text(r->result[client]) : (struct bytes){0};
    r->answer[client].status = status;
}

static void run_answer_number(struct run *r, uint32_t client, int64_t number) {
    char digits[32];
    snprintf(digits, sizeof digits, "%lld", (long long)number);
    run_answer(r, client, QRT_OK, digits);
}

/* The operation happens: the machine's own words, written apart from plain_step. */
static void run_happen(struct run *r, uint32_t client) {
    const struct history_operation *op = &r->history.operations[r->number[client]];
    struct plain *s = &r->truth.keys[key_of(op)], before = *s;
    r->happened[client] = true;
    run_answer(r, client, QRT_OK, NULL);
    switch (op->function) {
    case HISTORY_GET: run_answer(r, client, s->absent ? QRT_ENOTFOUND : QRT_OK, s->absent ? NULL : s->text); return;
    case HISTORY_READ: run_answer_number(r, client, s->number); return;
    case HISTORY_PUT: plain_set(s, op->value); return;
    case HISTORY_DELETE:
        s->absent = true;
        run_answer(r, client, before.absent ? QRT_ENOTFOUND : QRT_OK, NULL);
        return;
    case HISTORY_APPEND:
        if (s->absent) plain_set(s, bytes_text(""));
        snprintf(s->text + strlen(s->text), sizeof s->text - strlen(s->text), "%.*s", (int)op->value.size,
                 (const char *)op->value.data);
        if (r->appending && random_chance(&r->random, r->untold)) return;
        run_answer_number(r, client, (int64_t)strlen(s->text));
        return;
    case HISTORY_CAS:
        if (plain_is(s, op->expected))
            plain_set(s, op->value);
        else
            run_answer(r, client, QRT_ECAS, s->absent ? "" : s->text);
        return;
    case HISTORY_ADD: run_answer_number(r, client, s->number += number_of(op->value)); return;
    case HISTORY_ACQUIRE:
        if (!s->absent)
            run_answer(r, client, QRT_ECAS, s->text);
        else
            run_answer_number(r, client, r->token += 1 + (int64_t)random_below(&r->random, 2));
        if (s->absent) plain_set(s, op->value);
        return;
    default:
        if (s->absent)
            run_answer(r, client, QRT_ENOTFOUND, NULL);
        else if (!plain_is(s, op->value))
            run_answer(r, client, QRT_ECAS, s->text);
        else
            s->absent = true;
    }
}

static void run_return(struct run *r, uint32_t client) {
    const struct history_operation *a = &r->answer[client];
    bool lost = random_chance(&r->random, r->loss);
    enum history_outcome outcome = r->happened[client] && !lost ? HISTORY_OK : HISTORY_UNKNOWN;
    if (!r->happened[client] && !lost) outcome = HISTORY_FAILED;
    int64_t time = (int64_t)r->history.order / r->tick;
    if (outcome == HISTORY_OK)
        history_return(&r->history, r->number[client], HISTORY_OK, a->status, a->result, time);
    else
        history_return(&r->history, r->number[client], outcome, QRT_EUNKNOWN, (struct bytes){0}, time);
    r->number[client] = SIZE_MAX;
}

static void run_clients(struct run *r) {
    for (uint32_t i = 0; i < CLIENTS; i++) r->number[i] = SIZE_MAX;
    for (int step = 0; step < 60; step++) {
        uint32_t client = (uint32_t)random_below(&r->random, CLIENTS);
        bool idle = r->number[client] == SIZE_MAX;
        if (idle && r->history.count < OPERATIONS)
            run_invoke(r, client);
        else if (!idle && !r->happened[client] && random_chance(&r->random, 0.9))
            run_happen(r, client);
        else if (!idle)
            run_return(r, client);
    }
}

static void run_make(struct run *r, enum linear_model model, int64_t tick, uint64_t seed) {
    *r = (struct run){.random = random_stream(seed, model, RANDOM_BENCH), .model = model, .tick = tick};
    history_init(&r->history);
    const char *first = random_chance(&r->random, 0.7) ? NULL : model == LINEAR_COUNTER ? "2" : "a";
    r->truth.keys[0] = r->truth.keys[1] = plain_of(model, first);
    r->any = (model == LINEAR_CAS_REGISTER || model == LINEAR_KV) && random_chance(&r->random, 0.25);
    r->initial = r->any ? "any" : first;
    r->keys = !r->any && tick == 1 && random_chance(&r->random, 0.25) ? KEYS : 1;
    r->loss = random_chance(&r->random, 0.5) ? 0.15 : 0.5;
    run_clients(r);
}

/* Changes what one answered operation was told, or when it was invoked. It may or may not be wrong then. */
static void run_mutate(struct run *r) {
    static const char *const lies[] = {"a", "b", "ab", "1", "2", "3"};
    struct history *h = &r->history;
    struct history_operation *op = h->operations;
    for (int i = 0; i < 20; i++) {
        op = &h->operations[random_below(&r->random, h->count)];
        if (op->outcome == HISTORY_OK && op->function != HISTORY_PUT) break;
    }
    if (op->outcome != HISTORY_OK) return;
    if (random_chance(&r->random, 0.3)) {
        op->status = op->function == HISTORY_CAS && op->status == QRT_OK ? QRT_ECAS : QRT_OK;
        op->result = op->status == QRT_ECAS ? (struct bytes){0} : op->result;
        if (r->model == LINEAR_LOCK && op->function == HISTORY_ACQUIRE) op->result = bytes_text("9");
        return;
    }
    if (op->function == HISTORY_ADD || op->function == HISTORY_APPEND || op->function == HISTORY_READ)
        op->result = bytes_text(lies[3 + random_below(&r->random, 3)]);
    else if (op->function == HISTORY_GET) {
        op->result = bytes_text(lies[random_below(&r->random, 3)]);
        op->status = QRT_OK;
    } else if (op->function == HISTORY_CAS) {
        op->status = op->status == QRT_OK ? QRT_ECAS : QRT_OK;
        op->result = (struct bytes){0};
    } else if (r->model == LINEAR_LOCK) {
        op->result = op->status == QRT_ECAS ? bytes_text(lies[random_below(&r->random, 3)]) : bytes_text("1");
        if (op->function == HISTORY_RELEASE && op->status != QRT_ECAS) {
            op->status = op->status == QRT_OK ? QRT_ENOTFOUND : QRT_OK;
            op->result = (struct bytes){0};
        }
    } else if (op->function == HISTORY_DELETE) {
        op->status = op->status == QRT_OK ? QRT_ENOTFOUND : QRT_OK;
    }
}

/* What a store calls get and put is read and write for a register. */
static void run_rename(struct run *r) {
    for (size_t i = 0; i < r->history.count; i++) {
        struct history_operation *op = &r->history.operations[i];
        uint8_t *function = &op->function;
        if (*function == HISTORY_GET && op->outcome == HISTORY_OK && !op->result.data)
            op->status = QRT_ENOTFOUND; /* otherwise a read of nil tells nothing */
        if (r->model == LINEAR_CAS_REGISTER && *function == HISTORY_GET) *function = HISTORY_READ;
        if (r->model == LINEAR_CAS_REGISTER && *function == HISTORY_PUT) *function = HISTORY_WRITE;
    }
}

/* The prefix that a result shows is a legal order: every step possible, nothing before what returned before
 * it. */
static void prefix_verify(const struct run *r, const struct linear_result *result, uint64_t seed) {
    struct plain s = plain_of(r->model, r->initial);
    uint64_t latest = 0;
    for (size_t i = 0; i < result->prefix_count; i++) {
        const struct history_operation *op = &r->history.operations[result->prefix[i]];
        if (!plain_step(&s, op, op->return_order == UINT64_MAX))
            fail_msg("seed %llu: illegal prefix", (unsigned long long)seed);
        if (op->return_order < latest) fail_msg("seed %llu: the prefix breaks real time", (unsigned long long)seed);
        if (op->invoke_order > latest) latest = op->invoke_order;
    }
}

/* The checker's result; in one go, or in the smallest steps. The caller frees it. */
static struct linear *run_check(const struct run *r, uint64_t seed) {
    struct linear_options options = {.model = r->model, .any = r->any, .lanes = seed % 3 == 1};
    if (r->initial && !r->any) options.initial = bytes_text(r->initial);
    struct run named = *r;
    history_clone(&named.history, &r->history);
    run_rename(&named);
    struct linear *l = linear_new(&named.history, &options);
    while (!linear_step(l, seed % 5 ? INT64_MAX : 0)) {}
    history_free(&named.history);
    return l;
}

/* Three of four histories get up to three false answers. The others are linearizable. */
static bool run_spoil(struct run *r, uint64_t seed) {
    for (uint64_t i = 0; i < seed % 4; i++) run_mutate(r);
    return seed % 4;
}

/* The checker says what trying all orders says, and names the same first bad event. */
static void test_linear_agrees_with_brute_force(void **state) {
    (void)state;
    for (enum linear_model model = LINEAR_CAS_REGISTER; model <= LINEAR_LOCK; model++) {
        uint64_t violated = 0, cases = oracle_cases(4000);
        for (uint64_t seed = 0; seed < cases; seed++) {
            struct run r;
            run_make(&r, model, 1, seed);
            bool spoiled = run_spoil(&r, seed);
            uint64_t bad = oracle_first_bad(&r.history, model, r.initial);
            struct linear *l = run_check(&r, seed);
            const struct linear_result *result = linear_result(l);
            enum verdict expected = bad == UINT64_MAX ? VERDICT_OK : VERDICT_VIOLATED;
            /* With any initial value, the event is the first bad one under the value that was tried last. */
            if (result->verdict != expected || (result->bad_event != bad && !r.any))
                fail_msg("seed %llu, %s: verdict %d at %lld, by brute force %d at %lld: %s", (unsigned long long)seed,
                         linear_model_name(model), result->verdict, (long long)result->bad_event, expected,
                         (long long)bad, result->explanation);
            if (!spoiled && expected != VERDICT_OK)
                fail_msg("seed %llu: the oracle is wrong", (unsigned long long)seed);
            if (!r.any) prefix_verify(&r, result, seed);
            violated += expected == VERDICT_VIOLATED;
            linear_free(l);
            history_free(&r.history);
        }
        oracle_tally(linear_model_name(model), violated, cases);
    }
}

/* The reduction of prefixes.h: appends among puts, cas and deletes. All, some or no appends return their length. */
static void test_linear_agrees_on_appends(void **state) {
    (void)state;
    uint64_t violated = 0, cases = oracle_cases(12000);
    for (uint64_t seed = 0; seed < cases; seed++) {
        struct run r = {.random = random_stream(seed, 0, RANDOM_BENCH), .model = LINEAR_KV, .tick = 1, .loss = 0.2};
        r.appending = r.truth.keys[0].absent = true;
        r.untold = (double)(seed % 3) / 2;
        history_init(&r.history);
        run_clients(&r);
        run_spoil(&r, seed);
        uint64_t bad = oracle_first_bad(&r.history, r.model, NULL);
        struct linear *l = run_check(&r, seed);
        const struct linear_result *result = linear_result(l);
        if (result->verdict != (bad == UINT64_MAX ? VERDICT_OK : VERDICT_VIOLATED) || result->bad_event != bad)
            fail_msg("seed %llu: verdict %d: %s", (unsigned long long)seed, result->verdict, result->explanation);
        prefix_verify(&r, result, seed);
        violated += bad != UINT64_MAX;
        linear_free(l);
        history_free(&r.history);
    }
    oracle_tally("appends", violated, cases);
}

/* Positions as a file with these times gets them: at one time all invocations come first. */
static void run_reposition(struct run *r) {
    struct history_operation *all = r->history.operations;
    for (size_t i = 0; i < r->history.count; i++) {
        all[i].invoke_order = (uint64_t)all[i].invoke_ns * 2 * OPERATIONS + i;
        if (all[i].return_order != UINT64_MAX)
            all[i].return_order = (uint64_t)all[i].return_ns * 2 * OPERATIONS + OPERATIONS + i;
        for (size_t k = 0; k < i; k++)
            if (all[k].process == all[i].process && all[k].return_ns == all[i].invoke_ns) all[i].flags |= HISTORY_AFTER;
    }
}

/* A coarse clock makes operations overlap, but never those of one client. */
static void test_linear_agrees_where_times_are_equal(void **state) {
    (void)state;
    for (enum linear_model model = LINEAR_CAS_REGISTER; model <= LINEAR_LOCK; model++) {
        uint64_t violated = 0, cases = oracle_cases(1000);
        for (uint64_t seed = 0; seed < cases; seed++) {
            struct run r;
            run_make(&r, model, 4, seed);
            run_spoil(&r, seed);
            run_reposition(&r);
            bool holds = oracle_is_linearizable(&r.history, model, r.initial, UINT64_MAX);
            struct linear *l = run_check(&r, seed);
            if (linear_result(l)->verdict != (holds ? VERDICT_OK : VERDICT_VIOLATED))
                fail_msg("seed %llu, %s: verdict %d: %s", (unsigned long long)seed, linear_model_name(model),
                         linear_result(l)->verdict, linear_result(l)->explanation);
            violated += !holds;
            linear_free(l);
            history_free(&r.history);
        }
        oracle_tally(linear_model_name(model), violated, cases);
    }
}

/* Whether each key has an order that follows the log. */
static bool run_follows_log(const struct run *r) {
    struct linear_options options = {.model = r->model};
    if (r->initial) options.initial = bytes_text(r->initial);
    size_t numbers[OPERATIONS], count;
    struct part *parts = keys_group(&r->history, numbers, &count);
    bool follows = true;
    for (size_t i = 0; i < count && follows; i++) {
        struct budget budget = {.limit = 1 << 24};
        struct partition_task task = {numbers + parts[i].start, parts[i].count, UINT64_MAX};
        struct partition p;
        assert_true(partition_read(&p, &r->history, &task, &options, &budget));
        partition_follow_log(&p);
        partition_prepare(&p, &task);
        follows = partition_search(&p, SIZE_MAX) == PARTITION_OK;
        partition_free(&p);
    }
    free(parts);
    return follows;
}

/* Whatever indices the answers name, they excuse no violation. */
static void test_linear_trusts_no_index_of_a_log(void **state) {
    (void)state;
    for (enum linear_model model = LINEAR_CAS_REGISTER; model <= LINEAR_LOCK; model++) {
        uint64_t followed = 0, cases = oracle_cases(1000);
        for (uint64_t seed = 0; seed < cases; seed++) {
            struct run r;
            run_make(&r, model, 1, seed);
            run_spoil(&r, seed);
            for (size_t i = 0; i < r.history.count; i++)
                r.history.operations[i].log_index = random_below(&r.random, 1 + seed % 7);
            bool follows = !r.any && run_follows_log(&r);
            if (follows && !oracle_is_linearizable(&r.history, model, r.initial, UINT64_MAX))
                fail_msg("seed %llu, %s: no such order exists", (unsigned long long)seed, linear_model_name(model));
            followed += follows;
            history_free(&r.history);
        }
        assert_true(followed > cases / 10);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        slow(cmocka_unit_test(test_linear_agrees_with_brute_force)),
        cmocka_unit_test(test_linear_agrees_on_appends),
        cmocka_unit_test(test_linear_agrees_where_times_are_equal),
        cmocka_unit_test(test_linear_trusts_no_index_of_a_log),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
