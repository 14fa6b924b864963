/* Answers of writes whose meaning depends on the other answers in the same text. True may mean "found" or only "done",
 * 0 may be a count or a code for success, and nil may mean "no" or come from a call that returns nothing.
 *
 * A delete's answer is its `found`, its result, or the value at its end. True and 1 mean "found" only if some delete
 * returns false or 0; otherwise only `found` is checked. Answers are ambiguous, and not checked, if a put returns 0
 * or a false `found`, or if a delete returns neither a truth value nor a word of success. */
#pragma once

#include "record/history/events.h"

/* Refuses a successful write without an answer, if others of its function say yes. assumed: it states no outcome. */
qrt_status answers_compare(struct events *s, const struct edn_reader *r, const struct event *v,
                           const struct edn_form *answer, uint8_t function, bool assumed, struct error *e);
/* The answer of a write: its result, or else the value at its end, unless that is nested or repeats its argument. */
const struct edn_form *answers_find(const struct event *v, const struct history_operation *op);
/* Notes what a successful write shows about the answers of deletes. Returns the answer that a delete keeps as its
 * result, or NULL. Such a delete is blind until answers_settle. */
const struct edn_form *answers_note(struct events *s, const struct event *v, struct history_operation *op);
/* After the last event: the answers of deletes say whether the key had a value, if one clearly says no. */
void answers_settle(struct events *s);
/* How many deletes of a file are not ok, or have an answer that no checker judges. Each may hide "not found". */
size_t answers_unjudged(const struct history *h);
