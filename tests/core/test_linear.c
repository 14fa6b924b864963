/* The linearizability checker against published verdicts and histories written by hand, and its budgets. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/time.h>
#include <time.h>
#include <cmocka.h>

#include "base/random.h"
#include "base/stopwatch.h"
#include "check/histories/judge.h"
#include "support/data.h"
#include "support/slow.h"

/* One check from beginning to end, in slices of slice_ns. The caller frees it. */
static struct linear *check_run(const struct history *h, const struct linear_options *options, int64_t slice_ns) {
    struct linear *l = linear_new(h, options);
    while (!linear_step(l, slice_ns)) {}
    return l;
}

static bool file_parse(const char *path, struct history *h, struct error *e) {
    FILE *f = fopen(path, "rb");
    if (!f) return false;
    struct buffer text = {0};
    uint8_t block[4096];
    for (size_t n; (n = fread(block, 1, sizeof block, f)) > 0;) buffer_append(&text, block, n);
    fclose(f);
    qrt_status status = history_parse(h, bytes_of(text.data, text.size), e);
    buffer_free(&text);
    return status == QRT_OK;
}

struct verdict_line {
    char file[128], model[32], initial[32], expected[8], bad[16];
};

/* "etcd/etcd_000.log \t cas-register(nil) \t no \t 491" */
static bool verdict_read(char *line, struct verdict_line *v) {
    char *fields[4] = {line, NULL, NULL, NULL};
    for (int i = 1; i < 4; i++) {
        fields[i] = fields[i - 1] ? strchr(fields[i - 1], '\t') : NULL;
        if (fields[i]) *fields[i]++ = 0;
    }
    if (!fields[3]) return false;
    char *parenthesis = strchr(fields[1], '(');
    if (!parenthesis) return false;
    *parenthesis++ = 0;
    *strchr(parenthesis, ')') = 0;
    fields[3][strcspn(fields[3], "\r\n")] = 0;
    snprintf(v->file, sizeof v->file, "%.127s", fields[0]);
    snprintf(v->model, sizeof v->model, "%.31s", fields[1]);
    snprintf(v->initial, sizeof v->initial, "%s", parenthesis);
    snprintf(v->expected, sizeof v->expected, "%s", fields[2]);
    snprintf(v->bad, sizeof v->bad, "%s", fields[3]);
    return true;
}

static void verdict_check(const struct verdict_line *v) {
    char relative[160];
    struct history h;
    struct error e = {0};
    history_init(&h);
    snprintf(relative, sizeof relative, "histories/%s", v->file);
    const char *path = data_path(relative);
    assert_non_null(path);
    if (!file_parse(path, &h, &e)) fail_msg("%s: %s", v->file, e.text);
    struct linear_options options = {.model = linear_model_find(v->model)};
    /* The registers of Knossos's histories began as nil. Its tests give 0, and let a read of nil fit any value. */
    if (strcmp(v->initial, "''") == 0)
        options.initial = bytes_text("");
    else if (strcmp(v->initial, "nil") != 0 && strncmp(v->file, "knossos/", 8) != 0)
        options.initial = bytes_text(v->initial);
    struct linear *l = check_run(&h, &options, INT64_MAX);
    const struct linear_result *r = linear_result(l);
    enum verdict expected = strcmp(v->expected, "yes") == 0 ? VERDICT_OK : VERDICT_VIOLATED;
    if (r->verdict != expected) fail_msg("%s: %d: %s", v->file, r->verdict, r->explanation);
    if (v->bad[0]) assert_int_equal(r->bad_event, atoi(v->bad));
    if (v->bad[0]) printf("%s: %s\n", v->file, r->explanation);
    linear_free(l);
    history_free(&h);
}

/* Every published verdict of porcupine's and knossos' histories is right, and the first bad event where it
 * is known. */
static void test_linear_published_verdicts(void **state) {
    (void)state;
    const char *path = data_path("histories/verdicts.tsv");
    if (!path) skip();
    FILE *f = fopen(path, "r");
    assert_non_null(f);
    char line[512];
    struct verdict_line v;
    size_t count = 0;
    assert_non_null(fgets(line, sizeof line, f));
    for (; fgets(line, sizeof line, f); count++) {
        assert_true(verdict_read(line, &v));
        verdict_check(&v);
    }
    fclose(f);
    assert_true(count >= 62);
}

