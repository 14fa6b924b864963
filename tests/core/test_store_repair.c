/* A damaged store whose node can fetch lost data from its peers. It opens with the intact part, and stays marked as
 * damaged until a later record is durable. It never opens unmarked with less than it held, wherever the power fails. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/random.h"
#include "store/store.h"
#include "support/campaigns.h"
#include "support/slow.h"
#include "support/store_model.h"

enum { RECORDS = 200, DEEP = 40 };

/* ---- stores, and what befalls them ------------------------------------------------------- */

/* 200 synced records in many log files, and `saves` checkpoints. With `alone`, the last checkpoint comes from a
 * peer. */
static struct disk *disk_with(unsigned saves, bool alone) {
    struct store *s = model_open(model_disk(1), true);
    qrt_status status = QRT_OK;
    for (uint64_t i = 1; i <= RECORDS; i++) {
        model_append(s, 0, i);
        assert_int_equal(store_flush(s, NULL), QRT_OK);
        if (i % DEEP == 0 && i / DEEP <= saves) model_save(s, 0, i - 5, !(alone && i / DEEP == saves), &status);
        assert_int_equal(status, QRT_OK);
    }
    return store_release(&s);
}

struct names {
    char at[64][64];
    uint64_t size[64];
    size_t count;
};

static void see_name(void *context, const char *name, uint64_t size) {
    struct names *n = context;
    bool data = !strncmp(name, "wal-", 4) || !strncmp(name, "checkpoint-", 11) || !strcmp(name, "root");
    if (!data) return;
    assert_true(n->count < 64);
    snprintf(n->at[n->count], sizeof n->at[0], "%s", name);
    n->size[n->count++] = size;
}

static struct names names_of(struct disk *d) {
    struct names n = {0};
    assert_int_equal(d->class->list(d, see_name, &n, NULL), QRT_OK);
    return n;
}

/* Draws one kind of damage: a corrupt byte, a truncated file, or a missing file. */
static struct disk *damaged_copy(struct disk *d, struct random *r) {
    struct disk *copy = d->class->clone(d);
    struct names n = names_of(copy);
    struct buffer content = {0};
    size_t i = (size_t)random_below(r, n.count);
    uint64_t kind = random_below(r, 8);
    assert_int_equal(copy->class->read(copy, n.at[i], &content, NULL), QRT_OK);
    if (kind == 0) {
        assert_int_equal(copy->class->remove(copy, n.at[i], NULL), QRT_OK);
    } else if (kind == 1) {
        assert_int_equal(copy->class->create(copy, n.at[i], 0, NULL), QRT_OK);
        struct bytes half = bytes_of(content.data, content.size / 2);
        assert_int_equal(copy->class->write(copy, n.at[i], 0, half, NULL), QRT_OK);
    } else {
        uint64_t at = random_below(r, n.size[i]);
        uint8_t flipped = content.data[at] ^ (uint8_t)(1 << random_below(r, 8));
        assert_int_equal(copy->class->write(copy, n.at[i], at, bytes_of(&flipped, 1), NULL), QRT_OK);
    }
    disk_sim_crash(copy, QRT_DISK_KEPT);
    buffer_free(&content);
    return copy;
}

/* ---- what must hold ---------------------------------------------------------------------- */

struct opened {
    struct store *store;
    bool wiped, damaged;
    uint64_t last; /* the last record or checkpoint that came back */
};

static struct opened open_repaired(struct disk *d, uint64_t seed) {
    struct opened o = {0};
    struct seen seen;
    struct error e = {0};
    qrt_status status = store_open_repaired(&o.store, d, model_me, &o.wiped, &o.damaged, &e);
    if (!status) status = model_recover(o.store, &seen, &e);
    if (status) fail_msg("seed %llu: %s", (unsigned long long)seed, e.text);
    if (seen.wrong) fail_msg("seed %llu: %s", (unsigned long long)seed, seen.why);
    o.last = seen.last[0] > seen.checkpoint[0] ? seen.last[0] : seen.checkpoint[0];
    if (o.wiped || o.last > RECORDS || (o.last < RECORDS && !o.damaged))
        fail_msg("seed %llu: records up to %llu came back, damaged %d", (unsigned long long)seed,
                 (unsigned long long)o.last, o.damaged);
    return o;
}

static bool says(const struct store *s, const char *text) {
    return strstr(store_damage(s), text) != NULL;
}

