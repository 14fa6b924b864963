/* The check of scans, prefix deletions and bound keys, against an oracle that tries every order on a plain array. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "check/histories/judge.h"
#include "record/history/scans.h"
#include "support/campaigns.h"

enum { KEYS = 5, LOCKS = 2, CALLS = 12, TEXT = 256 };
enum kind { GET, PUT, DELETE, APPEND, CAS, SCAN, CLEAR, BIND, MOVE, KINDS, END };
static const char *const keys[KEYS] = {"a", "a\xff", "a\xff/", "b", "c"}; /* in order; also prefixes and bounds */
static const char *const values[] = {"x", "y", "", "z", "xy"};

struct store {
    char value[KEYS][32];
    bool there[KEYS], ended[LOCKS + 1];
    int lock[KEYS];
};

struct reply {
    qrt_status status;
    size_t size;
    char data[TEXT];
};

struct asked {
    enum kind kind;
    int key, other, lock, limit;
    const char *value, *expected;
    struct reply reply;
    int invoked, returned; /* ticks; 0: not yet */
    bool executed;
    size_t number;
};

static void set(struct store *s, int key, const char *value, int lock) {
    s->there[key] = value;
    s->lock[key] = lock;
    strcpy(s->value[key], value ? value : "");
}

static struct reply says(qrt_status status, const char *text) {
    struct reply r = {status, strlen(text), ""};
    strcpy(r.data, text);
    return r;
}

static struct reply counts(size_t number) {
    char text[24];
    snprintf(text, sizeof text, "%zu", number);
    return says(QRT_OK, text);
}

static struct reply scan(const struct store *s, const struct asked *a) {
    struct reply r = {0};
    struct writer w = writer_of((uint8_t *)r.data, TEXT);
    for (int k = a->key, left = a->limit; k < (a->other ? a->other : KEYS) && left; k++) {
        if (!s->there[k]) continue;
        write_bytes(&w, bytes_text(keys[k]));
        write_bytes(&w, bytes_text(s->value[k]));
        r.size += 8 + strlen(keys[k]) + strlen(s->value[k]);
        left--;
    }
    return r;
}

/* The definition of each operation. */
static struct reply execute(struct store *s, const struct asked *a) {
    int key = a->key;
    bool there = s->there[key], equal = there && !strcmp(s->value[key], a->expected);
    size_t deleted = 0;
    switch (a->kind) {
    case GET: return says(there ? QRT_OK : QRT_ENOTFOUND, s->value[key]);
    case PUT: set(s, key, a->value, s->lock[key]); break;
    case DELETE: set(s, key, NULL, 0); return says(there ? QRT_OK : QRT_ENOTFOUND, "");
    case APPEND: s->there[key] = true; return counts(strlen(strcat(s->value[key], a->value)));
    case CAS:
        if (!equal) return says(QRT_ECAS, s->value[key]);
        set(s, key, a->value, s->lock[key]);
        break;
    case SCAN: return scan(s, a);
    case CLEAR:
        for (int k = 0; k < KEYS; k++) {
            if (strncmp(keys[k], keys[key], strlen(keys[key]))) continue;
            deleted += s->there[k];
            set(s, k, NULL, 0);
        }
        return counts(deleted);
    case BIND:
        if (s->ended[a->lock]) return says(QRT_EFENCED, "");
        set(s, key, a->value, a->lock);
        break;
    case MOVE:
        if (!equal) return says(QRT_ECONFLICT, "");
        set(s, key, NULL, 0);
        set(s, a->other, a->value, s->lock[a->other]);
        break;
    case END:
        s->ended[a->lock] = true;
        for (int k = 0; k < KEYS; k++)
            if (s->lock[k] == a->lock) set(s, k, NULL, 0);
        break;
    case KINDS: break;
    }
    return says(QRT_OK, "");
}

static bool has_failed(const struct asked *a) {
    return a->returned && (a->reply.status == QRT_EFENCED || a->reply.status == QRT_ECONFLICT);
}

