#include "node/operations.h"

#include "machine/command.h"

uint8_t operations_admit(const struct host *h, const struct wire_client_request *r, qrt_status *status) {
    const struct protocol *p = h->config.protocol;
    struct command c;
    *status = QRT_EUNSUPPORTED;
    if (!command_decode(r->data, &c) || c.key.size || !(protocol_operations(p) >> c.operation & 1)) return 0;
    if (command_is_read(c.operation) == (r->operation == CLIENT_WRITE)) return 0;
    *status = QRT_ENOTLEADER; /* clients trust the node that they ask, so a Byzantine node redirects them */
    return node_list_has(protocol_byzantine(p), h->config.node) ? 0 : c.operation;
}

const char *operations_answer(uint8_t command, struct answer *a) {
    if (a->status == QRT_ECAS && command != COMMAND_CAS)
        return "it answered a read or a write with false, which is the answer to a cas that fails";
    if (a->status == QRT_ENOTFOUND && command != COMMAND_READ) a->status = QRT_OK;
    bool has_value = a->status == QRT_ECAS || (a->status == QRT_OK && command == COMMAND_READ);
    if (!has_value) a->data = (struct bytes){0};
    return a->data.size > COMMAND_VALUE_MAX ? "it answered with more than the 256 KiB that a register holds" : NULL;
}
