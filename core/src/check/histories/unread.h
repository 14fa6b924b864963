/* A violation counts only if it stays, whatever the unread columns of the file mean. So the history is judged again
 * with each such column as the outcome, as a part of the client, and as a part of the key.
 *
 * As the outcome, a cell other than that of success means unknown. A column whose values all differ, or with a name
 * such as "host", is tried only as the outcome, and only if it has empty cells or a word such as "timeout". */
#pragma once

#include "check/histories/judge.h"
#include "record/history/columns.h"

/* QRT_EPARSE names a column that could explain the violation in j, the complete judgement of h under that choice.
 * The violation's text gains the first operation whose two events name different keys. */
qrt_status unread_judge(const struct history *h, const struct columns *unread, const struct model_choice *choice,
                        struct judgement *j, struct error *e);
