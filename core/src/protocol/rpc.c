/* See rpc.h. */
#include "protocol/rpc.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"

#define SECOND INT64_C(1000000000)

static const char *const services[] = {"lin-kv", "seq-kv", "lww-kv", "lin-tso"};

static const struct {
    const char *name;
    int code;
    bool definite;
} errors[] = {
    {"timeout", RPC_TIMEOUT, false},
    {"node-not-found", 1, true},
    {"not-supported", RPC_NOT_SUPPORTED, true},
    {"temporarily-unavailable", RPC_UNAVAILABLE, true},
    {"malformed-request", RPC_MALFORMED, true},
    {"crash", 13, false},
    {"abort", RPC_ABORT, true},
    {"key-does-not-exist", RPC_NO_KEY, true},
    {"key-already-exists", 21, true},
    {"precondition-failed", RPC_PRECONDITION, true},
    {"txn-conflict", RPC_CONFLICT, true},
};
enum { ERRORS = sizeof errors / sizeof *errors };

/* ---- options ---- */

const char *rpc_workload_name(int32_t workload) {
#define NAME(id, name, ...) name,
    static const char *const names[] = {"none", NAMED_WORKLOADS(NAME)};
#undef NAME
    return names[workload];
}

/* Reads the digits at the beginning, and returns the rest. *number is -1 without digits, or with too many. */
static const char *read_whole(const char *text, int64_t *number) {
    size_t digits = strspn(text, "0123456789");
    *number = digits && digits < 10 ? atoll(text) : -1;
    return text + digits;
}

static qrt_status count_clients(const struct rpc_options *o, uint16_t nodes, uint16_t *clients, struct error *e) {
    int64_t count;
    const char *rest = read_whole(*o->concurrency ? o->concurrency : o->workload == RPC_LIN_KV ? "2n" : "1n", &count);
    if (!strcmp(rest, "n")) count = rest == o->concurrency ? nodes : count * nodes;
    if ((*rest && strcmp(rest, "n")) || count < 1 || count > RPC_CLIENTS_MAX)
        return error_set(e, QRT_ERANGE, "concurrency is 1 to %d clients, as a number or for each node (2n), not '%s'",
                         RPC_CLIENTS_MAX, o->concurrency);
    *clients = o->workload == RPC_TEST ? 1 : (uint16_t)count;
    return QRT_OK;
}

static qrt_status count_replies(const char *text, uint16_t nodes, uint16_t *replies, struct error *e) {
    int64_t count = (nodes - 1) / 3 + 1;
    if (!strcmp(text, "2f+1"))
        count = 2 * count - 1;
    else if (strcmp(text, "f+1") && (*read_whole(text, &count) || count < 1 || count > nodes))
        return error_set(e, QRT_ERANGE, "replies is f+1, 2f+1, or a number from 1 to the %u node(s), not '%s'", nodes,
                         text);
    *replies = (uint16_t)count;
    return QRT_OK;
}

static qrt_status read_share(const char *text, double *share, struct error *e) {
    *share = *text ? 1 : -1;
    if (!*text || !strcmp(text, "total") || (text_number(text, strlen(text), share) && *share >= 0 && *share <= 1))
        return QRT_OK;
    return error_set(e, QRT_ERANGE, "availability is a share from 0 to 1, or total, not '%s'", text);
}

qrt_status rpc_numbers(const struct rpc_options *o, uint16_t nodes, struct rpc_numbers *out, struct error *e) {
    int64_t usual = o->workload != RPC_LIN_KV ? 5 * SECOND : 10 * o->latency > SECOND ? 10 * o->latency : SECOND;
    out->timeout = o->request_timeout ? o->request_timeout : usual;
    qrt_status s = count_clients(o, nodes, &out->clients, e);
    if (!s) s = count_replies(o->replies, nodes, &out->replies, e);
    if (!s && o->resend_after && o->resend_after < out->timeout / 10000)
        s = error_set(e, QRT_ERANGE, "resend_after is so short that a request would be sent more than 10,000 times");
    return s ? s : read_share(o->availability, &out->availability, e);
}

bool rpc_word(const char **list, char word[RPC_LIST_MAX]) {
    *list += strspn(*list, ", ");
    size_t length = strcspn(*list, ", ");
    text_format(word, RPC_LIST_MAX, "%.*s", (int)length, *list);
    *list += length;
    return length;
}

/* ---- topologies ---- */

/* A grid is filled row by row, and a tree level by level. */
bool rpc_are_neighbors(int32_t topology, uint16_t nodes, uint16_t one, uint16_t other) {
    int a = (one < other ? one : other) - 1, b = (one < other ? other : one) - 1, side = 1;
    if (a < 0 || a == b || b >= nodes) return false;
    while (side * side < nodes) side++;
    switch ((enum rpc_topology)topology) {
    case RPC_GRID: return b - a == side || (b - a == 1 && b % side);
    case RPC_LINE: return b - a == 1;
    case RPC_TOTAL: return true;
    case RPC_TREE:
    case RPC_TREE2: return (b - 1) / 2 == a;
    case RPC_TREE3: return (b - 1) / 3 == a;
    case RPC_TREE4: return (b - 1) / 4 == a;
    }
    return false;
}

/* ---- names of nodes ---- */

static const char *next_name(const char *at) {
    at += strcspn(at, ", ");
    return at + strspn(at, ", ");
}