/* The 50 etcd logs together need few states. */
static void test_linear_etcd_logs_are_quick(void **state) {
    (void)state;
    if (!data_path("histories/etcd/etcd_000.log")) skip();
    struct linear_options options = {.model = LINEAR_CAS_REGISTER};
    size_t states = 0;
    for (int i = 0; i < 50; i++) {
        char relative[64];
        struct history h;
        history_init(&h);
        snprintf(relative, sizeof relative, "histories/etcd/etcd_%03d.log", i);
        assert_true(file_parse(data_path(relative), &h, NULL));
        struct linear *l = check_run(&h, &options, INT64_MAX);
        states += linear_result(l)->states;
        linear_free(l);
        history_free(&h);
    }
    assert_in_range(states, 1, 5000); /* 3,225 */
}

/* One operation of a hand-written history: client, function, start and end (0: open), arguments, answer. */
struct line {
    uint32_t process;
    uint8_t function;
    uint64_t from, to;
    const char *key, *expected, *value, *result;
    int32_t status;
};

static struct bytes text_or_nil(const char *text) {
    return text ? bytes_text(text) : (struct bytes){0};
}

static void lines_append(struct history *h, const struct line *lines, size_t count) {
    h->operations = mem_grow(h->operations, &h->capacity, h->count + count, sizeof *h->operations);
    for (size_t i = 0; i < count; i++) {
        struct history_operation op = {.process = lines[i].process,
                                       .function = lines[i].function,
                                       .outcome = lines[i].to ? HISTORY_OK : HISTORY_UNKNOWN,
                                       .invoke_order = lines[i].from,
                                       .return_order = lines[i].to ? lines[i].to : UINT64_MAX,
                                       .key = text_or_nil(lines[i].key),
                                       .value = text_or_nil(lines[i].value),
                                       .expected = text_or_nil(lines[i].expected),
                                       .result = text_or_nil(lines[i].result),
                                       .status = lines[i].status};
        h->operations[h->count++] = op;
    }
}

/* Checks the lines and returns the number of the first bad operation, SIZE_MAX when all is well. */
static size_t lines_check(enum linear_model model, const struct line *lines, size_t count, const char *explanation) {
    struct history h;
    history_init(&h);
    lines_append(&h, lines, count);
    struct linear_options options = {.model = model};
    struct linear *l = check_run(&h, &options, INT64_MAX);
    const struct linear_result *r = linear_result(l);
    size_t bad = r->bad;
    assert_int_equal(r->verdict, bad == SIZE_MAX ? VERDICT_OK : VERDICT_VIOLATED);
    if (explanation) assert_string_equal(r->explanation, explanation);
    linear_free(l);
    history_free(&h);
    return bad;
}
#define CHECK_LINES(model, explanation, ...)               \
    lines_check(model, (const struct line[]){__VA_ARGS__}, \
                sizeof((const struct line[]){__VA_ARGS__}) / sizeof(struct line), explanation)

/* A register holds what was written or swapped in last; a lost swap is seen, and said in words. */
static void test_linear_cas_register(void **state) {
    (void)state;
    assert_int_equal(CHECK_LINES(LINEAR_CAS_REGISTER, NULL,
                                 {.process = 1, .function = HISTORY_READ, .from = 1, .to = 2},
                                 {.process = 1, .function = HISTORY_WRITE, .from = 3, .to = 6, .value = "a"},
                                 {.process = 2, .function = HISTORY_READ, .from = 4, .to = 5, .result = "a"},
                                 {.process = 2, .function = HISTORY_CAS, .from = 7, .expected = "a", .value = "b"},
                                 {.process = 1, .function = HISTORY_READ, .from = 8, .to = 9, .result = "a"},
                                 {.process = 1, .function = HISTORY_READ, .from = 10, .to = 11, .result = "b"}),
                     SIZE_MAX);
    assert_int_equal(
        CHECK_LINES(LINEAR_CAS_REGISTER,
                    "read() by client 3 returned \"a\" (operation 2), but no order of the operations up to then "
                    "explains "
                    "that: they leave the register at \"b\" or \"c\"",
                    {.process = 1, .function = HISTORY_WRITE, .from = 1, .to = 2, .value = "a"},
                    {.process = 1, .function = HISTORY_CAS, .from = 3, .to = 4, .expected = "a", .value = "b"},
                    {.process = 3, .function = HISTORY_READ, .from = 5, .to = 6, .result = "a"},
                    {.process = 2, .function = HISTORY_WRITE, .from = 3, .value = "c"}),
        2);
}

