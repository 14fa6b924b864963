/* See cells.h. */
#include "record/history/cells.h"

#include <string.h>

#include "record/history/text.h"

struct bytes cell_name(const struct edn_form *form) {
    struct bytes name = form->text;
    if (form->kind == EDN_STRING) name = bytes_of(name.data + 1, name.size - 2);
    if (form->kind != EDN_STRING && form->kind != EDN_ATOM) return bytes_text("");
    return name.size && name.data[0] == ':' ? bytes_of(name.data + 1, name.size - 1) : name;
}

bool cell_number(const struct edn_form *form, int places, int64_t *number) {
    struct edn_form digits = *form;
    if (form->kind == EDN_STRING) digits = (struct edn_form){EDN_ATOM, cell_name(form)};
    return digits.text.size > 0 && edn_number(&digits, places, number);
}

bool word_is_among(struct bytes word, const char *list) {
    char spaced[24] = " ";
    if (!word.size || word.size > sizeof spaced - 3 || memchr(word.data, ' ', word.size)) return false;
    for (uint32_t i = 0; i < word.size; i++) spaced[i + 1] = text_lower((char)word.data[i]);
    memcpy(spaced + word.size + 1, " ", 2);
    return !memchr(word.data, 0, word.size) && strstr(list, spaced);
}

/* clang-format off */
static const struct {
    const char *word;
    enum history_outcome outcome;
} outcome_names[] = {
    {"ok", HISTORY_OK}, {"success", HISTORY_OK}, {"succeeded", HISTORY_OK}, {"successful", HISTORY_OK},
    {"true", HISTORY_OK},
    {"fail", HISTORY_FAILED}, {"failed", HISTORY_FAILED}, {"failure", HISTORY_FAILED}, {"rejected", HISTORY_FAILED},
    {"refused", HISTORY_FAILED}, {"aborted", HISTORY_FAILED},
    {"info", HISTORY_UNKNOWN}, {"unknown", HISTORY_UNKNOWN}, {"error", HISTORY_UNKNOWN}, {"timeout", HISTORY_UNKNOWN},
    {"timed-out", HISTORY_UNKNOWN}, {"timed_out", HISTORY_UNKNOWN}, {"timedout", HISTORY_UNKNOWN},
    {"pending", HISTORY_UNKNOWN}, {"false", HISTORY_UNKNOWN}, {"indeterminate", HISTORY_UNKNOWN},
};
/* clang-format on */

uint32_t event_word(const struct edn_form *form) {
    struct bytes word = cell_name(form);
    if (!word.size || !text_is_letter((char)word.data[0])) return 0;
    for (size_t i = 0; i < sizeof outcome_names / sizeof *outcome_names; i++)
        if (text_is_word(word, outcome_names[i].word)) return UINT32_C(1) << i;
    return 0;
}

enum history_outcome event_outcome(const struct edn_form *form) {
    uint32_t word = event_word(form);
    return word ? outcome_names[__builtin_ctz(word)].outcome : HISTORY_PENDING;
}

enum truth cell_truth(const struct edn_form *form) {
    if (word_is_among(cell_name(form), " true t yes y 1 1.0 ")) return TRUTH_TRUE;
    return word_is_among(cell_name(form), " false f no n 0 0.0 ") ? TRUTH_FALSE : TRUTH_NONE;
}

static bool is_number(const struct edn_form *form) {
    return cell_name(form).size && edn_decimals(&(struct edn_form){EDN_ATOM, cell_name(form)}, &(int){0});
}

bool cell_answers(const struct edn_form *form, enum truth truth) {
    return cell_truth(form) == truth && !is_number(form);
}

bool cell_is_success(const struct edn_form *form) {
    return event_outcome(form) == HISTORY_OK || cell_answers(form, TRUTH_TRUE) ||
           word_is_among(cell_name(form), " done stored ");
}

enum history_outcome event_ending(const struct edn_form *form) {
    if (cell_answers(form, TRUTH_TRUE)) return HISTORY_OK;
    return cell_answers(form, TRUTH_FALSE) ? HISTORY_UNKNOWN : event_outcome(form);
}

bool event_has_error(const struct event *v) {
    return has_text(&v->error) && cell_truth(&v->error) != TRUTH_FALSE &&
           !word_is_among(cell_name(&v->error), " ok success none <nil> - ");
}

bool function_is_conditional(uint8_t function) {
    return function == HISTORY_CAS || function == HISTORY_ACQUIRE || function == HISTORY_RELEASE;
}

