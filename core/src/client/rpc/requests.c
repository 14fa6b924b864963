/* See requests.h. The mixes and the ranges of values are those of Maelstrom. */
#include "client/rpc/requests.h"

#include <stdlib.h>
#include <string.h>

#include "record/history/history.h"

#define REGISTER_VALUES 5
#define REGISTER_USES 100 /* operations on a key of lin-kv; a check takes long if a key has many more */
#define UNKNOWN_USES 10   /* what an operation with an unknown outcome counts for */
#define ASSIGN_ONE_IN 12  /* operations of kafka */

void requests_begin(struct requests *r, uint64_t seed) {
    size_t groups = r->clients > 2 * r->nodes ? r->clients / (2u * r->nodes) : 1;
    r->random = random_stream(seed, 1, RANDOM_WORKLOAD);
    r->in_use_count = r->options->workload == RPC_LIN_KV ? groups : (size_t)r->options->key_count;
    r->in_use = mem_zero(r->in_use_count, sizeof *r->in_use);
    for (size_t i = 0; i < r->in_use_count; i++) r->in_use[i].key = r->keys++;
}

void requests_clone(struct requests *to, const struct requests *from, const struct rpc_options *options) {
    *to = *from;
    to->options = options;
    to->in_use = mem_copy(from->in_use, from->in_use_count * sizeof *from->in_use);
}

void requests_free(struct requests *r) {
    free(r->in_use);
}

/* ---- drawing ---- */

static json_int_t below(struct requests *r, int64_t bound) {
    return (json_int_t)random_below(&r->random, (uint64_t)bound);
}

static json_t *plain(const char *type) {
    return json_pack("{s:s}", "type", type);
}

/* For the functions that have the signature of named_workload.draw, and need only some of it. */
#define UNUSED __attribute__((unused))

/* Draws each recorded type equally often. The last of them is the final request. */
static json_t *draw_plain(struct requests *r, UNUSED uint16_t client, bool last, UNUSED json_t *offsets) {
    const struct request_type *t = workload_row(r->options->workload)->requests;
    int64_t count = 1;
    while (count < REQUEST_TYPES_MAX && t[count].function) count++;
    t += last || count == 1 ? count - 1 : below(r, count);
    json_t *body = plain(t->name);
    if (t->value) put_int(body, t->value, t->low || t->high ? t->low + below(r, t->high - t->low + 1) : r->values++);
    return body;
}

static json_t *draw_echo(struct requests *r, UNUSED uint16_t client, UNUSED bool last, UNUSED json_t *offsets) {
    return json_pack("{s:s, s:o}", "type", "echo", "echo", rpc_numbered("text ", below(r, 1000)));
}

/* Each key is drawn half as often as the one before it. */
static struct key_in_use *draw_key(struct requests *r) {
    size_t i = 0;
    while (below(r, 2)) i++;
    return &r->in_use[i % r->in_use_count];
}

/* Counts a use, after it has replaced a key that is used up. */
static void use_key(struct requests *r, struct key_in_use *k, int64_t most) {
    if (k->uses >= most) *k = (struct key_in_use){r->keys++, 0};
    k->uses++;
}

/* Each 2n clients share a key. */
static struct key_in_use *register_of(struct requests *r, uint16_t client) {
    return &r->in_use[client / (2u * r->nodes) % r->in_use_count];
}

/* Half of the clients only read, so reads go on while writes wait. */
static json_t *draw_register(struct requests *r, uint16_t client, bool last, UNUSED json_t *offsets) {
    struct key_in_use *k = register_of(r, client);
    if (!last) use_key(r, k, REGISTER_USES);
    bool reads = last || (r->clients >= 2 * r->nodes ? client / r->nodes % 2 == 0 : below(r, 2));
    if (reads) return json_pack("{s:s, s:I}", "type", "read", "key", (json_int_t)k->key);
    json_int_t key = k->key, from = below(r, REGISTER_VALUES), to = below(r, REGISTER_VALUES);
    if (!below(r, 3)) return json_pack("{s:s, s:I, s:I}", "type", "write", "key", key, "value", to);
    if (r->omits_cas) return json_pack("{s:s, s:I}", "type", "read", "key", key);
    return json_pack("{s:s, s:I, s:I, s:I}", "type", "cas", "key", key, "from", from, "to", to);
}

void requests_gave_up(struct requests *r, uint16_t client) {
    if (r->options->workload == RPC_LIN_KV) register_of(r, client)->uses += UNKNOWN_USES;
}

