/* Operations that clients record as JSON are judged like those of a file, and read back from both of our formats. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/interrupt.h"
#include "check/histories/judge.h"
#include "record/history/record.h"

static struct bytes json(const char *text) {
    return text ? bytes_text(text) : (struct bytes){0};
}

static void ask(struct history *h, struct history_request r, enum history_outcome outcome, qrt_status status,
                const char *answer) {
    r.time_ns = (int64_t)h->order;
    r.node = HISTORY_NODE(r.process);
    size_t number = history_invoke_json(h, &r);
    history_return_json(h, number, outcome, status, json(answer), (int64_t)h->order);
}

static void ask_ok(struct history *h, uint32_t client, uint8_t function, const char *key, const char *value,
                   const char *answer) {
    ask(h, (struct history_request){client, .function = function, .key = json(key), .value = json(value)}, HISTORY_OK,
        QRT_OK, answer);
}

static void expect_one(const struct history *h, const char *model, enum verdict verdict, const char *words) {
    struct judgement j = {0};
    struct error e = {0};
    if (history_judge(h, &(struct model_choice){model}, &j, 0, &e)) fail_msg("%s", e.text);
    const struct workloads_result *r = &j.result;
    if (r->verdict != verdict || !strstr(r->text, words)) fail_msg("verdict %d: %s", r->verdict, r->text);
    judgement_free(&j);
}

static void expect(const struct history *h, const char *model, enum verdict verdict, const char *words) {
    expect_one(h, model, verdict, words);
    for (int edn = 0; edn < 2; edn++) {
        struct buffer text = {0};
        struct history again = {0};
        struct error e = {0};
        (edn ? history_print_edn : history_print_json)(h, &text);
        if (history_parse(&again, bytes_of(text.data, text.size), &e)) fail_msg("%s", e.text);
        assert_int_equal(again.unread.size, 0);
        expect_one(&again, model, verdict, words);
        history_free(&again);
        buffer_free(&text);
    }
}

/* A read longer than HISTORY_VALUE_MAX stays whole, and a violation names the node. */
static void test_a_long_final_read_is_judged(void **unused) {
    (void)unused;
    struct history h = {0};
    struct buffer all = {0};
    char one[16];
    for (int i = 0; i < 2000; i++) {
        text_format(one, sizeof one, "%d", i);
        ask_ok(&h, 0, HISTORY_BROADCAST, NULL, one, NULL);
        buffer_printf(&all, "%s%d.0", i ? ", " : "[", i);
    }
    buffer_printf(&all, "]");
    struct history_request last = {1, .function = HISTORY_READ, .flags = HISTORY_FINAL};
    ask(&h, last, HISTORY_OK, QRT_OK, buffer_text(&all));
    expect(&h, "broadcast", VERDICT_OK, "");
    last.process = 2;
    ask(&h, last, HISTORY_OK, QRT_OK, "null");
    expect(&h, "broadcast", VERDICT_VIOLATED, "the element 0 is missing from the final read by client 2 at n2");
    buffer_free(&all);
    history_free(&h);
}

/* The order of an object's fields does not matter, but the type of a value does. */
static void test_echoes_and_ids_are_json_values(void **unused) {
    (void)unused;
    struct history h = {0};
    ask_ok(&h, 0, HISTORY_ECHO, NULL, "{\"a\": 1, \"b\": [null]}", "{\"b\":[null],\"a\":1}");
    expect(&h, "echo", VERDICT_OK, "");
    ask_ok(&h, 0, HISTORY_ECHO, NULL, "\"1\"", "1");
    expect(&h, "echo", VERDICT_VIOLATED, "echo(\"1\") by client 0 at n0");
    history_free(&h);
    ask_ok(&h, 0, HISTORY_GENERATE, NULL, NULL, "\"1\"");
    ask_ok(&h, 1, HISTORY_GENERATE, NULL, NULL, "1");
    ask_ok(&h, 1, HISTORY_GENERATE, NULL, NULL, "{no json");
    expect(&h, "unique-ids", VERDICT_OK, "");
    ask_ok(&h, 2, HISTORY_GENERATE, NULL, NULL, "1");
    expect(&h, "unique-ids", VERDICT_VIOLATED, "the id 1 was returned by generate by client 1 at n1");
    history_free(&h);
}

/* "No such key" and "it has another value" are observations. */
static void test_refusals_of_a_store_are_observations(void **unused) {
    (void)unused;
    for (int cas = 0; cas < 2; cas++) {
        struct history h = {0};
        struct history_request r = {1, .function = cas ? HISTORY_CAS : HISTORY_READ, .key = json("7")};
        if (cas) r.expected = json("1"), r.value = json("2");
        ask(&h, r, HISTORY_FAILED, QRT_ENOTFOUND, NULL);
        expect(&h, "lin-kv", VERDICT_UNKNOWN, "");
        ask_ok(&h, 0, HISTORY_WRITE, "7", "1", NULL);
        ask(&h, r, HISTORY_FAILED, QRT_EFAILED, NULL);
        expect(&h, "lin-kv", VERDICT_OK, "");
        ask(&h, r, HISTORY_FAILED, cas ? QRT_ECAS : QRT_ENOTFOUND, NULL);
        expect(&h, "lin-kv", VERDICT_VIOLATED, "by client 1 at n1");
        history_free(&h);
    }
}

