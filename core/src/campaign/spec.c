/* What a run is, and its file; draw.c draws one from a seed. */
#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "campaign/run.h"
#include "cluster/json/values.h"
#include "cluster/program.h"

#define EVENTS_MAX 1000000000 /* the same limit as in a campaign */
#define PATIENCE_MAX 10000

static const char *const STALLS[] = {"undecided", "deadlock", "eventually"}; /* by enum run_stall */

void spec_free(struct run_spec *spec) {
    plan_free(&spec->plan);
    option_list_free(&spec->options);
    json_decref(spec->violated);
    spec->violated = NULL;
}

void spec_clone(struct run_spec *to, const struct run_spec *from) {
    *to = *from;
    plan_clone(&to->plan, &from->plan);
    to->options = option_list_copy(&from->options);
    to->violated = NULL; /* a clone is made to be changed */
}

void spec_set(struct run_spec *spec, const char *name, const char *format, ...) {
    char value[OPTION_TEXT_MAX];
    va_list args;
    va_start(args, format);
    text_print(value, sizeof value, format, args);
    va_end(args);
    option_list_add(&spec->options, name, value);
}

void spec_replace(struct run_spec *spec, const char *name, const char *value) {
    option_list_put(&spec->options, name, value);
}

const char *spec_get(const struct run_spec *spec, const char *name) {
    return option_list_get(&spec->options, name);
}

/* ---- the file of a run ---- */

static json_t *parsed(struct buffer *b) {
    json_t *v = text_to_json(b->data, b->size, 0, NULL);
    buffer_clear(b);
    return v;
}

void spec_print(const struct run_spec *spec, uint64_t hash, json_t *violated, struct buffer *out) {
    struct buffer part = {0};
    char hex[20];
    json_t *options = json_object(), *names = violated ? violated : json_array();
    for (size_t i = 0; i < spec->options.count; i++)
        json_object_set_new(options, spec->options.all[i].name, json_string(spec->options.all[i].value));
    if (spec->workload.clients) workload_print(&spec->workload, &part);
    json_t *workload = spec->workload.clients ? parsed(&part) : json_pack("{s:i}", "clients", 0);
    plan_print(&spec->plan, &part);
    json_t *plan = parsed(&part);
    const char *seed = spec_get(spec, "seed");
    json_t *root =
        json_pack("{s:s, s:i, s:s, s:s, s:I, s:o, s:o, s:o, s:o, s:o}", "quorate", version_text(), "format", 1,
                  "protocol", spec->protocol, "seed", seed ? seed : "1", "events_min", (json_int_t)spec->events_min,
                  "hash", hash_value(hash), "violated", names, "options", options, "workload", workload, "plan", plan);
    if (!spec_get(spec, "election_timeout")) { /* then no option gives the run's unit of time */
        snprintf(hex, sizeof hex, "%lldns", (long long)spec->election_timeout);
        json_object_set_new(root, "time_scale", json_string(hex));
    }
    snprintf(hex, sizeof hex, "%lldns", (long long)spec->decided_by);
    if (spec->decided_by) json_object_set_new(root, "decided_by", json_string(hex));
    if (spec->stall) json_object_set_new(root, "stall", json_string(STALLS[spec->stall]));
    snprintf(hex, sizeof hex, "%lldns", (long long)spec->settle);
    if (spec->settle) json_object_set_new(root, "settle", json_string(hex));
    snprintf(hex, sizeof hex, "%lldns", (long long)spec->until);
    if (spec->until) json_object_set_new(root, "until", json_string(hex));
    if (spec->patience != RUN_PATIENCE) json_object_set_new(root, "patience", json_integer(spec->patience));
    if (spec->catch_up) json_object_set_new(root, "catch_up", json_true());
    if (spec->slow_link) json_object_set_new(root, "slow_link", json_true());
    if (*spec->code) json_object_set_new(root, "code", text_to_json(spec->code, strlen(spec->code), 0, NULL));
    json_t *program = program_value(protocol_find(spec->protocol));
    if (program) json_object_set_new(root, "program", program);
    print_value(root, JSON_INDENT(1), out);
    buffer_free(&part);
}

