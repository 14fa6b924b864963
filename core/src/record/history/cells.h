/* What the cells of an event say: names, numbers, truth values and outcomes. A cell that could change a verdict is read
 * by one rule, or refused. events.h declares the parts that other readers use. */
#pragma once

#include "record/history/events.h"

enum truth { TRUTH_NONE, TRUTH_TRUE, TRUTH_FALSE };

/* The text of a form that names something: :read, read and "read" are the same. */
struct bytes cell_name(const struct edn_form *form);
/* A number, which may be written as a string. */
bool cell_number(const struct edn_form *form, int places, int64_t *number);
/* Whether a word is in a list of words, each between two spaces. */
bool word_is_among(struct bytes word, const char *list);
/* The one reader of truth values. */
enum truth cell_truth(const struct edn_form *form);
/* In an answer, only words are truth values: 0 may be a count of rows, a code for success, or an old value. */
bool cell_answers(const struct edn_form *form, enum truth truth);
bool cell_is_success(const struct edn_form *form);
/* Whether the store may answer no. */
bool function_is_conditional(uint8_t function);
/* The answer of a successful conditional operation must say yes. */
qrt_status cell_consent_check(const struct edn_reader *r, const struct edn_form *answer, uint8_t function,
                              struct error *e);
