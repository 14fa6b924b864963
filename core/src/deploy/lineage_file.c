/* See lineage_file.h. */
#include "deploy/lineage_file.h"

#include <fcntl.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/hash.h"
#include "base/hex.h"
#include "base/os/linux.h"

/* The number is the version of the hashes, as with digests. */
#define NAME "lineage-1"
#define MAGIC "QRTKIN1"

struct head {
    char magic[8];
    uint64_t check;
};

static size_t size_of(const struct lineage *l) {
    return offsetof(struct lineage, reigns) + l->count * sizeof *l->reigns;
}

static bool take(struct bytes text, struct lineage *l) {
    *l = (struct lineage){0};
    if (text.size < offsetof(struct lineage, reigns) || text.size > sizeof *l) return false;
    memcpy(l, text.data, text.size);
    bool sound = l->count <= LINEAGE_REIGNS && text.size == size_of(l);
    if (!sound) *l = (struct lineage){0};
    return sound;
}

void lineage_file_load(const char *folder, struct lineage *l) {
    char *path = mem_format("%s/lineage", folder);
    struct buffer text = {0};
    struct head head = {0};
    struct error ignored;
    *l = (struct lineage){0};
    if (!file_read(path, sizeof head + sizeof *l, &text, &ignored) && text.size > sizeof head) {
        struct bytes rest = bytes_of(text.data + sizeof head, text.size - sizeof head);
        memcpy(&head, text.data, sizeof head);
        if (!memcmp(head.magic, MAGIC, sizeof head.magic) && head.check == hash_bytes(rest.data, rest.size, 0))
            (void)!take(rest, l);
    }
    buffer_free(&text);
    free(path);
}

/* Writes a temporary file and renames it, so a kill leaves the old file intact. */
bool lineage_file_save(const char *folder, const struct lineage *l) {
    char *path = mem_format("%s/lineage", folder), *new = mem_format("%s/lineage.new", folder);
    struct head head = {MAGIC, hash_bytes(l, size_of(l), 0)};
    int fd = file_open(new, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    bool saved = fd >= 0 && file_write_at(fd, &head, sizeof head, 0) && file_write_at(fd, l, size_of(l), sizeof head);
    if (fd >= 0) close(fd);
    saved = saved && !rename(new, path);
    free(new);
    free(path);
    return saved;
}

void lineage_to_json(const struct lineage *l, json_t *o) {
    struct buffer text = {0};
    text_print_hex(&text, bytes_of((const uint8_t *)l, size_of(l)));
    json_object_set_new(o, NAME, json_string(buffer_text(&text)));
    buffer_free(&text);
}

bool lineage_from_json(const json_t *o, struct lineage *l) {
    const char *text = json_string_value(json_object_get(o, NAME));
    struct buffer raw = {0};
    bool heard = text && text_parse_hex(bytes_of(text, strlen(text)), &raw) && take(bytes_of(raw.data, raw.size), l);
    buffer_free(&raw);
    return heard;
}
