/* Frames from arbitrary bytes: refused, or read and encoded again to the same bytes. The seal is left out, because no
 * input would pass it. */
#include <string.h>

#include "base/check.h"
#include "base/memory.h"
#include "protocol/message.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct message m, sealed;
    if (size > WIRE_FRAME_MAX + 64 || !wire_decode_unsealed(bytes_of(data, size), &m)) return 0;
    struct buffer again = {0};
    CHECK(wire_append(&m, &again) == size);
    CHECK(memcmp(again.data + 8, data + 8, size - 8) == 0);
    wire_seal(again.data, size, m.id, 1);
    CHECK(wire_decode(bytes_of(again.data, size), 1, &sealed));
    CHECK(sealed.kind == m.kind && sealed.id == m.id);
    buffer_free(&again);
    return 0;
}
