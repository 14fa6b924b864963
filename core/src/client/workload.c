/* Workloads: their JSON form and the draw of commands. See workload.h. */
#include "client/workload.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/option.h"
#include "base/real.h"
#include "base/text.h"
#include "client/own_commands.h"
#include "client/reading.h"
#include "client/roles/txn_workload.h"
#include "protocol/message.h"

#define RETRY_STANDARD_NS 200000000 /* 0.2 s, but at most a quarter of the timeout */
#define WRONG_SHARE 0.125           /* the share of cas operations that expect a value that was never written */
#define SCAN_LIMIT "10"

/* ---- which commands a machine has, and how often each is drawn where nothing is said ---- */

struct machine_mix {
    const char *machine;
    struct weighted mix[WORKLOAD_MIX_MAX];
};

static const struct machine_mix MIXES[] = {
    {"kv",
     {{COMMAND_GET, 0.5},
      {COMMAND_PUT, 0.25},
      {COMMAND_CAS, 0.15},
      {COMMAND_APPEND, 0.05},
      {COMMAND_DELETE, 0.05},
      {COMMAND_SCAN, 0}}},
    {"register", {{COMMAND_READ, 0.5}, {COMMAND_WRITE, 0.25}, {COMMAND_CAS, 0.25}}},
    {"counter", {{COMMAND_ADD, 0.5}, {COMMAND_READ, 0.5}}},
    {"lock", {{COMMAND_ACQUIRE, 0.5}, {COMMAND_RELEASE, 0.5}}},
    {"values", {{COMMAND_PROPOSE, 1}}}, /* no machine: a protocol that decides values */
    {WORKLOAD_OWN, {{COMMAND_WRITE, 1}, {COMMAND_READ, 0}}},
};
#define MIX_COUNT (sizeof MIXES / sizeof *MIXES)

static const struct machine_mix *mix_find(const char *machine) {
    for (size_t i = 0; i < MIX_COUNT; i++)
        if (strcmp(MIXES[i].machine, machine) == 0) return &MIXES[i];
    return NULL;
}

const struct weighted *workload_mix(const char *machine) {
    const struct machine_mix *m = mix_find(machine);
    return m ? m->mix : NULL;
}

static int64_t retry_standard(int64_t timeout_ns) {
    return timeout_ns / 4 < RETRY_STANDARD_NS ? timeout_ns / 4 : RETRY_STANDARD_NS;
}

void workload_own(struct workload *w) {
    snprintf(w->machine, sizeof w->machine, WORKLOAD_OWN);
    snprintf(w->texts, sizeof w->texts, "{value}");
    w->mix[0] = (struct weighted){COMMAND_WRITE, 1};
    w->mix_count = w->commands = 1;
    w->queries = 0;
}

void workload_standard(struct workload *w, const char *machine) {
    const struct machine_mix *from = mix_find(machine);
    if (!from) from = &MIXES[0]; /* a user's own machine: the commands of the key-value store */
    *w = (struct workload){.clients = 8, .operations = 2000, .keys = 5, .value_size = 8, .retry = true};
    snprintf(w->machine, sizeof w->machine, "%s", from->machine);
    for (uint32_t i = 0; i < WORKLOAD_MIX_MAX && from->mix[i].operation; i++)
        if (from->mix[i].weight > 0) w->mix[w->mix_count++] = from->mix[i]; /* others only when asked for */
    w->timeout_ns = 1000000000;
    w->retry_ns = retry_standard(w->timeout_ns);
    if (!strcmp(machine, WORKLOAD_OWN)) workload_own(w);
}

void workload_standard_for(struct workload *w, const char *machine, uint32_t operations) {
    workload_standard(w, operations ? "register" : machine);
    if (!operations) return;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < w->mix_count; i++)
        if (operations >> w->mix[i].operation & 1) w->mix[kept++] = w->mix[i];
    w->mix_count = kept;
}

/* ---- reading JSON ---- */

