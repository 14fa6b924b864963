/* The answer of every check: the first three values of qrt_verdict. */
#pragma once

#include "quorate.h"

enum verdict {
    VERDICT_OK = QRT_VERDICT_OK,
    VERDICT_VIOLATED = QRT_VERDICT_VIOLATED,
    VERDICT_UNKNOWN = QRT_VERDICT_UNKNOWN
};

const char *verdict_name(unsigned v); /* any qrt_verdict */