static json_t *draw_transaction(struct requests *r, UNUSED uint16_t client, bool last, UNUSED json_t *offsets) {
    const char *write = workload_row(r->options->workload)->requests->form == FORM_LIST_TXN ? "append" : "w";
    json_t *txn = json_array();
    for (int64_t left = last ? r->options->max_txn_length : 1 + below(r, r->options->max_txn_length); left; left--) {
        struct key_in_use *k = draw_key(r);
        bool writes = !last && below(r, 2);
        if (writes) use_key(r, k, r->options->max_writes_per_key);
        json_array_append_new(txn, writes ? json_pack("[s, I, I]", write, (json_int_t)k->key, (json_int_t)k->uses)
                                          : json_pack("[s, I, n]", "r", (json_int_t)k->key));
    }
    return json_pack("{s:s, s:o}", "type", "txn", "txn", txn);
}

json_t *requests_audit(const struct requests *r, int64_t key) {
    if (key >= r->keys) return NULL;
    if (r->options->workload == RPC_LIN_KV) return json_pack("{s:s, s:I}", "type", "read", "key", (json_int_t)key);
    if (!workload_row(r->options->workload)->transacts) return NULL;
    return json_pack("{s:s, s:[[s, I, n]]}", "type", "txn", "txn", "r", (json_int_t)key);
}

void requests_retire_keys(struct requests *r) {
    for (size_t i = 0; i < r->in_use_count; i++) r->in_use[i] = (struct key_in_use){r->keys++, 0};
}

/* The final reads take all keys that there ever were. */
static json_t *draw_assignment(struct requests *r, bool last) {
    json_t *keys = json_array();
    bool chosen[RPC_KEYS_MAX] = {false};
    for (int64_t key = 0; last && key < r->keys; key++) json_array_append_new(keys, rpc_numbered("", key));
    for (int64_t left = last ? 0 : 1 + below(r, r->options->max_txn_length); left; left--) {
        const struct key_in_use *k = draw_key(r);
        if (!chosen[k - r->in_use]) json_array_append_new(keys, rpc_numbered("", k->key));
        chosen[k - r->in_use] = true;
    }
    return json_pack("{s:s, s:o}", "type", "list_committed_offsets", "keys", keys);
}

static json_t *draw_kafka(struct requests *r, UNUSED uint16_t client, bool last, json_t *offsets) {
    if (!json_object_size(offsets) || (!last && !below(r, ASSIGN_ONE_IN))) return draw_assignment(r, last);
    if (last || below(r, 2)) return json_pack("{s:s, s:O}", "type", "poll", "offsets", offsets);
    struct key_in_use *k = draw_key(r);
    use_key(r, k, r->options->max_writes_per_key);
    return json_pack("{s:s, s:o, s:I}", "type", "send", "key", rpc_numbered("", k->key), "msg", (json_int_t)k->uses);
}

static json_t *draw_own(struct requests *r, UNUSED uint16_t client, UNUSED bool last, UNUSED json_t *offsets) {
    json_t *all = rpc_parse(bytes_text(r->own)), *choices;
    void *one = json_object_iter(all);
    const char *name;
    for (int64_t skipped = below(r, (int64_t)json_object_size(all)); skipped; skipped--)
        one = json_object_iter_next(all, one);
    json_t *body = plain(json_object_iter_key(one));
    json_object_foreach(json_object_iter_value(one), name, choices) {
        if (json_is_array(choices))
            json_object_set(body, name, json_array_get(choices, (size_t)below(r, (int64_t)json_array_size(choices))));
        else
            put_int(body, name, ++r->values);
    }
    json_decref(all);
    return body;
}

/* ---- the workloads ---- */

const struct named_workload *workload_row(int32_t workload) {
#define ROW(id, name, ...) [RPC_##id] = {__VA_ARGS__},
    static const struct named_workload rows[] = {NAMED_WORKLOADS(ROW)};
#undef ROW
    return &rows[workload];
}

const struct request_type *request_type_of(int32_t workload, const char *name) {
    static const struct request_type own = {"", HISTORY_CALL, .answer = "value", .form = FORM_ANY};
    const struct request_type *types = workload_row(workload)->requests;
    for (size_t i = 0; i < REQUEST_TYPES_MAX && types[i].name; i++)
        if (!strcmp(types[i].name, name)) return &types[i];
    return &own;
}

json_t *requests_next(struct requests *r, uint16_t client, bool last, json_t *offsets) {
    return workload_row(r->options->workload)->draw(r, client, last, offsets);
}

