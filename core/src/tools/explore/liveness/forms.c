/* See forms.h. */
#include "tools/explore/liveness/forms.h"

#include "base/check.h"

static void write_place(const struct nodes *n, const struct place *p, struct normal *out) {
    normal_number(out, (uint64_t)p->timers << 32 | (uint64_t)p->down << 16 | p->node);
    n->protocol->untimed->normal(p->live, out);
    n->protocol->untimed->normal(p->disk, out);
}

static void write_message(const struct nodes *n, const struct parcel *p, struct normal *out) {
    struct message m;
    CHECK(wire_decode_unsealed(bytes_of(n->bytes.data + p->at, p->size), &m));
    normal_number(out, (uint64_t)m.kind << 32 | (uint64_t)p->from << 16 | p->to);
    n->protocol->untimed->normal_message(&m, out);
}

static uint32_t number_of(struct forms *f, struct fingerprint print) {
    for (struct probe p = lookup_probe(&f->prints_by, print.low); lookup_next(&p);)
        if (fingerprint_same(f->prints.at[p.place], print)) return p.place;
    lookup_add(&f->prints_by, print.low, f->prints.count);
    return (uint32_t)array_push(&f->prints, print);
}

struct form forms_of(struct forms *f, const struct nodes *n, enum form_kind kind, uint32_t which, uint64_t base) {
    if (!n->protocol->untimed->normal) return (struct form){.lowest = ROUND_NONE, .number = which};
    uint64_t key = base << 33 | (uint64_t)kind << 32 | which, hash = random_mix(key);
    for (struct probe p = lookup_probe(&f->known_by, hash); lookup_next(&p);)
        if (f->known.at[p.place].key == key) return f->known.at[p.place];
    struct normal out = {.out = &f->scratch, .base = base, .lowest = ROUND_NONE};
    buffer_clear(&f->scratch);
    normal_number(&out, kind);
    if (kind == FORM_OF_PLACE)
        write_place(n, &n->places.at[which], &out);
    else
        write_message(n, &n->parcels.at[which], &out);
    array_reserve(&f->known, f->known.count + 1);
    lookup_add(&f->known_by, hash, f->known.count);
    f->known.at[f->known.count] =
        (struct form){key, out.lowest, out.highest, number_of(f, fingerprint_of(f->scratch.data, f->scratch.size))};
    return f->known.at[f->known.count++];
}

uint64_t forms_memory(const struct forms *f) {
    return array_bytes(&f->known) + array_bytes(&f->prints) +
           (f->known_by.size + f->prints_by.size) * sizeof *f->known_by.slots;
}

void forms_free(struct forms *f) {
    array_free(&f->known);
    array_free(&f->prints);
    lookup_free(&f->known_by);
    lookup_free(&f->prints_by);
    buffer_free(&f->scratch);
}
