/* See server.h. */
#include "cluster/server.h"

#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "base/hash.h"
#include "base/json.h"
#include "base/option_json.h"
#include "base/text.h"
#include "base/toml.h"
#include "base/unicode.h"
#include "cluster/program_command.h"
#include "guest/process/child.h"
#include "record/history/moment.h"

#define BETWEEN_WORDS " \t\r\n;&|()<>'\"\\=:"
#define ARGUMENTS "{arguments}"
#define DATE "2027-01-15" /* a saved run has its own, so a release may advance this */
#define BLANKS " \t\r\n"

/* ---- the fields ---- */

static qrt_status read_ready(const struct reading *r, const char *name, json_t *value, void *server) {
    struct server *s = server;
    int64_t port = 0;
    if ((s->ready_command = json_string_value(value))) {
        if (s->ready_command[strspn(s->ready_command, "0123456789")]) return QRT_OK;
        return refuse_value(r, QRT_ETYPE, name, "a command, or a port without quotes", value);
    }
    qrt_status status = read_integer(r, name, value, 1, UINT16_MAX, &port);
    s->ready_port = (uint16_t)port;
    return status;
}

static qrt_status read_date(const struct reading *r, const char *name, json_t *value, void *server) {
    struct server *s = server;
    char midnight[40];
    if (!strcmp(text_of(value), "tomorrow")) return QRT_OK; /* complete() saves the day itself */
    text_format(midnight, sizeof midnight, "%s 00:00", text_of(value));
    if (moment_read(bytes_text(midnight), &s->date) && s->date > 0) return QRT_OK;
    return refuse_value(r, json_is_string(value) ? QRT_EINVAL : QRT_ETYPE, name,
                        "a day between 1970 and 2200, such as \"" DATE "\", or \"tomorrow\"", value);
}