/* Overlapping appends to one key may be seen in either order, but not each without the other. */
static void test_linear_append_kv(void **state) {
    (void)state;
    for (int bad = 0; bad < 2; bad++) {
        size_t found = CHECK_LINES(LINEAR_APPEND_KV, NULL, {1, HISTORY_APPEND, 1, 4, "k", NULL, "x", NULL, 0},
                                   {2, HISTORY_APPEND, 2, 3, "k", NULL, "y", NULL, 0},
                                   {1, HISTORY_APPEND, 1, 4, "other", NULL, "z", NULL, 0},
                                   {3, HISTORY_GET, 5, 6, "k", NULL, NULL, "yx", 0},
                                   {4, HISTORY_GET, 7, 8, "k", NULL, NULL, bad ? "xy" : "yx", 0});
        assert_int_equal(found, bad ? 4 : SIZE_MAX);
    }
}

/* A store's statuses are observations too: that a key is absent, what a failed cas found, the length after an
 * append. */
static void test_linear_kv(void **state) {
    (void)state;
    const char *const found[] = {"b", "a", "b", "b", "b"}, *const length[] = {"3", "3", "2", "3", "3"};
    const int32_t last[] = {QRT_OK, QRT_OK, QRT_OK, QRT_ENOTFOUND, QRT_OK}, first[] = {-10, -10, -10, -10, 0};
    const size_t bad[] = {SIZE_MAX, 3, 4, 5, 0};
    for (int i = 0; i < 5; i++) {
        size_t number = CHECK_LINES(LINEAR_KV, NULL, {1, HISTORY_DELETE, 1, 2, "k", NULL, NULL, NULL, first[i]},
                                    {1, HISTORY_CAS, 3, 4, "k", NULL, "a", NULL, QRT_OK},
                                    {1, HISTORY_PUT, 5, 6, "k", NULL, "b", NULL, QRT_OK},
                                    {1, HISTORY_CAS, 7, 8, "k", "x", "c", found[i], QRT_ECAS},
                                    {1, HISTORY_APPEND, 9, 10, "k", NULL, "cd", length[i], QRT_OK},
                                    {2, HISTORY_DELETE, 11, 12, "k", NULL, NULL, NULL, last[i]},
                                    {1, HISTORY_GET, 13, 14, "k", NULL, NULL, NULL, QRT_ENOTFOUND},
                                    {1, HISTORY_SCAN, 15, 16, "k", NULL, NULL, "whatever", QRT_OK});
        assert_int_equal(number, bad[i]);
    }
}

/* Overlapping additions see each other once; an addition of unknown outcome may count later, or never. */
static void test_linear_counter(void **state) {
    (void)state;
    for (int bad = 0; bad < 2; bad++) {
        size_t number = CHECK_LINES(
            LINEAR_COUNTER, NULL, {1, HISTORY_ADD, 1, 4, NULL, NULL, "2", "5", 0},
            {2, HISTORY_ADD, 2, 3, NULL, NULL, "3", "3", 0}, {3, HISTORY_ADD, 5, 0, NULL, NULL, "-7", NULL, 0},
            {1, HISTORY_READ, 6, 7, NULL, NULL, NULL, "5", 0}, {1, HISTORY_READ, 8, 9, NULL, NULL, NULL, "-2", 0},
            {1, HISTORY_READ, 10, 11, NULL, NULL, NULL, bad ? "5" : "-2", 0});
        assert_int_equal(number, bad ? 5 : SIZE_MAX);
    }
}

