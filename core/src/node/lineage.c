/* See lineage.h. */
#include "node/lineage.h"

#include <string.h>

#include "protocol/protocol.h"

static const uint16_t places[LINEAGE_HASHES] = {0, 1, 3, 7, 31, 127, 1023, 32767};

void lineage_note(struct lineage *l, const struct entry *entry) {
    if (!l->to || entry->term != l->term) {
        if (l->count == LINEAGE_REIGNS) {
            l->from = l->reigns[0].first;
            memmove(l->reigns, l->reigns + 1, --l->count * sizeof *l->reigns);
        }
        l->reigns[l->count++] = (struct reign){.first = entry->index, .term = entry->term};
    }
    struct reign *r = l->count ? &l->reigns[l->count - 1] : NULL;
    for (int i = 0; i < LINEAGE_HASHES && r && r->first + places[i] <= entry->index; i++)
        if (entry->index == r->first + places[i]) r->hashes[i] = entry->hash;
    l->to = entry->index;
    l->term = entry->term;
}

void lineage_cut(struct lineage *l, uint64_t index) {
    while (l->count && l->reigns[l->count - 1].first > index) l->count--;
    struct reign *r = l->count ? &l->reigns[l->count - 1] : NULL;
    for (int i = 0; i < LINEAGE_HASHES && r; i++)
        if (r->first + places[i] > index) r->hashes[i] = 0;
    if (r) l->term = r->term;
    if (index < l->from) l->from = index;
    if (index < l->to) l->to = index;
}

void lineage_begin(struct lineage *l, uint64_t index, uint64_t term) {
    bool known = index >= l->from;
    lineage_cut(l, index);
    if (l->to < index || !known || l->term != term) *l = (struct lineage){.from = index, .to = index, .term = term};
}

uint64_t lineage_news(const struct lineage *l) {
    uint64_t hashes = 0;
    for (int i = 0; i < LINEAGE_HASHES && l->count; i++) hashes += l->reigns[l->count - 1].hashes[i] != 0;
    return l->term * (LINEAGE_HASHES + 1) + hashes;
}

/* The index at which `other` contradicts the reign, by lacking it or by having a different one; 0: it has the same
 * reign, or does not cover that index. */
static uint64_t diverges_at(const struct reign *r, const struct lineage *other) {
    const struct reign *same = NULL;
    if (r->first <= other->from || r->first > other->to) return 0;
    for (uint64_t i = 0; i < other->count; i++)
        if (other->reigns[i].first == r->first) same = &other->reigns[i];
    if (!same || same->term != r->term) return r->first;
    for (int i = 0; i < LINEAGE_HASHES; i++)
        if (r->hashes[i] && same->hashes[i] && r->hashes[i] != same->hashes[i]) return r->first + places[i];
    return 0;
}

static uint64_t first_divergence(const struct lineage *a, const struct lineage *b) {
    uint64_t at = 0;
    for (uint64_t i = 0; i < a->count && !at; i++) at = diverges_at(&a->reigns[i], b);
    return at;
}

uint64_t lineage_parts(const struct lineage *a, const struct lineage *b) {
    uint64_t one = first_divergence(a, b), other = first_divergence(b, a);
    return one && (!other || one < other) ? one : other;
}
