/* How a bank keeps its accounts in the key-value store. Its clients and its checker share this.
 *
 * An account is named "account2of5". So banks of different sizes share no keys, and a history shows by itself which
 * reads cover all accounts. Its value is the balance and a unique word, "95 c3-17", so a read shows which write it
 * has seen. An account that was never written has the opening balance. */
#pragma once

#include <inttypes.h>

#include "base/text.h"
#include "machine/command.h"

enum { OPENING_BALANCE = 100 };

/* number: from 0. */
static inline struct bytes account_key(uint64_t number, uint32_t accounts, char room[48]) {
    return bytes_of(room, text_format(room, 48, "account%" PRIu64 "of%" PRIu32, number + 1, accounts));
}

/* NULL: the account was never written. */
static inline int64_t account_balance(struct bytes value) {
    const uint8_t *space = value.size ? memchr(value.data, ' ', value.size) : NULL;
    int64_t balance = 0;
    if (!value.data) return OPENING_BALANCE;
    bool number = command_number(space ? bytes_of(value.data, (size_t)(space - value.data)) : value, &balance);
    return number && balance > INT32_MIN && balance < INT32_MAX ? balance : 0;
}
