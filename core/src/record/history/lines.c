/* See lines.h. A line that names one of the first event's keys may be half of an event, not a log line. It stays, so
 * that the parser refuses it. */
#include "record/history/lines.h"

#include <string.h>

#include "base/memory.h"
#include "record/history/edn.h"

enum { KEYS_MAX = 16 };

static struct bytes line_at(const uint8_t *at, const uint8_t *end) {
    const uint8_t *stop = memchr(at, '\n', (size_t)(end - at));
    return bytes_of(at, (uint32_t)((stop ? stop : end) - at));
}

static bool is_event_line(struct bytes line) {
    static const char record[] = "#jepsen.history.Op";
    uint32_t i = 0;
    while (i < line.size && (line.data[i] == ' ' || line.data[i] == '\t')) i++;
    if (line.size - i > strlen(record) && memcmp(line.data + i, record, strlen(record)) == 0) return true;
    return i < line.size && line.data[i] == '{';
}

/* The keys of the event on that line, as they are written there; 0 if the line is not one complete event. */
static size_t keys_find(struct bytes line, struct bytes keys[KEYS_MAX]) {
    size_t count = 0;
    struct edn_reader r = edn_reader_of(line,
                                        memchr(line.data, '"', line.size) && !mem_find(line.data, line.size, " :", 2)),
                      inside;
    enum edn_kind kind;
    struct edn_form key = {0}, value;
    if (edn_enter(&r, &inside, &kind, NULL) != QRT_OK || kind != EDN_MAP) return 0;
    while (edn_next(&inside, &key, NULL) == QRT_OK && key.kind != EDN_END) {
        if (edn_next(&inside, &value, NULL) != QRT_OK) return 0;
        if (count < KEYS_MAX) keys[count++] = key.text;
    }
    return key.kind == EDN_END && inside.at < inside.end ? count : 0;
}

static bool names_key(struct bytes line, const struct bytes *keys, size_t count) {
    for (size_t i = 0; i < count; i++)
        if (mem_find(line.data, line.size, keys[i].data, keys[i].size)) return true;
    return false;
}

bool lines_pick(struct bytes *text, struct buffer *room) {
    const uint8_t *end = text->data + text->size;
    struct bytes keys[KEYS_MAX], line;
    size_t count = 0, left = 0;
    for (const uint8_t *at = text->data; at < end && count == 0; at += line.size + 1) {
        line = line_at(at, end);
        if (is_event_line(line) && !(count = keys_find(line, keys))) return false;
    }
    for (const uint8_t *at = text->data; at < end && count > 0; at += line.size + 1) {
        line = line_at(at, end);
        bool blank = line.size == 0 || (line.size == 1 && *line.data == '\r');
        bool event = is_event_line(line) || names_key(line, keys, count);
        if (event) buffer_append(room, line.data, line.size);
        if (!event && !blank) left++;
        buffer_append(room, "\n", 1);
    }
    if (left == 0) return false;
    *text = bytes_of(buffer_text(room), (uint32_t)room->size);
    return true;
}
