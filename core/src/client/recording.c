/* What a client records in the history.
 *
 * Opaque proposals, scans and bytes that are not a command are not in the history, because no model judges them. */
#include "client/actor.h"

#define PROCESS_STEP 100000u /* client 7 continues as process 100007, 200007, ...; no client has such a number */
#define GENERATIONS 40000u   /* then its numbers begin again, below HISTORY_NAMED */

static uint32_t process_of(const struct client *c) {
    return (uint32_t)(c->id - QRT_CLIENT) + c->generation % GENERATIONS * PROCESS_STEP;
}

static void recording_note(const struct client *c, struct client_io *io, uint8_t kind, uint8_t detail) {
    struct transaction_id id = c->txn_client ? c->txn_client->id : (struct transaction_id){0};
    outbox_note(io->out, kind, detail, 0, id.attempt, id.number, c->operation.number, 0);
}

void recording_begin(struct client *c, struct client_io *io, const struct command *command) {
    struct operation *op = &c->operation;
    op->function = command->operation;
    op->recorded = io->history && command->operation && command->operation != COMMAND_SCAN &&
                   (op->kind != CLIENT_RAW || op->function == COMMAND_PROPOSE || is_opaque(c));
    if (!op->recorded) return;
    uint8_t forms = command->operation == HISTORY_TRANSACTION ? HISTORY_VALUE | HISTORY_RESULT : 0;
    struct history_operation h = {
        .process = process_of(c),
        .function = command->operation,
        .flags = op->kind == CLIENT_STALE ? HISTORY_STALE : forms,
        .invoke_ns = io->now,
        .return_ns = INT64_MAX,
        .late_ns = op->late,
        .return_order = UINT64_MAX,
        .key = command->key,
        .value = command->value,
        .expected = command->has_expected ? command->expected : (struct bytes){0},
    };
    op->number = history_invoke(io->history, &h);
    recording_note(c, io, QRT_KIND_INVOKE, 0);
}

/* The history says why an operation did not succeed: see record/history/ending.h. */
qrt_status recording_status(const struct operation *op, qrt_status status, bool answered) {
    if (status != QRT_EFAILED && status != QRT_EUNKNOWN) return status;
    if (answered || (op->copies.sent && op->copies.refused >= op->copies.sent)) return QRT_EDENIED;
    return status == QRT_EFAILED ? QRT_ETIMEOUT : status;
}

void recording_end(struct client *c, struct client_io *io, enum history_outcome outcome, qrt_status status,
                   struct bytes data) {
    struct operation *op = &c->operation;
    if (!op->recorded) return;
    struct bytes result = outcome == HISTORY_OK ? reply_told(op->function, status, data) : (struct bytes){0};
    if (txn_client_transacts(c->txn_client)) result = txn_client_tell(c->txn_client, request_of(c));
    if (txn_client_transacts(c->txn_client) && outcome == HISTORY_OK)
        io->history->restarted += c->txn_client->id.attempt > 1;
    if (is_opaque(c) && result.data) result = c->role->result_of(data, &status);
    if (status == QRT_ESCRIPT && op->function == COMMAND_READ) result = data; /* the exception */
    history_return(io->history, op->number, outcome, status, result, io->now);
    uint8_t detail = outcome == HISTORY_OK ? 0 : outcome == HISTORY_FAILED ? 1 : 2;
    recording_note(c, io, QRT_KIND_RETURN, detail);
}
