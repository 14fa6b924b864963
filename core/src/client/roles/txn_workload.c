/* See txn_workload.h. `seen` has the accounts of the next transfer, with their values.
 *
 * An account is named "account2of5". So banks of different sizes share no keys, and a history shows by itself which
 * reads cover all accounts. Its value is the balance and a unique word, "95 c3-17", so a read shows which write it
 * has seen. An account that was never written has the opening balance. A list is its elements, each followed by a
 * space. */
#include "client/roles/txn_workload.h"

#include <inttypes.h>

#include "client/roles/role.h"
#include "history/edn.h"
#include "protocol/message.h"
#include "shard/txn_commands.h"

enum {
    OPENING_BALANCE = 100,
    AMOUNT_MAX = 20,
    LIST_STEPS_MAX = 4,
    LIST_TRANSACTIONS = 100, /* for each list; then clients use new lists, because every read returns a whole list */
};
#define AUDIT_SHARE 0.25

struct bytes txn_workload_key(const struct workload *w, uint64_t number, char room[48]) {
    if (w->transactions == WORKLOAD_BANK)
        return bytes_of(room, text_format(room, 48, "account%" PRIu64 "of%" PRIu32, number + 1, w->keys));
    return bytes_of(room, text_format(room, 48, "%s%" PRIu64, w->transactions ? "list" : "k", number));
}

/* NULL: the account was never written. */
static int64_t balance_of(struct bytes value) {
    const uint8_t *space = value.size ? memchr(value.data, ' ', value.size) : NULL;
    int64_t balance = 0;
    if (!value.data) return OPENING_BALANCE;
    bool number = command_number(space ? bytes_of(value.data, (size_t)(space - value.data)) : value, &balance);
    return number && balance > INT32_MIN && balance < INT32_MAX ? balance : 0;
}

/* ---- drawing ---- */

static void add_step(struct buffer *request, uint8_t kind, struct bytes key, struct bytes value) {
    transaction_step_write(&(struct transaction_step){kind, key, value}, request);
}

static void add_read(struct role_state *t, uint64_t number, struct buffer *request) {
    char room[48];
    add_step(request, STEP_READ, txn_workload_key(&t->job.workload, number, room), bytes_text(""));
}

static void draw_reads(struct role_state *t, struct buffer *request) {
    uint32_t accounts = t->job.workload.keys;
    if (random_chance(&t->draws, AUDIT_SHARE)) {
        for (uint32_t i = 0; i < accounts; i++) add_read(t, i, request);
        return;
    }
    uint64_t one = workload_key(&t->job.workload, &t->draws), other = workload_key(&t->job.workload, &t->draws);
    add_read(t, one, request);
    add_read(t, other == one ? (one + 1) % accounts : other, request);
}

static void draw_transfer(struct role_state *t, struct buffer *request) {
    int64_t amount = random_between(&t->draws, 1, AMOUNT_MAX);
    struct tree_cursor c;
    struct bytes key, found;
    char room[64];
    if (random_chance(&t->draws, 0.5)) amount = -amount;
    for (tree_seek(&t->seen, (struct bytes){0}, &c); tree_next(&c, &key, &found); amount = -amount) {
        struct reader r = reader_of(found);
        struct bytes value = transaction_found_next(&r);
        size_t size = text_format(room, sizeof room, "%" PRId64 " c%u-%" PRIu64, balance_of(value) + amount, t->client,
                                  ++t->written);
        add_step(request, value.data ? STEP_IS : STEP_ABSENT, key, value);
        add_step(request, STEP_PUT, key, bytes_of(room, size));
    }
    tree_free(&t->seen);
}

static void draw_lists(struct role_state *t, struct buffer *request) {
    const struct workload *w = &t->job.workload;
    uint64_t first = t->begun * w->clients / ((uint64_t)LIST_TRANSACTIONS * w->keys) * w->keys;
    char key[48], element[48];
    for (int64_t steps = random_between(&t->draws, 1, LIST_STEPS_MAX); steps > 0; steps--) {
        uint64_t number = first + workload_key(w, &t->draws);
        if (random_chance(&t->draws, 0.5)) {
            add_read(t, number, request);
            continue;
        }
        size_t size = text_format(element, sizeof element, "c%u-%" PRIu64 " ", t->client, ++t->written);
        add_step(request, STEP_APPEND, txn_workload_key(w, number, key), bytes_of(element, size));
    }
}

static uint8_t next(struct role_state *t, struct workload_draw *draw, struct buffer *request) {
    (void)draw;
    buffer_clear(request);
    txn_command_write(&(struct txn_command){.kind = TRANSACTION_ALONE}, request);
    if (t->job.workload.transactions == WORKLOAD_LISTS)
        draw_lists(t, request);
    else if (t->seen.count)
        draw_transfer(t, request);
    else
        draw_reads(t, request);
    return CLIENT_WRITE;
}

static void ended(struct role_state *t, const struct role_result *r) {
    struct tree *seen = &t->seen;
    struct txn_command o = {0};
    struct transaction_step s;
    if (r->outcome != HISTORY_OK || t->job.workload.transactions != WORKLOAD_BANK || !txn_command_read(r->request, &o))
        return;
    struct reader steps = reader_of(o.steps), found = reader_of(r->data);
    while (transaction_step_next(&steps, &s) && s.kind == STEP_READ) {
        const uint8_t *begin = found.at;
        transaction_found_next(&found);
        tree_put(seen, s.key, bytes_of(begin, (size_t)(found.at - begin)));
    }
    if (seen->count != 2) tree_free(seen);
}

const struct role role_txn_workload = {.begin = role_load_begin, .next = next, .ended = ended, .checks_answers = true};

/* ---- judging ---- */

/* The total that a transaction has read, if it has read the accounts of a bank from the first to the last, and nothing else. */
static bool audit_total(struct bytes transaction, uint32_t *accounts, int64_t *total) {
    struct workload bank = {.transactions = WORKLOAD_BANK};
    struct edn_reader r = history_actions(transaction);
    struct edn_form action[3];
    char room[48];
    while (history_action_next(&r, action)) bank.keys++;
    *accounts = bank.keys;
    *total = 0;
    r = history_actions(transaction);
    for (uint32_t i = 0; history_action_next(&r, action); i++) {
        bool text = action[1].kind == EDN_STRING && (action[2].kind == EDN_STRING || action[2].kind == EDN_NIL);
        if (!text || !edn_is(&action[0], ":r")) return false;
        struct bytes key = action[1].text, value = action[2].text; /* in quotes */
        if (!bytes_equal(bytes_of(key.data + 1, key.size - 2), txn_workload_key(&bank, i, room))) return false;
        *total += balance_of(action[2].kind == EDN_NIL ? (struct bytes){0} : bytes_of(value.data + 1, value.size - 2));
    }
    return bank.keys > 1;
}

struct audits txn_workload_audits(const struct history *h) {
    struct audits a = {.wrong = SIZE_MAX};
    for (size_t i = 0; i < h->count; i++) {
        const struct history_operation *op = &h->operations[i];
        uint32_t accounts;
        int64_t total;
        if (op->function != HISTORY_TRANSACTION || op->outcome != HISTORY_OK) continue;
        if (!audit_total(op->result, &accounts, &total)) continue;
        int64_t expected = (int64_t)accounts * OPENING_BALANCE;
        a.count++;
        if (total != expected && a.wrong == SIZE_MAX) a = (struct audits){a.count, i, total, expected};
    }
    return a;
}