/* Whether the calls that returned up to that tick, and any of the others, have a legal order. */
static bool has_order(const struct asked *all, unsigned taken, const struct store *s, int until) {
    int end = INT32_MAX;
    for (int i = 0; i < CALLS; i++) {
        if (has_failed(&all[i]) || !all[i].invoked) taken |= 1u << i;
        if (!(taken >> i & 1) && all[i].returned && all[i].returned < end) end = all[i].returned;
    }
    if (end > until) return true;
    for (int i = 0; i < CALLS; i++) {
        if (taken >> i & 1 || all[i].invoked > end) continue;
        struct store next = *s;
        struct reply r = execute(&next, &all[i]);
        const struct reply *told = &all[i].reply;
        bool same = r.status == told->status && r.size == told->size && !memcmp(r.data, told->data, r.size);
        if ((same || !all[i].returned) && has_order(all, taken | 1u << i, &next, until)) return true;
    }
    return false;
}

static void record_invocation(struct history *h, struct asked *a) {
    static const uint8_t functions[] = {HISTORY_GET,           HISTORY_PUT,       HISTORY_DELETE,
                                        HISTORY_APPEND,        HISTORY_CAS,       HISTORY_SCAN,
                                        HISTORY_DELETE_PREFIX, HISTORY_PUT_BOUND, HISTORY_TRANSACTION};
    struct buffer text = {0};
    if (a->kind == END) { /* one lock expires, and the other is released */
        if (a->lock == 1) known_lock_find(&h->known, 1)->until_ns = a->invoked;
        if (a->lock == 2) known_lock_release(&h->known, 2, h->order);
        return;
    }
    struct history_operation op = {(uint32_t)h->count, functions[a->kind], .invoke_ns = a->invoked};
    if (a->kind != MOVE) op.key = bytes_text(keys[a->key]);
    if (a->kind != GET && a->kind != DELETE && a->kind != CLEAR) op.value = bytes_text(a->value);
    if (a->kind == CAS) op.expected = bytes_text(a->expected);
    if (a->kind == BIND) op.expected = bytes_of(&"012"[a->lock], 1);
    if (a->kind == SCAN)
        scan_print_request(&text, bytes_text(a->other ? keys[a->other] : ""),
                           bytes_of(&"012345"[a->limit], a->limit < KEYS));
    if (a->kind == MOVE) {
        history_print_action(&text, "r", bytes_text(keys[a->key]), bytes_text(a->expected));
        history_print_action(&text, "d", bytes_text(keys[a->key]), (struct bytes){0});
        history_print_action(&text, "w", bytes_text(keys[a->other]), bytes_text(a->value));
        buffer_append(&text, "]", 1);
    }
    if (text.size) op.value = bytes_of(text.data, text.size);
    if (text.size) op.flags = HISTORY_VALUE | HISTORY_RESULT;
    a->number = history_invoke(h, &op);
    buffer_free(&text);
}

static void record_return(struct history *h, const struct asked *a) {
    struct buffer text = {0};
    struct bytes result = {(const uint8_t *)a->reply.data, (uint32_t)a->reply.size};
    if (a->kind == END) return known_lock_end(&h->known, (uint64_t)a->lock, h->order);
    if (a->kind == SCAN) scan_print_result(&text, h, result, false);
    if (a->kind == SCAN) result = bytes_of(text.data, text.size);
    if (a->kind == MOVE) result = h->operations[a->number].value;
    if (!result.size && a->reply.status != (a->kind == GET ? QRT_OK : QRT_ECAS)) result = (struct bytes){0};
    history_return(h, a->number, has_failed(a) ? HISTORY_FAILED : HISTORY_OK, a->reply.status, result, a->returned);
    buffer_free(&text);
}

static int below(struct random *r, int bound) {
    return (int)random_below(r, (uint64_t)bound);
}

static void draw_calls(struct random *r, struct asked *all) {
    int used = 2 + below(r, KEYS - 1), different = 1 + below(r, 5);
    for (struct asked *a = all; a < all + CALLS; a++) {
        *a = (struct asked){below(r, 5) ? (enum kind)below(r, KINDS) : BIND};
        a->key = below(r, used);
        a->other = below(r, used);
        a->lock = 1 + below(r, LOCKS);
        a->limit = below(r, KEYS + 1);
        a->value = values[below(r, different)];
        a->expected = values[below(r, different)];
    }
    for (int lock = 1; lock <= LOCKS; lock++)
        all[2 + below(r, CALLS - 3)] = (struct asked){END, .lock = lock, .expected = ""};
    all[CALLS - 1] = (struct asked){SCAN, .key = !below(r, 3), .limit = KEYS, .value = "", .expected = ""};
}