enum field_kind {
    FIELD_U32 = 1,
    FIELD_U64,
    FIELD_REAL,
    FIELD_TIME,
    FIELD_MACHINE, /* and others that are read first */
    FIELD_MIX,
    FIELD_RETRY,
    FIELD_READ,
    FIELD_TRANSACTIONS
};

struct field {
    const char *name;
    enum field_kind kind;
    size_t offset;
    double low, high; /* inclusive */
};

static const struct field FIELDS[] = {
    {"clients", FIELD_U32, offsetof(struct workload, clients), 1, 1000},
    {"operations", FIELD_U64, offsetof(struct workload, operations), 0, 1e12},
    {"duration", FIELD_TIME, offsetof(struct workload, duration_ns), 1e-6, 1e6},
    {"machine", FIELD_MACHINE, 0, 0, 0},
    {"commands", FIELD_MACHINE, 0, 0, 0},
    {"queries", FIELD_MACHINE, 0, 0, 0},
    {"mix", FIELD_MIX, 0, 0, 0},
    {"keys", FIELD_U32, offsetof(struct workload, keys), 1, 1e6},
    {"key_skew", FIELD_REAL, offsetof(struct workload, key_skew), 0, 10},
    {"value_size", FIELD_U32, offsetof(struct workload, value_size), 0, WORKLOAD_VALUE_MAX},
    {"timeout", FIELD_TIME, offsetof(struct workload, timeout_ns), 1e-6, 1e6},
    {"retry", FIELD_RETRY, 0, 0, 0},
    {"retry_after", FIELD_TIME, offsetof(struct workload, retry_ns), 1e-6, 1e6},
    {"think", FIELD_TIME, offsetof(struct workload, think_ns), 0, 1e6},
    {"read", FIELD_READ, 0, 0, 0},
    {"rate", FIELD_REAL, offsetof(struct workload, rate), 0, 1e9},
    {"transactions", FIELD_TRANSACTIONS, 0, 0, 0},
};
#define FIELD_COUNT (sizeof FIELDS / sizeof *FIELDS)

/* The state of the parser. Jansson keeps no positions, so an error looks for its field in the text again. */
struct parse {
    struct workload *w;
    struct bytes text;
    struct error *e;
};

/* Line and column of the first `"name":` of the text. */
static void field_position(struct bytes text, const char *name, int *line, int *column) {
    const char *at = (const char *)text.data, *end = at + text.size;
    size_t length = strlen(name);
    *line = *column = 1;
    for (; at < end; at++) {
        bool fits = (size_t)(end - at) >= length + 2;
        if (*at == '"' && fits && memcmp(at + 1, name, length) == 0 && at[length + 1] == '"') {
            const char *after = at + length + 2;
            while (after < end && strchr(" \t\r\n", *after)) after++;
            if (after < end && *after == ':') return;
        }
        *column = *at == '\n' ? 1 : *column + 1;
        *line += *at == '\n';
    }
    *line = *column = 1;
}

static qrt_status __attribute__((format(printf, 4, 5)))
refuse(const struct parse *p, const char *name, qrt_status status, const char *format, ...) {
    char text[ERROR_TEXT_MAX / 2];
    int line, column;
    va_list args;
    va_start(args, format);
    text_print(text, sizeof text, format, args);
    va_end(args);
    field_position(p->text, name, &line, &column);
    return error_set(p->e, status, "workload, line %d, column %d: %.64s: %s", line, column, name, text);
}

static qrt_status read_real(const struct parse *p, const char *name, const json_t *value, double low, double high,
                            double *out) {
    if (!json_is_number(value)) return refuse(p, name, QRT_ETYPE, "expects a number");
    *out = json_number_value(value);
    if (*out >= low && *out <= high) return QRT_OK;
    return refuse(p, name, QRT_ERANGE, "%g is outside %g to %g", *out, low, high);
}