static qrt_status parse_options(struct run_spec *spec, const char *protocol, json_t *options, struct error *e) {
    const char *name;
    json_t *value;
    json_object_foreach(options, name, value) {
        if (!json_is_string(value))
            return error_set(e, QRT_EPARSE, "the run file's option '%.40s' is not a text", name);
        option_list_add(&spec->options, name, json_string_value(value));
    }
    const char *spares = spec_get(spec, "spares"), *nodes = spec_get(spec, "nodes"), *seed = spec_get(spec, "seed"),
               *timeout = spec_get(spec, "election_timeout");
    const char *witnesses = spec_get(spec, "witnesses");
    spec->witnesses = (uint8_t)(witnesses ? atoll(witnesses) : 0);
    long long count = (nodes ? atoll(nodes) : 3) + spec->witnesses;
    spec->nodes = (uint16_t)count;
    spec->spares = (uint16_t)(spares ? atoll(spares) : 0);
    spec->seed = seed ? strtoull(seed, NULL, 10) : 1;
    spec->election_timeout = RUN_TIME_SCALE_NS;
    int most = protocol_find(protocol) ? FAULT_NODES_MAX : SIM_NODES_MAX;
    if (count < 1 || count > most)
        return error_set(e, QRT_ERANGE, "the run file has %s nodes; a cluster has 1 to %d", nodes, most);
    return timeout ? option_parse_least(timeout, &spec->election_timeout, e) : QRT_OK;
}

/* Reads the run's unit of time, if the protocol has no option election_timeout. */
static qrt_status parse_scale(struct run_spec *spec, json_t *scale, struct error *e) {
    if (!scale || spec_get(spec, "election_timeout")) return QRT_OK;
    const char *text = json_string_value(scale);
    qrt_status s = text ? option_parse_duration(text, &spec->election_timeout, e) : QRT_EPARSE;
    if (s || spec->election_timeout < 1000 || spec->election_timeout > INT64_C(3600) * 1000000000)
        return error_set(e, QRT_ERANGE,
                         "the run file's time_scale is a time from a microsecond to an hour, like 150ms");
    return QRT_OK;
}

static qrt_status parse_patience(struct run_spec *spec, const json_t *patience, struct error *e) {
    spec->patience = patience ? json_integer_value(patience) : RUN_PATIENCE;
    if (spec->patience >= 1 && spec->patience <= PATIENCE_MAX) return QRT_OK;
    return error_set(e, QRT_ERANGE, "the run file's patience is a whole number from 1 to %d, in election timeouts",
                     PATIENCE_MAX);
}

static qrt_status parse_time(const json_t *root, const char *name, int64_t *ns, struct error *e) {
    const json_t *time = json_object_get(root, name);
    const char *text = json_string_value(time);
    if (!time || (text && !option_parse_duration(text, ns, e) && *ns > 0)) return QRT_OK;
    return error_set(e, QRT_ERANGE, "the run file's %s is a time above 0, like 150ms", name);
}

static qrt_status parse_stall(struct run_spec *spec, const json_t *stall, struct error *e) {
    for (; json_is_string(stall) && spec->stall <= RUN_UNSETTLED; spec->stall++)
        if (!strcmp(json_string_value(stall), STALLS[spec->stall])) return QRT_OK;
    return stall ? error_set(e, QRT_EPARSE, "the run file's stall is \"deadlock\" or \"eventually\"") : QRT_OK;
}

static void parse_violated(struct run_spec *spec, const json_t *names) {
    size_t i;
    json_t *name;
    spec->violated = json_array();
    json_array_foreach(names, i, name) {
        size_t size = json_string_length(name);
        if (size && size < PROPERTY_NAME_MAX) json_array_append(spec->violated, name);
    }
}

static qrt_status parse_part(json_t *part, const char *what, struct run_spec *spec, struct error *e) {
    if (!json_is_object(part)) return error_set(e, QRT_EPARSE, "the run file has no %s object", what);
    char *text = text_of_json(part, 0);
    qrt_status s = *what == 'w' ? workload_parse(&spec->workload, bytes_text(text), e)
                                : plan_parse(&spec->plan, bytes_text(text), (uint16_t)(spec->nodes + spec->spares), e);
    free(text);
    return s;
}

