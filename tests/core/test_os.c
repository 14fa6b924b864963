/* The layer for the system (base/os/os.h), and what replaces library functions that differ between systems. This file
 * uses nothing else of the system, so it holds for each of them. */
#include <errno.h>
#include <locale.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/file.h"
#include "base/hash.h"
#include "base/interrupt.h"
#include "base/order.h"
#include "base/stopwatch.h"
#include "base/text.h"
#include "support/folder.h"
#include "tools/run/save.h"

/* Valid until the next call. */
static const char *path_of(const char *name) {
    static char path[256];
    text_format(path, sizeof path, "%s/%s", folder, name);
    return path;
}

static void assert_file_holds(const char *path, const char *content, size_t size) {
    struct buffer found = {0};
    assert_int_equal(file_read(path, 100, &found, NULL), QRT_OK);
    assert_int_equal(found.size, size);
    assert_memory_equal(found.data, content, size);
    buffer_free(&found);
}

static void write_file(const char *path, enum os_use use, const char *content, size_t size) {
    int fd = os_open(path, use, OS_PUBLIC);
    assert_true(fd >= 0 && file_write(fd, content, size) && os_sync(fd) && os_close(fd));
}

static void add_name(void *names, const char *name) {
    if (*name != '.') buffer_printf(names, "%s;", name);
}

/* Windows would change line ends, stop at Ctrl-Z, and read the names in a code page. */
static void test_names_are_utf8_and_files_are_binary(void **state) {
    (void)state;
    struct buffer names = {0};
    assert_true(os_folder_make(path_of("Müller 文档"), OS_PUBLIC));
    const char *path = path_of("Müller 文档/é🙂");
    write_file(path, OS_CREATE, "a\n\r\n\x1a\0b", 7);
    write_file(path, OS_APPEND, "\n", 1);
    assert_file_holds(path, "a\n\r\n\x1a\0b\n", 8);
    write_file(path, OS_REPLACE, "c", 1);
    assert_file_holds(path, "c", 1);
    assert_true(os_folder_list(path_of("Müller 文档"), add_name, &names));
    assert_string_equal(buffer_text(&names), "é🙂;");
    assert_true(os_remove(path_of("Müller 文档/é🙂")) && os_folder_remove(path_of("Müller 文档")));
    buffer_free(&names);
}

/* Callers tell these cases apart by errno. */
static void test_failures_say_why(void **state) {
    (void)state;
    struct os_about about;
    struct error e;
    char here[1024];
    assert_true(os_open(path_of("a"), OS_UPDATE, OS_PUBLIC) < 0 && errno == ENOENT);
    assert_true(!os_about(path_of("a"), &about) && errno == ENOENT);
    assert_true(!os_folder_make(path_of("a/b"), OS_PUBLIC) && errno == ENOENT);
    write_file(path_of("a"), OS_CREATE, "", 0);
    assert_true(os_open(path_of("a"), OS_CREATE, OS_PUBLIC) < 0 && errno == EEXIST);
    assert_true(!os_folder_make(folder, OS_PUBLIC) && errno == EEXIST);
    assert_true(!os_folder_make("/", OS_PUBLIC) && errno == EEXIST);
    assert_true(os_may(folder, OS_MAY_WRITE | OS_MAY_RUN));
    assert_int_equal(file_read(folder, 100, &(struct buffer){0}, &e), QRT_EIO);
    assert_non_null(strstr(e.text, "is a directory, not a file"));
    assert_true(os_folder_current(here, sizeof here) && os_is_absolute(here) && !os_is_absolute("a/b"));
    assert_false(os_folder_current(here, 1));
}

/* A sweep that was stopped keeps its file open as long as its result lives. */
static void test_an_open_file_can_be_removed_and_exceed_4_gib(void **state) {
    (void)state;
    struct os_about about;
    int fd = os_open(path_of("a"), OS_CREATE, OS_PRIVATE);
    assert_true(file_write_at(fd, "x", 1, UINT64_C(5) << 30) && os_about_open(fd, &about));
    assert_int_equal(about.size, (UINT64_C(5) << 30) + 1);
    assert_true(os_resize(fd, 3) && os_about(path_of("a"), &about) && about.kind == OS_FILE && about.size == 3);
    assert_true(os_remove(path_of("a")) && os_close(fd));
    assert_false(os_may(path_of("a"), 0));
}

