/* Prints and reads the actions of transactions. Also converts single operations to transactions, so that one check
 * judges a history that has both. */
#include "base/hex.h"
#include "base/unicode.h"
#include "history/edn.h"
#include "history/text.h"

static void print_text(struct buffer *out, struct bytes text) {
    char room[64];
    struct bytes kept = history_kept(text, room);
    if (!kept.data) {
        buffer_append(out, "nil", 3);
    } else if (unicode_is_utf8(kept)) {
        unicode_quote(out, kept);
    } else {
        buffer_printf(out, "#quorate/hex \"");
        text_print_hex(out, kept);
        buffer_append(out, "\"", 1);
    }
}

void history_print_action(struct buffer *out, const char *function, struct bytes key, struct bytes value) {
    buffer_printf(out, "%s[:%s ", out->size ? " " : "[", function);
    print_text(out, key);
    buffer_append(out, " ", 1);
    print_text(out, value);
    buffer_append(out, "]", 1);
}

void history_print_list(struct buffer *out, struct bytes key, struct bytes elements) {
    buffer_printf(out, "%s[:r ", out->size ? " " : "[");
    print_text(out, key);
    buffer_append(out, " [", 2);
    for (uint32_t begin = 0, end = 0; begin < elements.size; begin = ++end) {
        while (end < elements.size && elements.data[end] != ' ') end++;
        if (begin) buffer_append(out, " ", 1);
        print_text(out, bytes_of(elements.data + begin, end - begin));
    }
    buffer_append(out, "]]", 2);
}

struct edn_reader history_actions(struct bytes transaction) {
    bool list = transaction.size > 1 && transaction.data[0] == '[';
    return edn_reader_of(list ? bytes_of(transaction.data + 1, transaction.size - 2) : bytes_text(""), false);
}

bool history_action_next(struct edn_reader *actions, struct edn_form *three) {
    struct edn_form action;
    if (edn_next(actions, &action, NULL) || action.kind != EDN_SEQUENCE) return false;
    struct edn_reader inside = edn_inside(actions, &action);
    for (int i = 0; i < 3; i++)
        if (edn_next(&inside, &three[i], NULL) || three[i].kind == EDN_END) return false;
    return true;
}

/* Which version a read has seen is known once it is answered. */
static bool print_actions(const struct history_operation *op, struct buffer *out) {
    bool answered = op->outcome == HISTORY_OK, other = answered && op->status == QRT_ECAS;
    struct bytes found = answered ? op->result : (struct bytes){0};
    buffer_clear(out);
    switch (op->function) {
    case HISTORY_GET: history_print_action(out, "r", op->key, found); break;
    case HISTORY_PUT: history_print_action(out, "w", op->key, op->value); break;
    case HISTORY_CAS:
        history_print_action(out, "r", op->key, other ? found : op->expected);
        if (!other) history_print_action(out, "w", op->key, op->value);
        break;
    default: return false;
    }
    buffer_append(out, "]", 1);
    return true;
}

/* Quotes within a string are escaped, so this pattern cannot match inside a string. */
static bool deletes(struct bytes transaction) {
    return transaction.size && memmem(transaction.data, transaction.size, "[:d \"", 5);
}

qrt_status history_as_transactions(const struct history *h, struct history *to, struct error *e) {
    struct buffer text = {0};
    history_clone(to, h);
    for (size_t i = 0; i < to->count; i++) {
        struct history_operation *op = &to->operations[i];
        bool whole = op->function == HISTORY_TRANSACTION,
             known = whole ? !deletes(op->value) : print_actions(op, &text);
        if (!known && op->outcome != HISTORY_FAILED) {
            buffer_free(&text);
            return error_set(e, QRT_EUNSUPPORTED,
                             "a client used %s; in histories with transactions, only get, put and cas can be judged",
                             history_function_name(whole ? HISTORY_DELETE : op->function));
        }
        if (whole) continue;
        if (op->flags & HISTORY_STALE) op->outcome = HISTORY_FAILED; /* it promises nothing about order */
        op->function = HISTORY_TRANSACTION;
        op->value = op->result = history_copy(to, text.size ? bytes_of(text.data, text.size) : bytes_text("[]"));
    }
    buffer_free(&text);
    return QRT_OK;
}
