/* The messages of nodes that are programs or servers. */
#pragma once

enum { NOTE_LOG_LINE = 250 }; /* the detail of a QRT_KIND_NOTE whose link is the id of a log_line */

/* clang-format off */
#define PROGRAM_MESSAGES(M) \
    /* body: a JSON object. source: the node, client or service that the line names as its src. */ \
    M(61, program, PROGRAM, "message", F(uint16_t, source) B(body)) \
    /* TCP between servers and their clients: the fields of struct segment (guest/tcp/tcp.h). */ \
    M(62, segment, SEGMENT, "segment", \
      F(uint64_t, connection) F(uint64_t, offset) F(uint64_t, received) F(uint64_t, limit) \
      F(uint16_t, from_port) F(uint16_t, to_port) F(uint8_t, type) B(data)) \
    /* A line of a server's log. It is never sent, but kept with the frames for the view. text may be cut. */ \
    M(63, log_line, LOG_LINE, "log", F(uint32_t, length) B(text)) \
    /* UDP between them. refusal: it has no data, and says that no socket has the port from_port. */ \
    M(124, datagram, DATAGRAM, "datagram", F(uint16_t, from_port) F(uint16_t, to_port) F(uint8_t, refusal) B(data))
/* clang-format on */
