#include "base/ledger.h"

#include <stdlib.h>
#include <string.h>

struct page {
    uint64_t forgotten[LEDGER_PAGE / 64];
    uint32_t left; /* records that are not forgotten, including those not yet added */
    _Alignas(16) uint8_t records[];
};

static size_t page_size(const struct ledger *l) {
    return sizeof(struct page) + LEDGER_PAGE * l->record;
}

uint64_t ledger_add(struct ledger *l, const void *record) {
    uint64_t place = l->last % LEDGER_PAGE;
    if (!place) {
        struct page *p = mem_alloc(page_size(l));
        memset(p, 0, sizeof *p);
        p->left = LEDGER_PAGE;
        array_push(&l->pages, p);
    }
    struct page *p = l->pages.at[l->pages.count - 1];
    memcpy(p->records + place * l->record, record, l->record);
    return ++l->last;
}

static struct page *page_of(const struct ledger *l, uint64_t number) {
    return number && number <= l->last ? l->pages.at[(number - 1) / LEDGER_PAGE] : NULL;
}

void *ledger_at(const struct ledger *l, uint64_t number) {
    struct page *p = page_of(l, number);
    uint64_t place = (number - 1) % LEDGER_PAGE;
    if (!p || p->forgotten[place / 64] >> place % 64 & 1) return NULL;
    return p->records + place * l->record;
}

void ledger_forget(struct ledger *l, uint64_t number) {
    if (!ledger_at(l, number)) return;
    struct page *p = page_of(l, number);
    uint64_t place = (number - 1) % LEDGER_PAGE;
    p->forgotten[place / 64] |= UINT64_C(1) << place % 64;
    if (--p->left) return;
    free(p);
    l->pages.at[(number - 1) / LEDGER_PAGE] = NULL;
}

void ledger_skip(struct ledger *l, uint64_t last, const void *blank) {
    while (l->last < last) {
        if (l->last % LEDGER_PAGE || last - l->last < LEDGER_PAGE) {
            ledger_forget(l, ledger_add(l, blank));
            continue;
        }
        array_push(&l->pages, NULL);
        l->last += LEDGER_PAGE;
    }
}

uint64_t ledger_next(const struct ledger *l, uint64_t number) {
    while (number < l->last && number % LEDGER_PAGE == 0 && !l->pages.at[number / LEDGER_PAGE]) number += LEDGER_PAGE;
    return number + 1;
}

void ledger_clone(struct ledger *to, const struct ledger *from) {
    *to = *from;
    array_copy(&to->pages, &from->pages);
    for (size_t i = 0; i < from->pages.count; i++)
        to->pages.at[i] = from->pages.at[i] ? mem_copy(from->pages.at[i], page_size(from)) : NULL;
}

void ledger_free(struct ledger *l) {
    for (size_t i = 0; i < l->pages.count; i++) free(l->pages.at[i]);
    array_free(&l->pages);
    *l = (struct ledger){.record = l->record};
}
