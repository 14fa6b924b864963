/* The message between nodes that are programs. */
#pragma once

/* clang-format off */
#define PROGRAM_MESSAGES(M) \
    /* body: a JSON object. source: the node, client or service that the line names as its src. */ \
    M(61, program, PROGRAM, "message", F(uint16_t, source) B(body))
/* clang-format on */
