/* A run as a script in Python or Lua, from its call log.
 *
 * Each line is also carried out on a new cluster. That gives the time that it takes, and shows whether the cluster
 * refuses it. A script that would end with another hash is not handed out. */
#include <inttypes.h>

#include "base/check.h"
#include "base/text.h"
#include "base/unicode.h"
#include "fault/verbs.h"
#include "play/cursor.h"
#include "play/recorded.h"
#include "play/touch.h"
#include "runtime/sim/call_log.h"

#define LUA_LOCALS_MAX 100 /* Lua allows 200 in a function */

struct exporter {
    struct cluster *cluster; /* which does what the script does */
    bool lua;
    struct buffer *out;
    const json_t *arguments;
};

/* ---- values ---- */

static bool is_identifier(const char *name) {
    for (const char *at = name; *at; at++)
        if (!text_is_letter(*at) && *at != '_' && (at == name || !text_is_digit(*at))) return false;
    return *name;
}

/* Text that needs no escape for display stays readable. All else is written as bytes. */
static void write_string(const struct exporter *w, struct bytes text) {
    struct buffer shown = {0};
    bool ascii = true;
    unicode_show(&shown, text, SIZE_MAX, 0);
    bool plain = shown.size == text.size;
    buffer_free(&shown);
    for (uint32_t i = 0; i < text.size; i++) ascii &= text.data[i] < 0x80;
    buffer_printf(w->out, plain || ascii || w->lua ? "\"" : "b\"");
    for (uint32_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        buffer_printf(w->out, c == '"' || c == '\\' ? "\\%c" : c < ' ' || (c > '~' && !plain) ? "\\x%02x" : "%c", c);
    }
    buffer_printf(w->out, "\"");
}

static void write_data(const struct exporter *w, const json_t *value) {
    struct buffer room = {0};
    write_string(w, touch_bytes(value, &room));
    buffer_free(&room);
}

static void write_value(const struct exporter *w, json_t *value) {
    bool list = json_is_array(value);
    const char *name, *comma = "";
    json_t *member;
    if (json_is_string(value)) return write_data(w, value);
    if (json_is_real(value)) return buffer_real(w->out, json_real_value(value));
    if (json_is_null(value)) return buffer_printf(w->out, w->lua ? "nil" : "None");
    if (json_is_boolean(value) && !w->lua) return buffer_printf(w->out, json_is_true(value) ? "True" : "False");
    if (!list && !json_is_object(value)) return print_value(json_incref(value), JSON_ENCODE_ANY, w->out);
    buffer_printf(w->out, list && !w->lua ? "[" : "{");
    for (size_t i = 0; i < json_array_size(value); i++) {
        if (i) buffer_printf(w->out, ", ");
        write_value(w, json_array_get(value, i));
    }
    json_object_foreach(value, name, member) {
        buffer_printf(w->out, w->lua ? "%s[" : "%s", comma);
        write_string(w, bytes_text(name));
        buffer_printf(w->out, w->lua ? "] = " : ": ");
        write_value(w, member);
        comma = ", ";
    }
    buffer_printf(w->out, list && !w->lua ? "]" : "}");
}

static void write_comma(const struct exporter *w) {
    if (!strchr("( ", w->out->data[w->out->size - 1])) buffer_printf(w->out, ", ");
}

static void write_keywords(const struct exporter *w, json_t *named) {
    const char *name;
    json_t *value;
    json_object_foreach(named, name, value) {
        bool reserved = text_lists(w->lua ? "for until" : "for from", name);
        write_comma(w);
        buffer_printf(w->out, w->lua ? (reserved ? "[\"%s\"] = " : "%s = ") : reserved ? "%s_=" : "%s=", name);
        write_value(w, value);
    }
}

static json_t *duration_value(long long ns) {
    static const char *const units[] = {"ns", "us", "ms", "s"};
    char text[32];
    size_t unit = 0;
    for (; unit < 3 && ns % 1000 == 0; unit++) ns /= 1000;
    text_format(text, sizeof text, "%lld%s", ns, units[unit]);
    return json_string(text);
}

/* ---- calls ---- */

/* client 0: a method of the cluster. */
static void begin_call(const struct exporter *w, long long client, const char *method) {
    buffer_printf(w->out, client ? "c%lld" : "c", client);
    buffer_printf(w->out, "%c%s(", w->lua ? ':' : '.', method);
}