static void test_a_mapping_writes_its_file(void **state) {
    (void)state;
    int fd = os_open(path_of("a"), OS_CREATE, OS_PRIVATE);
    assert_true(os_allocate(fd, 1 << 16));
    struct mapping *m = mapping_open(fd, 1 << 16);
    assert_non_null(m);
    assert_true(file_write_at(fd, "w", 1, 3));
    memcpy(mapping_bytes(m), "ab", 2);
    assert_false(mapping_failed(m));
    mapping_close(&m);
    assert_true(!m && os_resize(fd, 4) && os_close(fd));
    assert_file_holds(path_of("a"), "ab\0w", 4);
}

static void test_a_failing_run_is_saved_below_new_folders(void **state) {
    (void)state;
    struct save s;
    assert_int_equal(save_begin(&s, path_of("a/b//c/"), "x/y", "", NULL), QRT_OK);
    assert_true(save_write(&s, 7, "{}"));
    assert_file_holds(path_of("a/b/c/x-y-7.run.json"), "{}\n", 3);
}

static void test_memory_is_aligned_zeroed_and_counted(void **state) {
    (void)state;
    void *aligned = mem_aligned(256, 512);
    uint8_t *large = os_reserve(1 << 28);
    assert_int_equal((uintptr_t)aligned % 256, 0);
    assert_true(large && !large[(1 << 28) - 1]++);
    os_aligned_free(aligned);
    os_release(large, 1 << 28);
    struct memory_room room = os_memory_room();
    assert_true(room.left && room.left < room.most && room.most < OS_ROOM_UNKNOWN.most);
}

static os_mutex mutex = OS_MUTEX_INIT;
static os_condition changed;
static bool done;

/* Threads have 512 KiB by default on macOS, and often 1 MiB on Windows. */
static void *use_stack(void *unused) {
    volatile uint8_t deep[3 << 19];
    for (size_t i = sizeof deep; i; i -= 1024) deep[i - 1] = 1;
    os_lock(&mutex);
    done = deep[1023];
    os_wake_one(&changed);
    os_unlock(&mutex);
    return unused;
}

static void test_threads_have_a_large_stack_and_waits_end(void **state) {
    (void)state;
    os_thread thread;
    int64_t until = os_clock_ns(OS_CLOCK_STEADY) + 2000000;
    os_condition_init(&changed);
    os_lock(&mutex);
    while (os_wait_until(&changed, &mutex, until)) continue;
    assert_true(os_thread_start(&thread, use_stack, NULL, "test"));
    while (!done) os_wait(&changed, &mutex);
    os_unlock(&mutex);
    os_thread_join(thread);
    os_condition_free(&changed);
    for (int64_t before = stopwatch_work_ns(); stopwatch_work_ns() == before;) continue;
    assert_true(os_processors() >= 1);
}

static volatile sig_atomic_t handled;

static void handle(int number) {
    handled++;
    signal(number, handle);
}

static void test_ctrl_c_is_seen_and_passed_on(void **state) {
    (void)state;
    void (*before)(int) = signal(SIGINT, SIG_IGN);
    for (int has_handler = 0; has_handler < 2; has_handler++) {
        if (has_handler) signal(SIGINT, handle);
        interrupt_watch();
        raise(SIGINT);
        assert_true(interrupt_seen() == has_handler && handled == has_handler);
        interrupt_leave();
    }
    interrupt_watch();
    interrupt_leave();
    assert_true(signal(SIGINT, before) == handle);
}

/* Reports and saved runs have the same digits everywhere. Some libraries round ties away from zero, or print three
 * digits of an exponent. */