/* Two clients never hold one lock at a time, and fencing tokens grow. */
static void test_linear_lock(void **state) {
    (void)state;
    const char *const second[] = {"9", "4", "9"};
    const int32_t refused[] = {QRT_ECAS, QRT_ECAS, QRT_OK};
    const size_t bad[] = {SIZE_MAX, 3, 1};
    for (int i = 0; i < 3; i++) {
        size_t number = CHECK_LINES(LINEAR_LOCK, NULL, {1, HISTORY_ACQUIRE, 1, 2, "l", NULL, "A", "4", 0},
                                    {2, HISTORY_ACQUIRE, 3, 4, "l", NULL, "B", refused[i] ? "A" : "5", refused[i]},
                                    {1, HISTORY_RELEASE, 5, 8, "l", NULL, "A", NULL, 0},
                                    {2, HISTORY_ACQUIRE, 6, 7, "l", NULL, "B", second[i], 0},
                                    {1, HISTORY_RELEASE, 9, 10, "l", NULL, "A", "B", QRT_ECAS},
                                    {2, HISTORY_RELEASE, 11, 12, "l", NULL, "B", NULL, 0},
                                    {2, HISTORY_RELEASE, 13, 14, "l", NULL, "B", NULL, QRT_ENOTFOUND});
        assert_int_equal(number, bad[i]);
    }
}

/* An operation that the model does not know leaves the verdict open and is named. */
static void test_linear_unknown_operation(void **state) {
    (void)state;
    struct history h;
    history_init(&h);
    lines_append(&h, (const struct line[]){{1, HISTORY_ACQUIRE, 1, 2, "l", NULL, "A", "4", 0}}, 1);
    struct linear_options options = {.model = LINEAR_COUNTER};
    struct linear *l = check_run(&h, &options, INT64_MAX);
    assert_int_equal(linear_result(l)->verdict, VERDICT_UNKNOWN);
    assert_non_null(strstr(linear_result(l)->explanation,
                           "(operation 0): the model counter does not know that; lock knows acquire"));
    linear_free(l);
    history_free(&h);

    history_init(&h); /* two models know an append, and one of them the deletion, too */
    lines_append(&h, (const struct line[]){{1, HISTORY_APPEND, 1, 2, "k", NULL, "A", "A", 0}}, 1);
    lines_append(&h, (const struct line[]){{1, HISTORY_DELETE, 3, 4, "k", NULL, NULL, NULL, 0}}, 1);
    options.model = LINEAR_CAS_REGISTER;
    l = check_run(&h, &options, INT64_MAX);
    assert_non_null(strstr(linear_result(l)->explanation, "does not know that; kv knows append"));
    linear_free(l);
    history_free(&h);
}

/* A subset-sum in disguise: additions of unknown outcome to a key, and a sum that one of their 2^n subsets may have. */
static void hard_add(struct history *h, struct bytes key, uint32_t count, const char *sum) {
    for (uint32_t i = 0; i < count; i++) {
        char delta[32];
        snprintf(delta, sizeof delta, "%llu", 2 * (1ull << i) + 2);
        struct history_operation op = {.process = i, .function = HISTORY_ADD, .key = key, .value = bytes_text(delta)};
        history_invoke(h, &op);
    }
    for (uint32_t i = 0; i < 3; i++) {
        struct history_operation op = {.process = 1000, .function = HISTORY_READ, .key = key};
        size_t number = history_invoke(h, &op);
        history_return(h, number, HISTORY_OK, QRT_OK, bytes_text(i == 2 ? sum : "0"), 0);
    }
}

/* None of the subsets has that sum. */
static void hard_make(struct history *h, uint32_t count) {
    history_init(h);
    hard_add(h, (struct bytes){0}, count, "777777");
}