/* Takes the reference of the named arguments, which may be NULL. */
static void end_call(const struct exporter *w, json_t *named) {
    bool table = w->lua && json_object_size(named);
    if (table) write_comma(w);
    if (table) buffer_printf(w->out, "{ ");
    write_keywords(w, named);
    buffer_printf(w->out, table ? " })" : ")");
    json_decref(named);
}

static json_t *take_end(json_t *directive, const char *name) {
    json_t *end = has(directive, name) ? json_incref(json_object_get(directive, name)) : json_string("any");
    json_object_del(directive, name);
    return end;
}

/* Each of the next functions begins a call, and returns its named arguments. */

static json_t *write_fault(const struct exporter *w, const json_t *directive) {
    const struct verb *verb = verb_named(text_at(directive, "do"));
    json_t *named = json_deep_copy(directive);
    begin_call(w, 0, verb->method);
    json_object_del(named, "do");
    const char *first = verb->takes[0].field ? verb->takes[0].field->name : "";
    if (!strcmp(first, "link") && !has(named, first))
        json_object_set_new(named, first, json_pack("[o, o]", take_end(named, "from"), take_end(named, "to")));
    if (text_lists("node message groups link", first) && has(named, first)) {
        write_value(w, json_object_get(named, first));
        json_object_del(named, first);
    }
    return named;
}

static json_t *write_transaction(const struct exporter *w, long long coordinator, const json_t *parts) {
    json_t *named = json_pack("{s:I}", "coordinator", coordinator);
    begin_call(w, 0, "transaction_later");
    for (size_t i = 0; i < json_array_size(parts); i++) {
        json_t *part = json_array_get(parts, i), *node = json_array_get(part, 0);
        json_int_t vote = json_integer_value(json_array_get(part, 1));
        const char *list = vote == QRT_VOTE_NO ? "refuse" : "read_only";
        buffer_printf(w->out, w->lua ? "%s[%lld] = " : "%s%lld: ", i ? ", " : "{", json_integer_value(node));
        write_data(w, json_array_get(part, 2));
        if (vote == QRT_VOTE_YES) continue;
        if (!has(named, list)) json_object_set_new(named, list, json_array());
        json_array_append(json_object_get(named, list), node);
    }
    buffer_printf(w->out, "}");
    return named;
}

static json_t *reading_named(const json_t *how) {
    return *text_of(how) ? json_pack("{s:s}", "read", text_of(how)) : NULL;
}

static json_t *write_operation(const struct exporter *w, long long client, const json_t *given) {
    json_t *expected = json_array_get(given, 4);
    json_t *named = reading_named(json_array_get(given, 5));
    begin_call(w, client, "start");
    for (size_t i = 1; i <= 3; i++) {
        write_comma(w);
        write_data(w, json_array_get(given, i));
    }
    if (!json_is_null(expected)) {
        if (w->cluster->config.protocol->versioned) return json_pack("{s:O}", "context", expected);
        write_comma(w);
        write_data(w, expected);
    } else if (w->lua && named) {
        buffer_printf(w->out, ", nil");
    }
    return named;
}

static json_t *write_load(const struct exporter *w, json_t *workload) {
    begin_call(w, 0, "load");
    if (!w->lua) buffer_printf(w->out, "q.Workload(");
    end_call(w, json_incref(workload));
    if (w->lua) w->out->size--; /* its table is an argument of load */
    return json_pack("{s:b}", "wait", false);
}

static json_t *write_client(const struct exporter *w) {
    const struct cluster *c = w->cluster;
    size_t number = 1;
    while (number < c->id_count && c->ids[number].serial != c->clients_made) number++;
    buffer_printf(w->out, "%sc%zu = ", w->lua && c->clients_made <= LUA_LOCALS_MAX ? "local " : "", number);
    begin_call(w, 0, "client");
    return NULL;
}

static json_t *write_plain(const struct exporter *w, long long client, const char *method, const json_t *data,
                           json_t *named) {
    begin_call(w, client, method);
    if (data) write_data(w, data);
    return named;
}

static json_t *write_election(const struct exporter *w, long long node) {
    begin_call(w, 0, "elect_later");
    buffer_printf(w->out, "%lld", node);
    return NULL;
}