static qrt_status read_processes(const struct reading *r, const char *field, json_t *processes, void *server) {
    struct server *s = server;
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

#define AT(member) OPTION_MEMBER(struct server, member)
/* clang-format off */
static const struct option_spec recipe_fields[] = {
    {"file", OPTION_DOCUMENT, .help = "a TOML file with these fields; those given here replace its own"},
    {"name", OPTION_DOCUMENT, .help = "in reports (default: that of the file)"},
    {"command", OPTION_DOCUMENT, AT(processes[0].command), .help = "starts the server, which stays in the foreground"},
    {"arguments", OPTION_LIST, .help = "words for {arguments} in the command, or else for its end"},
    {"client", OPTION_DOCUMENT, AT(client), .help = "starts a client, which answers the workload's requests"},
    {"setup", OPTION_DOCUMENT, AT(setup), .help = "runs before a node's first start"},
    {"init", OPTION_DOCUMENT, AT(init), .help = "runs once on the first node, when all nodes are ready"},
    {"leader", OPTION_DOCUMENT, AT(leader), .help = "asks one node, and prints the leader's name or address"},
    {"test", OPTION_DOCUMENT, AT(test), .help = "your own test, which runs in place of clients while the faults happen"},
    {"check", OPTION_DOCUMENT, AT(check), .help = "runs after the test, when the faults have healed"},
    {"processes", OPTION_OBJECT, .read = read_processes, .help = "further commands of each node, by name"},
    {"ready", OPTION_ANY, .read = read_ready, .help = "the port that a ready node listens on, or a command that then succeeds (default: any port)"},
    {"start_timeout", OPTION_DURATION, AT(start_timeout), 0.1, 3600, "60", .help = "the time that a node has to become ready, and that init, test and check have to end"},
    {"date", OPTION_ANY, .read = read_date, .help = "the day on which each run begins, or tomorrow (default: " DATE ")"},
    {"peer", OPTION_DOCUMENT, AT(peer), .help = "one node in {peers} and {others} (default: {address})"},
    {"separator", OPTION_DOCUMENT, AT(separator), .help = "between those nodes (default: a comma)"},
    {"shared_localhost", OPTION_BOOL, AT(shared_localhost), 0, 0, "false", .help = "a port of localhost leads to the one node that listens on it"},
    {"environment", OPTION_OBJECT, .read = command_check_environment, .help = "variables beside the usual ones"},
    {"folder", OPTION_DOCUMENT, AT(folder), .help = "where the commands run (default: the file's folder, or else here)"},
    {"tools", OPTION_DOCUMENT, .internal = true, .help = "a folder that comes first in the PATH"},
    {"hashes", OPTION_OBJECT, .internal = true, .help = "of its files, in a saved run"},
    {0},
};
/* clang-format on */
#undef AT
const struct option_table server_table = {"server", recipe_fields};

static qrt_status read_fields(json_t *value, struct server *s, struct error *e) {
    *s = (struct server){{{"command"}}, 1, .peer = "{address}", .separator = ","};
    return option_read_json(&server_table, s, value, e);
}

void server_read(json_t *value, struct server *out) {
    read_fields(value, out, &(struct error){0});
}

/* ---- the file ---- */

static qrt_status on_item(void *root, const struct toml_item *item, struct error *e) {
    (void)e;
    if (item->type == TOML_TABLE)
        json_object_set_new(root, item->table, json_object());
    else
        json_object_set_new(*item->table ? json_object_get(root, item->table) : root, item->key,
                            *item->table || item->type == TOML_STRING
                                ? json_string(item->text)
                                : text_to_json(item->text, strlen(item->text), JSON_DECODE_ANY, NULL));
    return QRT_OK;
}

/* The file gives the server its name and its folder, unless it says otherwise. */
static void place_at(json_t *value, const char *path) {
    const char *file = strrchr(path, '/') ? strrchr(path, '/') + 1 : path, *own = text_at(value, "folder");
    int kept = *own == '/' ? 0 : (int)(file - path) - (!*own && file > path + 1); /* no slash at the end */
    char *folder = mem_format("%.*s%s", kept, path, own);
    if (!has(value, "name")) json_object_set_new(value, "name", text_value(bytes_of(file, strcspn(file, "."))));
    if (*folder) put_text(value, "folder", folder);
    free(folder);
}

static qrt_status read_file(const char *path, json_t *into, struct error *e) {
    struct buffer content = {0}, room = {0};
    struct bytes text;
    struct error own = {0};
    qrt_status s = file_read(path, TOML_SIZE_MAX, &content, e);
    if (!s && (unicode_decode(bytes_of(content.data, content.size), &room, &text, &own) ||
               toml_read(text, on_item, into, &own) || read_fields(into, &(struct server){0}, &own)))
        s = error_set(e, own.status, "%.200s: %s", path, own.text);
    if (!s) place_at(into, path);
    buffer_free(&content);
    buffer_free(&room);
    return s;
}

/* ---- completing ---- */

/* NULL: the command has no such placeholder. */
static const char *find_arguments(const char *command) {
    const char *at = strstr(command, ARGUMENTS);
    while (at && at > command && strchr("{$", at[-1])) at = strstr(at + 1, ARGUMENTS);
    return at;
}

/* Whether it is one program with plain words. Otherwise words at its end may go to another program, or to none. */
static bool is_plain(const char *command) {
    for (command += strspn(command, BLANKS); *command; command++) {
        if (strchr("#|;&()`'\"\n", *command)) return false;
        if (*command == '\\' && *++command != '\n') return false;
    }
    return true;
}

static qrt_status quote_arguments(const json_t *words, struct buffer *out, struct error *e) {
    size_t i;
    json_t *word;
    json_array_foreach(words, i, word) {
        if (!json_is_string(word)) return error_set(e, QRT_ETYPE, "the 'arguments' of a server are texts");
        if (i) buffer_printf(out, " ");
        script_quote(out, text_of(word));
    }
    return QRT_OK;
}

static qrt_status add_arguments(json_t *value, struct error *e) {
    struct buffer given = {0}, words = {0}, command = {0};
    qrt_status s = quote_arguments(json_object_get(value, "arguments"), &words, e);
    buffer_printf(&given, "%s", text_at(value, "command"));
    while (given.size && strchr(BLANKS, given.data[given.size - 1])) given.size--;
    if (!given.size) s = error_set(e, QRT_EINVAL, "a server needs a 'command', which starts it");
    if (words.size && !find_arguments(buffer_text(&given))) {
        if (!is_plain(buffer_text(&given)))
            s = error_set(e, QRT_EINVAL,
                          "arguments at the end of 'command' may miss the server, because it has more than plain "
                          "words: write " ARGUMENTS " where they belong");
        buffer_printf(&given, " " ARGUMENTS);
    }
    const char *rest = buffer_text(&given);
    for (const char *at; (at = find_arguments(rest)); rest = at + strlen(ARGUMENTS))
        buffer_printf(&command, "%.*s%s", (int)(at - rest), rest, buffer_text(&words));
    buffer_printf(&command, "%s", rest);
    put_text(value, "command", buffer_text(&command));
    buffer_free(&given);
    buffer_free(&words);
    buffer_free(&command);
    return s;
}

static void add_environment(json_t *value) {
    json_t *environment = command_environment(true);
    char *path = mem_format("%s:%s", text_at(value, "tools"), text_at(environment, "PATH"));
    if (has(value, "tools")) put_text(environment, "PATH", path);
    put_text(environment, "PYTHONUNBUFFERED", "1"); /* or a crash would lose what the server has printed */
    json_object_update(environment, json_object_get(value, "environment"));
    json_object_set_new(value, "environment", environment);
    free(path);
}

/* Hashes each word of a command that is a file of the folder, or a program of the PATH. */
static void add_hashes(json_t *value, const char *command) {
    json_t *hashes = json_object_get(value, "hashes");
    for (size_t size; *(command += strspn(command, BETWEEN_WORDS)); command += size) {
        size = strcspn(command, BETWEEN_WORDS);
        char *word = mem_format("%.*s", (int)size, command);
        char *path =
            command_find(text_at(value, "folder"), text_at(json_object_get(value, "environment"), "PATH"), word);
        struct buffer content = {0};
        struct os_about about; /* the files of /proc have no size */
        if (!has(hashes, path) && os_about(path, &about) && about.size &&
            !file_read(path, FILE_SIZE_MAX, &content, &(struct error){0}))
            json_object_set_new(hashes, path, hash_value(hash_bytes(content.data, content.size, 0)));
        buffer_free(&content);
        free(path);
        free(word);
    }
}

static qrt_status check_commands(json_t *value, struct error *e) {
    struct server s;
    struct server_node any = {&s, "", 2, 1};
    struct buffer filled = {0};
    qrt_status status = read_fields(value, &s, e);
    if (!status && s.check && !s.test)
        return error_set(e, QRT_EINVAL, "this server has a 'check', but no 'test' for it to follow: add one");
    enum { SINGLE = 7 };
    const char *commands[SINGLE + SERVER_PROCESSES_MAX] = {s.setup,  s.client, s.ready_command, s.init,
                                                           s.leader, s.test,   s.check};
    for (size_t i = 0; i < s.process_count; i++) commands[SINGLE + i] = s.processes[i].command;
    json_object_set_new(value, "hashes", json_object());
    for (size_t i = 0; !status && i < SINGLE + s.process_count; i++) {
        if (!commands[i]) continue;
        status = script_fill(&any, commands[i], &filled, e);
        add_hashes(value, commands[i]);
    }
    const char *name;
    json_t *text;
    json_object_foreach(json_object_get(value, "environment"), name, text) {
        if (!status) status = script_fill(&any, text_of(text), &filled, e);
    }
    buffer_free(&filled);
    return status;
}

static qrt_status complete(json_t *given, bool saved, json_t *value, struct error *e) {
    if (child_refused(e) || read_fields(given, &(struct server){0}, e)) return e->status;
    if (child_lacks_tracing())
        return error_set(e, QRT_EUNSUPPORTED, "servers run only in virtual time, but %s", child_lacks_tracing());
    if (has(given, "file") && read_file(text_at(given, "file"), value, e)) return e->status;
    json_object_update_recursive(value, given);
    char *folder = add_arguments(value, e) ? NULL : command_folder(json_object_get(value, "folder"), e);
    if (!folder) return e->status;
    put_text(value, "folder", folder);
    free(folder);
    if (!has(value, "name")) put_text(value, "name", "server");
    if (!has(value, "date")) put_text(value, "date", DATE);
    if (!strcmp(text_at(value, "date"), "tomorrow")) put_text(value, "date", host_tomorrow((char[DAY_SIZE]){0}));
    if (!saved) add_environment(value);
    json_object_del(value, "file");
    json_object_del(value, "arguments");
    json_object_del(value, "tools");
    return check_commands(value, e);
}

json_t *server_complete(json_t *given, bool saved, struct error *e) {
    json_t *value = json_object();
    if (!complete(given, saved, value, e)) return value;
    json_decref(value);
    return NULL;
}
