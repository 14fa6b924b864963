/* Programs as protocols, across the ABI. */
#include "cluster/program.h"
#include "abi/handle.h"
#include "base/option_json.h"
#include "cluster/program_command.h"

QRT_API const char *qrt_program(const char *program_json) {
    struct error e = {0};
    if (!program_json) return last_error_null("program_json"), NULL;
    json_t *given = option_parse_json(&program_table, bytes_text(program_json), &e);
    const struct protocol *p = given ? program_define(given, &e) : NULL;
    json_decref(given);
    if (!p) last_error_set(&e);
    return p ? p->name : NULL;
}
