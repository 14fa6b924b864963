/* Programs as protocols, across the ABI. */
#include <string.h>

#include "abi/handle.h"
#include "base/text.h"
#include "cluster/program.h"

QRT_API const char *qrt_program(const char *program_json) {
    struct error e = {0};
    if (!program_json) return last_error_null("program_json"), NULL;
    json_t *given = text_to_json(program_json, strlen(program_json), JSON_REJECT_DUPLICATES, NULL);
    const struct protocol *p = json_is_object(given) ? program_define(given, &e) : NULL;
    if (!json_is_object(given))
        error_set(&e, QRT_EPARSE, "a program is a JSON object in UTF-8, such as {\"command\": [\"./node\"]}");
    json_decref(given);
    if (!p) last_error_set(&e);
    return p ? p->name : NULL;
}
