/* See returned.h. */
#include "cluster/returned.h"

#include "base/json.h"
#include "base/status.h"
#include "base/text.h"
#include "check/check.h"
#include "cluster/json/values.h"

#define WAVERS "returns nothing, and true for other states; let it return true or false"
#define UNSURE "returns nothing, which may mean true or false; let it return one of them"
#define FORGETS "returns nothing and asserts nothing, so it judges nothing; add `return`"

static enum claim_answer is_false(struct buffer *why, const char *unless_said) {
    if (!why->size) buffer_printf(why, "%s", unless_said);
    return CLAIM_FALSE;
}

static enum claim_answer is_mistake(const char *name, const char *mistake, const char *place, struct buffer *why) {
    char text[PROPERTY_TEXT_MAX]; /* the place may be in `why` */
    text_format(text, sizeof text, *place ? "%s() %s (%s)" : "%s() %s", name, mistake, place);
    buffer_clear(why);
    buffer_printf(why, "%s", text);
    return CLAIM_FAILED;
}

/* Rules 1 to 3. */
static enum claim_answer read_value(const char *name, const char *place, bool by_truth, qrt_returned what,
                                    struct buffer *why) {
    switch ((int)what) {
    case QRT_RETURNED_TEXT: return why->size ? CLAIM_FALSE : CLAIM_TRUE;
    case QRT_RETURNED_FALSE: return is_false(why, "it does not hold");
    case QRT_RETURNED_ASSERTION: return is_false(why, "an assertion failed");
    case QRT_RETURNED_TRUTHY:
    case QRT_RETURNED_FALSY:
        if (by_truth) buffer_clear(why);
        return by_truth && what == QRT_RETURNED_TRUTHY ? CLAIM_TRUE : is_false(why, "it does not hold");
    case QRT_RETURNED_GENERATOR:
        return is_mistake(name, "returns a generator, which nothing runs; let it return true or false", place, why);
    case QRT_RETURNED_PAIR:
        return is_mistake(name, "returns a pair that begins with false; let it return the reason alone", place, why);
    case QRT_RETURNED_ERROR:
    case QRT_RETURNED_MISUSE: is_false(why, "it raised an error"); return CLAIM_FAILED;
    default: return CLAIM_TRUE; /* true, or nothing */
    }
}

/* Rule 4. */
static enum claim_answer read_nothing(const struct specification *s, size_t i, qrt_returned what,
                                      struct claims_heard *h, struct buffer *why) {
    const struct claim *c = &s->claims[i];
    uint64_t bit = claim_bit(i);
    bool goal = !(claims_of_safety(s) & bit), unread = what == QRT_RETURNED_NOTHING;
    buffer_clear(why);
    if (what == QRT_RETURNED_NONE_HOLDS || (what == QRT_RETURNED_NONE_GUARDED && !goal)) return CLAIM_TRUE;
    if (what == QRT_RETURNED_NONE_FORGOTTEN && !(s->lenient & bit)) return is_mistake(c->name, FORGETS, c->place, why);
    if (goal && (!unread || h->valued & bit)) return is_false(why, RETURNED_NOTHING);
    h->silent |= bit;
    if (goal || (!unread && what != QRT_RETURNED_NONE_PASSED)) h->doubted |= bit;
    return c->kind == CLAIM_WHEN ? is_false(why, RETURNED_NOTHING) : CLAIM_TRUE;
}

static bool lacks_a_node(const uint64_t *nodes, size_t count) {
    for (size_t i = 0; i < count; i++)
        if (!nodes[i]) return true;
    return false;
}

enum claim_answer returned_claim(const struct specification *s, size_t i, const uint64_t *nodes, size_t count,
                                 struct claims_heard *h, struct buffer *why) {
    const struct claim *c = &s->claims[i];
    uint64_t bit = claim_bit(i);
    origin_take(); /* of an earlier call */
    qrt_returned what = s->judge(s->context, (uint32_t)i, nodes, count, why);
    h->valued |= what <= QRT_RETURNED_FALSY ? bit : s->affirms & bit;
    if (what == QRT_RETURNED_TEXT) h->worded |= bit;
    enum claim_answer answer = what >= QRT_RETURNED_NOTHING
                                   ? read_nothing(s, i, what, h, why)
                                   : read_value(c->name, c->place, !(claims_of_safety(s) & bit), what, why);
    if (what == QRT_RETURNED_ERROR && claims_of_progress(s) & bit) return CLAIM_FALSE;
    if (what == QRT_RETURNED_ERROR && c->kind == CLAIM_WHEN && lacks_a_node(nodes, count)) return CLAIM_FALSE;
    if (answer != CLAIM_TRUE) return answer;
    if (h->silent & h->valued & claims_of_safety(s) & ~s->lenient & bit)
        return is_mistake(c->name, WAVERS, c->place, why);
    if (what != QRT_RETURNED_NOTHING) h->reached |= bit;
    return CLAIM_TRUE;
}

