/* Encodes a run and the user's calls as an address for the page of `quorate play`, where the user can continue it:
 *
 *   protocol=...&nodes=3&seed=7&touch=propose~1~~~~x@12.345678,plan~~~~~{...}@20.000000~1
 *
 * A touch is one call: what~node~to~message~by~value@ms. The suffix ~1 means that one event of that instant happens
 * between the previous touch and this one; the other events follow it. bindings/play/page/touches.js reads it. */
#include <jansson.h>
#include <string.h>

#include "base/option_json.h"
#include "base/text.h"
#include "base/unicode.h"
#include "client/reading.h"
#include "cluster/cluster.h"
#include "fault/roles.h"
#include "fault/verbs.h"
#include "protocol/shared/transaction.h"
#include "protocol/version_request.h"

struct touches {
    const struct runtime_config *setup;
    struct buffer *out;
    struct error *e;
    bool begun, has_clients, has_plan;
    uint64_t clients; /* of the last load, which are yet to come */
};

/* ---- the setup ---- */

/* The page has other defaults for these options. */
static bool is_always_given(const char *name) {
    return text_lists("nodes seed delay jitter sync spares", name);
}

static void put_options(struct buffer *out, const struct option_table *table, const void *options) {
    struct buffer text = {0};
    for (const struct option_spec *s = table->specs; s && s->name; s++) {
        if (!capture_has_option(s->name) || (option_at_default(s, options) && !is_always_given(s->name))) continue;
        buffer_clear(&text);
        option_print(s, options, &text);
        buffer_printf(out, "&%s=", s->name);
        buffer_encoded(out, text.data, text.size, "");
    }
    buffer_free(&text);
}

/* ---- touches ---- */

static void put_touch(struct touches *t, const struct call *call, const char *what, uint16_t node, uint16_t to,
                      struct bytes value) {
    buffer_printf(t->out, "%s%s~", t->begun ? "," : "&touch=", what);
    if (node) buffer_printf(t->out, "%u", node);
    if (to || value.size) buffer_printf(t->out, "~");
    if (to) buffer_printf(t->out, "%u", to);
    if (value.size) buffer_printf(t->out, "~~~");
    buffer_encoded(t->out, value.data, value.size, "");
    buffer_printf(t->out, "@%lld.%06lld", (long long)(call->now / 1000000), (long long)(call->now % 1000000));
    if (call->amid != CALL_BETWEEN) buffer_printf(t->out, "~%llu", (unsigned long long)call->amid);
    t->begun = true;
}

/* Text as a string, and other bytes as a list of numbers. */
static json_t *bytes_value(struct bytes b) {
    if (unicode_is_utf8(b)) return json_stringn(b.size ? (const char *)b.data : "", b.size);
    json_t *list = json_array();
    for (size_t i = 0; i < b.size; i++) json_array_append_new(list, json_integer(b.data[i]));
    return list;
}

/* Takes the reference of `value`. */
static void put_json(struct touches *t, const struct call *call, const char *what, uint16_t node, json_t *value) {
    char *text = text_of_json(value, JSON_COMPACT);
    put_touch(t, call, what, node, 0, bytes_text(text));
    free(text);
    json_decref(value);
}

static void put_proposal(struct touches *t, const struct call *call, struct bytes data) {
    struct transaction_part parts[MEMBERS_MAX];
    size_t count = transaction_is_listed(data) ? transaction_parts(data, parts) : 0;
    if (count) { /* [[node, vote, work], ...] */
        json_t *list = json_array();
        for (size_t i = 0; i < count; i++)
            json_array_append_new(list,
                                  json_pack("[i, i, o]", parts[i].node, parts[i].vote, bytes_value(parts[i].work)));
        put_json(t, call, "transact", call->who, list);
    } else if (t->setup->protocol->elects && bytes_equal(data, bytes_text("elect"))) {
        put_touch(t, call, "elect", call->who, 0, (struct bytes){0});
    } else if (unicode_is_utf8(data)) {
        put_touch(t, call, "propose", call->who, 0, data);
    } else {
        put_json(t, call, "bytes", call->who, bytes_value(data));
    }
}

static const char *disk_name(uint8_t fate) {
    size_t i = 0;
    while (strcmp(verb_field(i)->name, "disk")) i++;
    return verb_field(i)->choices[fate];
}

/* Encodes a fault that the page's menus offer: for one node or link, at once. False: it is another kind of fault. */
static bool put_fault(struct touches *t, const struct call *call, const struct directive *d) {
    bool now = d->id == 1 && d->timing == FAULT_AT && !d->at && !d->hold && !d->moment_count;
    bool link = d->from && !d->one_way, node = d->target == FAULT_NODE && d->node;
    const char *name = fault_verb_name(d->verb);
    if (!now || directive_has_roles(d)) return false;
    if ((d->verb == FAULT_CUT || d->verb == FAULT_RECONNECT) && link)
        put_touch(t, call, name, d->from, d->to, (struct bytes){0});
    else if (d->verb == FAULT_CRASH && node && d->effect < 0 && !d->guarded)
        put_touch(t, call, name, d->node, 0, bytes_text(disk_name(d->disk)));
    else if ((d->verb == FAULT_RESTART || d->verb == FAULT_PAUSE || d->verb == FAULT_RESUME) && node)
        put_touch(t, call, name, d->node, 0, (struct bytes){0});
    else
        return false;
    return true;
}

