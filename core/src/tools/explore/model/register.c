/* See register.h. */
#include "tools/explore/model/register.h"

#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "check/linear/linear.h"
#include "fault/plan.h"
#include "node/operations.h"
#include "tools/explore/wanted.h"

/* ANSWER_VALUE + i: a read has returned the value of the operation i. */
enum { ANSWER_DONE = 1, ANSWER_DIFFERENT, ANSWER_NOTHING, ANSWER_UNWRITTEN, ANSWER_VALUE };

#define UNWRITTEN "a value that no client writes" /* no operation has it: their values have no spaces */

/* ---- the spec ---- */

/* Without `clients`, each proposal is written by a client of its own, and one more client reads twice. Growing bounds
 * add a second writer. */
static json_t *usual_clients(const struct wanted *w) {
    json_t *clients = json_array();
    bool writes = protocol_operations(w->protocol) >> COMMAND_WRITE & 1;
    bool swaps = protocol_operations(w->protocol) >> COMMAND_CAS & 1;
    for (uint32_t i = 0; i < w->bounds.proposals || (!i && (writes || swaps)); i++) {
        struct bytes value = w->bounds.proposals ? w->proposals[i] : bytes_text("a");
        char *text =
            mem_format("%s %.*s", swaps && !writes ? "cas nil" : "write", (int)value.size, (const char *)value.data);
        json_array_append_new(clients, json_string(text));
        free(text);
    }
    json_array_append_new(clients, json_pack("[s, s]", "read", "read"));
    if (w->bounds.grows && !w->bounds.proposals && (writes || swaps))
        json_array_append_new(clients, json_string(writes ? "write b" : "cas a b"));
    return clients;
}

static qrt_status refuse_form(struct wanted *w) {
    return error_set(w->e, QRT_ETYPE,
                     "clients is a list that has the operations of each client, as texts of at most %d bytes: "
                     "[[\"write a\"], [\"read\", \"read\"]]",
                     FAULT_VALUE_MAX);
}

/* given: a list of operations, or a single one. */
static qrt_status read_client(struct wanted *w, const json_t *given, uint8_t client) {
    struct register_clients *c = w->clients;
    size_t count = json_is_array(given) ? json_array_size(given) : 1;
    bool has_session = false;
    if (!count) return refuse_form(w);
    for (size_t i = 0; i < count; i++) {
        const json_t *text = json_is_array(given) ? json_array_get(given, i) : given;
        if (!json_is_string(text) || json_string_length(text) > FAULT_VALUE_MAX) return refuse_form(w);
        if (c->count == EXPLORE_PROPOSALS_MAX)
            return error_set(w->e, QRT_ERANGE, "the clients of an exploration have at most %d operations in all",
                             EXPLORE_PROPOSALS_MAX);
        struct register_operation *op = &c->operations[c->count];
        if (operations_parse(w->protocol, json_string_value(text), &op->command, w->e)) return w->e->status;
        command_encode(&op->command, &op->encoded);
        op->client = client;
        op->opens = !has_session && op->command.operation != COMMAND_READ;
        has_session = has_session || op->opens;
        op->number = (uint8_t)(i + 1 + has_session);
        w->proposals[c->count++] = bytes_text(json_string_value(text));
    }
    return QRT_OK;
}

qrt_status register_read(struct wanted *w) {
    json_t *given = json_object_get(w->root, "clients");
    bool named = given && !json_is_null(given);
    if (!protocol_operations(w->protocol) && !named) return QRT_OK;
    if (!protocol_operations(w->protocol))
        return error_set(w->e, QRT_EOPTION,
                         "clients use a register, but %s is not one: a register has on_read(ticket), and no "
                         "on_propose; give it proposals instead",
                         w->protocol->name);
    if (named && w->bounds.proposals)
        return error_set(w->e, QRT_EOPTION,
                         "a register is searched with clients or with proposals; leave one of them out");
    if (json_is_string(json_object_get(w->root, "eventually")))
        return error_set(
            w->e, QRT_EUNSUPPORTED,
            "eventually=\"decided\" is about proposals, but %s is a register; give a function of the nodes "
            "instead",
            w->protocol->name);
    if (!named) json_object_set_new(w->root, "clients", given = usual_clients(w));
    if (!json_array_size(given)) return refuse_form(w);
    w->clients = mem_zero(1, sizeof *w->clients);
    for (size_t i = 0; i < json_array_size(given); i++)
        if (read_client(w, json_array_get(given, i), (uint8_t)(i + 1))) return w->e->status;
    w->bounds.proposals = w->clients->count;
    return QRT_OK;
}