static bool refused(const struct disk *d) {
    struct seen seen;
    struct error e = {0};
    qrt_status status = model_try(d, &seen, &e);
    assert_true(status == QRT_OK || status == QRT_ECORRUPT);
    return status == QRT_ECORRUPT;
}

/* From here on the store behaves normally: records appended after the intact part are recovered, unmarked, also after
 * further files and checkpoints. */
static void goes_on(struct opened *o, uint64_t seed) {
    uint64_t last = o->last;
    qrt_status status = QRT_OK;
    for (uint64_t i = last + 1; i <= last + 60; i++) {
        model_append(o->store, 0, i);
        assert_int_equal(store_flush(o->store, NULL), QRT_OK);
        if (i % 20 == 0) model_save(o->store, 0, i - 3, true, &status);
        assert_int_equal(status, QRT_OK);
        if (i > last + 2 && i < last + 60) continue;
        struct disk *d = store_release(&o->store);
        struct seen seen;
        struct error e = {0};
        if (store_open_repaired(&o->store, d, model_me, &o->wiped, &o->damaged, &e) ||
            model_recover(o->store, &seen, &e) || seen.wrong)
            fail_msg("seed %llu: %s%s", (unsigned long long)seed, e.text, seen.why);
        if (seen.last[0] != i || o->damaged || o->wiped)
            fail_msg("seed %llu: %llu came back for %llu, damaged %d", (unsigned long long)seed,
                     (unsigned long long)seen.last[0], (unsigned long long)i, o->damaged);
    }
    store_free(&o->store);
}

/* ---- tests ------------------------------------------------------------------------------- */

/* The intact records before the damage stay, and the report says what is lost. The mark stays, over any reopening,
 * until a later record is durable. The part that was cut off is kept. */
static void test_repair_keeps_the_sound_records(void **state) {
    (void)state;
    struct disk *d = disk_with(0, false);
    uint8_t rot = 0xa5;
    struct names n = names_of(d);
    struct disk *copy = model_damage(d, n.at[3], 1024 + 100, bytes_of(&rot, 1));
    assert_true(refused(copy));
    struct opened o = open_repaired(copy, 1);
    assert_true(o.damaged && o.last > 0 && o.last < RECORDS);
    char lost[80];
    snprintf(lost, sizeof lost, "; records of index %llu to %d are fetched from the peers",
             (unsigned long long)o.last + 1, RECORDS);
    assert_true(says(o.store, n.at[3]) && says(o.store, lost));
    copy = store_release(&o.store);
    assert_int_equal(model_last_file(copy, "damaged-").count, n.count - 3);
    for (int i = 0; i < 2; i++) { /* nothing was durable: it is still damaged, and nothing more is lost */
        struct opened again = open_repaired(copy, 1);
        assert_true(again.damaged && again.last == o.last && says(again.store, lost));
        copy = store_release(&again.store);
    }
    bool wiped = false;
    struct error e = {0};
    assert_int_equal(store_open(&o.store, copy, model_me, false, &wiped, &e), QRT_OK);
    assert_true(wiped); /* for a caller that knows no damaged stores */
    goes_on(&o, 1);
    d->class->free(d);
}

/* Damage before the place of an earlier repair has its own text. */
static void test_repair_describes_new_damage(void **state) {
    (void)state;
    struct disk *d = disk_with(0, false);
    uint8_t rot = 0xa5;
    struct names n = names_of(d);
    for (int file = 3; file > 1; file--) {
        struct opened o = open_repaired(model_damage(d, n.at[file], 1024 + 100, bytes_of(&rot, 1)), 1);
        assert_true(o.damaged && says(o.store, n.at[file]));
        d->class->free(d);
        d = store_release(&o.store);
    }
    d->class->free(d);
}

/* Any damage of log and checkpoints, with none, some and a peer's checkpoint: either it costs nothing, or the store is
 * marked, and goes on. */
static void test_repair_stands_any_damage(void **state) {
    (void)state;
    uint64_t marked = 0;
    for (uint64_t seed = 1; seed <= CAMPAIGNS_SEEDS(1500); seed++) {
        struct random r = random_stream(seed, 0, RANDOM_PROTOCOL);
        struct disk *d = disk_with((unsigned)(seed % 5), seed % 2);
        struct disk *copy = damaged_copy(d, &r);
        if (random_below(&r, 4) == 0) { /* in two places */
            struct disk *once = copy;
            copy = damaged_copy(once, &r);
            once->class->free(once);
        }
        bool corrupt = refused(copy);
        struct opened o = open_repaired(copy, seed);
        if (o.damaged != corrupt) fail_msg("seed %llu", (unsigned long long)seed);
        marked += o.damaged;
        goes_on(&o, seed);
        d->class->free(d);
    }
    assert_true(marked > CAMPAIGNS_SEEDS(300));
}