/* A faulty store loses an effect or a part of one, changes a value or a binding, or ends a lock early. */
static void mutate(struct random *r, struct store *s, const struct store *before) {
    int key = below(r, KEYS);
    switch (below(r, 5)) {
    case 0: *s = *before; break;
    case 1: set(s, key, before->there[key] ? before->value[key] : NULL, before->lock[key]); break;
    case 2: set(s, key, s->there[key] ? NULL : "x", 0); break;
    case 3: s->lock[key] = s->there[key] ? below(r, LOCKS + 1) : 0; break;
    default: execute(s, &(struct asked){END, .lock = 1 + key % LOCKS, .expected = ""});
    }
}

/* Some calls never return, and some of these never take effect. Log indices are random: no verdict may rest on them. */
static void run(struct random *r, struct asked *all, bool faulty, struct history *h) {
    struct store s = {0};
    int begun = 0, pace = 6 + below(r, 20), lost[] = {below(r, CALLS), below(r, 2 * CALLS), below(r, 2 * CALLS)};
    h->spanning = true;
    for (uint64_t lock = 1; lock <= LOCKS; lock++) known_lock_hold(&h->known, lock, lock, INT64_MAX, 0);
    for (int tick = 1; tick < CALLS * pace + 60; tick++) {
        int i = tick % pace == 1 && begun < CALLS ? begun++ : below(r, begun);
        struct asked *a = &all[i];
        bool silent = i == lost[0] || i == lost[1] || i == lost[2];
        if (!a->invoked) {
            a->invoked = tick;
            record_invocation(h, a);
        } else if (!a->executed && (!silent || !below(r, 8))) {
            struct store before = s;
            a->reply = execute(&s, a);
            a->executed = true;
            if (faulty && !below(r, 3)) mutate(r, &s, &before);
        } else if (!a->returned && !silent) {
            a->returned = tick;
            record_return(h, a);
        }
    }
    for (size_t i = 0; i < h->count; i++) h->operations[i].log_index = random_below(r, 5);
}

static enum verdict check(const struct history *h, size_t *bad) {
    struct judgement j = {0};
    assert_int_equal(history_judge(h, &(struct model_choice){"kv", .of_cluster = true}, &j, 0, &(struct error){0}),
                     QRT_OK);
    enum verdict verdict = j.result.verdict;
    if (bad) *bad = j.result.bad;
    judgement_free(&j);
    return verdict;
}

static enum verdict check_exported(const struct history *h, void (*print)(const struct history *, struct buffer *)) {
    struct buffer text = {0};
    struct history read = {0};
    struct error e = {0};
    print(h, &text);
    if (history_parse(&read, bytes_of(text.data, text.size), &e)) fail_msg("%s\n%s", e.text, buffer_text(&text));
    enum verdict verdict = check(&read, NULL);
    history_free(&read);
    buffer_free(&text);
    return verdict;
}

/* Half of the stores are faulty. JSON keeps the verdict; EDN lacks the locks, so it may make it unknown. */
static void test_prefix_search_agrees_with_trying_every_order(void **state) {
    (void)state;
    unsigned seeds = SIZED(2000, 200000), violated = 0;
    for (unsigned seed = 1; seed <= seeds; seed++) {
        struct random r = random_stream(seed, 0, RANDOM_WORKLOAD);
        struct asked all[CALLS];
        struct history h = {0};
        size_t bad;
        draw_calls(&r, all);
        run(&r, all, seed % 2, &h);
        bool legal = has_order(all, 0, &(struct store){0}, INT32_MAX - 1);
        enum verdict expected = legal ? VERDICT_OK : VERDICT_VIOLATED;
        assert_true(legal || seed % 2);
        if (check(&h, &bad) != expected) fail_msg("seed %u: the oracle says %s", seed, legal ? "ok" : "violated");
        if (!legal) assert_false(has_order(all, 0, &(struct store){0}, (int)h.operations[bad].return_ns));
        if (seed % 15 == 0) {
            enum verdict of_edn = check_exported(&h, history_print_edn);
            assert_true(of_edn == expected || of_edn == VERDICT_UNKNOWN);
            assert_int_equal(check_exported(&h, history_print_json), expected);
        }
        violated += !legal;
        history_free(&h);
    }
    print_message("%u histories, %u violated\n", seeds, violated);
    assert_in_range(violated, seeds / 8, seeds / 2);
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_prefix_search_agrees_with_trying_every_order)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