static qrt_status read_integer(const struct parse *p, const struct field *f, const json_t *value, uint64_t *out) {
    double real;
    if (!json_is_integer(value)) return refuse(p, f->name, QRT_ETYPE, "expects a whole number");
    qrt_status status = read_real(p, f->name, value, f->low, f->high, &real);
    if (status == QRT_OK) *out = (uint64_t)json_integer_value(value);
    return status;
}

static qrt_status read_time(const struct parse *p, const struct field *f, const json_t *value, int64_t *ns) {
    struct error inner = {0};
    double seconds;
    if (json_is_string(value)) {
        if (option_parse_duration(json_string_value(value), ns, &inner))
            return refuse(p, f->name, inner.status, "%s", inner.text);
        seconds = (double)*ns * 1e-9;
    } else if (json_is_number(value)) {
        seconds = json_number_value(value);
        *ns = real_to_ns(seconds);
    } else {
        return refuse(p, f->name, QRT_ETYPE, "expects seconds, or text with a unit such as \"250ms\"");
    }
    if (seconds >= f->low && seconds <= f->high) return QRT_OK;
    return refuse(p, f->name, QRT_ERANGE, "%g s is outside %g to %g s", seconds, f->low, f->high);
}

/* A time here sets retry_after. */
static qrt_status read_retry(const struct parse *p, const struct field *f, const json_t *value) {
    static const struct field after = {"retry", FIELD_TIME, offsetof(struct workload, retry_ns), 1e-6, 1e6};
    bool time = json_is_number(value) || json_is_string(value);
    p->w->retry = time || json_is_true(value);
    if (time) return read_time(p, &after, value, &p->w->retry_ns);
    return json_is_boolean(value) ? QRT_OK : refuse(p, f->name, QRT_ETYPE, "expects true, false, or a time");
}

static bool machine_has(const struct machine_mix *m, uint8_t operation) {
    for (size_t i = 0; i < WORKLOAD_MIX_MAX && m->mix[i].operation; i++)
        if (m->mix[i].operation == operation) return true;
    return false;
}

static qrt_status refuse_operation(const struct parse *p, const char *name) {
    const char *known[WORKLOAD_MIX_MAX];
    size_t count = 0;
    const struct machine_mix *m = mix_find(p->w->machine);
    for (size_t i = 0; i < WORKLOAD_MIX_MAX && m->mix[i].operation; i++)
        known[count++] = command_name(m->mix[i].operation);
    const char *nearest = option_nearest(name, known, count);
    struct buffer list = {0};
    for (size_t i = 0; i < count; i++) buffer_printf(&list, "%s%s", i ? ", " : "", known[i]);
    qrt_status status = nearest ? refuse(p, name, QRT_EOPTION, "no operation of the machine %s; did you mean %s?",
                                         p->w->machine, nearest)
                                : refuse(p, name, QRT_EOPTION, "no operation of the machine %s, which has %s",
                                         p->w->machine, buffer_text(&list));
    buffer_free(&list);
    return status;
}

/* Reads the weights in the order of `known`, and not of the text. A draw depends on the order, and languages whose
 * objects have no order (Lua's tables) would otherwise give other runs. */
static qrt_status read_weights(const struct parse *p, const char *field, const json_t *object,
                               const struct weighted *known, size_t size, const char *(*name_of)(uint8_t operation),
                               struct weighted *out, uint32_t *count) {
    double total = 0;
    *count = 0;
    for (size_t i = 0; i < size && known[i].operation; i++) {
        const char *name = name_of(known[i].operation);
        const json_t *value = json_object_get(object, name);
        struct weighted *to = &out[*count];
        if (!value) continue;
        qrt_status status = read_real(p, name, value, 0, 1e9, &to->weight);
        if (status) return status;
        to->operation = known[i].operation;
        total += to->weight;
        ++*count;
    }
    return total > 0 ? QRT_OK : refuse(p, field, QRT_ERANGE, "at least one weight must be above 0");
}

