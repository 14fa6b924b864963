/* See assertion.h. The reader is a state machine: the first row of FORMATS that fits its state and the line applies. */
#include "guest/server/assertion.h"

#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/text.h"
#include "base/unicode.h"

#define MATCHED_MAX 1024 /* bytes of a line */

enum reader_state {
    OUTSIDE,
    PYTEST_REASON,
    PYTEST,
    PYTEST_NAMED,
    UNITTEST_HEAD,
    UNITTEST,
    UNITTEST_STACK,
    GO,
    GO_MESSAGE,
    GO_STACK,
    TAP,
    TAP_REASON,
    TAP_STACK,
    SPEC,
    SPEC_REASON,
    SPEC_STACK,
    SAME_STATE,
};

enum line_role { /* of the text that a pattern captures */
                 IS_NOTHING,
                 IS_RUNNING_TEST,
                 IS_FAILED_TEST,
                 IS_SUMMARY, /* names the test of the reason before */
                 IS_REASON,
                 IS_MESSAGE, /* "file.go:12: text", which is a reason if its test fails */
                 IS_MORE,    /* of a reason or a message */
                 IS_FRAME,
};

#define AT(state) (1U << (state))
#define ANY (~0U)
#define AT_PYTEST (AT(PYTEST_REASON) | AT(PYTEST) | AT(PYTEST_NAMED))
#define AT_GO (AT(GO) | AT(GO_MESSAGE))

/* A pattern fits the start of a line, which ends with a space. ~ is any indentation, and * the shortest text that
 * fits. < and > enclose what it captures; without >, that is the rest of the line. */
/* clang-format off */
static const struct format_row {
    unsigned states;
    const char *pattern;
    enum line_role role;
    enum reader_state next;
} FORMATS[] = {
    /* pytest explains errors of fixtures before failures, but lists them after. Captured output may look like anything. */
    {AT(PYTEST_REASON),              "E  <",                 IS_MORE,         SAME_STATE},
    {ANY,                            "E  <",                 IS_REASON,       PYTEST_REASON},
    {ANY,                            "FAILED <*::*> ",       IS_SUMMARY,      PYTEST_NAMED},
    {AT(PYTEST_REASON) | AT(PYTEST), "ERROR <*.py*> ",       IS_SUMMARY,      PYTEST},
    {AT(PYTEST_REASON),              "",                     IS_NOTHING,      PYTEST},
    {AT_PYTEST,                      "",                     IS_NOTHING,      SAME_STATE},

    {AT(UNITTEST_HEAD),              "FAIL: <*> (",          IS_FAILED_TEST,  UNITTEST},
    {AT(UNITTEST_HEAD),              "ERROR: <*> (",         IS_FAILED_TEST,  UNITTEST},
    {AT(OUTSIDE) | AT(UNITTEST) | AT(UNITTEST_HEAD), "==========", IS_NOTHING, UNITTEST_HEAD},
    {AT(UNITTEST),                   "Traceback ",           IS_NOTHING,      UNITTEST_STACK},
    {AT(UNITTEST),                   "Std*: ",               IS_NOTHING,      OUTSIDE},
    {AT(UNITTEST_STACK),             " ",                    IS_NOTHING,      SAME_STATE},
    {AT(UNITTEST_STACK),             "<",                    IS_REASON,       UNITTEST},

    {ANY,                            "=== RUN ~<",           IS_RUNNING_TEST, GO},
    {ANY,                            "=== CONT ~<",          IS_RUNNING_TEST, GO},
    {ANY,                            "=== NAME ~<",          IS_RUNNING_TEST, GO},
    {ANY,                            "~--- FAIL: <*> (",     IS_FAILED_TEST,  GO},
    {AT_GO,                          "~--- ",                IS_NOTHING,      GO},
    {AT(GO_MESSAGE),                 " ~\tError Trace:",     IS_NOTHING,      SAME_STATE},
    {AT_GO,                          " ~<*.go:*: ",          IS_MESSAGE,      GO_MESSAGE},
    {AT(GO_MESSAGE),                 "        <",            IS_MORE,         SAME_STATE},
    {AT_GO | AT(OUTSIDE),            "<panic: ",             IS_REASON,       GO_STACK},
    {AT(GO_STACK),                   "\t<*_test.go:*> ",     IS_FRAME,        SAME_STATE},

    /* node --test prints TAP, or its format "spec". */
    {AT(TAP_STACK) | AT(SPEC_STACK), "*node:",               IS_NOTHING,      SAME_STATE},
    {ANY,                            "~not ok * # TODO",     IS_NOTHING,      OUTSIDE},
    {ANY,                            "~not ok * - <",        IS_FAILED_TEST,  TAP},
    {AT(TAP),                        "~failureType: 'subt",  IS_NOTHING,      OUTSIDE},
    {AT(TAP),                        "~error: |-<",          IS_REASON,       TAP_REASON},
    {AT(TAP),                        "~error: <",            IS_REASON,       SAME_STATE},
    {AT(TAP_REASON),                 "~code: '",             IS_NOTHING,      TAP},
    {AT(TAP) | AT(TAP_REASON),       "~stack: ",             IS_NOTHING,      TAP_STACK},
    {AT(TAP_REASON),                 "<",                    IS_MORE,         SAME_STATE},
    {AT(TAP) | AT(TAP_STACK),        "~... ",                IS_NOTHING,      OUTSIDE},
    {AT(TAP_STACK),                  "<",                    IS_FRAME,        SAME_STATE},
    {ANY,                            "✖ <*> (*ms) ",         IS_FAILED_TEST,  SPEC},
    {AT(SPEC),                       "  <",                  IS_REASON,       SPEC_REASON},
    {AT(SPEC_REASON) | AT(SPEC_STACK), " ~at <",             IS_FRAME,        SPEC_STACK},
    {AT(SPEC_REASON),                " <",                   IS_MORE,         SAME_STATE},
    {AT(SPEC) | AT(SPEC_REASON) | AT(UNITTEST_HEAD), "",     IS_NOTHING,      OUTSIDE},
};
/* clang-format on */
#undef AT
#undef ANY
#undef AT_PYTEST
#undef AT_GO