/* The power fails at each operation of a repair, with each way to lose what is unsynced, and again in the repair after
 * it. */
static void test_repair_is_marked_at_every_crash_point(void **state) {
    (void)state;
    uint64_t cut_short = 0;
    for (uint64_t seed = 1; seed <= CAMPAIGNS_SEEDS(120); seed++) {
        struct disk *d = disk_with((unsigned)(seed % 5), seed % 2);
        bool finished = false;
        for (uint64_t step = 0; !finished; step++) {
            struct random r = random_stream(seed, 1, RANDOM_PROTOCOL);
            struct disk *copy = damaged_copy(d, &r);
            bool corrupt = refused(copy);
            for (uint64_t power = step;; power = random_below(&r, step + 1)) {
                struct opened o = {0};
                struct error e = {0};
                disk_sim_fail_after(copy, power);
                qrt_status status =
                    store_open_repaired(&o.store, model_lasting(copy), model_me, &o.wiped, &o.damaged, &e);
                if (status && status != QRT_EIO) fail_msg("seed %llu: %s", (unsigned long long)seed, e.text);
                finished = finished || (power == step && !status);
                store_free(&o.store);
                disk_sim_crash(copy, QRT_DISK_UNSYNCED_LOST);
                cut_short += status != QRT_OK;
                if (random_below(&r, 2)) break;
            }
            struct opened o = open_repaired(copy, seed);
            if (o.damaged && !corrupt) fail_msg("seed %llu: a sound store is marked", (unsigned long long)seed);
            goes_on(&o, seed);
            if (!corrupt) break;
        }
        d->class->free(d);
    }
    assert_true(cut_short > CAMPAIGNS_SEEDS(1000));
}

/* A transient read error has gone when the store is reopened after a crash. Either nothing was changed yet and all data
 * is there, or the store is marked. */
static void test_repair_stands_damage_that_goes_away(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= SIZED(20, 60); seed++) {
        struct disk *d = disk_with((unsigned)(seed % 5), seed % 2);
        for (uint64_t step = 0; step < 40; step++) {
            struct random r = random_stream(seed, 2, RANDOM_PROTOCOL);
            struct names n = names_of(d);
            size_t i = (size_t)random_below(&r, n.count);
            struct buffer content = {0};
            assert_int_equal(d->class->read(d, n.at[i], &content, NULL), QRT_OK);
            uint64_t at = random_below(&r, n.size[i]);
            uint8_t flipped = content.data[at] ^ 4;
            struct disk *copy = model_damage(d, n.at[i], at, bytes_of(&flipped, 1));
            struct opened o = {0};
            disk_sim_fail_after(copy, step);
            (void)!store_open_repaired(&o.store, model_lasting(copy), model_me, &o.wiped, &o.damaged, NULL);
            store_free(&o.store);
            disk_sim_crash(copy, QRT_DISK_UNSYNCED_LOST);
            struct buffer now = {0};
            if (!copy->class->read(copy, n.at[i], &now, NULL) && now.size > at && now.data[at] == flipped)
                assert_int_equal(copy->class->write(copy, n.at[i], at, bytes_of(content.data + at, 1), NULL), QRT_OK);
            disk_sim_crash(copy, QRT_DISK_KEPT);
            buffer_free(&now);
            buffer_free(&content);
            o = open_repaired(copy, seed);
            goes_on(&o, seed);
        }
        d->class->free(d);
    }
}

/* The newest log file was deleted, by an operator or by fsck. No later file reveals the gap, but the file's directory
 * lists what it held. That is damage: the store goes on with the rest, marked. */