static qrt_status read_mix(const struct parse *p, json_t *mix) {
    const struct machine_mix *m = mix_find(p->w->machine);
    const char *name;
    json_t *value;
    if (!json_is_object(mix)) return refuse(p, "mix", QRT_ETYPE, "expects an object, such as {\"get\": 0.5}");
    json_object_foreach(mix, name, value) if (!machine_has(m, command_by_name(name))) return refuse_operation(p, name);
    return read_weights(p, "mix", mix, m->mix, WORKLOAD_MIX_MAX, command_name, p->w->mix, &p->w->mix_count);
}

static qrt_status refuse_reading(const struct parse *p, const char *name) {
    char why[ERROR_TEXT_MAX / 4];
    reading_refuse(name, why, sizeof why);
    return refuse(p, "read", QRT_ENOTFOUND, "%s", why);
}

/* A name, or names with their weights. */
static qrt_status read_reads(const struct parse *p, json_t *reads) {
    static const struct weighted known[] = {
        {CLIENT_READ, 1}, {CLIENT_STALE, 0}, {CLIENT_LEASED, 0}, {CLIENT_FOLLOWER, 0}, {CLIENT_CACHED, 0}};
    const char *name = json_string_value(reads);
    json_t *value;
    if (name) {
        p->w->reads[0] = (struct weighted){reading_find(name), 1};
        p->w->read_count = 1;
        return p->w->reads[0].operation ? QRT_OK : refuse_reading(p, name);
    }
    if (!json_is_object(reads))
        return refuse(p, "read", QRT_ETYPE, "expects a name, or an object such as {\"leased\": 0.9, \"stale\": 0.1}");
    json_object_foreach(reads, name, value) if (!reading_find(name)) return refuse_reading(p, name);
    return read_weights(p, "read", reads, known, sizeof known / sizeof *known, reading_name, p->w->reads,
                        &p->w->read_count);
}

static qrt_status read_machine(const struct parse *p, const json_t *value) {
    const char *known[MIX_COUNT];
    for (size_t i = 0; i < MIX_COUNT; i++) known[i] = MIXES[i].machine;
    if (!json_is_string(value)) return refuse(p, "machine", QRT_ETYPE, "expects a name");
    const char *name = json_string_value(value);
    if (mix_find(name)) {
        workload_standard(p->w, name);
        return QRT_OK;
    }
    const char *nearest = option_nearest(name, known, MIX_COUNT);
    if (nearest) return refuse(p, "machine", QRT_ENOTFOUND, "there is no \"%.64s\"; did you mean %s?", name, nearest);
    return refuse(p, "machine", QRT_ENOTFOUND, "there is no \"%.64s\"; known are kv, register, counter, lock, values",
                  name);
}

/* Appends a list of texts to those of the workload, of which `used` bytes are taken. */
static qrt_status read_texts(const struct parse *p, const char *name, const json_t *list, size_t *used,
                             uint16_t *count) {
    bool sound = json_array_size(list) > 0;
    for (*count = 0; sound && *count < json_array_size(list); ++*count) {
        const char *text = json_string_value(json_array_get(list, *count));
        if (!(sound = text)) break;
        if (*used + strlen(text) >= sizeof p->w->texts)
            return refuse(p, name, QRT_ETOOLARGE,
                          "commands and queries have at most %d bytes in all; for long ones use {value} and value_size",
                          WORKLOAD_TEXTS_MAX - 1);
        *used += text_format(p->w->texts + *used, sizeof p->w->texts - *used, "%s", text) + 1;
    }
    return sound ? QRT_OK : refuse(p, name, QRT_ETYPE, "expects a list of texts, such as [\"add {number}\"]");
}

static qrt_status read_commands(const struct parse *p, const json_t *commands, const json_t *queries) {
    size_t used = 0;
    if (!commands && !queries) return QRT_OK;
    if (!commands) return refuse(p, "queries", QRT_EINVAL, "a workload with queries needs commands too");
    workload_own(p->w);
    qrt_status status = read_texts(p, "commands", commands, &used, &p->w->commands);
    if (status || !queries) return status;
    p->w->mix[p->w->mix_count++] = (struct weighted){COMMAND_READ, 1};
    return read_texts(p, "queries", queries, &used, &p->w->queries);
}