static void test_numbers_have_the_same_digits_in_every_locale(void **state) {
    (void)state;
    char text[100];
    if (!setlocale(LC_NUMERIC, "de_DE.UTF-8")) setlocale(LC_NUMERIC, "German");
    char point = *localeconv()->decimal_point;
    text_format(text, sizeof text, "%.0f %.2f %g %.17g %zu", 2.5, 0.125, 1e-7, 0.1, SIZE_MAX);
    assert_string_equal(text, "2 0.12 1e-07 0.10000000000000001 18446744073709551615");
    assert_true(text_real("0.5", NULL) == 0.5 && text_real("9007199254740993", NULL) == 9007199254740992.0);
    assert_int_equal(*localeconv()->decimal_point, point);
    setlocale(LC_NUMERIC, "C");
}

static int by_first_byte(const void *a, const void *b) {
    return *(const uint8_t *)a - *(const uint8_t *)b;
}

static int by_byte(const void *a, const void *b, void *place) {
    return by_first_byte((const uint8_t *)a + *(size_t *)place, (const uint8_t *)b + *(size_t *)place);
}

/* The oracle collects the elements key by key. */
static void test_a_sort_keeps_the_order_of_ties(void **state) {
    (void)state;
    static const size_t sizes[] = {2, 4, 8, 16, 24, 2000};
    sort_stable(NULL, 0, 4, by_first_byte);
    for (size_t round = 0; round < 600; round++) {
        size_t size = sizes[round % 6], count = round / 6, place = round / 6 % 2, used = 0;
        uint8_t *all = mem_alloc(count * size), *expected = mem_alloc(count * size);
        for (size_t i = 0; i < count * size; i++) all[i] = (uint8_t)(hash_fold(round, i) >> 40);
        for (size_t i = 0; i < count; i++) all[i * size + place] %= 8;
        for (uint8_t key = 0; key < 8; key++)
            for (size_t i = 0; i < count; i++)
                if (all[i * size + place] == key) memcpy(expected + used++ * size, all + i * size, size);
        if (place)
            sort_stable_with(all, count, size, by_byte, &place);
        else
            sort_stable(all, count, size, by_first_byte);
        assert_true(!memcmp(all, expected, count * size));
        free(all);
        free(expected);
    }
}

/* strstr is the oracle, for all short texts of two letters. */
static void test_a_word_is_found_where_it_first_occurs(void **state) {
    (void)state;
    char texts[127][8] = {""};
    for (unsigned i = 1; i < 127; i++) text_format(texts[i], 8, "%s%c", texts[(i - 1) / 2], i % 2 ? 'a' : 'b');
    for (unsigned i = 0; i < 127; i++)
        for (unsigned k = 0; k < 31; k++)
            assert_true(mem_find(texts[i], strlen(texts[i]), texts[k], strlen(texts[k])) == strstr(texts[i], texts[k]));
    assert_null(mem_find("abc", 2, "bc", 2));
    assert_null(mem_find(NULL, 0, "a", 1));
}

#define IN_FOLDER(test) cmocka_unit_test_setup_teardown(test, folder_make, folder_remove)

int main(void) {
    const struct CMUnitTest tests[] = {
        IN_FOLDER(test_names_are_utf8_and_files_are_binary),
        IN_FOLDER(test_failures_say_why),
        IN_FOLDER(test_an_open_file_can_be_removed_and_exceed_4_gib),
        IN_FOLDER(test_a_mapping_writes_its_file),
        IN_FOLDER(test_a_failing_run_is_saved_below_new_folders),
        cmocka_unit_test(test_memory_is_aligned_zeroed_and_counted),
        cmocka_unit_test(test_threads_have_a_large_stack_and_waits_end),
        cmocka_unit_test(test_ctrl_c_is_seen_and_passed_on),
        cmocka_unit_test(test_numbers_have_the_same_digits_in_every_locale),
        cmocka_unit_test(test_a_sort_keeps_the_order_of_ties),
        cmocka_unit_test(test_a_word_is_found_where_it_first_occurs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
