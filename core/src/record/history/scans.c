/* See scans.h. */
#include "record/history/scans.h"

#include <inttypes.h>

#include "base/hash.h"
#include "record/history/text.h"

#define SCAN_BEGINS "{:end "
#define SCAN_SMALL 1024            /* bytes of an answer that is always kept whole */
#define SCANS_WHOLE_MAX (4u << 20) /* bytes of a history's text, up to which all answers are */

void scan_print_request(struct buffer *out, struct bytes end, struct bytes limit) {
    int64_t number;
    buffer_printf(out, SCAN_BEGINS);
    history_print_text(out, end.size ? end : (struct bytes){0});
    if (limit.size && edn_number(&(struct edn_form){EDN_ATOM, limit}, 0, &number))
        buffer_printf(out, " :limit %" PRId64 "}", number);
    else
        buffer_printf(out, " :limit nil}");
}

uint64_t scan_key_hash(struct bytes key) {
    return hash_bytes(key.data, key.size, 0);
}

uint64_t scan_pair_hash(uint64_t key_hash, uint64_t value_hash, uint64_t length) {
    return hash_fold(hash_fold(key_hash, value_hash), length) >> 1;
}

static struct bytes pair_part(struct reader *r) {
    struct bytes text = read_bytes(r);
    return text.size ? text : bytes_text("");
}

/* False: the keys are not in order, which only the pairs can show. */
static bool scan_print_digest(struct buffer *out, struct bytes pairs) {
    uint64_t count = 0, hash = 0;
    struct bytes last = {0};
    for (struct reader r = reader_of(pairs); reader_left(&r) && !r.failed; count++) {
        struct bytes key = pair_part(&r);
        struct rolling value = history_rolling(pair_part(&r));
        if (count && bytes_compare(key, last) <= 0) return false;
        hash ^= scan_pair_hash(scan_key_hash(key), value.hash, value.length);
        last = key;
    }
    buffer_printf(out, ":digest %" PRIu64 " ", count);
    history_print_text(out, last);
    buffer_printf(out, " %" PRIu64, hash);
    return true;
}

static void scan_print_pairs(struct buffer *out, struct bytes pairs) {
    for (struct reader r = reader_of(pairs); reader_left(&r) && !r.failed;) {
        buffer_append(out, "[", 1);
        history_print_text(out, pair_part(&r));
        buffer_append(out, " ", 1);
        history_print_text(out, pair_part(&r));
        buffer_append(out, "] ", reader_left(&r) ? 2 : 1);
    }
}

void scan_print_result(struct buffer *out, const struct history *h, struct bytes pairs, bool cut) {
    bool large = pairs.size > SCAN_SMALL && h->text_size + pairs.size > SCANS_WHOLE_MAX;
    buffer_append(out, "[", 1);
    if (!large || !scan_print_digest(out, pairs)) scan_print_pairs(out, pairs);
    buffer_printf(out, cut ? " :more]" : "]");
}

bool scan_is_recorded(const struct history_operation *op) {
    return op->function == HISTORY_SCAN && op->value.size > strlen(SCAN_BEGINS) &&
           !memcmp(op->value.data, SCAN_BEGINS, strlen(SCAN_BEGINS));
}

static struct edn_form scan_form(struct scan_reader *s, struct edn_reader *r) {
    struct edn_form form;
    if (edn_next(r, &form, NULL) == QRT_OK) return form;
    s->malformed = true;
    return (struct edn_form){EDN_END};
}

static struct bytes scan_text(struct scan_reader *s, struct edn_reader *r, struct buffer *room) {
    struct edn_form form = scan_form(s, r);
    struct bytes text = {0};
    buffer_clear(room);
    if (form.kind == EDN_NIL) return text;
    if ((form.kind != EDN_STRING && form.kind != EDN_HEX) || edn_decode(r, &form, room, &text, NULL))
        s->malformed = true;
    return text;
}

static int64_t scan_number(struct scan_reader *s, struct edn_reader *r) {
    struct edn_form form = scan_form(s, r);
    int64_t number = INT64_MAX;
    if (form.kind != EDN_NIL && !edn_number(&form, 0, &number)) s->malformed = true;
    return number;
}

void scan_reader_open(struct scan_reader *s, const struct history_operation *answered) {
    struct bytes asked = answered->value, told = answered->result;
    *s = (struct scan_reader){.pairs = history_actions(told)};
    s->malformed = !scan_is_recorded(answered) || told.size < 2 || told.data[0] != '[';
    if (s->malformed) return;
    struct edn_reader r = edn_reader_of(bytes_of(asked.data + 1, asked.size - 2), false);
    scan_form(s, &r);
    s->end = scan_text(s, &r, &s->texts[0]);
    struct edn_form name = scan_form(s, &r);
    s->limit = scan_number(s, &r);
    if (!edn_is(&name, ":limit") || scan_form(s, &r).kind != EDN_END) s->malformed = true;
}

bool scan_reader_next(struct scan_reader *s) {
    struct edn_form form = scan_form(s, &s->pairs);
    if (form.kind == EDN_SEQUENCE) {
        struct edn_reader pair = edn_inside(&s->pairs, &form);
        s->key = scan_text(s, &pair, &s->texts[1]);
        s->value = scan_text(s, &pair, &s->texts[2]);
        s->count++;
        s->malformed |= !s->key.data || !s->value.data;
        return !s->malformed;
    }
    s->digest = !s->count && edn_is(&form, ":digest");
    if (s->digest) {
        s->count = scan_number(s, &s->pairs);
        s->key = scan_text(s, &s->pairs, &s->texts[1]);
        s->hash = scan_number(s, &s->pairs);
        form = scan_form(s, &s->pairs);
    }
    s->cut = edn_is(&form, ":more");
    s->malformed |= !s->cut && form.kind != EDN_END;
    return false;
}

void scan_reader_free(struct scan_reader *s) {
    for (size_t i = 0; i < sizeof s->texts / sizeof *s->texts; i++) buffer_free(&s->texts[i]);
}