struct captured {
    char *from, *to;
};

static bool pattern_fits(const char *pattern, char *text, struct captured *c) {
    for (; *pattern && *pattern != '*'; pattern++)
        if (*pattern == '<')
            c->from = text;
        else if (*pattern == '>')
            c->to = text;
        else if (*pattern == '~')
            text += strspn(text, " ");
        else if (*text++ != *pattern)
            return false;
    while (*pattern && !pattern_fits(pattern + 1, text, c))
        if (!*text++) return false;
    return true;
}

bool task_lines_add(struct task_lines *lines, const char *text) {
    text += strspn(text, " \t\r");
    if (!*text) return false;
    if (lines->count == TASK_LINES) memmove(lines->all, lines->all + 1, --lines->count * sizeof *lines->all);
    text_fit(lines->all[lines->count++], TASK_LINE_MAX, "%s", text);
    return true;
}

/* A test that has printed nothing gives up its place. */
static void turn_to_test(struct assertion_reader *r, const char *name) {
    struct assertion fresh = {0};
    text_fit(fresh.test, sizeof fresh.test, "%s", name);
    for (r->current = 0; r->current < ASSERTION_TESTS; r->current++)
        if (strcmp(r->tests[r->current].test, fresh.test) == 0) return;
    if (r->tests[r->newest].reason.count) r->newest = (r->newest + 1) % ASSERTION_TESTS;
    r->current = r->newest;
    r->tests[r->current] = fresh;
}

static void take_captured(struct assertion_reader *r, enum line_role role, const char *text) {
    if (role == IS_RUNNING_TEST || role == IS_FAILED_TEST) turn_to_test(r, text);
    struct assertion *a = &r->tests[r->current];
    switch (role) {
    case IS_NOTHING: return;
    case IS_SUMMARY: text_fit(r->found.test, sizeof r->found.test, "%.*s", (int)strcspn(text, " "), text); return;
    case IS_RUNNING_TEST: a->failed = false; break;
    case IS_FAILED_TEST: a->failed = true; break;
    case IS_REASON:
        a->failed = true;
        a->place = a->reason.count = 0;
        r->quoted = task_lines_add(&a->reason, text);
        break;
    case IS_MESSAGE:
        cause_read_place(&a->cause, text);
        a->place = hash_bytes(text, strcspn(text, " "), 0);
        r->quoted = task_lines_add(&a->reason, text);
        break;
    case IS_MORE: r->quoted += r->quoted < TASK_LINES && task_lines_add(&a->reason, text); break;
    case IS_FRAME:
        if (!a->place) cause_read_place(&a->cause, text);
        a->place = hash_bytes(text, strlen(text), a->place);
        break;
    }
    if (a->failed && a->reason.count) r->found = *a;
}

