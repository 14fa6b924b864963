/* See server_fields.h. */
#include "cluster/guest/server_fields.h"

#include <stdlib.h>
#include <string.h>

#include "base/json.h"
#include "base/text.h"
#include "cluster/guest/program_command.h"
#include "fault/plan.h"
#include "option/option_json.h"
#include "protocol/rpc.h"
#include "record/history/moment.h"

#define DIGITS "0123456789"
#define SERVICE_NAME_MAX (RPC_NAME_MAX - sizeof "-128")
/* Targets of faults, other hosts, and other logs. */
#define RESERVED_NAMES "all any random majority minority leader follower test localhost merged"

/* ---- single fields ---- */

static qrt_status read_ready(const struct reading *r, const char *name, json_t *value, void *service) {
    struct server_service *s = service;
    int64_t port = 0;
    if ((s->ready_command = json_string_value(value))) {
        if (s->ready_command[strspn(s->ready_command, DIGITS)]) return QRT_OK;
        return refuse_value(r, QRT_ETYPE, name, "a command, or a port without quotes", value);
    }
    qrt_status status = read_integer(r, name, value, 1, UINT16_MAX, &port);
    s->ready_port = (uint16_t)port;
    return status;
}

static qrt_status read_date(const struct reading *r, const char *name, json_t *value, void *server) {
    struct server *s = server;
    char midnight[40];
    if (!strcmp(text_of(value), "tomorrow")) return QRT_OK; /* server_complete saves the day itself */
    text_format(midnight, sizeof midnight, "%s 00:00", text_of(value));
    if (moment_read(bytes_text(midnight), &s->date) && s->date > 0) return QRT_OK;
    return refuse_value(r, json_is_string(value) ? QRT_EINVAL : QRT_ETYPE, name,
                        "a day between 1970 and 2200, such as \"" SERVER_DATE "\", or \"tomorrow\"", value);
}

static qrt_status read_processes(const struct reading *r, const char *field, json_t *processes, void *service) {
    struct server_service *s = service;
    if (json_object_size(processes) >= SERVER_PROCESSES_MAX)
        return refuse(r, QRT_ERANGE, "'%s' has at most %d commands", field, SERVER_PROCESSES_MAX - 1);
    const char **names = names_of(processes);
    qrt_status status = QRT_OK;
    for (const char **name = names; *name && !status; name++) {
        const json_t *command = json_object_get(processes, *name);
        if (!json_string_length(command)) status = refuse_value(r, QRT_ETYPE, *name, "a command", command);
        s->processes[s->process_count].name = *name;
        s->processes[s->process_count++].command = json_string_value(command);
    }
    free(names);
    return status;
}

static qrt_status read_restart(const struct reading *r, const char *name, json_t *value, void *service) {
    struct server_service *s = service;
    const char *word = text_of(value);
    if (!strcmp(word, "no")) return QRT_OK;
    s->restart = RESTART_ALWAYS;
    if (!strcmp(word, "always") || !strcmp(word, "unless-stopped")) return QRT_OK;
    s->restart = RESTART_ON_FAILURE;
    if (!strcmp(word, "on-failure")) return QRT_OK;
    if (!text_skip(&word, "on-failure:") || !*word || strlen(word) > 9 || word[strspn(word, DIGITS)])
        return refuse_value(r, QRT_EINVAL, name,
                            "\"no\", \"always\", \"unless-stopped\", \"on-failure\" or \"on-failure:3\"", value);
    s->restarts_max = (unsigned)strtoull(word, NULL, 10);
    return QRT_OK;
}

/* The shell of a command survives these (guest/server/script.c). The first is the default. */
static const struct stop_signal STOP_SIGNALS[] = {{"SIGTERM", 15}, {"SIGINT", 2},   {"SIGQUIT", 3},  {"SIGHUP", 1},
                                                  {"SIGUSR1", 10}, {"SIGUSR2", 12}, {"SIGWINCH", 28}};

static qrt_status read_stop_signal(const struct reading *r, const char *name, json_t *value, void *service) {
    struct server_service *s = service;
    const char *word = text_of(value);
    text_skip(&word, "SIG");
    for (size_t i = 0; i < sizeof STOP_SIGNALS / sizeof *STOP_SIGNALS; i++) {
        if (strcmp(word, STOP_SIGNALS[i].name + strlen("SIG")) != 0) continue;
        s->stop_signal = STOP_SIGNALS[i];
        return QRT_OK;
    }
    return refuse_value(r, json_is_string(value) ? QRT_EINVAL : QRT_ETYPE, name,
                        "SIGTERM, SIGINT, SIGQUIT, SIGHUP, SIGUSR1, SIGUSR2 or SIGWINCH", value);
}

