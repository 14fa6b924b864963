#include "client/reply.h"

#include "machine/command.h"

bool reply_refuses(const struct wire_client_reply *r) {
    if (r->index) return false;
    switch ((int32_t)r->status) {
    case QRT_ENOLEADER:
    case QRT_ENOTLEADER:
    case QRT_EFULL:
    case QRT_EDOWN:
    case QRT_EFAILED:
    case QRT_EUNKNOWN:
    case QRT_ETIMEOUT:
    case QRT_EBUSY: return true;
    default: return false;
    }
}

static bool scan_is_sound(struct bytes data) {
    struct reader r = reader_of(data);
    while (reader_left(&r)) {
        if (read_bytes(&r).size > COMMAND_KEY_MAX || r.failed) return false;
        if (read_bytes(&r).size > COMMAND_VALUE_MAX || r.failed) return false;
    }
    return true;
}

bool reply_fits(uint8_t function, qrt_status status, struct bytes data) {
    int64_t number;
    if (status == QRT_ECAS) return data.size <= COMMAND_VALUE_MAX;
    if (status != QRT_OK) return data.size == 0;
    switch (function) {
    case COMMAND_APPEND:
    case COMMAND_ADD:
    case COMMAND_ACQUIRE: return command_number(data, &number);
    case COMMAND_SCAN: return scan_is_sound(data);
    case COMMAND_GET:
    case COMMAND_PROPOSE:
    case COMMAND_READ: return data.size <= COMMAND_VALUE_MAX;
    default: return data.size == 0;
    }
}

struct bytes reply_told(uint8_t function, qrt_status status, struct bytes data) {
    static const uint8_t EMPTY[1] = {0};
    bool value = status == QRT_OK || (status == QRT_ECAS && data.size);
    bool silent = function == COMMAND_PUT || (function == COMMAND_WRITE && !data.size) || function == COMMAND_DELETE ||
                  function == COMMAND_RELEASE || (function == COMMAND_CAS && status == QRT_OK);
    if (!value || silent) return (struct bytes){0};
    return data.size ? data : (struct bytes){EMPTY, 0};
}

bool reply_is_new(struct answered *last, const struct message *m) {
    const struct wire_client_reply *r = &m->as.client_reply;
    bool again = r->number == last->number && r->index == last->index && m->from != last->from;
    if (again || reply_refuses(r)) return false;
    *last = (struct answered){r->number, r->index, m->from};
    return true;
}