static const char *const TRANSACTIONS[] = {
    [WORKLOAD_SINGLE] = "none", [WORKLOAD_BANK] = "bank", [WORKLOAD_LISTS] = "list-append"};

static qrt_status read_transactions(const struct parse *p, const json_t *value) {
    if (!json_is_string(value)) return refuse(p, "transactions", QRT_ETYPE, "expects \"bank\" or \"list-append\"");
    for (p->w->transactions = 0; p->w->transactions <= WORKLOAD_LISTS; p->w->transactions++)
        if (!strcmp(TRANSACTIONS[p->w->transactions], json_string_value(value))) return QRT_OK;
    return refuse(p, "transactions", QRT_ENOTFOUND, "there is no \"%.64s\"; known are bank, list-append, none",
                  json_string_value(value));
}

static qrt_status read_field(const struct parse *p, const struct field *f, json_t *value) {
    char *place = (char *)p->w + f->offset;
    uint64_t number = 0;
    qrt_status status = QRT_OK;
    switch (f->kind) {
    case FIELD_U32:
        status = read_integer(p, f, value, &number);
        if (status == QRT_OK) *(uint32_t *)(void *)place = (uint32_t)number;
        return status;
    case FIELD_U64: return read_integer(p, f, value, (uint64_t *)(void *)place);
    case FIELD_REAL: return read_real(p, f->name, value, f->low, f->high, (double *)(void *)place);
    case FIELD_TIME: return read_time(p, f, value, (int64_t *)(void *)place);
    case FIELD_MACHINE: return status; /* read before all others */
    case FIELD_MIX: return read_mix(p, value);
    case FIELD_RETRY: return read_retry(p, f, value);
    case FIELD_READ: return read_reads(p, value);
    case FIELD_TRANSACTIONS: return read_transactions(p, value);
    }
    return status;
}

static qrt_status refuse_field(const struct parse *p, const char *name) {
    const char *known[FIELD_COUNT];
    for (size_t i = 0; i < FIELD_COUNT; i++) known[i] = FIELDS[i].name;
    const char *nearest = option_nearest(name, known, FIELD_COUNT);
    if (nearest) return refuse(p, name, QRT_EOPTION, "no field of a workload; did you mean %s?", nearest);
    return refuse(p, name, QRT_EOPTION, "no field of a workload");
}

static qrt_status read_fields(const struct parse *p, json_t *root) {
    const char *name;
    json_t *value;
    json_object_foreach(root, name, value) {
        size_t i = 0;
        while (i < FIELD_COUNT && strcmp(FIELDS[i].name, name) != 0) i++;
        qrt_status status = i < FIELD_COUNT ? read_field(p, &FIELDS[i], value) : refuse_field(p, name);
        if (status) return status;
    }
    json_t *retry = json_object_get(root, "retry");
    bool said = json_object_get(root, "retry_after") || (retry && !json_is_boolean(retry));
    p->w->patience = !said;
    if (json_object_get(root, "duration") && !json_object_get(root, "operations")) p->w->operations = 0;
    if (json_object_get(root, "timeout") && !said) p->w->retry_ns = retry_standard(p->w->timeout_ns);
    for (uint32_t i = 0; workload_is_own(p->w) && !p->w->queries && i < p->w->mix_count; i++)
        if (p->w->mix[i].operation == COMMAND_READ && p->w->mix[i].weight > 0)
            return refuse(p, "mix", QRT_EINVAL, "there is nothing to read with: give the workload queries");
    if (p->w->rate > 0 && p->w->think_ns > 0)
        return refuse(p, "rate", QRT_EINVAL, "clients with a rate do not pause: leave out one of rate and think");
    if (p->w->transactions == WORKLOAD_BANK && (p->w->keys < 2 || p->w->keys > TXN_WORKLOAD_ACCOUNTS_MAX))
        return refuse(p, "keys", QRT_ERANGE, "a bank has 2 to %d accounts, not %" PRIu32, TXN_WORKLOAD_ACCOUNTS_MAX,
                      p->w->keys);
    return QRT_OK;
}