void register_free(struct register_clients *c) {
    if (!c) return;
    for (size_t i = 0; i < EXPLORE_PROPOSALS_MAX; i++) buffer_free(&c->operations[i].encoded);
    array_free(&c->judged);
    lookup_free(&c->judged_by);
    buffer_free(&c->why);
    free(c);
}

/* ---- steps ---- */

bool register_is_due(const struct register_clients *c, const struct register_history *h, uint32_t operation) {
    const struct register_operation *op = &c->operations[operation];
    return !operation || op[-1].client != op->client || h->answers[operation - 1];
}

struct event register_request(const struct register_clients *c, uint32_t operation) {
    const struct register_operation *op = &c->operations[operation];
    return (struct event){.kind = EVENT_PROPOSE,
                          .as.propose = {.token = operation + 1,
                                         .kind = ENTRY_COMMAND,
                                         .data = bytes_of(op->encoded.data, op->encoded.size),
                                         .asker = {(uint16_t)(QRT_CLIENT + op->client), op->number}}};
}

uint8_t register_answer(const struct register_clients *c, uint32_t operation, const struct effect *reply,
                        const uint8_t *arena) {
    uint8_t asked = c->operations[operation].command.operation;
    struct answer a = {.status = (qrt_status)(int64_t)reply->b, .data = bytes_of(arena + reply->offset, reply->size)};
    operations_answer(asked, &a);
    if (a.status != QRT_OK)
        return a.status == QRT_ECAS ? ANSWER_DIFFERENT : a.status == QRT_ENOTFOUND ? ANSWER_NOTHING : 0;
    if (asked != COMMAND_READ) return ANSWER_DONE;
    for (uint32_t i = 0; i < c->count && a.data.size; i++)
        if (bytes_equal(c->operations[i].command.value, a.data)) return (uint8_t)(ANSWER_VALUE + i);
    return ANSWER_UNWRITTEN;
}

const char *register_misanswers(const struct register_clients *c, uint32_t operation, const struct effect *reply) {
    struct answer a = {.status = (qrt_status)(int64_t)reply->b};
    return operations_answer(c->operations[operation].command.operation, &a);
}

static uint8_t ended_in(const struct register_history *h) {
    unsigned ended = 0;
    for (unsigned i = 0; i < EXPLORE_PROPOSALS_MAX; i++) ended |= h->answers[i] ? 1u << i : 0;
    return (uint8_t)ended;
}

bool register_has_answer(const struct register_history *h) {
    return ended_in(h);
}

void register_record(struct register_history *h, const struct reaction *r) {
    if (r->input.kind == INPUT_PROPOSE) {
        h->begun |= (uint8_t)(1u << r->input.what);
        h->after[r->input.what] = ended_in(h);
    }
    for (size_t i = 0; i < EXPLORE_PROPOSALS_MAX; i++)
        if (r->answers[i]) h->answers[i] = r->answers[i];
}

/* ---- linearizability ---- */

struct writing { /* of a history for the checker */
    const struct register_clients *clients;
    const struct register_history *of;
    struct history history;
    size_t numbers[EXPLORE_PROPOSALS_MAX];
    unsigned ended;
    int64_t time;
    struct buffer text;
};