static void test_repair_misses_the_newest_log_file(void **state) {
    (void)state;
    for (unsigned saves = 0; saves < 5; saves++) {
        struct disk *d = disk_with(saves, false);
        struct model_file newest = model_last_file(d, "wal-");
        struct seen seen;
        struct error e = {0};
        assert_int_equal(d->class->remove(d, newest.name, NULL), QRT_OK);
        assert_int_equal(model_try(d, &seen, &e), QRT_ECORRUPT);
        assert_non_null(strstr(e.text, newest.name));
        assert_non_null(strstr(e.text, " is missing, which held records of index "));
        assert_string_equal(strrchr(e.text, ' '), " 200");
        for (int i = 0; i < 2; i++) {
            struct opened o = open_repaired(d, saves);
            assert_true(o.damaged && o.last > 150 && o.last < RECORDS && says(o.store, newest.name));
            d = store_release(&o.store);
        }
        struct opened o = open_repaired(d, saves);
        goes_on(&o, saves);
    }
}

/* A missing or corrupt root is rebuilt if the other files identify the folder's owner. Its record of earlier losses is
 * gone, so the new root assumes a loss. */
static void test_repair_makes_a_lost_root(void **state) {
    (void)state;
    uint8_t rot = 0x77;
    for (int way = 0; way < 2; way++) {
        struct disk *d = disk_with(2, false);
        struct disk *copy = model_damage(d, "root", 20, bytes_of(&rot, 1));
        if (way) assert_int_equal(copy->class->remove(copy, "root", NULL), QRT_OK);
        struct opened o = open_repaired(copy, (uint64_t)way);
        assert_true(o.damaged && o.last == RECORDS);
        assert_true(says(o.store, way ? "the file root is missing" : "the header of root"));
        goes_on(&o, (uint64_t)way);
        d->class->free(d);
    }
}

/* Peers know that the store held more. From then on it opens as damaged, or as wiped if it is empty, until a later
 * record is durable. */
static void test_repair_marked_from_outside(void **state) {
    (void)state;
    for (unsigned saves = 0; saves < 5; saves++) {
        struct disk *d = disk_with(saves, saves % 2);
        struct opened o = open_repaired(d, saves);
        d = store_release(&o.store);
        uint8_t how = 0;
        struct seen seen;
        struct error e = {0};
        bool wiped, damaged;
        assert_int_equal(store_open_repaired(&o.store, d, model_me, &wiped, &damaged, &e), QRT_OK);
        assert_int_equal(store_mark(o.store, "it is an old copy", &how, &e), QRT_OK);
        assert_int_equal(how, QRT_START_DAMAGED);
        assert_int_equal(model_recover(o.store, &seen, &e), QRT_OK);
        assert_int_equal(seen.last[0], RECORDS);
        d = store_release(&o.store);
        for (int i = 0; i < 2; i++) {
            o = open_repaired(d, saves);
            assert_true(o.damaged && says(o.store, "it is an old copy"));
            if (i) break;
            d = store_release(&o.store);
        }
        goes_on(&o, saves);
    }
    uint8_t how = 0;
    bool wiped = false;
    struct store *s = model_open(model_disk(1), true);
    assert_int_equal(store_mark(s, "it was formatted anew", &how, NULL), QRT_OK);
    assert_int_equal(how, QRT_START_WIPED);
    struct disk *d = store_release(&s);
    assert_int_equal(store_open(&s, d, model_me, false, &wiped, NULL), QRT_OK);
    assert_true(wiped);
    store_free(&s);
}

/* A repair must not touch another cluster's data, with or without its root, or a newer format. */
static void test_repair_leaves_what_is_not_its_own(void **state) {
    (void)state;
    struct disk *d = disk_with(2, false);
    struct store *s;
    bool wiped, damaged;
    struct error e = {0};
    struct store_identity other = {model_me.cluster_id + 1, model_me.node};
    uint8_t rot = 0x77;
    struct disk *copy = d->class->clone(d);
    uint64_t before = disk_sim_fingerprint(copy);
    assert_int_equal(store_open_repaired(&s, model_lasting(copy), other, &wiped, &damaged, &e), QRT_EFOREIGN);
    assert_int_equal(disk_sim_fingerprint(copy), before);
    copy->class->free(copy);
    copy = model_damage(d, "root", 20, bytes_of(&rot, 1));
    before = disk_sim_fingerprint(copy);
    assert_int_equal(store_open_repaired(&s, model_lasting(copy), other, &wiped, &damaged, &e), QRT_ECORRUPT);
    assert_int_equal(disk_sim_fingerprint(copy), before);
    copy->class->free(copy);
    d->class->free(d);
}

/* ---- several shards ---------------------------------------------------------------------- */

enum { IDLE = 3 };

static qrt_status keep_nothing(struct disk *d, const struct buffer *names, struct buffer *told, struct error *e) {
    (void)d, (void)names, (void)told, (void)e;
    return QRT_OK;
}

