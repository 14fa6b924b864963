/* The zone algorithm against the search: on random histories of a register both give the same verdict, the same first
 * bad event, and the same possible values there. If values are written more than once, the zones need the search. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <stdio.h>
#include <stdlib.h>
#include <cmocka.h>

#include "base/random.h"
#include "check/linear/linear.h"

enum { CLIENTS = 5 };

struct client {
    size_t number; /* of the operation under way; SIZE_MAX: none */
    bool happened, swapped;
    int seen;
};

/* A register whose clients' operations take effect at some moment. Answers may be lost or wrong. */
struct world {
    struct history history;
    struct random random;
    struct client clients[CLIENTS];
    int value, written; /* 0: nil */
    int values;         /* how many there are; 0: every written one is new */
    double loss, lies;
};

static struct bytes value_text(int value, char *text) {
    if (value == 0) return (struct bytes){0};
    snprintf(text, 16, "%d", value);
    return bytes_text(text);
}

static int value_new(struct world *w) {
    w->written++;
    return w->values ? 1 + w->written % w->values : w->written;
}

static int value_of(struct bytes text) {
    char digits[16] = {0};
    if (text.size) memcpy(digits, text.data, text.size);
    return atoi(digits);
}

static void client_invoke(struct world *w, uint32_t client, bool cas) {
    char value[16], expected[16];
    struct history_operation op = {.process = client, .function = HISTORY_READ};
    double kind = random_unit(&w->random);
    if (kind < 0.5) op.function = cas && kind < 0.25 ? HISTORY_CAS : HISTORY_WRITE;
    if (op.function != HISTORY_READ) op.value = value_text(value_new(w), value);
    int held = random_chance(&w->random, 0.8) ? w->value : (int)random_below(&w->random, (uint64_t)w->written + 1);
    if (op.function == HISTORY_CAS) op.expected = value_text(held, expected);
    w->clients[client] = (struct client){.number = history_invoke(&w->history, &op)};
}

static void client_happen(struct world *w, struct client *c) {
    const struct history_operation *op = &w->history.operations[c->number];
    char held[16];
    c->happened = true;
    c->seen = w->value;
    struct bytes found = value_text(w->value, held);
    c->swapped = op->function == HISTORY_CAS && bytes_equal(found, op->expected) && !found.data == !op->expected.data;
    if (op->function == HISTORY_WRITE || c->swapped) w->value = value_of(op->value);
}

static void client_return(struct world *w, struct client *c) {
    const struct history_operation *op = &w->history.operations[c->number];
    char text[16];
    bool lie = random_chance(&w->random, w->lies), refused = op->function == HISTORY_CAS && !c->swapped;
    if (lie) c->seen = (int)random_below(&w->random, (uint64_t)w->written + 1);
    struct bytes result = op->function == HISTORY_READ || refused ? value_text(c->seen, text) : (struct bytes){0};
    if (refused && !result.data) result = bytes_text(""); /* as machines say it */
    if (!c->happened || random_chance(&w->random, w->loss))
        history_return(&w->history, c->number, HISTORY_UNKNOWN, QRT_EUNKNOWN, (struct bytes){0}, 0);
    else
        history_return(&w->history, c->number, HISTORY_OK,
                       refused                                               ? QRT_ECAS
                       : op->function == HISTORY_READ && result.data == NULL ? QRT_ENOTFOUND
                                                                             : QRT_OK,
                       result, 0);
    c->number = SIZE_MAX;
}

static void world_run(struct world *w, uint64_t seed, size_t operations) {
    *w = (struct world){.random = random_stream(seed, 0, RANDOM_BENCH)};
    history_init(&w->history);
    bool cas = random_chance(&w->random, 0.6);
    if (seed % 3 == 2) w->values = 2 + (int)random_below(&w->random, 5);
    uint32_t clients = 2 + (uint32_t)random_below(&w->random, CLIENTS - 1);
    w->loss = random_chance(&w->random, 0.5) ? 0 : 0.2;
    w->lies = random_chance(&w->random, 0.3) ? 0 : 1.0 / (double)operations;
    for (int i = 0; i < CLIENTS; i++) w->clients[i].number = SIZE_MAX;
    for (size_t step = 0; step < 4 * operations; step++) {
        uint32_t client = (uint32_t)random_below(&w->random, clients);
        struct client *c = &w->clients[client];
        if (c->number == SIZE_MAX && w->history.count < operations)
            client_invoke(w, client, cas);
        else if (c->number != SIZE_MAX && !c->happened && random_chance(&w->random, 0.95))
            client_happen(w, c);
        else if (c->number != SIZE_MAX)
            client_return(w, c);
    }
}