/* A hard history with 50 ms to spend is unknown after 50 ms of work, with the longest legal prefix. */
static void test_linear_honours_its_time(void **state) {
    (void)state;
    struct history h;
    hard_make(&h, 40);
    struct linear_options options = {.model = LINEAR_COUNTER, .seconds = 0.05, .memory = (size_t)1 << 30};
    int64_t start = stopwatch_work_ns();
    struct linear *l = linear_new(&h, &options);
    int64_t counted = 0; /* at most a millisecond of each step: a virtual machine counts its host's pauses as work */
    for (bool done = false; !done;) {
        int64_t before = stopwatch_work_ns();
        done = linear_step(l, 0);
        int64_t work = stopwatch_work_ns() - before;
        counted += work < 1000000 ? work : 1000000;
    }
    const struct linear_result *r = linear_result(l);
    assert_int_equal(r->verdict, VERDICT_UNKNOWN);
    assert_true(r->prefix_count >= 2);
    assert_true(stopwatch_work_ns() - start >= 50000000);
    assert_in_range(counted, 0, 400000000);
    assert_non_null(strstr(r->explanation, "the budget of 0.05 s is spent"));
    linear_free(l);
    history_free(&h);
}

static void sleep_on(int number) {
    (void)number;
    nanosleep(&(struct timespec){0, 100000000}, NULL);
}

/* The budget counts CPU time. A search that is held up for longer than its budget still does all its work. */
static void test_linear_counts_work_only(void **state) {
    (void)state;
    struct history h;
    hard_make(&h, 40);
    struct linear_options options = {.model = LINEAR_COUNTER, .seconds = 0.05, .memory = (size_t)1 << 30};
    int64_t start = stopwatch_work_ns();
    struct linear *l = linear_new(&h, &options);
    signal(SIGPROF, sleep_on);
    setitimer(ITIMER_PROF, &(struct itimerval){.it_value = {0, 5000}}, NULL); /* after 5 ms of the search's work */
    while (!linear_step(l, INT64_MAX)) {}
    setitimer(ITIMER_PROF, &(struct itimerval){0}, NULL);
    signal(SIGPROF, SIG_DFL);
    assert_non_null(strstr(linear_result(l)->explanation, "the budget of 0.05 s is spent"));
    assert_true(stopwatch_work_ns() - start >= 50000000);
    linear_free(l);
    history_free(&h);
}

/* A hard history with a megabyte to spend is unknown, and the process never holds much more for it. */
static void test_linear_honours_its_memory(void **state) {
    (void)state;
    struct history h;
    hard_make(&h, 40);
    for (size_t memory = 1; memory <= (size_t)4 << 20; memory *= 4) {
        size_t before = mallinfo2().uordblks + mallinfo2().hblkhd, most = 0;
        struct linear_options options = {.model = LINEAR_COUNTER, .memory = memory};
        struct linear *l = linear_new(&h, &options);
        for (bool done = false; !done;) {
            done = linear_step(l, 0);
            size_t now = mallinfo2().uordblks + mallinfo2().hblkhd - before;
            if (now > most && now < SIZE_MAX / 2) most = now;
        }
        assert_int_equal(linear_result(l)->verdict, VERDICT_UNKNOWN);
        if (most > memory + 40000) fail_msg("%zu bytes for a budget of %zu", most, memory);
        linear_free(l);
    }
    history_free(&h);
}

/* A hard key does not hide a violation on an easy key, in any order of the keys. */
static void test_linear_finds_the_easy_violation(void **state) {
    (void)state;
    struct history h;
    hard_make(&h, 40);
    struct history_operation op = {.process = 2000, .function = HISTORY_READ, .key = bytes_text("z")};
    size_t number = history_invoke(&h, &op);
    history_return(&h, number, HISTORY_OK, QRT_OK, bytes_text("1"), 0);
    struct linear_options options = {.model = LINEAR_COUNTER, .seconds = 5};
    struct linear *l = check_run(&h, &options, INT64_MAX);
    assert_int_equal(linear_result(l)->verdict, VERDICT_VIOLATED);
    assert_int_equal(linear_result(l)->bad, number);
    assert_true(bytes_equal(linear_result(l)->key, bytes_text("z")));
    assert_true(linear_result(l)->seconds < 4);
    linear_free(l);
    history_free(&h);
}

