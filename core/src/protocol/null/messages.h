/* The message of the null protocol. */
#pragma once

/* clang-format off */
#define NULL_MESSAGES(M) \
    M(1, ping, PING, "ping", F(uint64_t, term) F(uint64_t, hops) F(uint64_t, a) F(uint64_t, b) F(uint64_t, c))
/* clang-format on */
