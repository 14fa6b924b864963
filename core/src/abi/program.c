/* Programs and servers as protocols, across the ABI. */
#include "cluster/guest/program.h"
#include "abi/handle.h"
#include "cluster/guest/program_command.h"
#include "cluster/guest/server.h"
#include "option/option_json.h"

static const char *name_of_defined(const char *json, const struct option_table *table,
                                   const struct protocol *(*define)(json_t *given, struct error *e)) {
    struct error e = {0};
    json_t *given = option_parse_json(table, bytes_text(json), &e);
    const struct protocol *p = given ? define(given, &e) : NULL;
    json_decref(given);
    if (!p) last_error_set(&e);
    return p ? p->name : NULL;
}

QRT_API const char *qrt_program(const char *program_json) {
    if (!program_json) return last_error_null("program_json"), NULL;
    return name_of_defined(program_json, &program_table, program_define);
}

QRT_API const char *qrt_server(const char *server_json) {
    if (!server_json) return last_error_null("server_json"), NULL;
    return name_of_defined(server_json, &server_table, program_define_server);
}