/* A struct server begins with a struct server_service, so both tables can have the rows of NODE_FIELDS. */
#define AT(member) OPTION_MEMBER(struct server, member)
#define OF(member) OPTION_MEMBER(struct server_service, member)
/* clang-format off */
#define NODE_FIELDS(TIMEOUT) \
    {"command", OPTION_DOCUMENT, OF(processes[0].command), .help = "starts the server, which stays in the foreground"}, \
    {"setup", OPTION_DOCUMENT, OF(setup), .help = "runs before a node's first start"}, \
    {"init", OPTION_DOCUMENT, OF(init), .help = "runs once on the first node, when all nodes are ready"}, \
    {"leader", OPTION_DOCUMENT, OF(leader), .help = "asks one node, and prints the leader's name or address"}, \
    {"processes", OPTION_OBJECT, .read = read_processes, .help = "further commands of each node, by name"}, \
    {"ready", OPTION_ANY, .read = read_ready, .help = "the port that a ready node listens on, or a command that then succeeds (default: any port)"}, \
    {"start_timeout", OPTION_DURATION, OF(start_timeout), 0.1, 3600, TIMEOUT, .help = "the time that a node has to become ready, and that init, test and check have to end"}, \
    {"stop_signal", OPTION_ANY, .read = read_stop_signal, .help = "the signal of a graceful stop (default: SIGTERM)"}, \
    {"peer", OPTION_DOCUMENT, OF(peer), .help = "one node in {peers} and {others} (default: {address})"}, \
    {"separator", OPTION_DOCUMENT, OF(separator), .help = "between those nodes (default: a comma)"}, \
    {"environment", OPTION_OBJECT, .read = command_check_environment, .help = "variables beside the usual ones"}, \
    {"folder", OPTION_DOCUMENT, OF(folder), .help = "where the commands run (default: the file's directory, or else here)"}
static const struct option_spec service_fields[] = {
    NODE_FIELDS(NULL),
    {"replicas", OPTION_INTEGER, OF(replicas), 1, FAULT_NODES_MAX, "1", .help = "how many nodes run the service"},
    {"depends_on", OPTION_LIST, .help = "the services that must be ready before its first start"},
    {"restart", OPTION_ANY, .read = read_restart, .help = "whether it starts again after it has exited by itself"},
    {0},
};
static const struct option_spec server_fields[] = {
    {"file", OPTION_DOCUMENT, .help = "a TOML file with these fields; those given here replace its own"},
    {"name", OPTION_DOCUMENT, .help = "in reports (default: that of the file)"},
    NODE_FIELDS("60"),
    {"services", OPTION_OBJECT, .help = "in place of command: the parts of an application by name, each with its own command"},
    {"arguments", OPTION_LIST, .help = "words for {arguments} in the command, or else for its end"},
    {"client", OPTION_DOCUMENT, AT(client), .help = "starts a client, which answers the workload's requests"},
    {"test", OPTION_DOCUMENT, AT(test), .help = "your own test, which runs in place of clients while the faults happen"},
    {"check", OPTION_DOCUMENT, AT(check), .help = "runs after the test, when the faults have healed"},
    {"date", OPTION_ANY, .read = read_date, .help = "the day on which each run begins, or tomorrow (default: " SERVER_DATE ")"},
    {"shared_localhost", OPTION_BOOL, AT(shared_localhost), 0, 0, "false", .help = "a port of localhost leads to the one node that listens on it"},
    {"tools", OPTION_DOCUMENT, .internal = true, .help = "a directory that comes first in the PATH"},
    {"origin", OPTION_OBJECT, .internal = true, .help = "the path and hash of its TOML file, in a saved run"},
    {"hashes", OPTION_OBJECT, .internal = true, .help = "of its files, in a saved run"},
    {0},
};
/* clang-format on */
#undef NODE_FIELDS
#undef OF
#undef AT
const struct option_table server_table = {"server", server_fields};

/* ---- services ---- */

static const char *why_not_a_name(const char *name) {
    size_t size = strlen(name), stem = size;
    while (stem && text_is_digit(name[stem - 1])) stem--;
    if (!text_is_letter(*name) || size > SERVICE_NAME_MAX || name[strspn(name, "abcdefghijklmnopqrstuvwxyz_-" DIGITS)])
        return "a name begins with a letter, and has up to 27 lower-case letters, digits, - and _";
    if (stem < size && name[stem - 1] == '-') return "names such as worker-2 are those of replicas";
    if (stem < size && stem == 1 && strchr("nc", *name))
        return "names such as n1 and c1 are those of nodes and clients";
    return text_lists(RESERVED_NAMES, name) || rpc_address(name) ? "faults or logs already use that word" : NULL;
}

static qrt_status add_service(struct server *s, const char *name, json_t *given, struct error *e) {
    char subject[RPC_LIST_MAX];
    if (why_not_a_name(name))
        return error_set(e, QRT_EINVAL, "a service cannot be named '%.60s', because %s: rename it", name,
                         why_not_a_name(name));
    if (s->service_count == SERVER_SERVICES_MAX)
        return error_set(e, QRT_ERANGE, "a server definition has at most %d services", SERVER_SERVICES_MAX);
    if (has(given, "test") || has(given, "check") || has(given, "client"))
        return error_set(
            e, QRT_EOPTION,
            "'test', 'check' and 'client' do not belong to the service %s: write them above the first [services.NAME]",
            name);
    struct server_service *v = &s->services[s->service_count++];
    *v = s->common;
    v->name = name;
    v->first = (uint16_t)(s->nodes + 1);
    v->process_count = 1;
    text_format(subject, sizeof subject, "service %s", name);
    qrt_status status = option_read_json(&(struct option_table){subject, service_fields}, v, given, e);
    s->nodes = (uint16_t)(s->nodes + v->replicas);
    return status;
}

