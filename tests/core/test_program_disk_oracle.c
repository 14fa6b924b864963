/* What a power cut leaves of a program's disk, against oracles without an undo log. For contents the oracle keeps a copy of
 * every version of the file. For names it tries every subset of the changes. */
#ifdef __linux__
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "guest/disk/inode.h"
#include "support/campaigns.h"
#include "support/slow.h"

#define FILE_MAX (6 * SECTOR_BYTES)
#define STEPS 8
#define NAMES 4 /* two in each of two folders */
#define CHANGES 4

static const char *const FOLDERS[] = {"/of a test/0", "/of a test/1"};
static const char *const PATHS[NAMES] = {"/of a test/0/a", "/of a test/0/b", "/of a test/1/a", "/of a test/1/b"};

static struct place find(struct node_disk *d, const char *path) {
    struct place at;
    assert_int_equal(overlay_find(d, NULL, path, true, &at), 0);
    return at;
}

/* It has both folders, and an empty file with the first path. */
static struct node_disk *disk_of(uint64_t seed, bool strict) {
    struct node_disk *d = node_disk_new(&(struct node_disk_config){seed, 1, strict});
    struct error e;
    assert_int_equal(node_disk_put(d, PATHS[0], &(struct bytes){0}, &e), QRT_OK);
    assert_int_equal(node_disk_put(d, FOLDERS[1], NULL, &e), QRT_OK);
    return d;
}

/* ---- contents ---- */

struct version {
    int64_t size;
    bool written; /* a write has made it */
    uint8_t bytes[FILE_MAX];
};

static struct version version_of(struct node_disk *d, struct inode *file) {
    struct version v = {0};
    v.size = pread(backing_file(d, file), v.bytes, FILE_MAX, 0);
    return v;
}

static void store_run(struct node_disk *d, struct inode *file, int64_t offset, int64_t size, int byte) {
    uint8_t bytes[FILE_MAX];
    memset(bytes, byte, sizeof bytes);
    assert_int_equal(pwrite(backing_file(d, file), bytes, (size_t)size, offset), size);
}

static void write_run(struct node_disk *d, struct inode *file, int64_t offset, int64_t size, int byte) {
    assert_int_equal(contents_write(d, file, offset, &size), 0);
    store_run(d, file, offset, size, byte);
}

static struct version change_file(struct node_disk *d, struct inode *file, struct random *r, int step) {
    int64_t old = version_of(d, file).size, offset = random_between(r, 0, old), kind = random_between(r, 0, 5);
    if (kind == 2) offset = old;
    int64_t size = random_between(r, 0, (FILE_MAX - offset) / (kind % 2 ? 1 : 8));
    if (kind == 0) contents_resize(d, file, random_between(r, 0, FILE_MAX));
    if (kind == 1) contents_allocate(d, file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset, size);
    bool stores = file->shadow && kind >= 4; /* as through a mapping, which announces nothing */
    if (stores) store_run(d, file, offset, least(size, old - offset), step);
    if (kind >= 2 && !stores) write_run(d, file, offset, size, step);
    struct version v = version_of(d, file);
    v.written = kind >= 2;
    return v;
}

/* Whether these bytes are those of a version, with zeros from `end` on. */
static bool is_part_of(const struct version *left, const struct version *v, int64_t at, size_t size, int64_t end) {
    for (; size--; at++)
        if (left->bytes[at] != (at < end ? v->bytes[at] : 0)) return false;
    return true;
}

/* With a journal, a truncation may survive without the earlier writes to its last sector. */
static bool is_mix_of(const struct version *left, const struct version *first, const struct version *last,
                      bool journaled) {
    bool fits = false;
    for (const struct version *v = first; v <= last; v++) {
        bool within = v > first && v->written && v[-1].size < left->size && left->size < v->size;
        fits |= left->size == v->size || (within && left->size % SECTOR_BYTES == 0);
    }
    for (int64_t at = 0; fits && at < left->size; at += SECTOR_BYTES) {
        size_t size = left->size - at < SECTOR_BYTES ? (size_t)(left->size - at) : SECTOR_BYTES;
        fits = false;
        for (const struct version *v = first; v <= last; v++)
            for (const struct version *w = v; w <= (journaled ? last : v); w++)
                fits |= is_part_of(left, v, at, size, w->size);
    }
    return fits;
}