static struct bytes value_of(const struct register_clients *c, uint8_t answer) {
    if (answer >= ANSWER_VALUE) return c->operations[answer - ANSWER_VALUE].command.value;
    return answer == ANSWER_UNWRITTEN ? bytes_text(UNWRITTEN) : (struct bytes){0};
}

void register_say(const struct register_clients *c, uint32_t operation, uint8_t answer, struct buffer *out) {
    const struct register_operation *op = &c->operations[operation];
    struct bytes value = answer ? value_of(c, answer) : (struct bytes){0}, written = op->command.value;
    buffer_printf(out, "c%u's %s", op->client, command_name(op->command.operation));
    if (written.size) buffer_printf(out, " of \"%.*s\"", (int)written.size, (const char *)written.data);
    if (answer >= ANSWER_VALUE) buffer_printf(out, " with \"%.*s\"", (int)value.size, (const char *)value.data);
    if (answer == ANSWER_UNWRITTEN) buffer_printf(out, " with " UNWRITTEN);
    if (answer == ANSWER_NOTHING) buffer_printf(out, " with nothing");
    if (answer && op->command.operation == COMMAND_CAS)
        buffer_printf(out, " with %s", answer == ANSWER_DONE ? "true" : "false");
}

static void write_ends(struct writing *w, unsigned operations) {
    for (uint32_t i = 0; i < w->clients->count; i++) {
        uint8_t answer = w->of->answers[i];
        if (!((operations & ~w->ended) >> i & 1)) continue;
        qrt_status status = answer == ANSWER_DIFFERENT ? QRT_ECAS : answer == ANSWER_NOTHING ? QRT_ENOTFOUND : QRT_OK;
        history_return(&w->history, w->numbers[i], HISTORY_OK, status, value_of(w->clients, answer), ++w->time);
        buffer_printf(&w->text, ", ");
        register_say(w->clients, i, answer, &w->text);
    }
    w->ended |= operations;
}

static void write_beginning(struct writing *w, uint32_t i) {
    const struct register_operation *op = &w->clients->operations[i];
    w->numbers[i] = history_invoke(&w->history, &(struct history_operation){.process = op->client,
                                                                            .function = op->command.operation,
                                                                            .invoke_ns = ++w->time,
                                                                            .return_ns = INT64_MAX,
                                                                            .return_order = UINT64_MAX,
                                                                            .value = op->command.value,
                                                                            .expected = op->command.expected});
}

/* The sets `after` of one run contain each other, so their sizes give the order of the beginnings. */
static bool is_linearizable(struct writing *w) {
    history_init(&w->history);
    for (int before = 0; before < EXPLORE_PROPOSALS_MAX; before++) {
        for (uint32_t i = 0; i < w->clients->count; i++) {
            if (!(w->of->begun >> i & 1) || __builtin_popcount(w->of->after[i]) != before) continue;
            write_ends(w, w->of->after[i]);
            write_beginning(w, i);
        }
    }
    write_ends(w, ended_in(w->of));
    struct linear *l = linear_new(&w->history, &(struct linear_options){.model = LINEAR_CAS_REGISTER});
    while (!linear_step(l, INT64_MAX)) continue;
    bool linearizable = linear_result(l)->verdict == VERDICT_OK;
    linear_free(l);
    history_free(&w->history);
    return linearizable;
}

bool register_violated(struct register_clients *c, const struct register_history *h) {
    buffer_clear(&c->why);
    if (!ended_in(h)) return false;
    uint64_t hash = hash_bytes(h, sizeof *h, 0);
    for (struct probe p = lookup_probe(&c->judged_by, hash); lookup_next(&p);)
        if (!memcmp(&c->judged.at[p.place], h, sizeof *h)) return false;
    struct writing w = {.clients = c, .of = h};
    if (is_linearizable(&w)) {
        lookup_add(&c->judged_by, hash, c->judged.count);
        array_push(&c->judged, *h);
    } else {
        buffer_printf(&c->why, "a single copy of the register cannot answer, in this order,%s",
                      buffer_text(&w.text) + 1);
    }
    buffer_free(&w.text);
    return c->why.size;
}
