/* CBOR as text (base/cbor.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/cbor.h"

#define DATA(literal) bytes_of(literal, sizeof literal - 1)

static void expect(struct bytes data, const char *brief, const char *viewed) {
    struct buffer text = {0};
    char room[40];
    cbor_print_brief(data, &text);
    cbor_print(data, room, sizeof room);
    assert_string_equal(buffer_text(&text), brief);
    assert_string_equal(room, viewed);
    buffer_free(&text);
}

static void test_items_are_printed_like_json(void **state) {
    (void)state;
    expect(DATA("\x82\x64ping\xa1\x61n\x19\x03\xe8"), "[\"ping\", {\"n\": 1000}]", "[\"ping\", {\"n\": 1000}]");
    expect(DATA("\x84\xf4\xf5\xf6\x38\x63"), "[false, true, null, -100]", "[false, true, null, -100]");
    expect(DATA("\xfb\x3f\xd5\x55\x55\x55\x55\x55\x55"), "0.3333333333333333", "0.333333");
    expect(DATA("\x42xy"), "\"xy\"", "<2 bytes>");
    expect(DATA("\x61\""), "\"\\\"\"", "\"\"\"");
}

/* A string that ends early, a tag, and no data at all. */
static void test_malformed_data_is_printed_as_bytes(void **state) {
    (void)state;
    expect(DATA("hi"), "\"hi\"", "2 bytes");
    expect(DATA("\xc3\xa4"), "\"\xc3\xa4\"", "2 bytes");
    expect((struct bytes){0}, "\"\"", "0 bytes");
}

static void test_long_data_is_cut(void **state) {
    (void)state;
    uint8_t zeros[202] = {0x98, 200};
    struct buffer text = {0};
    char room[8];
    cbor_print_brief(bytes_of(zeros, sizeof zeros), &text);
    cbor_print(bytes_of(zeros, sizeof zeros), room, sizeof room);
    assert_int_equal(text.size, 106);
    assert_string_equal(buffer_text(&text) + 100, "0, ...");
    assert_string_equal(room, "[0, 0, ");
    buffer_free(&text);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_items_are_printed_like_json),
        cmocka_unit_test(test_malformed_data_is_printed_as_bytes),
        cmocka_unit_test(test_long_data_is_cut),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
