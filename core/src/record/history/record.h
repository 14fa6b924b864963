/* Records the operations of clients that speak JSON. The history is the same as if a file had told them.
 *
 *   function                 request                              answer
 *   echo                     value                                what came back
 *   generate                                                      the id
 *   broadcast, add           value
 *   read, write, cas         key, expected, value                 of a read: the value, or all elements
 *   txn                      value: its operations                its operations
 *   send                     key, value: the message              the offset
 *   poll                     value: the offset asked, by key      [offset, message] pairs, by key
 *   assign                   value: the keys */
#pragma once

#include "record/history/history.h"

/* Texts are JSON. NULL data is null, and a text that is no JSON counts as a string. */
struct history_request {
    uint32_t process;
    uint32_t node;    /* see HISTORY_NODE */
    uint8_t function; /* enum history_function */
    uint16_t flags;   /* HISTORY_FINAL, or 0 */
    int64_t time_ns;
    struct bytes key, value, expected;
};

uint32_t history_node(struct history *h, const char *name); /* the number of a node, for a request */
/* As history_invoke and history_return. A failure with the status QRT_ENOTFOUND (no such key) or QRT_ECAS (it has
 * another value) is an observation to the model lin-kv. */
size_t history_invoke_json(struct history *h, const struct history_request *r);
void history_return_json(struct history *h, size_t number, enum history_outcome outcome, qrt_status status,
                         struct bytes answer, int64_t time_ns);
