/* One sentence on the likely cause of a violation in a user's protocol, for a student.
 *
 * The run should be shrunk: then the violation needs every fault that is left, and what a fault did is a likely cause.
 * Each sentence states only what the events show. These are the patterns; view_cause has their order:
 *
 *   say_raised        a handler raised an error
 *   say_timeout       a participant voted yes, and then decided because a timer fired
 *   say_old_entry     a leader decided an entry of an earlier term by itself (Ongaro and Ousterhout 2014, figure 8)
 *   say_two_leaders   a node restarted between two elections of one term
 *   say_twice         a node got a message or a request twice
 *   say_later_leader  a leader was elected after a decision, and that decision was replaced
 *   say_forgotten     a node crashed, and lost what it had not persisted
 *   say_lost          a message was lost, and not sent again */
#pragma once

#include "report/view/view.h"

/* Writes the JSON of qrt_trace_cause, with "crash": whether the text blames a crash. t has all events.
 * p: the violated property; NULL: one of the whole run. */
void view_cause(const struct trace *t, const struct view_run *run, const struct property *p, struct buffer *out);