static json_t *write_call(const struct exporter *w, const json_t *x, json_t *parsed) {
    const char *is = text_at(x, "is");
    const json_t *value = strcmp(is, "bytes") ? json_object_get(x, "value") : parsed;
    long long who = whole_at(x, "node");
    if (text_lists("propose bytes", is))
        return write_plain(w, 0, "propose_later", value, json_pack("{s:I}", "node", who));
    if (!strcmp(is, "fault")) return write_fault(w, parsed);
    if (!strcmp(is, "plan")) return write_plain(w, 0, "apply", value, NULL);
    if (!strcmp(is, "elect")) return write_election(w, who);
    if (!strcmp(is, "transact")) return write_transaction(w, who, parsed);
    if (!strcmp(is, "client")) return write_client(w);
    if (!strcmp(is, "close")) return write_plain(w, who, "close", NULL, NULL);
    if (!strcmp(is, "ask")) return write_operation(w, who, parsed);
    if (!strcmp(is, "load")) return write_load(w, parsed);
    if (!strcmp(is, "stop")) return write_plain(w, 0, "stop_load", NULL, NULL);
    CHECK(!strcmp(is, "call"));
    return write_plain(w, who, "start_call", json_array_get(parsed, 0), reading_named(json_array_get(parsed, 1)));
}

/* ---- lines ---- */

static void write_way(const struct exporter *w, const struct call *position) {
    struct approach a = approach_of(w->cluster, position);
    json_t *time = duration_value(a.until - cluster_now(w->cluster));
    if (a.until >= 0) buffer_printf(w->out, w->lua ? "c:run(\"%s\")\n" : "    c.run(\"%s\")\n", text_of(time));
    if (a.steps) buffer_printf(w->out, w->lua ? "c:step(%" PRIu64 ")\n" : "    c.step(%" PRIu64 ")\n", a.steps);
    json_decref(time);
}

/* A call that the cluster refuses is written only if it leaves events. */
static qrt_status write_touch(const struct exporter *w, const json_t *x, struct error *e) {
    struct call position = touch_position(x);
    write_way(w, &position);
    if (approach(w->cluster, &position, e)) return e->status;
    uint64_t before = cluster_trace(w->cluster)->count;
    bool refused = touch_apply(w->cluster, x, &(uint64_t){0}, &(struct error){0});
    if (!strcmp(text_at(x, "is"), "wait") || (refused && cluster_trace(w->cluster)->count == before)) return QRT_OK;
    json_t *parsed = touch_parsed(x);
    if (refused) buffer_printf(w->out, w->lua ? "pcall(function() " : "    try:\n    ");
    if (!w->lua) buffer_printf(w->out, "    ");
    end_call(w, write_call(w, x, parsed));
    if (refused)
        buffer_printf(w->out, "%s the cluster refuses it",
                      w->lua ? " end) --" : "\n    except q.QuorateError:\n        pass  #");
    buffer_printf(w->out, "\n");
    json_decref(parsed);
    return QRT_OK;
}

/* Options are strings in the core. A script has numbers, truth values and short durations. */
static json_t *readable_option(json_t *text) {
    char *unit;
    long long number = strtoll(text_of(text), &unit, 10);
    bool is_number = text_is_digit(*text_of(text)) && number < INT64_MAX;
    if (is_number && !*unit) return json_integer(number);
    if (is_number && !strcmp(unit, "ns")) return duration_value(number);
    return text_lists("true false", text_of(text)) ? json_boolean(*text_of(text) == 't') : json_incref(text);
}

static void write_source(const struct exporter *w, const char *own, const char *source) {
    const char *comment = w->lua ? "--" : "#";
    if (!*source)
        buffer_printf(w->out, "%s Define or import %s here.\n", comment, own);
    else if (w->lua)
        buffer_printf(w->out, "local %s = %s\n", own, source);
    else
        buffer_printf(w->out, "from %s import %s\n", source, own);
    for (size_t i = 0; i < json_array_size(w->arguments); i++)
        buffer_printf(w->out, "%s Define %s here, as you gave it to the cluster.\n", comment,
                      text_of(json_array_get(w->arguments, i)));
    if (protocol_byzantine(w->cluster->config.protocol).count)
        buffer_printf(w->out, "%s If you gave the cluster the argument `byzantine`, add it below.\n", comment);
}