/* The services are sorted by name, because a table of Lua has no order. */
static qrt_status read_part(json_t *part, struct server *s, struct error *e) {
    *s = (struct server){
        {{{"command"}}, 1, .first = 1, .stop_signal = STOP_SIGNALS[0], .peer = "{address}", .separator = ","}};
    if (option_read_json(&server_table, s, part, e)) return e->status;
    json_t *services = json_object_get(part, "services");
    const char **names = names_of(services);
    qrt_status status = QRT_OK;
    for (const char **name = names; *name && !status; name++)
        status = add_service(s, *name, json_object_get(services, *name), e);
    free(names);
    if (!s->service_count) s->services[s->service_count++] = s->common;
    return status;
}

qrt_status server_check_fields(json_t *part, struct error *e) {
    struct server s;
    return read_part(part, &s, e);
}

static qrt_status read_dependencies(const struct server *s, struct server_service *v, const json_t *list,
                                    struct error *e) {
    const char *known[SERVER_SERVICES_MAX];
    for (size_t i = 0; i < s->service_count; i++) known[i] = s->services[i].name;
    for (size_t k = 0; k < json_array_size(list); k++) {
        const char *name = text_of(json_array_get(list, k));
        size_t i = 0;
        while (i < s->service_count && strcmp(name, known[i]) != 0) i++;
        if (i == s->service_count)
            return error_set(e, QRT_ENOTFOUND, "the service %s depends on '%.60s', which is not a service%s", v->name,
                             name, option_hint(name, known, s->service_count, ": correct its depends_on"));
        v->depends_on |= UINT32_C(1) << i;
    }
    return QRT_OK;
}

static qrt_status check_cycles(const struct server *s, struct error *e) {
    for (size_t i = 0; i < s->service_count; i++) {
        uint32_t awaited = s->services[i].depends_on;
        for (size_t round = 0; round < s->service_count; round++)
            for (size_t k = 0; k < s->service_count; k++)
                if (awaited >> k & 1) awaited |= s->services[k].depends_on;
        if (awaited >> i & 1)
            return error_set(
                e, QRT_EINVAL,
                "the service %s can never start, because depends_on leads in a cycle back to it: remove a dependency",
                s->services[i].name);
    }
    return QRT_OK;
}

void server_node_names(const struct server *s, struct buffer *out) {
    for (uint16_t node = 1; node <= s->nodes; node++) {
        const struct server_service *v = server_service_of(s, node);
        buffer_printf(out, "%s%s", node > 1 ? "," : "", v->name);
        if (v->replicas > 1) buffer_printf(out, "-%d", node - v->first + 1);
    }
}

static qrt_status check_size(const struct server *s, struct error *e) {
    struct buffer names = {0};
    server_node_names(s, &names);
    bool fits = s->nodes <= FAULT_NODES_MAX && names.size < RPC_NAMES_MAX;
    buffer_free(&names);
    if (fits) return QRT_OK;
    return error_set(
        e, QRT_ERANGE,
        "the services have more than %d replicas, or their names more than %d bytes in all: use fewer replicas",
        FAULT_NODES_MAX, RPC_NAMES_MAX - 1);
}

static qrt_status link_services(const json_t *value, struct server *s, struct error *e) {
    static const char *const own[] = {"command", "setup", "init", "leader", "processes", "ready"};
    for (size_t i = 0; i < sizeof own / sizeof *own; i++)
        if (has(value, own[i]))
            return error_set(e, QRT_EINVAL,
                             "this definition has services, so '%s' belongs to one of them: move it there", own[i]);
    for (struct server_service *v = s->services; v < s->services + s->service_count; v++) {
        const json_t *given = json_object_get(json_object_get(value, "services"), v->name);
        if (!has(given, "command"))
            return error_set(e, QRT_EINVAL, "the service %s needs a 'command', which starts it", v->name);
        if (v->leader && s->leader)
            return error_set(e, QRT_EINVAL, "only one service may have the command 'leader': remove that of %s",
                             v->name);
        if (v->leader) s->leader = v->leader;
        if (read_dependencies(s, v, json_object_get(given, "depends_on"), e)) return e->status;
    }
    return check_cycles(s, e) ? e->status : check_size(s, e);
}

qrt_status server_read_fields(json_t *value, struct server *out, struct error *e) {
    if (read_part(value, out, e)) return e->status;
    if (out->check && !out->test)
        return error_set(e, QRT_EINVAL, "this server has a 'check', but no 'test' for it to follow: add one");
    out->leader = out->common.leader;
    return server_has_services(out) ? link_services(value, out, e) : QRT_OK;
}
