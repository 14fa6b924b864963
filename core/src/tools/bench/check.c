/* Benchmarks of the checkers, on a transaction history of a strictly serializable store. The baseline is parsing the
 * same text. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/random.h"
#include "check/transactions/transactions.h"
#include "tools/bench/case.h"

enum { CLIENTS = 8, KEYS = 8, ACTIONS = 5, WRITES = 32 /* per key; then a new key replaces it */ };

struct simulated { /* a client */
    size_t count;  /* actions of its transaction; 0: no transaction is in progress */
    struct {
        uint32_t key, value; /* value 0: a read */
    } actions[ACTIONS];
};

struct store {
    bool registers;
    struct random random;
    struct simulated clients[CLIENTS];
    uint32_t keys[KEYS], writes[KEYS], next; /* in use; how often each was written; the next new key */
    struct buffer *values;                   /* of all keys: the elements of a list, or a register's value */
    struct buffer *out;
};

static void transaction_draw(struct store *s, struct simulated *c) {
    c->count = 1 + random_below(&s->random, ACTIONS);
    for (size_t i = 0; i < c->count; i++) {
        size_t k = random_below(&s->random, KEYS);
        bool writes = random_chance(&s->random, 0.5);
        if (writes && s->writes[k] == WRITES) {
            s->keys[k] = s->next++;
            s->writes[k] = 0;
        }
        c->actions[i].key = s->keys[k];
        c->actions[i].value = writes ? ++s->writes[k] : 0;
    }
}

/* A transaction takes effect at its end. */
static void event_write(struct store *s, size_t client, bool ends) {
    struct simulated *c = &s->clients[client];
    buffer_printf(s->out, "{:process %zu, :type %s, :f :txn, :value [", client, ends ? ":ok" : ":invoke");
    for (size_t i = 0; i < c->count; i++) {
        struct buffer *value = &s->values[c->actions[i].key];
        uint32_t key = c->actions[i].key, written = c->actions[i].value;
        if (written) {
            buffer_printf(s->out, "[%s %" PRIu32 " %" PRIu32 "]", s->registers ? ":w" : ":append", key, written);
            if (ends && s->registers) buffer_clear(value);
            if (ends) buffer_printf(value, "%s%" PRIu32, value->size ? " " : "", written);
        } else if (!ends || !value->size) {
            buffer_printf(s->out, "[:r %" PRIu32 " nil]", key);
        } else {
            buffer_printf(s->out, s->registers ? "[:r %" PRIu32 " %s]" : "[:r %" PRIu32 " [%s]]", key,
                          buffer_text(value));
        }
    }
    buffer_printf(s->out, "]}\n");
    if (ends) c->count = 0;
}

static void history_write(uint32_t transactions, bool registers, struct buffer *out) {
    uint32_t keys = KEYS + transactions * ACTIONS / WRITES;
    struct store s = {.registers = registers, .random = random_stream(3, 0, RANDOM_BENCH), .next = KEYS, .out = out};
    s.values = mem_zero(keys, sizeof *s.values);
    for (uint32_t i = 0; i < KEYS; i++) s.keys[i] = i;
    for (uint32_t begun = 0; begun < transactions;) {
        size_t client = random_below(&s.random, CLIENTS);
        bool ends = s.clients[client].count;
        if (!ends) transaction_draw(&s, &s.clients[client]);
        event_write(&s, client, ends);
        begun += !ends;
    }
    for (uint32_t i = 0; i < keys; i++) buffer_free(&s.values[i]);
    free(s.values);
}

static qrt_status run_transactions(const struct bench_case *k, struct sample *s, struct error *e) {
    struct transactions_options options = {.registers = strstr(k->name, "register"), .isolation = STRICT_SERIALIZABLE};
    struct transactions_result result;
    struct history h;
    struct buffer text = {0};
    history_write(k->size, options.registers, &text);
    history_init(&h);
    int64_t begin = stopwatch_ns();
    qrt_status status = history_parse(&h, bytes_of(text.data, text.size), e);
    s->baseline = per_second(k->size, stopwatch_ns() - begin);
    buffer_free(&text);
    begin = stopwatch_ns();
    if (!status) status = transactions_check(&h, &options, &result, e);
    s->value = per_second(k->size, stopwatch_ns() - begin);
    s->extra = k->size / s->value;
    history_free(&h);
    if (status) return status;
    CHECK(result.verdict == VERDICT_OK);
    transactions_free(&result);
    return QRT_OK;
}

/* clang-format off */
const struct bench_case bench_check_cases[] = {
    {"check", "check/list-append", "transactions/s", 100000, 0, 0, false, 0, run_transactions, "s for 100,000 transactions; compared with reading them"},
    {"check", "check/rw-register", "transactions/s", 100000, 0, 0, false, 0, run_transactions, "s for 100,000 transactions; compared with reading them"},
    {0},
};
/* clang-format on */
