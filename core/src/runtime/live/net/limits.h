/* The limits between a node's socket and its protocol, with the warning that the node logs when one is met. */
#pragma once

#define NET_LIMITS(L)                                                                                                \
    L(HANDSHAKE_RATE, "handshakes postponed, because their key makes more than 50 a second (keep connections open)") \
    L(HANDSHAKES, "connections closed, because too many at once had not identified themselves")                      \
    L(CONNECTIONS, "connections turned away at the limit of 512 for a client's key, or 64 for a node's (add keys)")  \
    L(DESCRIPTORS, "connections turned away, because clients use 3/4 of `ulimit -n`, or 3,072 file descriptors")     \
    L(BYTES, "connections closed, because their key's unread messages exceeded its limit of memory")                 \
    L(ANSWERS, "answers dropped, because their client has 8 MiB of answers to read")                                 \
    L(READS, "reads postponed, because their client has 1 MiB of answers to read")                                   \
    L(CLIENTS, "requests postponed, because 32,767 clients have requests in flight")                                 \
    L(SESSIONS, "new writers postponed, because they would take more than half of the option `sessions` at once")    \
    L(CONTROL, "control requests refused, because their queue is full")

enum net_limit {
#define L(name, warning) LIMIT_##name,
    NET_LIMITS(L)
#undef L
        NET_LIMIT_COUNT
};