bool event_is_declined(const struct event *v, uint8_t function) {
    if (!function_is_conditional(function) || event_has_error(v)) return false;
    bool no = cell_answers(&v->result, TRUTH_FALSE);
    if (function == HISTORY_CAS && cell_answers(&v->outcome, TRUTH_FALSE))
        return no || event_outcome(&v->result) != HISTORY_UNKNOWN;
    return no && (!is_there(&v->outcome) || event_ending(&v->outcome) == HISTORY_OK);
}

/* Where one of true and false is a value, so is the other. */
static uint32_t written_words(const struct edn_form *form) {
    uint32_t word = event_word(form);
    if (!word || !cell_truth(form)) return word;
    return event_word(&(struct edn_form){EDN_ATOM, bytes_text("true")}) |
           event_word(&(struct edn_form){EDN_ATOM, bytes_text("false")});
}

void event_note_written(struct events *s, const struct edn_reader *r, const struct event *v) {
    s->written |= written_words(&v->value);
    if (v->value.kind != EDN_SEQUENCE || event_function(&v->function) != HISTORY_CAS) return;
    struct edn_reader inside = edn_inside(r, &v->value);
    for (struct edn_form one; !edn_next(&inside, &one, NULL) && one.kind != EDN_END;) s->written |= written_words(&one);
}

qrt_status cell_consent_check(const struct edn_reader *r, const struct edn_form *answer, uint8_t function,
                              struct error *e) {
    bool cas = function == HISTORY_CAS;
    const char *name = history_function_name(function);
    if (!has_text(answer) || cell_is_success(answer)) return QRT_OK;
    if (cell_answers(answer, TRUTH_FALSE))
        return edn_error(e, r, answer->text.data, "%s ends with %s and false",
                         cas ? "a cas that did not swap" : "a refused acquire or release",
                         r->json ? "fail, not with ok" : ":fail, not with :ok");
    return edn_error(e, r, answer->text.data,
                     "did this %s %s? Its result is neither true nor false: write one of these, or leave it out and "
                     "give the outcome ok or fail",
                     name, cas ? "swap" : "succeed");
}

/* A lock may answer with its fencing token. 0 could also mean no, unless the event's type is ok. */
static bool has_token(const struct event *v) {
    int64_t token;
    return cell_number(&v->result, 0, &token) && (token > 0 || event_outcome(&v->type) == HISTORY_OK);
}

/* Whether the result of an operation that changes something cannot hide a failure. A number may be a status code, so
 * all puts must return the same, or each its own value. */
static bool is_receipt(struct events *s, const struct event *v, uint8_t function) {
    bool plain = !has_text(&v->result) || cell_is_success(&v->result) || bytes_equal(v->result.text, v->value.text);
    bool elsewhere = !s->whole && !is_there(&v->result); /* end_value_check judges the value */
    if (elsewhere) return true;
    if (function == HISTORY_DELETE) return plain || cell_truth(&v->result);
    if (!plain && !is_number(&v->result)) return false;
    if (function != HISTORY_PUT && function != HISTORY_WRITE) return true;
    struct bytes code = is_number(&v->result) ? v->result.text : bytes_text("");
    struct write_answers *a = &s->answers;
    if (!a->receipt.data) a->receipt = code;
    a->varied |= !bytes_equal(code, a->receipt);
    a->coded |= !plain;
    return !a->varied || !a->coded;
}

qrt_status event_result_check(struct events *s, const struct edn_reader *r, const struct event *v, uint8_t function,
                              struct error *e) {
    bool unclear = has_text(&v->outcome) && !cell_is_success(&v->outcome) && !is_number(&v->outcome);
    if (function_is_conditional(function) && unclear) return cell_consent_check(r, &v->outcome, function, e);
    if (function_is_conditional(function))
        return function != HISTORY_CAS && has_token(v) ? QRT_OK : cell_consent_check(r, &v->result, function, e);
    bool returns = returns_value(&(struct history_operation){.function = function}), told = is_there(&v->outcome);
    bool written = event_word(&v->result) & s->written;
    bool is_value = returns ? written || (told && s->whole && !s->outcomes) : written && told;
    bool found_nothing = function == HISTORY_DELETE && cell_answers(&v->result, TRUTH_FALSE);
    if (event_outcome(&v->result) > HISTORY_OK && !is_value && !found_nothing)
        return edn_error(e, r, v->result.text.data, "%s",
                         told ? "this result looks like a failure, but the outcome is ok: correct one of them"
                              : "this result looks like an outcome, but its column is read as values: say how "
                                "operations ended in a column of its own, named outcome");
    if (returns || told || event_outcome(&v->type) || is_receipt(s, v, function)) return QRT_OK;
    return edn_error(e, r, is_there(&v->result) ? v->result.text.data : v->at,
                     "the results of writes may report failures, and this one is not a known outcome: say how "
                     "operations ended in a column of its own, named outcome");
}
