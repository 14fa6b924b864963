#include "node/operations.h"

#include <string.h>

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

static struct bytes next_word(const char **at) {
    const char *word = *at + strspn(*at, " ");
    *at = word + strcspn(word, " ");
    return bytes_of(word, (size_t)(*at - word));
}

qrt_status operations_parse(const struct protocol *p, const char *text, struct command *c, struct error *e) {
    static const uint8_t known[] = {COMMAND_READ, COMMAND_WRITE, COMMAND_CAS};
    const char *at = text;
    struct bytes name = next_word(&at);
    *c = (struct command){0};
    for (size_t i = 0; i < sizeof known; i++)
        if (bytes_equal(name, bytes_text(command_name(known[i])))) c->operation = known[i];
    if (c->operation == COMMAND_CAS) c->expected = next_word(&at);
    if (c->operation != COMMAND_READ) c->value = next_word(&at);
    c->has_expected = c->expected.size && !bytes_equal(c->expected, bytes_text("nil"));
    if (!c->has_expected) c->expected = (struct bytes){0};
    if (!c->operation || (c->operation != COMMAND_READ && !c->value.size) || next_word(&at).size)
        return error_set(e, QRT_EPARSE,
                         "'%.64s' is not an operation of a register; write \"read\", \"write a\", \"cas a b\", or "
                         "\"cas nil b\" if nothing was written yet",
                         text);
    if (protocol_operations(p) >> c->operation & 1) return QRT_OK;
    return error_set(e, QRT_EUNSUPPORTED, "a client asks for '%.64s', but %s has no on_%s", text, p->name,
                     command_name(c->operation));
}
