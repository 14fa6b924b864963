/* Dotted version vector sets. See version_set.h. */
#include "protocol/version_set.h"

#include <inttypes.h>

#define ENTRY_SIZE 16u
#define SIBLING_HEAD 36u

static int dot_compare(struct dot a, struct dot b) {
    if (a.actor != b.actor) return a.actor < b.actor ? -1 : 1;
    return (a.counter > b.counter) - (a.counter < b.counter);
}

/* ---- reading ---- */

struct reader version_vector(struct bytes set) {
    struct reader r = reader_of(set);
    size_t count = read_u32(&r);
    if (count > reader_left(&r) / ENTRY_SIZE) r.failed = true;
    if (!r.failed) r.end = r.at + count * ENTRY_SIZE;
    return r;
}

bool version_next_dot(struct reader *vector, struct dot *d) {
    if (!reader_left(vector)) return false;
    d->actor = read_u64(vector);
    d->counter = read_u64(vector);
    return !vector->failed;
}

struct reader version_siblings(struct bytes set) {
    struct reader vector = version_vector(set);
    return (struct reader){vector.end, reader_of(set).end, vector.failed};
}

bool version_next_sibling(struct reader *siblings, struct sibling *s) {
    if (!version_next_dot(siblings, &s->dot)) return false;
    s->time = read_i64(siblings);
    s->origin = read_u64(siblings);
    s->value = read_bytes(siblings);
    return !siblings->failed;
}

uint64_t version_counter(struct bytes set, uint64_t actor) {
    struct dot d;
    for (struct reader r = version_vector(set); version_next_dot(&r, &d);)
        if (d.actor == actor) return d.counter;
    return 0;
}

static bool covers(struct bytes set, struct dot d) {
    return version_counter(set, d.actor) >= d.counter;
}

bool version_set_is_sound(struct bytes set) {
    struct reader vector = version_vector(set), siblings = version_siblings(set);
    struct dot last = {0}, d;
    struct sibling s;
    if (!set.size) return true;
    if (!reader_left(&vector)) return false;
    for (; version_next_dot(&vector, &d); last = d)
        if (d.actor <= last.actor || !d.counter || d.counter > 2 * VERSION_COUNTER_MAX) return false;
    for (last = (struct dot){0}; version_next_sibling(&siblings, &s); last = s.dot)
        if (dot_compare(s.dot, last) <= 0 || !s.dot.counter || !covers(set, s.dot)) return false;
    return !siblings.failed;
}

size_t version_count(struct bytes set) {
    struct sibling s;
    size_t count = 0;
    for (struct reader r = version_siblings(set); version_next_sibling(&r, &s);) count++;
    return count;
}

bool version_has(struct bytes set, struct dot d) {
    struct sibling s;
    for (struct reader r = version_siblings(set); version_next_sibling(&r, &s);)
        if (!dot_compare(s.dot, d)) return true;
    return false;
}

struct bytes version_context(struct bytes set) {
    struct reader siblings = version_siblings(set);
    return bytes_of(set.data, set.size - reader_left(&siblings));
}

bool version_dominates(struct bytes set, struct bytes context) {
    struct dot d;
    for (struct reader r = version_vector(context); version_next_dot(&r, &d);)
        if (!covers(set, d)) return false;
    return true;
}

/* ---- writing ---- */

/* The vector is the last thing in `out` so far. */
static void put_entry(struct buffer *out, struct dot d) {
    if (!out->size) buffer_extend(out, sizeof(uint32_t));
    struct writer w = writer_of(buffer_extend(out, ENTRY_SIZE), ENTRY_SIZE);
    write_u64(&w, d.actor);
    write_u64(&w, d.counter);
    w = writer_of(out->data, sizeof(uint32_t));
    write_u32(&w, (uint32_t)(out->size / ENTRY_SIZE));
}

static void put_sibling(struct buffer *out, const struct sibling *s) {
    size_t size = SIBLING_HEAD + s->value.size;
    struct writer w = writer_of(buffer_extend(out, size), size);
    write_u64(&w, s->dot.actor);
    write_u64(&w, s->dot.counter);
    write_i64(&w, s->time);
    write_u64(&w, s->origin);
    write_bytes(&w, s->value);
}