qrt_status workload_parse(struct workload *w, struct bytes json, struct error *e) {
    struct workload fresh = *w;
    struct parse p = {&fresh, json, e};
    json_error_t at;
    json_t *root = text_to_json(json.data, json.size, JSON_REJECT_DUPLICATES, &at);
    if (!root)
        return error_set(e, QRT_EPARSE, "workload, line %d, column %d: %.160s", at.line > 0 ? at.line : 1,
                         at.column > 0 ? at.column : 1, at.text);
    qrt_status status = QRT_OK;
    const json_t *machine = json_object_get(root, "machine");
    if (!json_is_object(root)) status = error_set(e, QRT_ETYPE, "workload, line 1, column 1: expects an object");
    if (status == QRT_OK && machine) status = read_machine(&p, machine);
    if (status == QRT_OK)
        status = read_commands(&p, json_object_get(root, "commands"), json_object_get(root, "queries"));
    if (status == QRT_OK) status = read_fields(&p, root);
    if (status == QRT_OK) *w = fresh;
    json_decref(root);
    return status;
}

void workload_warn_of_times(struct bytes json) {
    json_error_t ignored;
    json_t *root = text_to_json(json.data, json.size, 0, &ignored);
    option_warn_of_seconds("think", json_number_value(json_object_get(root, "think")));
    json_decref(root);
}

static bool has_keys(const struct workload *w) {
    return strcmp(w->machine, "register") && strcmp(w->machine, "counter") && strcmp(w->machine, "values");
}

void workload_warning(const struct workload *w) {
    struct workload usual;
    workload_standard(&usual, w->machine);
    bool proposes = !strcmp(w->machine, "values"), locks = !strcmp(w->machine, "lock");
    bool counts = !strcmp(w->machine, "counter");
    const char *field = NULL;
    if (w->read_count && (proposes || locks)) field = "read";
    if (w->value_size != usual.value_size && (counts || locks)) field = "value_size";
    if (w->key_skew != usual.key_skew && !has_keys(w)) field = "key_skew";
    if (w->keys != usual.keys && !has_keys(w)) field = "keys";
    if (field) warning_set("the workload's '%s' has no effect with machine=\"%s\"", field, w->machine);
    if (!w->transactions) return;
    bool mixed = w->mix_count != usual.mix_count;
    for (uint32_t i = 0; i < usual.mix_count; i++) mixed = mixed || w->mix[i].weight != usual.mix[i].weight;
    field = w->read_count ? "read" : w->value_size != usual.value_size ? "value_size" : mixed ? "mix" : NULL;
    if (field) warning_set("the workload's '%s' has no effect with transactions", field);
}

/* ---- writing JSON ---- */

static void print_seconds(struct buffer *out, int64_t ns) {
    buffer_printf(out, "%" PRId64 ".%09" PRId64, ns / 1000000000, ns % 1000000000);
    while (out->data[out->size - 1] == '0' && out->data[out->size - 2] != '.') out->size--;
}

static void print_weights(struct buffer *out, const char *field, const struct weighted *list, uint32_t count,
                          const char *(*name_of)(uint8_t operation)) {
    buffer_printf(out, ", \"%s\": {", field);
    for (uint32_t i = 0; i < count; i++) {
        buffer_printf(out, "%s\"%s\": ", i ? ", " : "", name_of(list[i].operation));
        buffer_real(out, list[i].weight);
    }
    buffer_printf(out, "}");
}

static void print_texts(struct buffer *out, const char *field, const struct workload *w, size_t first, size_t count) {
    if (!count) return;
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++) json_array_append_new(list, json_string(own_command_text(w, first + i)));
    char *text = text_of_json(list, 0);
    buffer_printf(out, ", \"%s\": %s", field, text);
    free(text);
    json_decref(list);
}