/* The number that a pattern captures, or 0. */
static long long number_at(const char *pattern, char *text) {
    struct captured c = {text, text};
    return pattern_fits(pattern, text, &c) ? strtoll(c.from, NULL, 10) : 0;
}

/* Reads the totals of pytest, unittest and node --test, and the results of go test -v. */
static void take_totals(struct assertion_reader *r, char *text) {
    struct captured c;
    text += strspn(text, "= ");
    char *counted = text + strspn(text, "0123456789");
    r->skipped |= pattern_fits(" skipped* in *s ", counted, &c) || number_at("# skipped <", text) ||
                  number_at("ℹ skipped <", text) || pattern_fits("--- SKIP: ", text, &c);
    r->passed |= pattern_fits(" passed* in *s ", counted, &c) || number_at("# pass <", text) ||
                 number_at("ℹ pass <", text) || pattern_fits("--- PASS: ", text, &c);
    if (pattern_fits("Ran * test", text, &c)) r->total = number_at("Ran <", text);
    if (!pattern_fits("OK ", text, &c)) return;
    long long skipped = number_at("OK (skipped=<", text);
    r->skipped |= skipped > 0;
    r->passed |= r->total > skipped;
    r->total = 0;
}

/* The first row that fits applies, after a leading count. */
/* clang-format off */
static const struct {
    const char *pattern;
    bool busy;
} SIGNS[] = {
    {"* xpassed* in *s ", true}, {" deselected* in *s "}, {" xfailed* in *s "}, {"* test* collected* in *s "},
    {"no tests ran in "}, {"Ran 0 tests in "},
    {"# pass 0 "}, {"ℹ pass 0 "}, {"*!-- pass 0 "}, {"*!-- pass ", true},
    {"*[no tests to run]"}, {"*[no test files]"}, {"testing: warning: no tests to run"}, {"ok ~\t", true},
    {"{*\"Output\":\"~--- SKIP: "}, {"{*\"Output\":\"~--- PASS: ", true},
};
/* clang-format on */

/* pytest -qq prints only a letter for each test. */
static void take_signs(struct assertion_reader *r, char *text) {
    struct captured c;
    size_t skips = strspn(text, "sx");
    if (strstr(text, ".py:")) return; /* the place of a warning may begin with a dot */
    r->busy |= text[skips] == '.' || text[skips] == 'X';
    r->idle |= skips && (pattern_fits(" ~[*%] ", text + skips, &c) || pattern_fits(" ~[*/*] ", text + skips, &c));
    r->bare_skips |= skips && strcmp(text + skips, " ") == 0;
    text += strspn(text, "= ");
    text += strspn(text, "0123456789");
    for (size_t i = 0; i < sizeof SIGNS / sizeof *SIGNS; i++) {
        if (!pattern_fits(SIGNS[i].pattern, text, &c)) continue;
        r->busy |= SIGNS[i].busy;
        r->idle |= !SIGNS[i].busy;
        return;
    }
}

bool assertion_shows_no_pass(const struct assertion_reader *r, const char *command) {
    bool idle = r->idle || (r->bare_skips && strstr(command, "pytest"));
    return idle && !r->busy && !r->passed;
}

bool assertion_only_skips(const struct assertion_reader *r) {
    return r->skipped && !r->passed;
}

void assertion_take_line(struct assertion_reader *r, struct bytes line) {
    char text[MATCHED_MAX + 2];
    size_t size = text_format(text, sizeof text, "%.*s ", (int)unicode_cut(line, MATCHED_MAX), (const char *)line.data);
    take_totals(r, text);
    take_signs(r, text);
    for (const struct format_row *row = FORMATS; row < FORMATS + sizeof FORMATS / sizeof *FORMATS; row++) {
        struct captured c = {text, text + size - 1};
        if (!(row->states >> r->state & 1) || !pattern_fits(row->pattern, text, &c)) continue;
        *c.to = 0;
        take_captured(r, row->role, c.from);
        if (row->next != SAME_STATE) r->state = row->next;
        return;
    }
}
