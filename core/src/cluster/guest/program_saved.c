/* See program_saved.h. A service has the same fields as its server, so most functions call themselves for each. */
#include "cluster/guest/program_saved.h"

#include <stdlib.h>
#include <string.h>

#include "base/secret.h"

/* NOLINTBEGIN(misc-no-recursion): jansson limits the depth. */

void saved_program_hide(json_t *program) {
    json_t *environment = json_object_get(program, "environment"), *part = NULL;
    const char *name = NULL;
    json_object_foreach(environment, name, part) {
        const char *value = text_of(part);
        if (*value && secret_is_likely(name, *value == '/' ? "" : value)) /* a hash in a path is no password */
            json_object_set_new(environment, name, json_null());
    }
    json_object_foreach(json_object_get(program, "services"), name, part) saved_program_hide(part);
}

/* False: no environment hides that variable. */
static bool saved_program_reveal(json_t *program, const char *variable, json_t *value) {
    json_t *environment = json_object_get(program, "environment"), *service = NULL;
    const char *name = NULL;
    bool hidden = json_is_null(json_object_get(environment, variable));
    if (hidden) json_object_set(environment, variable, value);
    json_object_foreach(json_object_get(program, "services"), name, service) {
        if (saved_program_reveal(service, variable, value)) hidden = true;
    }
    return hidden;
}

void saved_program_set(json_t *program, json_t *given) {
    const char *name = NULL;
    json_t *value = NULL;
    json_object_foreach(given, name, value) {
        if (!saved_program_reveal(program, name, value))
            json_object_set(json_object_get(program, "environment"), name, value);
    }
}

void saved_program_fill(json_t *program, const json_t *from) {
    json_t *environment = json_object_get(program, "environment"), *part = NULL;
    const char *name = NULL;
    json_object_foreach(environment, name, part) {
        json_t *value = json_object_get(json_object_get(from, "environment"), name);
        if (json_is_null(part) && value) json_object_set(environment, name, value);
    }
    json_object_foreach(json_object_get(program, "services"), name, part) {
        saved_program_fill(part, json_object_get(json_object_get(from, "services"), name));
    }
}

bool saved_program_is(const json_t *program, const json_t *whole) {
    json_t *both[] = {json_deep_copy(program), json_deep_copy(whole)};
    saved_program_fill(both[0], whole);
    for (size_t i = 0; i < 2; i++) {
        json_object_del(both[i], "hash");
        json_object_del(both[i], "hashes");
    }
    bool same = json_equal(both[0], both[1]);
    json_decref(both[0]);
    json_decref(both[1]);
    return same;
}

qrt_status saved_program_check(json_t *program, struct error *e) {
    const char *name = NULL;
    json_t *part = NULL;
    json_object_foreach(json_object_get(program, "environment"), name, part) {
        if (json_is_null(part))
            return error_set(e, QRT_EINVAL,
                             "the run file hides the value of %.100s, because it looks like a password: give it "
                             "again, with --env %.100s=VALUE or the argument `env`",
                             name, name);
    }
    json_object_foreach(json_object_get(program, "services"), name, part) {
        if (saved_program_check(part, e)) return e->status;
    }
    return QRT_OK;
}

/* A word is quoted as for a shell, if it needs that. */
static void saved_program_print_word(const char *word, struct buffer *out) {
    bool plain = *word && !strpbrk(word, " \t\n\"'\\$`&|;<>()*?[]#~{}!");
    if (plain) return buffer_printf(out, "%s", word);
    buffer_printf(out, "'");
    for (; *word; word++) {
        if (*word == '\'') buffer_printf(out, "'\\'");
        buffer_append(out, word, 1);
    }
    buffer_printf(out, "'");
}

static void saved_program_print_command(const char *name, const json_t *command, struct buffer *out) {
    if (!json_is_string(command) && !json_is_array(command)) return;
    buffer_printf(out, "  %s: %s", name, json_is_string(command) ? text_of(command) : "");
    for (size_t i = 0; i < json_array_size(command); i++) {
        if (i) buffer_printf(out, " ");
        saved_program_print_word(text_of(json_array_get(command, i)), out);
    }
    buffer_printf(out, "\n");
}

void saved_program_print_commands(json_t *program, struct buffer *out) {
    static const char *const commands[] = {"setup",  "command", "ready", "init", "leader",
                                           "client", "test",    "check", NULL};
    const char *name = NULL;
    json_t *part = NULL;
    for (const char *const *field = commands; *field; field++)
        saved_program_print_command(*field, json_object_get(program, *field), out);
    json_object_foreach(json_object_get(program, "processes"), name, part) saved_program_print_command(name, part, out);
    json_object_foreach(json_object_get(program, "services"), name, part) saved_program_print_commands(part, out);
}

/* NOLINTEND(misc-no-recursion) */