void workload_print(const struct workload *w, struct buffer *out) {
    buffer_printf(out, "{\"clients\": %" PRIu32 ", \"operations\": %" PRIu64 ", \"machine\": \"%s\"", w->clients,
                  w->operations, w->machine);
    print_texts(out, "commands", w, 0, w->commands);
    print_texts(out, "queries", w, w->commands, w->queries);
    print_weights(out, "mix", w->mix, w->mix_count, command_name);
    buffer_printf(out, ", \"keys\": %" PRIu32 ", \"key_skew\": ", w->keys);
    buffer_real(out, w->key_skew);
    buffer_printf(out, ", \"value_size\": %" PRIu32 ", \"timeout\": ", w->value_size);
    print_seconds(out, w->timeout_ns);
    buffer_printf(out, ", \"retry\": %s, \"retry_after\": ", w->retry ? "true" : "false");
    print_seconds(out, w->retry_ns);
    buffer_printf(out, ", \"think\": ");
    print_seconds(out, w->think_ns);
    if (w->duration_ns) {
        buffer_printf(out, ", \"duration\": ");
        print_seconds(out, w->duration_ns);
    }
    if (w->rate > 0) {
        buffer_printf(out, ", \"rate\": ");
        buffer_real(out, w->rate);
    }
    if (w->read_count) print_weights(out, "read", w->reads, w->read_count, reading_name);
    if (w->transactions) buffer_printf(out, ", \"transactions\": \"%s\"", TRANSACTIONS[w->transactions]);
    buffer_printf(out, "}");
}

/* ---- drawing ---- */

static uint8_t draw_weighted(const struct weighted *list, uint32_t count, struct random *r) {
    double total = 0;
    for (uint32_t i = 0; i < count; i++) total += list[i].weight;
    double at = random_unit(r) * total;
    uint8_t last = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (list[i].weight <= 0) continue;
        last = list[i].operation;
        if (at < list[i].weight) break;
        at -= list[i].weight;
    }
    return last;
}

uint8_t workload_operation(const struct workload *w, struct random *r) {
    return draw_weighted(w->mix, w->mix_count, r);
}

uint8_t workload_reading(const struct workload *w, struct random *r) {
    if (w->read_count < 2) return w->read_count ? w->reads[0].operation : CLIENT_READ;
    return draw_weighted(w->reads, w->read_count, r);
}

/* The integral of x^-s from 1 to x, and its inverse; at s = 1 they are the logarithm and its inverse. */
static double zipf_area(double x, double s) {
    double e = 1 - s;
    return e > -1e-9 && e < 1e-9 ? real_log(x) : (real_pow(x, e) - 1) / e;
}

static double zipf_place(double area, double s) {
    double e = 1 - s;
    return e > -1e-9 && e < 1e-9 ? real_exp(area) : real_pow(1 + area * e, 1 / e);
}

/* Uniform, or after Zipf's law: key k (from 1) with a probability in proportion to k^-s. Drawn without a table, by rejection-inversion
 * (Hormann and Derflinger 1996): a point below the curve x^-s falls to the nearest k, and stays if it is below k's own bar. */
uint64_t workload_key(const struct workload *w, struct random *r) {
    if (w->key_skew <= 0 || w->keys == 1) return random_below(r, w->keys);
    double s = w->key_skew, n = (double)w->keys, low = zipf_area(1.5, s) - 1, high = zipf_area(n + 0.5, s);
    for (;;) {
        double area = low + random_unit(r) * (high - low), k = (double)(uint64_t)(zipf_place(area, s) + 0.5);
        if (k < 1) k = 1;
        if (k > n) k = n;
        if (area >= zipf_area(k + 0.5, s) - real_pow(k, -s)) return (uint64_t)k - 1;
    }
}

/* The scratch of a draw is filled from its beginning. */
struct scratch {
    char *at, *end;
};

static struct bytes __attribute__((format(printf, 2, 3))) scratch_print(struct scratch *s, const char *format, ...) {
    va_list args;
    va_start(args, format);
    int size = text_print(s->at, (size_t)(s->end - s->at), format, args);
    va_end(args);
    struct bytes b = bytes_of(s->at, (size_t)size);
    s->at += size;
    return b;
}

