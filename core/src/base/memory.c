#include "base/memory.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/os/os.h"
#include "base/text.h"

_Noreturn void check_failed(const char *fact, const char *file, int line) {
    fprintf(stderr, "quorate: internal error: %s does not hold (%s:%d)\n", fact, file, line);
    abort();
}

_Thread_local uint64_t mem_taken;

/* If inlined, it would make hot functions look up the thread's counter even when they allocate nothing. */
__attribute__((noinline)) static void *require(void *p, size_t size) {
    mem_taken += size;
    if (p) return p;
    fprintf(stderr, "quorate: out of memory: %zu bytes were refused\n", size);
    abort();
}

void *mem_alloc(size_t size) {
    return require(malloc(size ? size : 1), size);
}

void *mem_zero(size_t count, size_t size) {
    return require(calloc(count ? count : 1, size ? size : 1), count * size);
}

void *mem_resize(void *p, size_t size) {
    return require(realloc(p, size ? size : 1), size);
}

void *mem_aligned(size_t alignment, size_t size) {
    return require(os_aligned(alignment, size), size);
}

void *mem_copy(const void *p, size_t size) {
    void *copy = mem_alloc(size);
    if (size) memcpy(copy, p, size);
    return copy;
}

const void *mem_find(const void *data, size_t size, const void *word, size_t length) {
    if (!length) return data;
    for (size_t at = 0; size - at >= length; at++) {
        const uint8_t *first = memchr((const uint8_t *)data + at, *(const uint8_t *)word, size - at - length + 1);
        if (!first || !memcmp(first, word, length)) return first;
        at = (size_t)(first - (const uint8_t *)data);
    }
    return NULL;
}

char *mem_string(const char *s) {
    return mem_copy(s, strlen(s) + 1);
}

char *mem_format(const char *format, ...) {
    va_list args;
    va_start(args, format);
    int length = text_print(NULL, 0, format, args);
    va_end(args);
    CHECK(length >= 0);
    char *text = mem_alloc((size_t)length + 1);
    va_start(args, format);
    text_print(text, (size_t)length + 1, format, args);
    va_end(args);
    return text;
}

size_t text_format(char *out, size_t size, const char *format, ...) {
    va_list args;
    va_start(args, format);
    int length = text_print(out, size, format, args);
    va_end(args);
    if (length < 0 || size == 0) return 0;
    return (size_t)length < size ? (size_t)length : size - 1;
}

void *mem_grow_more(void *p, size_t *capacity, size_t need, size_t element_size) {
    size_t wanted = *capacity ? *capacity * 2 : 8;
    while (wanted < need) wanted *= 2;
    CHECK(wanted <= SIZE_MAX / element_size);
    *capacity = wanted;
    return mem_resize(p, wanted * element_size);
}

void *mem_reach_more(void *p, size_t *count, size_t *capacity, size_t need, size_t element_size) {
    uint8_t *grown = mem_grow(p, capacity, need, element_size);
    memset(grown + *count * element_size, 0, (need - *count) * element_size);
    *count = need;
    return grown;
}

void *mem_open(void *p, size_t count, size_t index, size_t element_size) {
    uint8_t *gap = (uint8_t *)p + index * element_size;
    memmove(gap + element_size, gap, (count - index) * element_size);
    return gap;
}

bool text_lists(const char *list, const char *word) {
    size_t length = strlen(word);
    if (!length) return !*list;
    for (const char *at = list; (at = strstr(at, word)); at += length)
        if ((at == list || at[-1] == ' ') && (at[length] == 0 || at[length] == ' ')) return true;
    return false;
}

void buffer_append(struct buffer *b, const void *data, size_t size) {
    if (size) memcpy(buffer_extend(b, size), data, size);
}

void buffer_printf(struct buffer *b, const char *format, ...) {
    va_list args;
    size_t room = b->capacity - b->size;
    va_start(args, format);
    int length = text_print(room ? (char *)b->data + b->size : NULL, room, format, args);
    va_end(args);
    CHECK(length >= 0);
    char *place = (char *)buffer_extend(b, (size_t)length);
    if ((size_t)length < room) return;
    va_start(args, format);
    text_print(place, (size_t)length + 1, format, args);
    va_end(args);
}

void buffer_real(struct buffer *b, double x) {
    char text[32];
    int digits = 6;
    do text_format(text, sizeof text, "%.*g", digits, x);
    while (text_real(text, NULL) != x && digits++ < 17);
    buffer_printf(b, "%s", text);
}

void buffer_encoded(struct buffer *b, const void *data, size_t size, const char *also) {
    const char *safe = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.";
    for (const char *at = data, *end = at + size; at < end; at++)
        if (*at && (strchr(safe, *at) || strchr(also, *at)))
            buffer_append(b, at, 1);
        else
            buffer_printf(b, "%%%02X", (unsigned char)*at);
}

char *buffer_text(struct buffer *b) {
    *buffer_extend(b, 0) = 0;
    return (char *)b->data;
}

struct buffer buffer_copy(const struct buffer *from) {
    struct buffer b = {0};
    buffer_append(&b, from->data, from->size);
    return b;
}

void buffer_drop(struct buffer *b, size_t size) {
    b->size -= size;
    if (size) memmove(b->data, b->data + size, b->size);
}

void buffer_clear(struct buffer *b) {
    b->size = 0;
}

void *buffer_take(struct buffer *b) {
    void *data = b->data;
    *b = (struct buffer){};
    return data;
}

void buffer_free(struct buffer *b) {
    free(buffer_take(b));
}