/* The size and each sector are those of some version since the last sync began. If all is lost, that version is left. */
static void test_a_cut_mixes_the_versions_since_the_sync(void **state) {
    (void)state;
    for (uint64_t seed = 0; seed < SIZED(40, 2000); seed++) {
        struct random r = random_stream(seed, 0, RANDOM_BENCH);
        struct node_disk *d = disk_of(seed, seed % 2);
        struct inode *file = find(d, PATHS[0]).inode;
        for (int round = 0; round < 100; round++) {
            struct version versions[STEPS + 1] = {version_of(d, file)};
            int64_t begins = random_between(&r, 1, STEPS), ends = random_between(&r, begins, 2 * STEPS);
            struct sync sync = {0};
            for (int step = 1; step <= STEPS; step++) {
                if (seed % 3 && step == round % (2 * STEPS)) mapped_begin(d, file);
                versions[step] = change_file(d, file, &r, round * STEPS + step);
                if (step == begins) sync = sync_begin(d, file, true);
                if (step == ends) sync_end(d, sync);
            }
            bool all = round % 4 == 0;
            node_disk_crash(d, all ? QRT_DISK_LOST : QRT_DISK_UNSYNCED_LOST, round);
            struct version left = version_of(d, file), *synced = &versions[ends <= STEPS ? begins : 0];
            if (!is_mix_of(&left, synced, all ? synced : &versions[STEPS], !d->config.strict))
                fail_msg("seed %d, round %d", (int)seed, round);
            assert_int_equal(d->undo_bytes, 0);
        }
        node_disk_free(d);
    }
}

/* Writes three sectors over `old` bytes. Bit i of the result: some cut has left the set i of them. */
static unsigned outcomes(bool strict, int64_t old) {
    struct node_disk *d = disk_of(1, strict);
    struct inode *file = find(d, PATHS[0]).inode;
    unsigned seen = 0;
    for (int round = 0; round < 500; round++) {
        contents_resize(d, file, 0);
        contents_resize(d, file, old);
        sync_end(d, sync_begin(d, file, true));
        write_run(d, file, 0, 3 * SECTOR_BYTES, 1);
        node_disk_crash(d, QRT_DISK_UNSYNCED_LOST, round);
        struct version v = version_of(d, file);
        seen |= 1u << (v.bytes[0] | v.bytes[SECTOR_BYTES] << 1 | v.bytes[2 * SECTOR_BYTES] << 2);
    }
    node_disk_free(d);
    return seen;
}

/* Any set of sectors may survive, also of an append: its size may arrive without its data. */
static void test_every_allowed_mix_happens(void **state) {
    (void)state;
    assert_int_equal(outcomes(false, 3 * SECTOR_BYTES), 0xff);
    assert_int_equal(outcomes(false, 0), 0xff);
    assert_int_equal(outcomes(true, 0), 0xff);
}

/* A program that replaces a large file again and again, and never syncs, does not fill the disk with old ones. */
static void test_the_undo_log_is_bounded(void **state) {
    (void)state;
    struct node_disk *d = disk_of(1, false);
    for (int i = 0; i < 100; i++) {
        struct place from = find(d, PATHS[1]), to = find(d, PATHS[0]);
        assert_int_equal(names_make(d, &from, S_IFREG, NULL), 0);
        assert_int_equal(contents_allocate(d, from.inode, 0, 0, UNDO_MAX / 2), 0);
        assert_int_equal(names_rename(d, &from, &to, 0), 0);
        assert_true(d->used <= USED_FREELY + UNDO_MAX);
    }
    node_disk_free(d);
}

/* ---- syncs of a range ---- */

#define RANGED_MAX (5 * BLOCK_BYTES)

struct platter { /* what the disk has for certain */
    uint8_t bytes[RANGED_MAX];
    int64_t size;
    int64_t shortest, resized; /* the least and the last size of the truncations since the last sync, or -1 */
};

