/* A bank: clients transfer money between accounts, and read all balances at once. Every read has the same accounts and
 * the same total, and no balance is negative. The first read tells the accounts, and the total unless that is given. */
#include <inttypes.h>

#include "check/workloads/trial.h"

struct bank {
    struct trial *trial;
    struct catalog accounts;
    size_t first; /* the read that told them; NO_OPERATION: no read has yet */
    int64_t total;
};

/* False: the answer has something else than a whole number for each account. */
static bool total_of(const struct edn_form *balances, int64_t *total) {
    struct edn_form account, balance;
    int64_t amount;
    *total = 0;
    for (struct edn_reader r = parts_of(balances); parts_next(&r, &account) && parts_next(&r, &balance);)
        if (!edn_number(&balance, 0, &amount) || __builtin_add_overflow(*total, amount, total)) return false;
    return balances->kind == EDN_MAP;
}

static void accounts_judge(struct bank *b, size_t number, const struct edn_form *balances) {
    struct trial *t = b->trial;
    struct edn_form account, balance;
    size_t count = 0;
    bool same = true;
    for (struct edn_reader r = parts_of(balances); parts_next(&r, &account) && parts_next(&r, &balance); count++) {
        if (number == b->first) catalog_number(&b->accounts, account.text);
        same = same && catalog_find(&b->accounts, account.text) != NO_TEXT;
        if (balance.text.data[0] == '-' && trial_finds(t, "negative-balance", account.text))
            trial_tell(t, number, NO_OPERATION, "%s returned the balance %s for the account %s",
                       operation_phrase(t, number).text, text_phrase(balance.text).text,
                       text_phrase(account.text).text);
    }
    if ((!same || count != b->accounts.ends.count) && trial_finds(t, "wrong-accounts", (struct bytes){0}))
        trial_tell(t, number, b->first, "%s returned %s, but %s had other accounts: %s",
                   operation_phrase(t, number).text, answer_phrase(t, number).text, operation_phrase(t, b->first).text,
                   answer_phrase(t, b->first).text);
}

/* False: the total is wrong. */
static bool total_judge(struct bank *b, size_t number, int64_t total) {
    struct trial *t = b->trial;
    if (total == b->total) return true;
    if (!trial_finds(t, "wrong-total", (struct bytes){0})) return false;
    if (t->options->initial)
        trial_tell(t, number, NO_OPERATION, "%s returned a total of %" PRId64 ", but the bank has %" PRId64,
                   operation_phrase(t, number).text, total, b->total);
    else
        trial_tell(t, number, b->first, "%s returned a total of %" PRId64 ", but %s returned %" PRId64,
                   operation_phrase(t, number).text, total, operation_phrase(t, b->first).text, b->total);
    return false;
}

qrt_status bank_judge(struct trial *t) {
    struct bank b = {.trial = t, .first = NO_OPERATION};
    uint64_t wrong = 0;
    qrt_status status = trial_initial(t, &b.total);
    for (size_t i = 0; i < t->count && status == QRT_OK; i++) {
        size_t number = t->numbers[i];
        const struct history_operation *op = trial_operation(t, number);
        struct edn_form balances = form_of(op->result, op->flags & HISTORY_RESULT);
        int64_t total;
        if (!is_reading(op) || op->outcome != HISTORY_OK) continue;
        t->result->judged++;
        if (!total_of(&balances, &total)) {
            trial_malformed(t, number, "a map from accounts to whole numbers");
            continue;
        }
        if (b.first == NO_OPERATION && !t->options->initial) b.total = total;
        if (b.first == NO_OPERATION) b.first = number;
        accounts_judge(&b, number, &balances);
        wrong += !total_judge(&b, number, total);
    }
    t->decided = t->decided || b.accounts.ends.count;
    t->things += b.accounts.ends.count;
    trial_count(t, "wrong-total-count", wrong);
    catalog_free(&b.accounts);
    return status;
}