static void test_transactions_are_recorded(void **unused) {
    (void)unused;
    struct history h = {0};
    ask_ok(&h, 0, HISTORY_TRANSACTION, NULL, "[[\"append\", 1, 5]]", "[[\"append\", 1, 5]]");
    ask_ok(&h, 1, HISTORY_TRANSACTION, NULL, "[[\"r\", 1, null]]", "[[\"r\", 1, [5]]]");
    expect(&h, "txn-list-append", VERDICT_OK, "");
    ask_ok(&h, 2, HISTORY_TRANSACTION, NULL, "[[\"r\", 1, null]]", "[[\"r\", 1, null]]");
    expect(&h, "txn-list-append", VERDICT_VIOLATED, " at n2");
    history_free(&h);
}

/* A poll that names its offsets is judged by them, also right after an assign. */
static void test_polls_begin_at_the_offset_asked(void **unused) {
    (void)unused;
    struct history h = {0};
    ask_ok(&h, 0, HISTORY_SEND, "\"k\"", "7", "10");
    ask_ok(&h, 0, HISTORY_SEND, "\"k\"", "8", "20");
    ask_ok(&h, 1, HISTORY_POLL, NULL, "{\"k\": 0}", "{}");
    expect(&h, "kafka", VERDICT_UNKNOWN, "no poll returned a message");
    ask_ok(&h, 1, HISTORY_POLL, NULL, "{\"k\": 0}", "{\"k\": [[10, 7], [20, 8]]}");
    ask_ok(&h, 1, HISTORY_POLL, NULL, "{\"k\": 11}", "{\"k\": [[20, 8]]}");
    expect(&h, "kafka", VERDICT_OK, "");
    ask_ok(&h, 1, HISTORY_ASSIGN, NULL, "[\"k\"]", NULL);
    ask_ok(&h, 1, HISTORY_POLL, NULL, "{\"k\": 10}", "{\"k\": [[20, 8]]}");
    expect(&h, "kafka", VERDICT_VIOLATED, "asked for offset 10; it skips offset 10");
    history_free(&h);
}

static void write_and_read(struct history *h, const char *read) {
    history_init(h);
    ask_ok(h, 1, HISTORY_WRITE, "1", "5", NULL);
    ask_ok(h, 1, HISTORY_READ, "1", NULL, read);
}

/* As after Ctrl-C in the middle of a search. */
static void test_another_choice_does_not_get_the_verdict_of_an_unfinished_search(void **unused) {
    (void)unused;
    struct history h;
    struct judgement j = {0};
    struct error e = {0};
    write_and_read(&h, "6");
    assert_int_equal(history_judge(&h, &(struct model_choice){"cas-register"}, &j, 1, &e), QRT_MORE);
    assert_int_equal(history_judge(&h, &(struct model_choice){"counter"}, &j, 0, &e), QRT_OK);
    assert_int_equal(verdicts_worst(&j.verdicts), VERDICT_UNKNOWN); /* a counter has no write */
    struct model_choice same = {"cas-register"};
    while (history_judge(&h, &same, &j, 1, &e) == QRT_MORE) continue;
    assert_int_equal(j.verdicts.count, 1);
    assert_true(verdicts_violate(&j.verdicts, "linearizability"));
    assert_int_equal(j.verdicts.at->operation, 1);
    judgement_free(&j);
    history_free(&h);
}

static void test_a_history_that_does_not_fit_is_an_error_but_unknown_for_a_cluster(void **unused) {
    (void)unused;
    struct history h;
    struct judgement j = {0};
    struct error e = {0};
    write_and_read(&h, "5");
    assert_int_equal(history_judge(&h, &(struct model_choice){"echo"}, &j, 0, &e), QRT_EPARSE);
    assert_int_equal(history_judge(&h, &(struct model_choice){BANK_TOTAL}, &j, 0, &e), QRT_ENOTFOUND);
    assert_int_equal(history_judge(&h, &(struct model_choice){"echo", .of_cluster = true}, &j, 0, &e), QRT_OK);
    assert_int_equal(verdicts_find(&j.verdicts, "echo")->verdict, VERDICT_UNKNOWN);
    judgement_free(&j);
    history_free(&h);
}

static void ignore_signal(int number) {
    (void)number;
}

static void test_ctrl_c_in_an_earlier_call_interrupts_no_check(void **unused) {
    (void)unused;
    struct history h;
    struct judgement j = {0};
    struct error e = {0};
    void (*before)(int) = signal(SIGINT, ignore_signal);
    interrupt_watch();
    raise(SIGINT);
    assert_true(interrupt_seen());
    interrupt_leave();
    signal(SIGINT, before);
    history_init(&h);
    ask_ok(&h, 1, HISTORY_TRANSACTION, NULL, "[[\"w\", 1, 5]]", "[[\"w\", 1, 5]]");
    assert_int_equal(history_judge(&h, &(struct model_choice){"rw-register"}, &j, 0, &e), QRT_OK);
    assert_int_equal(j.result.verdict, VERDICT_OK);
    judgement_free(&j);
    history_free(&h);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_long_final_read_is_judged),
        cmocka_unit_test(test_echoes_and_ids_are_json_values),
        cmocka_unit_test(test_refusals_of_a_store_are_observations),
        cmocka_unit_test(test_transactions_are_recorded),
        cmocka_unit_test(test_polls_begin_at_the_offset_asked),
        cmocka_unit_test(test_another_choice_does_not_get_the_verdict_of_an_unfinished_search),
        cmocka_unit_test(test_a_history_that_does_not_fit_is_an_error_but_unknown_for_a_cluster),
        cmocka_unit_test(test_ctrl_c_in_an_earlier_call_interrupts_no_check),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
