/* The list of all named workloads. A row is W(ID, name, model, draw, requests, traits): RPC_ID is its number, and the
 * columns after the name are the fields of `struct named_workload`, which client/rpc/requests.h explains. Protocols
 * read only the first two columns. Add a row at the end: docs/internals/extend.md has the recipe. */
#pragma once

/* clang-format off */
#define NAMED_WORKLOADS(W) \
    W(ECHO, "echo", "echo", draw_echo, \
      {{"echo", HISTORY_ECHO, .value = "echo", .answer = "echo", .form = FORM_ANY}}) \
    W(UNIQUE_IDS, "unique-ids", "unique-ids", draw_plain, \
      {{"generate", HISTORY_GENERATE, .answer = "id", .form = FORM_ANY}}) \
    W(BROADCAST, "broadcast", "broadcast", draw_plain, \
      {{"broadcast", HISTORY_BROADCAST, .value = "message"}, \
       {"read", HISTORY_READ, .answer = "messages", .form = FORM_LIST, .harmless = true}, \
       {"topology"}}, .converges = true) \
    W(G_SET, "g-set", "g-set", draw_plain, \
      {{"add", HISTORY_ADD, .value = "element"}, \
       {"read", HISTORY_READ, .answer = "value", .form = FORM_LIST, .harmless = true}}, .converges = true) \
    W(G_COUNTER, "g-counter", "g-counter", draw_plain, \
      {{"add", HISTORY_ADD, .value = "delta", .low = 0, .high = 4}, \
       {"read", HISTORY_READ, .answer = "value", .form = FORM_INTEGER, .harmless = true}}, .converges = true) \
    W(PN_COUNTER, "pn-counter", "pn-counter", draw_plain, \
      {{"add", HISTORY_ADD, .value = "delta", .low = -5, .high = 4}, \
       {"read", HISTORY_READ, .answer = "value", .form = FORM_INTEGER, .harmless = true}}, .converges = true) \
    W(LIN_KV, "lin-kv", "lin-kv", draw_register, \
      {{"read", HISTORY_READ, .key = "key", .answer = "value", .form = FORM_ANY, .harmless = true}, \
       {"write", HISTORY_WRITE, .key = "key", .value = "value"}, \
       {"cas", HISTORY_CAS, .key = "key", .value = "to", .expected = "from"}}) \
    W(LIST_APPEND, "txn-list-append", "txn-list-append", draw_transaction, \
      {{"txn", HISTORY_TRANSACTION, .value = "txn", .answer = "txn", .form = FORM_LIST_TXN}}, .transacts = true) \
    W(RW_REGISTER, "txn-rw-register", "txn-rw-register", draw_transaction, \
      {{"txn", HISTORY_TRANSACTION, .value = "txn", .answer = "txn", .form = FORM_TXN}}, .transacts = true) \
    W(KAFKA, "kafka", "kafka", draw_kafka, \
      {{"send", HISTORY_SEND, .key = "key", .value = "msg", .answer = "offset", .form = FORM_INTEGER}, \
       {"poll", HISTORY_POLL, .value = "offsets", .answer = "msgs", .form = FORM_MESSAGES, .harmless = true}, \
       {"list_committed_offsets", HISTORY_ASSIGN, .value = "keys", .answer = "offsets", .form = FORM_OFFSETS, \
        .harmless = true}, \
       {"commit_offsets"}}, .converges = true) \
    /* the operations of protocol_user.requests, judged by the user's own model */ \
    W(MODEL, "model", NULL, draw_own, {{0}}) \
    /* no requests: the commands `test` and `check` of a server */ \
    W(TEST, "test", NULL, NULL, {{0}})
/* clang-format on */

#define RPC_WORKLOAD_NUMBER(id, ...) RPC_##id,
enum rpc_workload { RPC_NONE = 0, NAMED_WORKLOADS(RPC_WORKLOAD_NUMBER) };

#define RPC_WORKLOAD_CHOICE(id, name, ...) "|" name
#define RPC_WORKLOADS "none" NAMED_WORKLOADS(RPC_WORKLOAD_CHOICE) /* the choices of the option */
