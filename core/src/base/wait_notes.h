/* The bits in the term of an event of QRT_KIND_WAIT. Clients write them, and the checker and reports read them. */
#pragma once

#define WAIT_NOTE_PREFIX 1u /* it is about a prefix, and not a key */
#define WAIT_NOTE_READ 2u   /* reads have shown the change, and not the answer to a write */