/* A simulated disk that says, as a real one does, that other programs can remove its files. */
static struct disk *exposed_disk(void) {
    static struct disk_class class;
    struct disk *d = model_disk(1);
    class = *d->class;
    class.keep = keep_nothing;
    d->class = &class;
    return d;
}

/* Group 1 writes IDLE records and no checkpoint. Then group 2 fills many log files, and saves one checkpoint. */
static struct disk *disk_with_idle_group(struct disk *empty) {
    struct store *s = model_open(empty, true);
    qrt_status status = QRT_OK;
    for (uint64_t i = 1; i <= IDLE; i++) model_append(s, 1, i);
    for (uint64_t i = 1; i <= RECORDS; i++) {
        model_append(s, 2, i);
        assert_int_equal(store_flush(s, NULL), QRT_OK);
        if (i == RECORDS / 2) model_save(s, 2, i, true, &status);
        assert_int_equal(status, QRT_OK);
    }
    struct disk *d = store_release(&s);
    disk_sim_crash(d, QRT_DISK_KEPT);
    return d;
}

/* Opens and frees the disk. Returns whether the store is marked. */
static bool opens_damaged(struct disk *d, struct seen *seen) {
    struct opened o = {0};
    assert_int_equal(store_open_repaired(&o.store, d, model_me, &o.wiped, &o.damaged, NULL), QRT_OK);
    assert_int_equal(model_recover(o.store, seen, NULL), QRT_OK);
    assert_false(seen->wrong);
    store_free(&o.store);
    return o.damaged;
}

/* The power fails while the whole log is set aside. The later files and another group's checkpoint must not pass for an
 * intact store. */
static void test_repair_of_a_whole_log_is_marked_at_every_crash_point(void **state) {
    (void)state;
    struct disk *d = disk_with_idle_group(model_disk(1));
    uint8_t rot = 0xa5;
    qrt_status status = QRT_EIO;
    for (uint64_t step = 0; status; step++) {
        struct disk *copy = model_damage(d, "wal-0000000000000002", 1024 + 100, bytes_of(&rot, 1));
        struct opened o = {0};
        struct seen seen;
        disk_sim_fail_after(copy, step);
        status = store_open_repaired(&o.store, model_lasting(copy), model_me, &o.wiped, &o.damaged, NULL);
        store_free(&o.store);
        disk_sim_crash(copy, QRT_DISK_UNSYNCED_LOST);
        if (!opens_damaged(copy, &seen)) fail_msg("step %llu: it opens as intact", (unsigned long long)step);
        assert_int_equal(seen.last[2], 0);
    }
    d->class->free(d);
}

/* The oldest log file was deleted. A checkpoint of one group does not replace the records of another. */
static void test_repair_misses_the_oldest_log_file(void **state) {
    (void)state;
    struct disk *d = disk_with_idle_group(exposed_disk());
    struct seen seen;
    assert_int_equal(d->class->remove(d, "wal-0000000000000001", NULL), QRT_OK);
    assert_true(refused(d));
    assert_true(opens_damaged(d, &seen));
}

/* An idle shard has only its newest checkpoint, and that was deleted. The heads of the log files remember the shard,
 * also through a reopening and after all files of its time are gone. */
static void test_repair_misses_the_checkpoint_of_an_idle_shard(void **state) {
    (void)state;
    struct store *s = model_open(exposed_disk(), true);
    struct seen seen;
    qrt_status status = QRT_OK;
    for (uint64_t i = 1; i <= RECORDS; i++) {
        if (i <= DEEP) model_append(s, 1, i);
        model_append(s, 2, i);
        assert_int_equal(store_flush(s, NULL), QRT_OK);
        if (i == 1) model_save(s, 1, 1, true, &status);
        if (i == 2 * DEEP) model_save(s, 1, DEEP, false, &status);
        if (i % 10 == 0 && !status) model_save(s, 2, i, true, &status);
        assert_int_equal(status, QRT_OK);
        if (i % 70 == 0) s = model_open(store_release(&s), false);
    }
    struct disk *d = store_release(&s);
    assert_false(refused(d));
    assert_int_equal(d->class->remove(d, model_last_file(d, "checkpoint-0001-").name, NULL), QRT_OK);
    assert_true(refused(d));
    assert_true(opens_damaged(d, &seen));
}

