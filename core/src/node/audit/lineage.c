/* See lineage.h. */
#include "node/audit/lineage.h"

#include <string.h>

#include "base/check.h"
#include "base/hash.h"
#include "protocol/protocol.h"

static const uint16_t places[LINEAGE_HASHES] = {0, 1, 3, 7, 31, 127, 1023, 32767};

/* A full lineage forgets its oldest reign. */
static void reigns_append(struct lineage *l, const struct reign *r, bool named) {
    if (l->count == LINEAGE_REIGNS) {
        l->from = l->reigns[0].first;
        memmove(l->reigns, l->reigns + 1, --l->count * sizeof *l->reigns);
        memmove(l->named, l->named + 1, l->count * sizeof *l->named);
    }
    CHECK(r->first > (l->count ? l->reigns[l->count - 1].first : l->from));
    l->named[l->count] = named;
    l->reigns[l->count++] = *r;
}

void lineage_note(struct lineage *l, const struct entry *entry) {
    if (!l->to || entry->term != l->term)
        reigns_append(l, &(struct reign){.first = entry->index, .term = entry->term},
                      entry->kind == ENTRY_NOOP && entry->sequence);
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

/* Terms never fall within a log. So no reign began between two entries of one term. */
void lineage_begin(struct lineage *l, uint64_t index, uint64_t term) {
    bool known = index >= l->from;
    lineage_cut(l, index);
    if (l->count && l->term == term) l->to = index;
    if (l->to < index || !known || l->term != term) *l = (struct lineage){.from = index, .to = index, .term = term};
    CHECK(lineage_is_sound(l));
}

void lineage_install(struct lineage *l, uint64_t index, uint64_t term, uint16_t sender) {
    lineage_begin(l, index, term);
    if (l->count) return;
    l->snapshot.index = index;
    l->snapshot.term = term;
    l->snapshot.sender = sender;
}

void lineage_adopt(struct lineage *l, const struct lineage *sender) {
    CHECK(l->snapshot.sender);
    CHECK(lineage_is_sound(sender));
    if (l->from != l->snapshot.index || lineage_parts(l, sender)) return;
    struct lineage whole = *sender;
    lineage_begin(&whole, l->snapshot.index, l->snapshot.term);
    if (!whole.count) return;
    for (uint64_t i = 0; i < l->count; i++) reigns_append(&whole, &l->reigns[i], l->named[i]);
    whole.to = l->to;
    memset(&whole.snapshot, 0, sizeof whole.snapshot);
    whole.term = whole.reigns[whole.count - 1].term;
    *l = whole;
    CHECK(lineage_is_sound(l));
}

void lineage_name(struct lineage *l, uint64_t hash) {
    for (uint64_t i = 0; i < l->count && hash; i++)
        if (l->reigns[i].hashes[0] == hash) l->named[i] = true;
}

bool lineage_is_sound(const struct lineage *l) {
    uint64_t before = l->from;
    if (l->count > LINEAGE_REIGNS) return false;
    for (uint64_t i = 0; i < l->count; i++) {
        if (l->reigns[i].first <= before) return false;
        before = l->reigns[i].first;
    }
    return before <= l->to && (!l->count || l->term == l->reigns[l->count - 1].term);
}

uint64_t lineage_news(const struct lineage *l) {
    uint64_t hashes = 0;
    for (int i = 0; i < LINEAGE_HASHES && l->count; i++) hashes += l->reigns[l->count - 1].hashes[i] != 0;
    return hash_fold(hash_fold(l->from, l->term), hashes);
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

/* One leader wrote all entries of a named reign, and the hash of the first one covers the entries before it. */
enum likeness lineage_compare(const struct lineage *a, const struct lineage *b) {
    if (lineage_parts(a, b)) return LINEAGE_DIFFERENT;
    const struct lineage *shorter = a->to <= b->to ? a : b, *longer = shorter == a ? b : a;
    if (!shorter->count) return LINEAGE_CANNOT_TELL;
    uint64_t last = shorter->count - 1, hash = shorter->reigns[last].hashes[0];
    for (uint64_t i = 0; i < longer->count; i++)
        if (longer->reigns[i].hashes[0] == hash && (longer->named[i] || shorter->named[last])) return LINEAGE_SAME;
    return LINEAGE_CANNOT_TELL;
}