static void sync_pages(struct node_disk *d, struct inode *file, struct platter *p, int64_t from, int64_t to) {
    sync_end(d, sync_begin_range(d, file, true, from, to));
    if (p->resized >= 0) memset(p->bytes + p->shortest, 0, (size_t)(RANGED_MAX - p->shortest));
    if (p->resized >= 0) p->size = p->resized;
    p->shortest = RANGED_MAX, p->resized = -1;
    from -= from % BLOCK_BYTES;
    to = least(file->size, (to + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES);
    assert_int_equal(pread(backing_file(d, file), p->bytes + from, (size_t)(to - from), from), to - from);
    if (to > p->size) p->size = to;
}

static void take_ranged_step(struct node_disk *d, struct inode *file, struct platter *p, struct random *r) {
    uint8_t bytes[RANGED_MAX];
    contents_notice(d, file);
    int64_t kind = random_between(r, 0, 7), offset = kind < 3 ? file->size : random_between(r, 0, file->size);
    int64_t size = random_between(r, 0, (RANGED_MAX - offset) / 2);
    memset(bytes, (int)random_between(r, 1, 255), sizeof bytes);
    if (kind < 5 && size) contents_put(d, file, offset, bytes_of(bytes, (size_t)size));
    if (kind == 5 && offset < file->size) {
        contents_resize(d, file, p->resized = offset);
        p->shortest = least(p->shortest, offset);
    }
    if (kind > 5 && offset < file->size) sync_pages(d, file, p, offset, offset + 1 + size / 2);
}

/* The oracle writes the pages of each range through. The worst cut leaves exactly these. */
static void test_a_sync_of_a_range_saves_exactly_its_pages(void **state) {
    (void)state;
    for (uint64_t seed = 0; seed < SIZED(400, 20000); seed++) {
        struct random r = random_stream(seed, 0, RANDOM_BENCH);
        struct node_disk *d = disk_of(seed, seed % 2);
        struct inode *file = find(d, PATHS[0]).inode;
        struct platter p = {.shortest = RANGED_MAX, .resized = -1};
        uint8_t left[RANGED_MAX];
        for (int step = 0; step < 2 * STEPS; step++) take_ranged_step(d, file, &p, &r);
        node_disk_crash(d, QRT_DISK_LOST, 0);
        if (pread(backing_file(d, file), left, sizeof left, 0) != p.size || memcmp(left, p.bytes, (size_t)p.size))
            fail_msg("seed %d", (int)seed);
        assert_int_equal(d->undo_bytes, 0);
        node_disk_free(d);
    }
}

/* ---- names ---- */

struct story {
    struct {
        int from, to; /* names; -1: it creates, or it removes */
        unsigned file;
    } changes[CHANGES];
    unsigned synced; /* a bit for each change */
};

/* A file is known by its size, from 1 on. A tree has three bits for each name. */
static unsigned with_file(unsigned tree, int name, unsigned file) {
    return name < 0 ? tree : (tree & ~(7u << 3 * name)) | file << 3 * name;
}

static unsigned file_at(struct node_disk *d, int name) {
    struct inode *file = find(d, PATHS[name]).inode;
    return file ? 1 + (unsigned)version_of(d, file).size : 0;
}

static unsigned names_of(const struct story *s, int i) {
    return (1u << (s->changes[i].from + 1) | 1u << (s->changes[i].to + 1)) >> 1;
}

static void change_name(struct node_disk *d, struct random *r, struct story *s, int i) {
    int name = (int)random_below(r, NAMES), other = (int)random_below(r, NAMES);
    struct place from = find(d, PATHS[name]), to = find(d, PATHS[other]);
    s->changes[i].from = from.inode ? name : -1;
    s->changes[i].to = !from.inode ? name : name == other ? -1 : other;
    s->changes[i].file = from.inode ? file_at(d, name) : 2 + (unsigned)i;
    if (from.inode) {
        assert_int_equal(name == other ? names_remove(d, &from, false) : names_rename(d, &from, &to, 0), 0);
        return;
    }
    assert_int_equal(names_make(d, &from, S_IFREG, NULL), 0);
    contents_resize(d, from.inode, 1 + i);
    contents_forget(d, from.inode);
}

static void sync_some(struct node_disk *d, struct random *r, struct story *s, int count) {
    int name = (int)random_below(r, NAMES);
    unsigned file = file_at(d, name);
    sync_end(d, sync_begin(d, find(d, file ? PATHS[name] : FOLDERS[name / 2]).inode, false));
    for (int i = 0; i < count; i++) {
        if (d->config.strict && !file && names_of(s, i) >> name / 2 * 2 & 3) s->synced |= 1u << i;
        bool is_running = !(s->synced >> i & 1); /* ext4 commits the whole transaction, or nothing */
        if (!d->config.strict && is_running && (!file || s->changes[i].file == file)) s->synced = (1u << count) - 1;
    }
}

static bool may_survive(const struct story *s, unsigned set, bool strict) {
    for (int i = 0; i < CHANGES; i++)
        for (int k = 0; k < i; k++)
            if (set >> i & 1 && !(set >> k & 1) && (!strict || names_of(s, i) & names_of(s, k))) return false;
    return (set & s->synced) == s->synced;
}

static unsigned tree_after(const struct story *s, unsigned set) {
    unsigned tree = with_file(0, 0, 1);
    for (int i = 0; i < CHANGES; i++)
        if (set >> i & 1)
            tree = with_file(with_file(tree, s->changes[i].from, 0), s->changes[i].to, s->changes[i].file);
    return tree;
}

static unsigned tree_after_cut(uint64_t plot, uint64_t seed, bool strict, struct story *s) {
    struct random r = random_stream(plot, 0, RANDOM_BENCH);
    struct node_disk *d = disk_of(seed, strict);
    unsigned tree = 0;
    node_disk_sync(d);
    for (int i = 0; i < CHANGES; i++) {
        change_name(d, &r, s, i);
        if (random_chance(&r, 0.25)) sync_some(d, &r, s, i + 1);
    }
    node_disk_crash(d, QRT_DISK_UNSYNCED_LOST, (int64_t)plot);
    for (int name = 0; name < NAMES; name++) tree = with_file(tree, name, file_at(d, name));
    assert_int_equal(d->failed.status, QRT_OK);
    node_disk_free(d);
    return tree;
}

/* Cuts leave only the trees that the model allows, and each of them. */
static void test_a_cut_leaves_exactly_the_allowed_names(void **state) {
    (void)state;
    for (uint64_t plot = 0; plot < SIZED(60, 2000); plot++) {
        unsigned allowed = 0, seen = 0; /* a bit for each set of changes */
        for (uint64_t seed = 0; seed < 5 || seen != allowed; seed++) {
            struct story s = {0};
            unsigned tree = tree_after_cut(plot, seed, plot % 2, &s), explained = 0;
            for (unsigned set = 0; set < 1u << CHANGES; set++) {
                allowed |= (unsigned)may_survive(&s, set, plot % 2) << set;
                explained |= (unsigned)(tree_after(&s, set) == tree) << set;
            }
            if (!(explained & allowed) || seed > 2000) fail_msg("plot %d, seed %d", (int)plot, (int)seed);
            seen |= explained & allowed;
        }
    }
}

/* ---- idle mappings ---- */

static uint64_t given_faults(void *faults) {
    return *(uint64_t *)faults;
}

static bool never_resident(void *context, const struct inode *file) {
    (void)context, (void)file;
    return false;
}

/* A comparison is skipped only if the kernel counts page faults, and has counted none. */
static void test_a_mapping_is_compared_unless_the_kernel_shows_it_idle(void **state) {
    static const struct {
        uint64_t before, after;
        size_t found;
    } cases[] = {{0, 0, 1}, {7, 0, 1}, {7, 8, 1}, {7, 7, 0}};
    const struct page_reports pages = {given_faults, never_resident};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct node_disk *d = disk_of(1, false);
        struct inode *file = find(d, PATHS[0]).inode;
        int64_t now = 0;
        uint64_t faults = cases[i].before;
        node_disk_clock(d, &now);
        for (int64_t block = 0; block < 300; block++) write_run(d, file, block * BLOCK_BYTES, 1, 1);
        node_disk_sync(d);
        mapped_begin(d, file);
        for (; now < 4 * FLUSHER_NS; now += FLUSHER_NS) write_back_advance(d, &pages, &faults);
        store_run(d, file, 0, 1, 2);
        faults = cases[i].after;
        write_back_advance(d, &pages, &faults);
        assert_int_equal(file->undos.count, cases[i].found);
        node_disk_free(d);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        slow(cmocka_unit_test(test_a_cut_mixes_the_versions_since_the_sync)),
        cmocka_unit_test(test_every_allowed_mix_happens),
        cmocka_unit_test(test_the_undo_log_is_bounded),
        cmocka_unit_test(test_a_sync_of_a_range_saves_exactly_its_pages),
        slow(cmocka_unit_test(test_a_cut_leaves_exactly_the_allowed_names)),
        cmocka_unit_test(test_a_mapping_is_compared_unless_the_kernel_shows_it_idle),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
#else
int main(void) {
    return 0;
}
#endif