/* The newest log files were deleted with their directories. A checkpoint proves that the log was longer. */
static void test_repair_misses_the_log_before_a_checkpoint(void **state) {
    (void)state;
    struct disk *d = disk_with_idle_group(exposed_disk());
    struct seen seen;
    while (model_last_file(d, "wal-").count > 1) {
        assert_int_equal(d->class->remove(d, model_last_file(d, "wal-").name, NULL), QRT_OK);
        assert_int_equal(d->class->remove(d, model_last_file(d, "ids-").name, NULL), QRT_OK);
    }
    assert_true(refused(d));
    assert_true(opens_damaged(d, &seen));
}

/* A log that a repair has restarted lacks no files, also after a mark or a second repair has replaced the root. */
static void test_repair_keeps_a_restarted_log(void **state) {
    (void)state;
    enum { MARKED_EMPTY, MARKED_LATER, DAMAGED_AGAIN };
    uint8_t rot = 0xa5, how;
    struct disk *sound = disk_with(0, false);
    for (int way = MARKED_EMPTY; way <= DAMAGED_AGAIN; way++) {
        struct opened o = open_repaired(model_damage(sound, "wal-0000000000000001", 20, bytes_of(&rot, 1)), 1);
        assert_true(o.damaged && o.last == 0);
        if (way == MARKED_EMPTY) assert_int_equal(store_mark(o.store, "it is an old copy", &how, NULL), QRT_OK);
        for (uint64_t i = 1; i <= RECORDS; i++) {
            if (way == MARKED_LATER && i == DEEP) {
                o.store = model_open(store_release(&o.store), false);
                assert_int_equal(store_mark(o.store, "it is an old copy", &how, NULL), QRT_OK);
            }
            model_append(o.store, 0, i);
            assert_int_equal(store_flush(o.store, NULL), QRT_OK);
        }
        struct disk *d = store_release(&o.store);
        if (way == DAMAGED_AGAIN)
            assert_int_equal(d->class->write(d, model_last_file(d, "wal-").name, 20, bytes_of(&rot, 1), NULL), QRT_OK);
        o = open_repaired(d, 1);
        assert_int_equal(o.damaged, way == DAMAGED_AGAIN);
        assert_true(o.last > RECORDS - DEEP);
        store_free(&o.store);
    }
    sound->class->free(sound);
}

/* A crash within a deletion can leave the shard's checkpoint after its log files are gone. That is no damage. */
static void test_an_interrupted_deletion_is_no_damage(void **state) {
    (void)state;
    qrt_status deleted = QRT_EIO, status;
    for (uint64_t step = 0; deleted; step++) {
        struct store *s = model_open(exposed_disk(), true);
        struct error e = {0};
        for (uint64_t i = 1; i <= DEEP; i++) {
            model_append(s, 1, i);
            assert_int_equal(store_flush(s, NULL), QRT_OK);
            if (i == 1) model_save(s, 1, i, true, &status);
        }
        disk_sim_fail_after(store_disk(s), step);
        deleted = store_delete(s, 1, &(struct error){0});
        struct disk *d = store_release(&s);
        disk_sim_crash(d, QRT_DISK_KEPT);
        if (store_open_unchanged(&s, d, model_me, &e)) fail_msg("step %llu: %s", (unsigned long long)step, e.text);
        store_free(&s);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_repair_keeps_the_sound_records),
        cmocka_unit_test(test_repair_describes_new_damage),
        cmocka_unit_test(test_repair_stands_any_damage),
        slow(cmocka_unit_test(test_repair_is_marked_at_every_crash_point)),
        slow(cmocka_unit_test(test_repair_stands_damage_that_goes_away)),
        cmocka_unit_test(test_repair_misses_the_newest_log_file),
        cmocka_unit_test(test_repair_makes_a_lost_root),
        cmocka_unit_test(test_repair_marked_from_outside),
        cmocka_unit_test(test_repair_leaves_what_is_not_its_own),
        cmocka_unit_test(test_repair_of_a_whole_log_is_marked_at_every_crash_point),
        cmocka_unit_test(test_repair_misses_the_oldest_log_file),
        cmocka_unit_test(test_repair_misses_the_checkpoint_of_an_idle_shard),
        cmocka_unit_test(test_repair_misses_the_log_before_a_checkpoint),
        cmocka_unit_test(test_repair_keeps_a_restarted_log),
        cmocka_unit_test(test_an_interrupted_deletion_is_no_damage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
