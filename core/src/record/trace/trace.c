#include "record/trace/trace.h"

#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/memory.h"

#define SHELF_LEAST 16

/* The trace that has made a shelf adds blocks to it, also while clones read the earlier ones. So it never moves. */
struct trace_shelf {
    uint32_t references;
    size_t count, capacity;
    struct trace_block *blocks[];
};

static struct trace_block *block_new(uint64_t first) {
    struct trace_block *b = mem_alloc(sizeof *b);
    b->first = first;
    b->references = 1;
    return b;
}

/* Clones of a cluster may live on several threads, hence the atomic count. */
static void block_release(struct trace_block *b) {
    if (__atomic_sub_fetch(&b->references, 1, __ATOMIC_ACQ_REL) == 0) free(b);
}

static void shelf_release(struct trace_shelf *s) {
    if (!s || __atomic_sub_fetch(&s->references, 1, __ATOMIC_ACQ_REL)) return;
    for (size_t i = 0; i < s->count; i++) block_release(s->blocks[i]);
    free(s);
}

/* Moves the latest `count` blocks to a new shelf. */
static void shelf_renew(struct trace *t, size_t count) {
    size_t capacity = 2 * count + SHELF_LEAST;
    struct trace_shelf *s = mem_alloc(sizeof *s + capacity * sizeof(struct trace_block *));
    *s = (struct trace_shelf){1, count, capacity};
    for (size_t i = 0; i < count; i++) {
        s->blocks[i] = t->kept->blocks[t->kept_count - count + i];
        __atomic_add_fetch(&s->blocks[i]->references, 1, __ATOMIC_RELAXED);
    }
    shelf_release(t->kept);
    t->kept = s;
    t->kept_count = count;
    t->borrowed = false;
}

void trace_init(struct trace *t, uint64_t keep) {
    *t = (struct trace){.keep = keep};
    t->block = block_new(0);
}

void trace_free(struct trace *t) {
    shelf_release(t->kept);
    array_free(&t->landmarks);
    if (t->block) block_release(t->block);
    *t = (struct trace){0};
}

void trace_clone(struct trace *to, const struct trace *from) {
    *to = *from;
    to->sink = (struct trace_sink){0};
    to->block = block_new(from->block->first);
    memcpy(to->block->events, from->block->events, from->count % TRACE_BLOCK * sizeof(qrt_event));
    array_copy(&to->landmarks, &from->landmarks);
    to->borrowed = true;
    if (to->kept) __atomic_add_fetch(&to->kept->references, 1, __ATOMIC_RELAXED);
}

static void forget_oldest(struct trace *t) {
    size_t blocks = (size_t)(t->keep / TRACE_BLOCK + 1);
    /* In batches, so that the cost per block is small. */
    if (t->kept_count > blocks + blocks / 8) shelf_renew(t, blocks);
}

static void keep_landmarks(struct trace *t, size_t count) {
    for (const qrt_event *e = t->block->events; count--; e++) {
        if (__builtin_expect(!(LANDMARK_KINDS >> e->kind & 1), 1) || t->landmarks.count == LANDMARKS_MAX) continue;
        array_push(&t->landmarks, *e);
    }
}

qrt_event *trace_landmarks(const struct trace *t, size_t *count) {
    struct trace copy = *t;
    array_copy(&copy.landmarks, &t->landmarks);
    if (!t->passing) keep_landmarks(&copy, t->count % TRACE_BLOCK);
    *count = copy.landmarks.count;
    return copy.landmarks.at;
}

void trace_block_full(struct trace *t) {
    if (t->passing) return;
    keep_landmarks(t, TRACE_BLOCK);
    t->hash = hash_long(t->block->events, sizeof t->block->events, t->hash);
    if (t->keep == 0) {
        t->block->first = t->count;
        return;
    }
    if (!t->kept || t->borrowed || t->kept_count == t->kept->capacity) shelf_renew(t, t->kept_count);
    t->kept->blocks[t->kept_count++] = t->block;
    t->kept->count = t->kept_count;
    if (t->keep != UINT64_MAX) forget_oldest(t);
    t->block = block_new(t->count);
}

uint64_t trace_hash(const struct trace *t) {
    if (t->passing) return 0;
    return hash_bytes(t->block->events, t->count % TRACE_BLOCK * sizeof(qrt_event), t->hash);
}

uint64_t trace_hash_at(const struct trace *t, uint64_t count, struct trace_so_far *so) {
    for (; so->count + TRACE_BLOCK <= count; so->count += TRACE_BLOCK)
        so->hash = hash_bytes(trace_at(t, so->count), TRACE_BLOCK * sizeof(qrt_event), so->hash);
    return hash_bytes(trace_at(t, so->count), (count - so->count) * sizeof(qrt_event), so->hash);
}

uint64_t trace_first(const struct trace *t) {
    if (t->keep == 0) return t->count;
    uint64_t first = t->kept_count ? t->kept->blocks[0]->first : t->block->first;
    if (t->keep != UINT64_MAX && t->count - first > t->keep) first = t->count - t->keep;
    return first;
}

const qrt_event *trace_at(const struct trace *t, uint64_t number) {
    if (number < trace_first(t) || number >= t->count) return NULL;
    if (number >= t->block->first) return &t->block->events[number - t->block->first];
    const struct trace_block *b = t->kept->blocks[(number - t->kept->blocks[0]->first) / TRACE_BLOCK];
    return &b->events[number - b->first];
}
