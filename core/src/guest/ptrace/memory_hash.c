/* A hash of a process's writable memory. Runtimes reserve far more than they use, so only pages that exist are read. */
#include "guest/ptrace/tracer.h"

#ifdef PROGRAM_TRACING
#include <inttypes.h>
#include <stdio.h>

#include "base/hash.h"

#define MAPPING_MAX (UINT64_C(1) << 38) /* a larger one is a sanitizer's shadow */
#define PRESENT_OR_SWAPPED (UINT64_C(3) << 62)

static FILE *open_report(const struct thread *t, const char *name) {
    char path[64];
    text_format(path, sizeof path, "/proc/%d/%s", t->id, name);
    return fopen(path, "re");
}

static uint64_t hash_mapping(const struct thread *t, FILE *pagemap, uint64_t at, uint64_t end, uint64_t hash) {
    uint8_t page[4096];
    uint64_t entry;
    if (fseek(pagemap, (long)(at / sizeof page * sizeof entry), SEEK_SET)) return hash;
    for (; at < end && fread(&entry, sizeof entry, 1, pagemap); at += sizeof page)
        if (entry & PRESENT_OR_SWAPPED && thread_read(t, at, page, sizeof page))
            hash = hash_long(page, sizeof page, hash);
    return hash;
}

uint64_t memory_hash(const struct thread *t) {
    FILE *maps = open_report(t, "maps"), *pagemap = open_report(t, "pagemap");
    uint64_t hash = 0, start, end;
    char rights[5];
    while (maps && pagemap && fscanf(maps, "%" SCNx64 "-%" SCNx64 " %4s%*[^\n]", &start, &end, rights) == 3)
        if (rights[1] == 'w' && end - start <= MAPPING_MAX) hash = hash_mapping(t, pagemap, start, end, hash);
    if (maps) fclose(maps);
    if (pagemap) fclose(pagemap);
    return hash;
}
#endif