json_t *requests_topology(const struct requests *r) {
    json_t *topology = json_object();
    for (uint16_t node = 1; node <= r->nodes; node++) {
        json_t *list = json_array();
        for (uint16_t i = 1; i <= r->nodes; i++)
            if (rpc_are_neighbors(r->options->topology, r->nodes, node, i))
                json_array_append_new(list, json_string(rpc_node_name(r->options->node_names, i).text));
        json_object_set_new(topology, rpc_node_name(r->options->node_names, node).text, list);
    }
    return json_pack("{s:s, s:o}", "type", "topology", "topology", topology);
}

qrt_status requests_check_own(const json_t *own, struct error *e) {
    const char *type, *name;
    json_t *arguments, *choices;
    if (!json_object_size(own))
        return error_set(e, QRT_ETYPE, "a model needs operations: give it methods, such as push and pop");
    json_object_foreach((json_t *)own, type, arguments) {
        if (!json_is_object(arguments) && !(json_is_array(arguments) && !json_array_size(arguments)))
            return error_set(e, QRT_ETYPE, "the operation '%.40s' needs its arguments by name", type);
        json_object_foreach(arguments, name, choices) {
            if (text_lists("type msg_id client", name))
                return error_set(e, QRT_EINVAL, "'%s' is a field of every request: rename that argument of '%.40s'",
                                 name, type);
            if (!json_array_size(choices) && strcmp(text_at(arguments, name), "unique"))
                return error_set(e, QRT_ETYPE, "the argument '%.40s' of '%.40s' is a list to draw from, or \"unique\"",
                                 name, type);
        }
    }
    return QRT_OK;
}

/* ---- answers ---- */

static bool is_list(const json_t *v) { /* Go writes an empty list as null */
    return json_is_array(v) || json_is_null(v);
}

static bool is_transaction(const json_t *asked, json_t *told, bool loose, bool lists) {
    size_t i;
    json_t *step;
    if (json_array_size(told) != json_array_size(asked)) return false;
    json_array_foreach(told, i, step) {
        const json_t *was = json_array_get(asked, i);
        bool reads = json_is_null(json_array_get(was, 2));
        if (loose && json_array_size(step) == 2) json_array_append_new(step, json_null());
        if (json_array_size(step) != 3 || (reads && lists && !is_list(json_array_get(step, 2)))) return false;
        for (size_t k = 0; k < (reads ? 2 : 3); k++)
            if (!json_equal(json_array_get(step, k), json_array_get(was, k))) return false;
    }
    return true;
}

static bool is_pairs(const json_t *list) {
    size_t i;
    json_t *pair;
    json_array_foreach(list, i, pair) {
        if (json_array_size(pair) != 2 || !json_is_integer(json_array_get(pair, 0))) return false;
    }
    return is_list(list);
}

static bool is_by_key(json_t *map, enum answer_form form) {
    const char *key;
    json_t *value;
    json_object_foreach(map, key, value) {
        if (form == FORM_OFFSETS ? !json_is_integer(value) : !is_pairs(value)) return false;
    }
    return json_is_object(map);
}

static void replace(json_t **answer, json_t *with) {
    json_decref(*answer);
    *answer = with;
}

const char *answer_fault(const struct request_type *t, const json_t *request, json_t **answer, bool loose) {
    bool null = json_is_null(*answer), empty = loose && json_is_array(*answer) && !json_array_size(*answer);
    if (t->form == FORM_LIST && null && !loose) replace(answer, json_array());
    if (t->form >= FORM_OFFSETS && (loose ? empty : null)) replace(answer, json_object());
    switch (t->form) {
    case FORM_NONE: break;
    case FORM_ANY: return *answer ? NULL : "any value";
    case FORM_INTEGER: return json_is_integer(*answer) ? NULL : "a whole number";
    case FORM_LIST: return json_is_array(*answer) ? NULL : "a list";
    case FORM_TXN:
    case FORM_LIST_TXN:
        if (is_transaction(json_object_get(request, "txn"), *answer, loose, t->form == FORM_LIST_TXN)) break;
        return t->form == FORM_LIST_TXN ? "the steps of the request, with a list or null in each read"
                                        : "the steps of the request, with a value or null in each read";
    case FORM_OFFSETS: return is_by_key(*answer, t->form) ? NULL : "a whole number for each key";
    case FORM_MESSAGES: return is_by_key(*answer, t->form) ? NULL : "a list of [offset, message] for each key";
    }
    return NULL;
}