enum claim_answer returned_property(const char *name, qrt_returned what, struct buffer *why) {
    if (what == QRT_RETURNED_NONE_FORGOTTEN)
        warning_set("the property %s returns nothing and asserts nothing, so it holds: add `return`", name);
    return read_value(name, buffer_text(why), false, what, why);
}

enum claim_answer returned_constraint(qrt_returned what, struct buffer *why) {
    if (what >= QRT_RETURNED_NOTHING) what = QRT_RETURNED_FALSE;
    if (what == QRT_RETURNED_TEXT) what = why->size ? QRT_RETURNED_TRUE : QRT_RETURNED_FALSE;
    enum claim_answer answer = read_value("constraint", buffer_text(why), true, what, why);
    return what == QRT_RETURNED_ASSERTION ? CLAIM_FAILED : answer;
}

/* ---- evidence and warnings ---- */

uint64_t returned_wavering(const struct specification *s, const struct claims_heard *h) {
    return h->silent & h->valued & ~s->of[CLAIM_SOMETIMES] & ~s->of[CLAIM_WHEN];
}

uint64_t returned_only_nothing(const struct claims_heard *h) {
    return h->silent & ~h->valued & ~h->worded;
}

uint64_t returned_unsure(const struct specification *s, const struct claims_heard *h) {
    return (returned_wavering(s, h) & s->of[CLAIM_THEN]) | (returned_only_nothing(h) & claims_of_progress(s));
}

const char *returned_why_unsure(const struct claim *c) {
    return c->kind == CLAIM_THEN ? "its second function " UNSURE : "it " UNSURE;
}

void returned_tally(const struct specification *s, const struct claims_heard *h, uint64_t tally[TALLY_SIZE]) {
    if (!s) return;
    const uint64_t rows[TALLY_ROWS] = {h->reached | (h->silent & ~h->valued & h->worded),
                                       returned_only_nothing(h) & h->doubted, h->valued,
                                       returned_wavering(s, h) & s->lenient};
    for (size_t i = 0; i < s->count; i++)
        for (size_t row = 0; row < TALLY_ROWS; row++) tally[i * TALLY_ROWS + row] += rows[row] >> i & 1;
}

static void warn(json_t *report, struct buffer *text) {
    if (!json_object_get(report, "warnings")) json_object_set_new(report, "warnings", json_array());
    char line[PROPERTY_TEXT_MAX];
    text_format(line, sizeof line, "warning: %s", buffer_text(text));
    json_array_append_new(json_object_get(report, "warnings"), words_value(line));
    buffer_clear(text);
}

static void add_missed(json_t *report, const char *name) {
    if (!json_object_get(report, "missed")) json_object_set_new(report, "missed", json_array());
    json_array_append_new(json_object_get(report, "missed"), words_value(name));
}

void returned_report(const struct specification *s, const uint64_t tally[TALLY_SIZE], const char *where,
                     json_t *report) {
    struct buffer text = {0};
    if (s && s->of[CLAIM_SOMETIMES]) {
        if (!json_object_get(report, "sometimes")) json_object_set_new(report, "sometimes", json_object());
        if (!json_object_get(report, "warnings")) json_object_set_new(report, "warnings", json_array());
    }
    for (size_t i = 0; s && i < s->count; i++) {
        const struct claim *c = &s->claims[i];
        const uint64_t *row = &tally[i * TALLY_ROWS];
        bool sometimes = c->kind == CLAIM_SOMETIMES, when = c->kind == CLAIM_WHEN;
        uint64_t assumed = (sometimes || when) && row[TALLY_VALUED] ? 0 : row[TALLY_ASSUMED];
        if (sometimes) put_int(json_object_get(report, "sometimes"), c->name, row[TALLY_REACHED] + assumed);
        bool required = s->required & claim_bit(i);
        if (required && !row[TALLY_REACHED] && where) add_missed(report, c->name);
        if (row[TALLY_WAVERED])
            is_mistake(c->name, WAVERS ". Here nothing was taken for true", c->place, &text);
        else if (assumed && where && when)
            buffer_printf(&text, "the first function of %s only ever returned nothing, which counts as false", c->name);
        else if (assumed && where && c->kind != CLAIM_EVENTUALLY)
            is_mistake(c->name, "only ever returned nothing, which counts as true; let it return true or false",
                       c->place, &text);
        else if (when && !row[TALLY_REACHED] && where)
            buffer_printf(&text, "the first function of %s was never true %s; a text counts as false", c->name, where);
        else if (sometimes && !row[TALLY_REACHED] && where)
            buffer_printf(&text, "%s was never reached %s, %s", c->name, where,
                          required ? "but it is in must_reach" : "so the verdicts say nothing about that case");
        if (text.size) warn(report, &text);
    }
    buffer_free(&text);
}
