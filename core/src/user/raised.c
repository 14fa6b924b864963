/* See raised.h. */
#include "user/raised.h"

#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/memory.h"
#include "base/os/os.h"
#include "base/unicode.h"

#define RAISED_MAX 100

struct raised_log {
    os_mutex mutex;
    struct raised_error *errors[RAISED_MAX];
    unsigned count, told; /* told <= count */
    bool muted;
};

static _Thread_local struct raised_words described;

static int first_line_length(const char *text) {
    return (int)strcspn(text, "\n");
}

void raised_describe(const char *function, const char *type, const char *message, const char *place) {
    char brief[ERROR_TEXT_MAX * 5 / 8], where[ERROR_TEXT_MAX / 4];
    text_fit(brief, sizeof brief, "%.*s", first_line_length(message), message);
    text_fit(where, sizeof where, "%s", place);
    text_fit(described.text, sizeof described.text, "%s() raised %s%s%s%s%s%s", function, type,
             *type && *brief ? ": " : "", brief, *where ? " (" : "", where, *where ? ")" : "");
    described.key = hash_bytes(place, strlen(place), hash_bytes(type, strlen(type), 0)) | 1;
}

struct raised_words raised_take(void) {
    struct raised_words taken = described;
    described.key = 0;
    return taken;
}

struct raised_log *raised_new(void) {
    struct raised_log *log = mem_zero(1, sizeof *log);
    os_mutex_init(&log->mutex);
    return log;
}

void raised_free(struct raised_log *log) {
    if (!log) return;
    for (unsigned i = 0; i < log->count; i++) free(log->errors[i]);
    os_mutex_free(&log->mutex);
    free(log);
}

void raised_add(struct raised_log *log, struct raised_words words, const char *why, uint16_t node, int64_t time) {
    if (!log) return;
    struct raised_error error = {.words = words, .described = words.key != 0, .node = node, .time = time};
    text_format(error.quoted, sizeof error.quoted, "%.*s", first_line_length(why), why);
    if (!words.key) {
        text_fit(error.words.text, sizeof error.words.text, "%.*s", first_line_length(why), why);
        error.words.key = hash_bytes(error.words.text, strlen(error.words.text), 0);
    }
    os_lock(&log->mutex);
    unsigned i = 0;
    while (i < log->count && log->errors[i]->words.key != error.words.key) i++;
    if (i == log->count && i < RAISED_MAX && !log->muted) log->errors[log->count++] = mem_copy(&error, sizeof error);
    os_unlock(&log->mutex);
}

bool raised_next(struct raised_log *log, struct raised_error *out) {
    if (!log) return false;
    os_lock(&log->mutex);
    bool any = log->told < log->count;
    if (any) *out = *log->errors[log->told++];
    os_unlock(&log->mutex);
    return any;
}

void raised_mute(struct raised_log *log, bool muted) {
    if (!log) return;
    os_lock(&log->mutex);
    log->muted = muted;
    os_unlock(&log->mutex);
}