static void put_plan(struct touches *t, const struct call *call, const struct plan *plan) {
    struct buffer text = {0};
    if (plan->count == 1 && put_fault(t, call, plan->directives)) return;
    t->has_plan = true;
    plan_print(plan, &text);
    size_t size = 0;
    for (size_t i = 0; i < text.size; i++)
        if (text.data[i] > ' ') text.data[size++] = text.data[i]; /* no word of a plan has a space */
    put_touch(t, call, "plan", 0, 0, bytes_of(text.data, size));
    buffer_free(&text);
}

/* A load makes its clients one by one. */
static void put_client(struct touches *t, const struct call *call, struct bytes data) {
    struct buffer text = {0};
    struct client_job job;
    const struct workload *w = &job.workload;
    t->has_clients = true;
    if (!data.size) return put_touch(t, call, "client", 0, 0, data);
    memcpy(&job, data.data, sizeof job);
    if (job.kind == JOB_SWEEP || (t->clients && t->clients--)) return; /* a cluster starts its sweeper by itself */
    t->clients = (w->operations && w->operations < w->clients ? w->operations : w->clients) - 1;
    workload_print(w, &text);
    put_touch(t, call, "load", 0, 0, bytes_of(text.data, text.size));
    buffer_free(&text);
}

/* An operation of a built-in machine is [number, name, key, value, expected, how it reads]. Any other command, such as
 * a transaction, is [its bytes, how it reads]. */
static void put_operation(struct touches *t, const struct call *call, struct bytes data) {
    struct command c;
    struct version_request r;
    uint16_t client = call->who - QRT_CLIENT;
    bool versioned = t->setup->protocol->versioned && version_request_read(data, &r);
    const char *how = versioned || call->operation == CLIENT_WRITE ? NULL : reading_name(call->operation);
    if (versioned) c = (struct command){r.operation, r.operation != VERSION_GET, r.key, r.value, r.context};
    if (versioned || (command_decode(data, &c) && command_is_read(c.operation) == (how != NULL)))
        put_json(t, call, "ask", client,
                 json_pack("[i, s, o, o, o, s]", c.operation, command_name(c.operation), bytes_value(c.key),
                           bytes_value(c.value), c.has_expected ? bytes_value(c.expected) : json_null(),
                           how ? how : ""));
    else
        put_json(t, call, "call", client, json_pack("[o, s]", bytes_value(data), how ? how : ""));
}

static bool put_call(void *touches, const struct call *call, struct bytes data, const struct plan *plan) {
    struct touches *t = touches;
    switch ((enum call_kind)call->kind) {
    case CALL_PROPOSE: put_proposal(t, call, data); break;
    case CALL_FAULT: put_plan(t, call, plan); break;
    case CALL_CLIENT: put_client(t, call, data); break;
    case CALL_SUBMIT:
    case CALL_CLIENTS:
        if (call->kind == CALL_CLIENTS || call->operation == CLIENT_COORDINATE)
            return !error_set(t->e, QRT_EUNSUPPORTED, "a client has waited for a change, or has taken a lock");
        put_operation(t, call, data);
        break;
    case CALL_STOP_CLIENTS: put_touch(t, call, "stop", 0, 0, (struct bytes){0}); break;
    case CALL_CLOSE:
    case CALL_EXTEND: break; /* an address lacks them: if they had an effect, the page shows another hash */
    case CALL_ADVISE: return !error_set(t->e, QRT_EUNSUPPORTED, "an operator answered its questions about repairs");
    }
    return true;
}

qrt_status cluster_play_url(const struct runtime_class *class, const struct sim_rerun *r, struct buffer *out,
                            struct error *e) {
    const struct runtime_config *setup = class->setup(r);
    struct touches t = {.setup = setup, .out = out, .e = e};
    buffer_printf(out, "protocol=%s", setup->protocol->name);
    struct cluster_options given = runtime_options_given(setup);
    put_options(out, &cluster_option_table, &given);
    put_options(out, &setup->protocol->options, setup->protocol_options);
    if (setup->plan->count) put_plan(&t, &(struct call){0}, setup->plan);
    class->calls(r, put_call, &t);
    /* From 3 on, revisions differ only in plans here. The page takes a plan without a revision for one of 0.6. */
    if (t.has_plan && option_at_default(option_find(&cluster_option_table, "revision"), &given))
        buffer_printf(out, "&revision=" REVISION_LATEST);
    if (t.has_clients) buffer_printf(out, "&clients=recorded"); /* the page makes none of its own */
    return e->status;
}
