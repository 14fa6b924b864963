/* A program or a server as a run file has it (program_value). People share these files, so a variable of an environment
 * that looks like a password has the value null there. */
#pragma once

#include "base/json.h"
#include "base/memory.h"
#include "base/status.h"

void saved_program_hide(json_t *program);
/* Sets the variables in `given`, as a replay's user asks. */
void saved_program_set(json_t *program, json_t *given);
/* Takes the values that are still hidden from another definition, where that has them. */
void saved_program_fill(json_t *program, const json_t *from);
/* Whether it is that whole definition with its passwords hidden. Their files may have changed. */
bool saved_program_is(const json_t *program, const json_t *whole);
/* An error if a value is still hidden. */
qrt_status saved_program_check(json_t *program, struct error *e);
/* Appends a line for each command that a replay would start. */
void saved_program_print_commands(json_t *program, struct buffer *out);
