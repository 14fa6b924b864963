/* The messages of Ben-Or's protocol (1983). */
#pragma once

/* clang-format off */
#define BENOR_MESSAGES(M) \
    /* what: 1 a report, 2 a suggestion (without a value if has is 0), 3 a decision, 4 a request for a decision. asks:
     * 1 if the sender wants the receiver's message of the same phase, or with a request its first report. known:
     * the sender knows all decisions up to here. */ \
    M(29, benor, BENOR, "benor", \
      F(uint64_t, instance) F(uint64_t, known) F(uint32_t, round) F(uint8_t, what) F(uint8_t, asks) \
      F(uint8_t, has) B(value))
/* clang-format on */
