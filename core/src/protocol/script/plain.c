/* See plain.h. */
#include "protocol/script/plain.h"

#include <inttypes.h>
#include <string.h>

#include "base/unicode.h"

#define SAID_MAX 100

enum { POSITIVE, NEGATIVE, BYTES, TEXT, LIST, MAP, SIMPLE = 7 };

struct telling {
    const uint8_t *at, *end;
    struct buffer *out;
    size_t limit; /* of out->size; each level of nesting adds to that */
    bool cut;
};

static void say_text(struct bytes text, struct buffer *out) {
    buffer_printf(out, "\"");
    size_t shown = unicode_show(out, text, SAID_MAX / 2, '"');
    buffer_printf(out, shown < text.size ? "...\"" : "\"");
}

static bool say_simple(uint8_t info, uint64_t bits, struct buffer *out) {
    static const char *const names[] = {"false", "true", "null"};
    double real;
    memcpy(&real, &bits, sizeof real);
    if (info == 27) buffer_real(out, real);
    if (info >= 20 && info <= 22) buffer_printf(out, "%s", names[info - 20]);
    return info == 27 || (info >= 20 && info <= 22);
}

/* False: it is malformed. */
static bool say_value(struct telling *t) {
    if (t->out->size > t->limit) return buffer_printf(t->out, "..."), t->cut = true;
    if (t->at == t->end) return false;
    uint8_t major = *t->at >> 5, info = *t->at & 31;
    uint64_t n = info < 24 ? info : 0;
    t->at++;
    size_t size = info < 24 ? 0 : (size_t)1 << (info - 24);
    if (info > 27 || (size_t)(t->end - t->at) < size) return false;
    while (size--) n = n << 8 | *t->at++;
    if (major == SIMPLE) return say_simple(info, n, t->out);
    if (major <= NEGATIVE) return buffer_printf(t->out, "%s%" PRIu64, major ? "-" : "", n + major), true;
    if (major > MAP || n > (uint64_t)(t->end - t->at)) return false;
    if (major <= TEXT) {
        say_text(bytes_of(t->at, (size_t)n), t->out);
        t->at += n;
        return true;
    }
    buffer_printf(t->out, major == LIST ? "[" : "{");
    for (uint64_t i = 0; i < (major == LIST ? n : 2 * n) && !t->cut; i++) {
        if (i) buffer_printf(t->out, major == MAP && i % 2 ? ": " : ", ");
        if (!say_value(t)) return false;
    }
    if (!t->cut) buffer_printf(t->out, major == LIST ? "]" : "}");
    return true;
}

void plain_say(struct bytes data, struct buffer *out) {
    size_t before = out->size;
    if (data.size) {
        struct telling t = {data.data, data.data + data.size, out, before + SAID_MAX, false};
        if (say_value(&t) && (t.cut || t.at == t.end)) return;
    }
    out->size = before;
    say_text(data, out);
}