static void join_vectors(struct reader a, struct reader b, struct buffer *out) {
    struct dot x = {0}, y = {0};
    bool has_x = version_next_dot(&a, &x), has_y = version_next_dot(&b, &y);
    buffer_clear(out);
    while (has_x || has_y) {
        bool takes_x = has_x && (!has_y || x.actor <= y.actor), takes_y = has_y && (!has_x || y.actor <= x.actor);
        put_entry(out, takes_x && (!takes_y || x.counter > y.counter) ? x : y);
        if (takes_x) has_x = version_next_dot(&a, &x);
        if (takes_y) has_y = version_next_dot(&b, &y);
    }
}

void version_join(struct bytes a, struct bytes b, struct buffer *out) {
    struct reader of_a = version_siblings(a), of_b = version_siblings(b);
    struct sibling x = {0}, y = {0};
    bool has_x = version_next_sibling(&of_a, &x), has_y = version_next_sibling(&of_b, &y);
    join_vectors(version_vector(a), version_vector(b), out);
    while (has_x || has_y) {
        int order = !has_y ? -1 : !has_x ? 1 : dot_compare(x.dot, y.dot);
        if (order == 0 || (order < 0 && !covers(b, x.dot))) put_sibling(out, &x);
        if (order > 0 && !covers(a, y.dot)) put_sibling(out, &y);
        if (order <= 0) has_x = version_next_sibling(&of_a, &x);
        if (order >= 0) has_y = version_next_sibling(&of_b, &y);
    }
}

void version_add(struct bytes set, const struct sibling *write, bool deletes, struct buffer *out) {
    const uint64_t entry[] = {write->dot.actor, write->dot.counter};
    struct sibling s;
    bool placed = deletes;
    join_vectors(version_vector(set), reader_of(bytes_of(entry, sizeof entry)), out);
    for (struct reader r = version_siblings(set); version_next_sibling(&r, &s);) {
        if (!placed && dot_compare(write->dot, s.dot) < 0) {
            put_sibling(out, write);
            placed = true;
        }
        put_sibling(out, &s);
    }
    if (!placed) put_sibling(out, write);
}

/* ---- contexts as text ---- */

void version_context_print(struct bytes set, struct buffer *out) {
    const char *gap = "";
    struct dot d;
    for (struct reader r = version_vector(set); version_next_dot(&r, &d); gap = " ")
        buffer_printf(out, "%sn%" PRIu64 ".%012" PRIx64 ":%" PRIu64, gap, d.actor >> VERSION_ACTOR_BITS,
                      d.actor & ((UINT64_C(1) << VERSION_ACTOR_BITS) - 1), d.counter);
}

/* The character `first`, and then a number below `limit`. */
static uint64_t read_number(struct reader *r, char first, unsigned base, uint64_t limit) {
    uint64_t number = 0;
    if (read_u8(r) != (uint8_t)first) r->failed = true;
    const uint8_t *begin = r->at;
    for (; reader_left(r) && number < limit; r->at++) {
        const char *digits = "0123456789abcdef", *digit = memchr(digits, *r->at, base);
        if (!digit) break;
        number = number * base + (uint64_t)(digit - digits);
    }
    if (r->at == begin || number >= limit) r->failed = true;
    return number;
}

bool version_context_parse(struct bytes text, struct buffer *out) {
    struct reader r = reader_of(text);
    buffer_clear(out);
    while (reader_left(&r)) {
        if (out->size && read_u8(&r) != ' ') return false;
        struct dot d = {read_number(&r, 'n', 10, UINT16_MAX) << VERSION_ACTOR_BITS, 0};
        d.actor |= read_number(&r, '.', 16, UINT64_C(1) << VERSION_ACTOR_BITS);
        d.counter = read_number(&r, ':', 10, VERSION_COUNTER_MAX);
        put_entry(out, d);
    }
    return !r.failed && version_set_is_sound(bytes_of(out->data, out->size));
}
