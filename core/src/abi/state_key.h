/* For the bindings that contain the core: spares them writing a state that the model checker has already. */
#pragma once

#include "quorate.h"

/* Call it within a script's `save`. Nodes with equal keys must get equal bytes from `save`, and from `describe`. Equal
 * nodes may have different keys. True: the state is known, so `save` need not reply, and `describe` is not called. */
bool state_key_is_known(qrt_reply *r, const uint8_t *key, size_t size);
