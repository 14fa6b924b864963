/* The strings of a page, by number; 0 is "". */
#pragma once

#include "base/catalog.h"
#include "base/unicode.h"

static inline uint32_t texts_number(struct catalog *t, const char *text) {
    if (!t->ends.count) catalog_number(t, bytes_text(""));
    return catalog_number(t, bytes_text(text));
}

static inline void texts_copy(const struct catalog *t, uint32_t number, char *out, size_t size) {
    struct bytes text = catalog_at(t, number);
    text_fit(out, size, "%.*s", (int)text.size, (const char *)text.data);
}
