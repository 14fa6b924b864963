/* The message of users' protocols (scripts). */
#pragma once

/* clang-format off */
#define SCRIPT_MESSAGES(M) \
    /* Carries whatever the script sends. form: 1 for bytes that the script's own language encoded; other values are
     * reserved. */ \
    M(60, script, SCRIPT, "script", F(uint8_t, form) B(data))
/* clang-format on */