struct rpc_name rpc_node_name(const char *names, uint16_t id) {
    struct rpc_name name;
    const char *at = names ? names + strspn(names, ", ") : "";
    for (uint16_t i = 1; *at && i < id; i++) at = next_name(at);
    if (id >= QRT_CLIENT)
        rpc_name(id, name.text);
    else if (*at)
        text_format(name.text, sizeof name.text, "%.*s", (int)strcspn(at, ", "), at);
    else
        text_format(name.text, sizeof name.text, "n%d", names && id ? id - 1 : id);
    return name;
}

uint16_t rpc_node_named(const char *names, uint16_t nodes, const char *name) {
    int64_t number;
    if (!*names) {
        bool numbered = *name == 'n' && !*read_whole(name + 1, &number) && (name[1] != '0' || !name[2]);
        return numbered && number < nodes ? (uint16_t)(number + 1) : 0;
    }
    const char *at = names + strspn(names, ", ");
    for (uint16_t node = 1; *at && node <= nodes; node++, at = next_name(at))
        if (strcspn(at, ", ") == strlen(name) && !strncmp(at, name, strlen(name))) return node;
    return 0;
}

static bool is_replica(const char *name, const char *service, int number) {
    int64_t own;
    return text_skip(&name, service) && text_skip(&name, "-") && !*read_whole(name, &own) && own == number;
}

uint16_t rpc_nodes_named(const char *names, uint16_t nodes, const char *name, uint16_t *count) {
    uint16_t first = rpc_node_named(names, nodes, name);
    for (uint16_t node = 1; !first && node <= nodes; node++) { /* a service's only node is its first replica */
        struct rpc_name own = rpc_node_name(names, node);
        if (is_replica(own.text, name, 1) || is_replica(name, own.text, 1)) first = node;
    }
    *count = 1;
    while (first + *count <= nodes &&
           is_replica(rpc_node_name(names, (uint16_t)(first + *count)).text, name, *count + 1))
        ++*count;
    return first;
}

/* A name is also that of a log file, and needs no escapes in JSON. */
static bool is_plain(const char *name) {
    for (const char *c = name; *c; c++)
        if (!text_is_letter(*c) && !text_is_digit(*c) && (c == name || !strchr("-_.", *c))) return false;
    return strlen(name) < RPC_NAME_MAX;
}

qrt_status rpc_check_names(const char *names, uint16_t nodes, struct error *e) {
    const char *rest = names;
    uint16_t count = 0;
    int64_t number;
    for (char name[RPC_LIST_MAX]; rpc_word(&rest, name);) {
        if (!is_plain(name))
            return error_set(e, QRT_EINVAL, "node_names has '%s'; a name has up to %d letters, digits and - _ .", name,
                             RPC_NAME_MAX - 1);
        if (rpc_address(name) || (*name == 'c' && name[1] && !*read_whole(name + 1, &number)))
            return error_set(e, QRT_EINVAL, "node_names has '%s', the name of a client or a service: change it", name);
        if (rpc_node_named(names, UINT16_MAX - 1, name) != ++count)
            return error_set(e, QRT_EINVAL, "node_names has '%s' twice: give each node its own name", name);
    }
    if (!*names || count >= nodes) return QRT_OK;
    return error_set(e, QRT_EINVAL, "node_names names %u of the %u node(s): add names, or give nodes=%u", count, nodes,
                     count);
}

/* ---- messages ---- */

const char *rpc_name(uint16_t id, char name[RPC_NAME_MAX]) {
    if (id >= RPC_SERVICES)
        text_format(name, RPC_NAME_MAX, "%s", services[id - RPC_SERVICES]);
    else
        text_format(name, RPC_NAME_MAX, "c%d", id - QRT_CLIENT);
    return name;
}

uint16_t rpc_address(const char *name) {
    int64_t number;
    for (size_t i = 0; i < sizeof services / sizeof *services; i++)
        if (!strcmp(name, services[i])) return (uint16_t)(RPC_SERVICES + i);
    if (*name != 'c' || name[1] == '0' || *read_whole(name + 1, &number)) return 0;
    return number > 0 && QRT_CLIENT + number < RPC_SERVICES ? (uint16_t)(QRT_CLIENT + number) : 0;
}

void rpc_send(struct outbox *out, uint16_t to, uint16_t src, struct bytes body) {
    struct message m = {.kind = WIRE_RPC_REQUEST, .as.rpc_request = {.asker = src, .body = body}};
    if (to < RPC_SERVICES) m = (struct message){.kind = WIRE_RPC_REPLY, .as.rpc_reply = {.body = body}};
    outbox_send(out, to, &m, 0, 0, 0);
}

bool rpc_error_is_definite(int64_t code) {
    for (size_t i = 0; i < ERRORS; i++)
        if (errors[i].code == code) return errors[i].definite;
    return false;
}

const char *rpc_error_name(int64_t code) {
    for (size_t i = 0; i < ERRORS; i++)
        if (errors[i].code == code) return errors[i].name;
    return NULL;
}

qrt_status rpc_error_code(const char *name, int64_t *code, struct error *e) {
    const char *known[ERRORS];
    if (!*read_whole(name, code) && *code >= 0) return QRT_OK;
    for (size_t i = 0; i < ERRORS; i++) {
        known[i] = errors[i].name;
        *code = errors[i].code;
        if (!strcmp(name, errors[i].name)) return QRT_OK;
    }
    return error_set(e, QRT_ENOTFOUND, "there is no error '%.40s'%s", name,
                     option_hint(name, known, ERRORS, "; give a name such as 'abort', or a code"));
}
