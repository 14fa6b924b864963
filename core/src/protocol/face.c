#include "protocol/face.h"

#include <inttypes.h>
#include <stdarg.h>

#include "base/text.h"
#include "base/unicode.h"

#define VALUE_MAX 8 /* characters */

void face_fact(struct face *f, const char *format, ...) {
    if (f->fact_count == FACE_FACTS_MAX) return;
    va_list arguments;
    va_start(arguments, format);
    text_print(f->facts[f->fact_count], FACE_TEXT_MAX, format, arguments);
    va_end(arguments);
    unicode_trim(f->facts[f->fact_count++]);
}

void face_waits(struct face *f, const char *timeout, uint32_t timer, uint32_t last_timer) {
    f->timeout = timeout;
    f->timer = timer;
    f->last_timer = last_timer;
}

struct face_cell *face_cell(struct face *f, uint64_t order, uint8_t look) {
    struct face_cell *cell = f->cells;
    if (f->cell_count < FACE_CELLS_MAX)
        cell += f->cell_count++;
    else
        for (size_t i = 1; i < FACE_CELLS_MAX; i++)
            if (f->cells[i].order < cell->order) cell = &f->cells[i];
    *cell = (struct face_cell){.order = order, .look = look};
    return cell;
}

struct face_text face_value(struct bytes value) {
    struct face_text out;
    struct buffer shown = {0};
    bool cut = unicode_show(&shown, value, VALUE_MAX, 0) < value.size;
    text_format(out.text, sizeof out.text, "%s%s", buffer_text(&shown), cut ? "..." : "");
    buffer_free(&shown);
    return out;
}

struct face_text face_ballot(uint64_t ballot) {
    struct face_text out;
    if (ballot >> 16)
        text_format(out.text, sizeof out.text, "%" PRIu64 ".n%u", ballot >> 16, (unsigned)(ballot & UINT16_MAX));
    else
        text_format(out.text, sizeof out.text, "%" PRIu64, ballot);
    return out;
}
