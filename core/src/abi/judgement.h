/* The report of a history's check, as qrt_history_report describes it. */
#pragma once

#include <jansson.h>

#include "check/histories/judge.h"

json_t *judgement_value(const struct history *h, const struct judgement *j); /* a new reference */