/* Several hard keys take turns, and each search resumes where it stopped. */
static void test_linear_goes_on_with_hard_keys(void **state) {
    (void)state;
    size_t states[3];
    for (size_t keys = 1; keys <= 2; keys++) {
        struct history h;
        history_init(&h);
        for (size_t i = 0; i < keys; i++) hard_add(&h, bytes_text(i ? "b" : "a"), 18, "524300");
        struct linear_options options = {.model = LINEAR_COUNTER};
        struct linear *l = check_run(&h, &options, 1000000);
        assert_int_equal(linear_result(l)->verdict, VERDICT_OK);
        states[keys] = linear_result(l)->states;
        linear_free(l);
        history_free(&h);
    }
    printf("%zu states\n", states[1]);
    assert_int_equal(states[2], 2 * states[1]);
}

/* Long histories are no problem where clients are few: 200,000 operations, some of unknown outcome. */
static void test_linear_long_history(void **state) {
    (void)state;
    struct history h;
    history_init(&h);
    struct random random = random_stream(5, 0, RANDOM_BENCH);
    char held[16] = "";
    for (int i = 0; i < 100000; i++) {
        char value[16];
        snprintf(value, sizeof value, "v%d", i);
        struct history_operation put = {.process = 1, .function = HISTORY_PUT, .value = bytes_text(value)};
        struct history_operation get = {.process = 2, .function = HISTORY_GET};
        bool lost = random_chance(&random, 0.01), before = random_chance(&random, 0.5);
        size_t written = history_invoke(&h, &put), read = history_invoke(&h, &get);
        if (!before && !lost) snprintf(held, sizeof held, "%s", value);
        struct bytes result = *held ? bytes_text(held) : (struct bytes){0};
        history_return(&h, read, HISTORY_OK, QRT_OK, result, 0);
        history_return(&h, written, lost ? HISTORY_UNKNOWN : HISTORY_OK, QRT_OK, (struct bytes){0}, 0);
        if (!lost) snprintf(held, sizeof held, "%s", value);
    }
    struct linear_options options = {.model = LINEAR_KV};
    struct linear *l = check_run(&h, &options, 20000000);
    assert_int_equal(linear_result(l)->verdict, VERDICT_OK);
    printf("200000 operations: %.3f s, %zu states\n", linear_result(l)->seconds, linear_result(l)->states);
    linear_free(l);
    history_free(&h);
}

/* Appends to one key cost no copy of its text: 4,000 appends of 1 KiB fit into a small budget. */
static void test_linear_long_appends(void **state) {
    (void)state;
    struct history h;
    history_init(&h);
    char piece[1025], length[16];
    for (int i = 0; i < 4000; i++) {
        memset(piece, 'a' + i % 26, 1024);
        piece[1024] = 0;
        struct history_operation op = {.process = 1, .function = HISTORY_APPEND, .value = bytes_text(piece)};
        snprintf(length, sizeof length, "%d", 1024 * (i + 1));
        history_return(&h, history_invoke(&h, &op), HISTORY_OK, QRT_OK, bytes_text(length), 0);
    }
    struct linear_options options = {.model = LINEAR_KV, .memory = (size_t)2 << 20};
    struct linear *l = check_run(&h, &options, 20000000);
    assert_int_equal(linear_result(l)->verdict, VERDICT_OK);
    linear_free(l);
    history_free(&h);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_linear_published_verdicts),
        cmocka_unit_test(test_linear_etcd_logs_are_quick),
        cmocka_unit_test(test_linear_cas_register),
        cmocka_unit_test(test_linear_append_kv),
        cmocka_unit_test(test_linear_kv),
        cmocka_unit_test(test_linear_counter),
        cmocka_unit_test(test_linear_lock),
        cmocka_unit_test(test_linear_unknown_operation),
        cmocka_unit_test(test_linear_honours_its_time),
        cmocka_unit_test(test_linear_counts_work_only),
        slow(cmocka_unit_test(test_linear_honours_its_memory)),
        cmocka_unit_test(test_linear_finds_the_easy_violation),
        slow(cmocka_unit_test(test_linear_goes_on_with_hard_keys)),
        slow(cmocka_unit_test(test_linear_long_history)),
        cmocka_unit_test(test_linear_long_appends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