/* "c3-17....": the digits end before the dots, so that no two values are equal. */
static struct bytes draw_value(const struct workload *w, struct scratch *s, char letter, uint16_t client, uint64_t n) {
    struct bytes b = scratch_print(s, "%c%u-%" PRIu64, letter, client, n);
    while (b.size < w->value_size) {
        *s->at++ = '.';
        b.size++;
    }
    return b;
}

static void draw_cas(const struct workload *w, struct random *r, uint16_t client, uint64_t written,
                     const struct tree *seen, struct command *c, struct scratch *s) {
    struct bytes last;
    if (random_chance(r, WRONG_SHARE)) {
        c->has_expected = true;
        c->expected = scratch_print(s, "w%u-%" PRIu64, client, written);
    } else if (tree_get(seen, c->key, &last)) {
        c->has_expected = true;
        c->expected = last;
    }
    c->value = draw_value(w, s, 'c', client, written);
}

static struct bytes draw_delta(struct random *r, struct scratch *s) {
    int64_t size = random_between(r, 1, 9);
    return scratch_print(s, "%" PRId64, random_chance(r, 0.25) ? -size : size);
}

size_t lock_owner(uint16_t client, uint64_t connection, char out[LOCK_OWNER_MAX]) {
    if (!connection) return text_format(out, LOCK_OWNER_MAX, "c%u", client);
    return text_format(out, LOCK_OWNER_MAX, "c%u@%016" PRIx64, client, connection);
}

void workload_draw(const struct workload *w, struct random *r, uint16_t client, uint64_t *written,
                   const struct tree *seen, struct workload_draw *draw) {
    struct command *c = &draw->command;
    struct scratch s = {(char *)draw->scratch, (char *)draw->scratch + sizeof draw->scratch};
    *c = (struct command){.operation = workload_operation(w, r)};
    if (has_keys(w)) c->key = scratch_print(&s, "k%" PRIu64, workload_key(w, r));
    switch ((enum command_operation)c->operation) {
    case COMMAND_PUT:
    case COMMAND_APPEND:
    case COMMAND_PROPOSE:
    case COMMAND_WRITE: c->value = draw_value(w, &s, 'c', client, ++*written); break;
    case COMMAND_CAS: draw_cas(w, r, client, ++*written, seen, c, &s); break;
    case COMMAND_ADD: c->value = draw_delta(r, &s); break;
    case COMMAND_ACQUIRE:
    case COMMAND_RELEASE: c->value = bytes_of(s.at, lock_owner(client, w->connection, s.at)); break;
    case COMMAND_SCAN:
        c->has_expected = true;
        c->value = scratch_print(&s, "%s", SCAN_LIMIT);
        break;
    case COMMAND_GET:
    case COMMAND_DELETE:
    case COMMAND_READ: break;
    }
}

static void see_command(struct tree *seen, const struct command *command, qrt_status status, struct bytes data) {
    bool found = status == QRT_ECAS && data.size;
    switch (command->operation) {
    case COMMAND_GET:
    case COMMAND_READ:
        if (status == QRT_OK)
            tree_put(seen, command->key, data);
        else
            tree_delete(seen, command->key);
        break;
    case COMMAND_CAS:
        if (status == QRT_OK || found)
            tree_put(seen, command->key, found ? data : command->value);
        else
            tree_delete(seen, command->key);
        break;
    case COMMAND_PUT:
    case COMMAND_WRITE: tree_put(seen, command->key, command->value); break;
    case COMMAND_DELETE:
    case COMMAND_APPEND: /* only the store knows the new value */ tree_delete(seen, command->key); break;
    default: break;
    }
}

void workload_see(struct tree *seen, struct bytes request, qrt_status status, struct bytes data) {
    struct command command;
    if (command_decode(request, &command)) see_command(seen, &command, status, data);
}
