/* What a node started by hand stores about itself and its peers (deploy/member.h), and the fixed options of a cluster
 * file (runtime/fixed_options.h). */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "deploy/deploy.h"
#include "deploy/member.h"
#include "support/folder.h"

static struct member m;

static struct member_file *opened(bool create) {
    struct member_file *f;
    struct error e = {0};
    if (member_open(&f, folder, create, &m, &e) || e.status) fail_msg("%s", e.text);
    return f;
}

static void saved(struct member_file *f) {
    struct error e = {0};
    if (member_save(f, &m, &e)) fail_msg("%s", e.text);
}

/* Other bytes at that place of the file. */
static void spoil(uint64_t offset) {
    char path[96];
    snprintf(path, sizeof path, "%s/member", folder);
    int fd = open(path, O_RDWR);
    assert_int_equal(pwrite(fd, "\x55", 1, (off_t)offset), 1);
    close(fd);
}

static void fill(void) {
    m = (struct member){
        .cluster = "orders", .endpoint = "tcp://10.0.0.1:7001", .store = 0xfedcba9876543210, .caught_up = 3};
    memset(m.contradicted, 'y', sizeof m.contradicted - 1);
    m.standing = (struct standing){.number = 5, .founded = true, .begun = true, .incarnation = 0x70001};
    for (uint16_t i = 1; i <= FAULT_NODES_MAX; i++) m.standing.founders[i] = UINT64_MAX - i;
    char value[OPTION_TEXT_MAX] = "";
    for (int i = 0; i < FIXED_OPTIONS_MAX; i++) {
        char name[] = {'t', (char)('a' + i), 0};
        memset(value, 'x', 200);
        assert_true(fixed_options_add(&m.terms, name, value, 0));
    }
    assert_false(fixed_options_add(&m.terms, "more", "1", 0));
}

/* All fields are read back, for the largest cluster. Fields of a later version are skipped. */
static void test_member_comes_back(void **state) {
    (void)state;
    struct member_file *f;
    struct error e = {0};
    assert_int_equal(member_open(&f, folder, false, &m, &e), QRT_ENOTFOUND);
    f = opened(true);
    assert_int_equal(m.standing.number, 0);
    fill();
    const struct member was = m;
    for (int i = 0; i < 3; i++) saved(f);
    member_close(&f);
    f = opened(false);
    assert_memory_equal(&m, &was, sizeof m);
    member_close(&f);
}

/* A crash in the middle of a write, or rot, leaves what was there before. */
static void test_member_keeps_the_last_whole_text(void **state) {
    (void)state;
    struct member_file *f = opened(true);
    fill();
    saved(f);
    m.standing.incarnation++;
    saved(f);
    member_close(&f);
    f = opened(false);
    assert_int_equal(m.standing.incarnation, 0x70002);
    member_close(&f);
    spoil(100);
    f = opened(false);
    assert_int_equal(m.standing.incarnation, 0x70001);
    saved(f); /* over the spoilt one */
    member_close(&f);
    spoil(8192 + 100);
    f = opened(false);
    assert_int_equal(m.standing.incarnation, 0x70001);
    member_close(&f);
    spoil(100);
    f = opened(false);
    assert_int_equal(m.standing.number, 0);
    member_close(&f);
}

/* What a node has heard from a peer only grows, and survives a kill. It is forgotten once that peer has caught up after
 * a loss. */
static void test_member_remembers_the_others(void **state) {
    (void)state;
    struct member_file *f = opened(true);
    member_started(f, 2, 100, 0);
    for (uint64_t i = 1; i <= 9; i++) member_reached(f, 2, &(struct reached){100, 4, i, i * i});
    member_reached(f, 2, &(struct reached){100, 4, 3, 9});
    member_reached(f, 2, &(struct reached){100, 3, 50, 9});
    member_reached(f, 128, &(struct reached){7, 1, 0, 0});
    assert_int_equal(member_heard(f, 2).reached.index, 9);
    struct error e = {0};
    assert_int_equal(member_sync(f, &e), QRT_OK);
    struct member_file *next = opened(false); /* while the first is still there: as after a kill */
    struct heard h = member_heard(next, 2);
    assert_true(h.incarnation == 100 && h.reached.term == 4 && h.reached.index == 9 && h.reached.hash == 81);
    assert_int_equal(member_heard(next, 128).reached.term, 1);
    assert_int_equal(member_heard(next, 1).incarnation, 0);
    member_started(next, 2, 101, 0);
    assert_int_equal(member_heard(next, 2).reached.index, 9);
    member_started(next, 2, 99, 99);
    assert_int_equal(member_heard(next, 2).incarnation, 101);
    member_started(next, 2, 102, 101);
    assert_int_equal(member_heard(next, 2).reached.term, 0);
    member_close(&next);
    member_close(&f);
}