static void write_head(const struct exporter *w, json_t *options, const char *source) {
    const struct cluster *c = w->cluster;
    const struct protocol *p = c->config.protocol;
    const char *own = p->user ? p->name : c->config.machine == &c->machine ? c->machine_name : NULL, *name;
    json_t *named = json_object(), *value;
    if (own && (!is_identifier(own) || text_lists("c q", own))) own = "Custom";
    buffer_printf(w->out, w->lua ? "local q = require \"quorate\"\n" : "import quorate as q\n");
    if (own) write_source(w, own, source);
    buffer_printf(w->out, w->lua ? "\nlocal c <close> = q.cluster { protocol = " : "\nwith q.Cluster(");
    buffer_printf(w->out, p->user ? "%s" : "\"%s\"", p->user ? own : p->name);
    if (own && !p->user) buffer_printf(w->out, w->lua ? ", machine = %s" : ", machine=%s", own);
    json_object_foreach(options, name, value) json_object_set_new(named, name, readable_option(value));
    write_keywords(w, named);
    for (size_t i = 0; i < json_array_size(w->arguments); i++) { /* without one, the script must not pass */
        name = text_of(json_array_get(w->arguments, i));
        buffer_printf(w->out, w->lua ? ", %s = assert(%s)" : ", %s=%s", name, name);
    }
    buffer_printf(w->out, w->lua ? " }\n" : ") as c:\n");
    json_decref(named);
}

static void write_end(const struct exporter *w, const struct trace *t) {
    buffer_printf(w->out, "%s %016" PRIx64 " %" PRIu64 "\n",
                  w->lua ? "print(c.hash .. \" \" .. c.events) --" : "    print(c.hash, len(c.trace))  #",
                  trace_hash(t), t->count);
    buffer_printf(w->out,
                  w->lua ? "assert(c.hash == \"%016" PRIx64 "\")\n" : "    assert c.hash == \"%016" PRIx64 "\"\n",
                  trace_hash(t));
}

static const char *why_different(const struct sim_rerun *r) {
    if (r->config.plan->count) return "the generated faults of its run file act differently when a script applies them";
    for (size_t i = 0; i < r->calls->count; i++)
        if (r->calls->all[i].kind == CALL_EXTEND) return "a client has waited longer than the option `timeout`";
    return "its calls give another trace hash on a new cluster, as they do if a handler is not deterministic";
}

static void write_run(struct cluster *c, const struct sim_rerun *r, struct exporter *w, const char *source,
                      struct error *e) {
    struct call end = call_log_present(c->runtime);
    json_t *options = play_recorded_options(&r->config, c->retries ? "nodes seed client_retry" : "nodes seed");
    json_t *touches = play_recorded_touches(r, &end, e);
    if (!e->status) w->cluster = origin_cluster(c->config.protocol->name, options, c, e);
    if (w->cluster) {
        bool has_plan = ((const struct sim *)w->cluster->runtime)->calls->plans[0].count; /* that of its nemesis */
        write_head(w, options, source);
        for (size_t i = has_plan; i < json_array_size(touches) && !e->status; i++)
            write_touch(w, json_array_get(touches, i), e);
        write_end(w, cluster_trace(c));
        if (!e->status && trace_hash(cluster_trace(w->cluster)) != trace_hash(cluster_trace(c)))
            error_set(e, QRT_EUNSUPPORTED, "%s", why_different(r));
    }
    cluster_free(w->cluster);
    json_decref(touches);
    json_decref(options);
}

qrt_status play_script(struct cluster *c, bool lua, const char *source, const json_t *arguments, struct buffer *out,
                       struct error *e) {
    struct error why = {0};
    if (c->class != &sim_class)
        return error_set(e, QRT_EUNSUPPORTED,
                         "no script repeats a live cluster, which runs in real time; use runtime=\"sim\"");
    struct sim_rerun *r = sim_rerun_new(c->runtime);
    if (r) write_run(c, r, &(struct exporter){.lua = lua, .out = out, .arguments = arguments}, source, &why);
    if (!r) error_set(&why, QRT_ETOOLARGE, "its calls were too large to be recorded");
    sim_rerun_free(r);
    if (!why.status) return QRT_OK;
    return error_set(e, why.status, "no script repeats this run: %s. To keep the run, save the cluster's trace",
                     why.text);
}