static struct linear *check_run(const struct history *h, bool search) {
    struct linear_options options = {.model = LINEAR_CAS_REGISTER, .search = search};
    struct linear *l = linear_new(h, &options);
    while (!linear_step(l, INT64_MAX)) {}
    return l;
}

static int word_order(const void *a, const void *b) {
    return strcmp(*(char *const *)a, *(char *const *)b);
}

/* The values that an explanation names, sorted. */
static size_t values_take(char *explanation, char **values) {
    static const char before[] = "leave the register at ";
    char *at = strstr(explanation, before);
    size_t count = 0;
    if (!at) return 0;
    for (at += strlen(before); at && count < 8; count++) {
        values[count] = at;
        at = strstr(at, " or ");
        if (!at) continue;
        *at = 0;
        at += 4;
    }
    qsort(values, count, sizeof *values, word_order);
    return count;
}

static bool explanations_agree(const struct linear_result *a, const struct linear_result *b) {
    char one[512], other[512], *x[8], *y[8];
    snprintf(one, sizeof one, "%s", a->explanation);
    snprintf(other, sizeof other, "%s", b->explanation);
    if (strstr(one, " or others") && strstr(other, " or others")) return true; /* each shows some of them */
    size_t count = values_take(one, x);
    if (count != values_take(other, y)) return false;
    for (size_t i = 0; i < count; i++)
        if (strcmp(x[i], y[i]) != 0) return false;
    return strncmp(one, other, strcspn(one, ":")) == 0;
}

static bool is_known(const struct history_operation *op, int *held) {
    int result = value_of(op->result);
    if (op->function == HISTORY_READ || op->status == QRT_ECAS) return result == *held;
    int expected = value_of(op->expected);
    if (op->function == HISTORY_CAS && expected != *held) return false;
    *held = value_of(op->value);
    return true;
}

/* The order that is shown is legal: every step is possible, and real-time order is respected. */
static bool order_is_legal(const struct history *h, const struct linear_result *r) {
    uint64_t latest = 0;
    int held = 0;
    for (size_t i = 0; i < r->prefix_count; i++) {
        const struct history_operation *op = &h->operations[r->prefix[i]];
        if (!is_known(op, &held) || op->return_order < latest) return false;
        if (op->invoke_order > latest) latest = op->invoke_order;
    }
    return true;
}

/* QUORATE_ZONES=1000000 compares as many. */
static void test_zones_agree_with_the_search(void **state) {
    (void)state;
    const char *asked = getenv("QUORATE_ZONES");
    uint64_t seeds = asked ? strtoull(asked, NULL, 10) : 10000;
    size_t violated = 0;
    for (uint64_t seed = 0; seed < seeds; seed++) {
        struct world w;
        world_run(&w, seed, 4 + seed % 20);
        struct linear *zones = check_run(&w.history, false), *search = check_run(&w.history, true);
        const struct linear_result *a = linear_result(zones), *b = linear_result(search);
        bool same = a->verdict == b->verdict && a->bad == b->bad && a->bad_event == b->bad_event;
        same = same && (w.values || a->states == 0); /* where all values are new, no search was needed */
        if (!same || !order_is_legal(&w.history, a) || !explanations_agree(a, b)) {
            struct buffer text = {0};
            history_print_edn(&w.history, &text);
            fputs(buffer_text(&text), stdout);
            fail_msg("seed %llu:\n%d at %lld: %s\n%d at %lld: %s", (unsigned long long)seed, a->verdict,
                     (long long)a->bad_event, a->explanation, b->verdict, (long long)b->bad_event, b->explanation);
        }
        violated += a->verdict == VERDICT_VIOLATED;
        linear_free(zones);
        linear_free(search);
        history_free(&w.history);
    }
    printf("%zu of %llu violated\n", violated, (unsigned long long)seeds);
    assert_true(violated > seeds / 10 && violated < seeds / 2);
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_zones_agree_with_the_search)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