/* One of the two places of an entry is torn: the other one counts. */
static void test_member_heard_stands_torn_entries(void **state) {
    (void)state;
    for (uint64_t at = 0; at < 2; at++) {
        struct member_file *f = opened(true);
        member_reached(f, 1, &(struct reached){1, 1 + at, 1, 0});
        member_reached(f, 1, &(struct reached){1, 1 + at, 2, 0});
        member_close(&f);
        spoil(16384 + 64 * at + 3);
        f = opened(false);
        assert_in_range(member_heard(f, 1).reached.index, 1, 2);
        member_close(&f);
    }
}

/* ---- terms ------------------------------------------------------------------------------- */

static void read_terms(const char *more, struct fixed_options *t) {
    struct error e = {0};
    char text[512];
    struct deploy_file *f = mem_zero(1, sizeof *f);
    snprintf(text, sizeof text, "[cluster]\nname = \"a\"\n%s\n[node.1]\nendpoint = \"tcp://127.0.0.1:1\"\n", more);
    if (deploy_file_parse(f, bytes_text(text), "a.toml", false, &e)) fail_msg("%s", e.text);
    *t = f->config.terms;
    free(f);
}

static void expect_difference(const char *ours, const char *theirs, const char *text) {
    struct fixed_options a, b;
    char said[OPTION_TEXT_MAX * 2] = "";
    const struct fixed_option *other = NULL;
    read_terms(ours, &a);
    read_terms(theirs, &b);
    const struct fixed_option *t = fixed_options_differ(&a, &b, &other);
    if (t) fixed_option_text(t, said, sizeof said);
    assert_string_equal(said, text);
}

/* Options that affect answers are fixed, and are compared by value, not by spelling. Tuning options may differ. */
static void test_terms_are_what_decides(void **state) {
    (void)state;
    expect_difference("", "sessions = 1_024\nprotocol = \"raft\"\nmachine = \"kv\"", "");
    expect_difference("sessions = 100", "", "sessions = 100 (line 3)");
    expect_difference("", "sessions = 100", "sessions = 1024");
    expect_difference("machine = \"register\"", "", "machine = register (line 3)");
    expect_difference("quorum = \"all\"", "", "quorum = all (line 3)");
    expect_difference("protocol = \"paxos\"", "", "protocol = paxos (line 3)");
    expect_difference("", "[node.2]\nendpoint = \"tcp://127.0.0.1:2\"", "nodes = 1 (line 4)");
    expect_difference("timeout = 3\n[options]\nelection_timeout = \"1s\"", "log = \"debug\"", "");
    expect_difference("protocol = \"floodset\"\n[options]\nfaults = 0\nbound = \"20ms\"",
                      "protocol = \"floodset\"\n[options]\nfaults = 0", "");
    expect_difference("protocol = \"2pc\"\n[options]\nform = \"presumed-commit\"", "protocol = \"2pc\"",
                      "form = presumed-commit (line 5)");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_member_comes_back, folder_make, folder_remove),
        cmocka_unit_test_setup_teardown(test_member_keeps_the_last_whole_text, folder_make, folder_remove),
        cmocka_unit_test_setup_teardown(test_member_remembers_the_others, folder_make, folder_remove),
        cmocka_unit_test_setup_teardown(test_member_heard_stands_torn_entries, folder_make, folder_remove),
        cmocka_unit_test(test_terms_are_what_decides),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
