/* See names.h. */
#include "user/names.h"

#include <string.h>

#include "base/array.h"
#include "base/hash.h"
#include "base/lookup.h"
#include "base/memory.h"
#include "base/os/os.h"
#include "base/unicode.h"

#define LONG_MARK 0xffu /* the highest byte of a long name's number; UTF-8 has no such byte */
#define LONG_BEGIN 3    /* bytes of a long name that its number has */
#define KEPT_MAX 65536  /* long names */

static os_mutex lock = OS_MUTEX_INIT;
struct long_name {
    uint64_t number;
    char text[NAME_TEXT_MAX];
};

static struct {
    ARRAY(struct long_name);
    struct lookup by_number;
} kept_names;

static const struct long_name *find_long_name(uint64_t number) {
    for (struct probe p = lookup_probe(&kept_names.by_number, hash_fold(0, number)); lookup_next(&p);)
        if (kept_names.at[p.place].number == number) return &kept_names.at[p.place];
    return NULL;
}

static void keep(uint64_t number, const char *name) {
    os_lock(&lock);
    if (!find_long_name(number) && kept_names.count < KEPT_MAX) {
        lookup_add(&kept_names.by_number, hash_fold(0, number),
                   array_push(&kept_names, (typeof(*kept_names.at)){.number = number}));
        text_format(array_last(&kept_names)->text, NAME_TEXT_MAX, "%s", name);
    }
    os_unlock(&lock);
}

uint64_t name_number(const char *name) {
    size_t size = strlen(name);
    uint64_t number = 0;
    for (size_t i = 0; i < (size > 8 ? LONG_BEGIN : size); i++) number |= (uint64_t)(uint8_t)name[i] << 8 * i;
    if (size <= 8) return number;
    number |= (uint64_t)LONG_MARK << 56 | (hash_bytes(name, size, 0) & UINT32_MAX) << 8 * LONG_BEGIN;
    keep(number, name);
    return number;
}

void name_text(uint64_t number, char out[NAME_TEXT_MAX]) {
    bool is_long = number >> 56 == LONG_MARK;
    memset(out, 0, NAME_TEXT_MAX);
    for (size_t i = 0; i < (is_long ? LONG_BEGIN : 8); i++) out[i] = (char)(number >> 8 * i);
    unicode_trim(out);
    if (!is_long) return;
    os_lock(&lock);
    const struct long_name *known = find_long_name(number);
    if (known)
        memcpy(out, known->text, NAME_TEXT_MAX);
    else
        memcpy(out + strlen(out), "...", 4);
    os_unlock(&lock);
}
