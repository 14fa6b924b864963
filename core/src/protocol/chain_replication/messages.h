/* The messages of chain replication. version: the chain's version, which the master counts. */
#pragma once

/* clang-format off */
#define CHAIN_REPLICATION_MESSAGES(M) \
    /* The master periodically tells a server its position: its predecessor and successor (0 if there is no such
     * server), the head and the tail. life: the incarnation in the server's last report. named: the version since
     * which `tail` is the tail. linked: the version since which `next` is the successor. The successor's log then
     * ended at index `from`, of term from_term. */ \
    M(50, chain_place, CHAIN_PLACE, "place", \
      F(uint64_t, life) F(uint64_t, version) F(uint64_t, epoch) F(uint64_t, named) F(uint64_t, linked) F(uint64_t, from) \
      F(uint64_t, from_term) F(uint16_t, previous) F(uint16_t, next) F(uint16_t, head) F(uint16_t, tail)) \
    /* The server's answer. life: changes with each start. holds: 0 it lacks acknowledged updates, 1 it has all, 2 it
     * lost its disk. */ \
    M(51, chain_report, CHAIN_REPORT, "report", \
      F(uint64_t, life) F(uint64_t, version) F(uint64_t, last) F(uint64_t, last_term) F(uint8_t, holds)) \
    /* To the successor. reach: a new tail that has the log up to this index has every acknowledged update.
     * asked: for each entry, the u16 client and u64 request number that wait for it. */ \
    M(52, chain_update, CHAIN_UPDATE, "update", \
      F(uint64_t, version) F(uint64_t, epoch) F(uint64_t, previous_index) F(uint64_t, previous_term) F(uint64_t, commit) \
      F(uint64_t, reach) F(uint32_t, count) B(entries) B(asked)) \
    /* To the predecessor. again is 1 if the logs disagree where the update begins. They may agree at `last`, of that
     * term. */ \
    M(53, chain_ack, CHAIN_ACK, "ack", F(uint64_t, last) F(uint64_t, term) F(uint64_t, commit) F(uint8_t, again))
/* clang-format on */