qrt_status spec_parse_code(char code[RUN_CODE_MAX], json_t *given, struct error *e) {
    *code = 0;
    if (!given || json_is_null(given)) return QRT_OK;
    if (!json_is_object(given))
        return error_set(e, QRT_ETYPE, "a run's `code`, which says where to find its code, must be an object");
    char *text = text_of_json(given, JSON_COMPACT);
    size_t size = strlen(text);
    if (size < RUN_CODE_MAX) snprintf(code, RUN_CODE_MAX, "%s", text);
    free(text);
    return size < RUN_CODE_MAX
               ? QRT_OK
               : error_set(e, QRT_ETOOLARGE,
                           "a run's `code`, which says where to find its code, has at most %d bytes, not %zu",
                           RUN_CODE_MAX - 1, size);
}

/* Defines the run's program again. In this process it may have another name. */
static qrt_status parse_program(const json_t *saved, const char **protocol, const char **hash, struct error *e) {
    bool changed;
    if (!saved) return QRT_OK;
    const struct protocol *p = program_recall(saved, &changed, e);
    if (!p) return e->status;
    *protocol = p->name;
    if (changed) warning_set("the program has changed since this run was saved: the replay may differ");
    if (changed) *hash = NULL;
    return QRT_OK;
}

qrt_status spec_parse(struct run_spec *spec, struct bytes text, struct error *e) {
    json_error_t je;
    *spec = (struct run_spec){0};
    json_t *root = text_to_json(text.data, text.size, JSON_REJECT_DUPLICATES, &je);
    if (!root)
        return error_set(e, QRT_EPARSE, "the run file is not valid JSON: %s, line %d, column %d", je.text, je.line,
                         je.column);
    const char *protocol = json_string_value(json_object_get(root, "protocol"));
    const char *hash = json_string_value(json_object_get(root, "hash"));
    json_t *format = json_object_get(root, "format");
    json_t *events = json_object_get(root, "events_min");
    qrt_status s = QRT_OK;
    if (!protocol || strlen(protocol) >= sizeof spec->protocol || !json_is_integer(format) ||
        !json_is_object(json_object_get(root, "options")))
        s = error_set(e, QRT_EPARSE, "this is not a run file: it lacks protocol, format or options");
    else if (json_integer_value(format) > 1)
        s = error_set(e, QRT_ENEWER, "the run file has format %d, this version reads 1; use a newer Quorate",
                      (int)json_integer_value(format));
    else if (!json_is_integer(events) || json_integer_value(events) < 0 || json_integer_value(events) > EVENTS_MAX)
        s = error_set(e, QRT_ERANGE, "the run file's events_min is a whole number from 0 to %d", EVENTS_MAX);
    if (!s) s = parse_program(json_object_get(root, "program"), &protocol, &hash, e);
    if (!s) s = parse_options(spec, protocol, json_object_get(root, "options"), e);
    if (!s) s = parse_scale(spec, json_object_get(root, "time_scale"), e);
    if (!s) s = parse_patience(spec, json_object_get(root, "patience"), e);
    if (!s) s = parse_time(root, "decided_by", &spec->decided_by, e);
    if (!s) s = parse_stall(spec, json_object_get(root, "stall"), e);
    if (!s) s = parse_time(root, "settle", &spec->settle, e);
    if (!s && spec->settle > SETTLE_MAX_NS) s = error_set(e, QRT_ERANGE, "the run file's settle is at most a day");
    if (!s) s = parse_time(root, "until", &spec->until, e);
    if (!s) s = spec_parse_code(spec->code, json_object_get(root, "code"), e);
    workload_standard(&spec->workload, "kv");
    json_t *workload = json_object_get(root, "workload"), *clients = json_object_get(workload, "clients");
    if (json_is_integer(clients) && !json_integer_value(clients))
        spec->workload.clients = 0;
    else if (!s)
        s = parse_part(workload, "workload", spec, e);
    if (!s) s = parse_part(json_object_get(root, "plan"), "plan", spec, e);
    if (!s) {
        snprintf(spec->protocol, sizeof spec->protocol, "%s", protocol);
        spec->events_min = (uint64_t)json_integer_value(events);
        spec->catch_up = json_is_true(json_object_get(root, "catch_up"));
        spec->slow_link = json_is_true(json_object_get(root, "slow_link"));
        parse_violated(spec, json_object_get(root, "violated"));
        spec->hash = hash ? strtoull(hash, NULL, 16) : 0;
    }
    json_decref(root);
    if (s) spec_free(spec);
    return s;
}
