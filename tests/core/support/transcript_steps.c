/* Reads the steps of a transcript, and takes those that are requests or faults. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "protocol/shared/transaction.h"
#include "protocol/version_request.h"
#include "support/transcript.h"

void transcript_refuse(const struct transcript *t, const char *format, ...) {
    char why[512];
    va_list args;
    va_start(args, format);
    vsnprintf(why, sizeof why, format, args);
    va_end(args);
    const char *told = buffer_text((struct buffer *)&t->out), *from = told + t->out.size;
    for (int lines = 0; from > told && lines < 20; lines += *--from == '\n') continue;
    fail_msg("%s:%d: %s\nBefore that:%s", t->file, t->line, why, from);
    abort();
}

char *transcript_word(char **text) {
    char *word = *text, *end = word + strcspn(word, " ");
    *text = end + strspn(end, " ");
    *end = 0;
    return word;
}

uint16_t transcript_node(const struct transcript *t, const char *word) {
    char *end;
    long node = strtol(word, &end, 10);
    if (*end || node < 1 || node > t->sim->config.options.nodes)
        transcript_refuse(t, "'%s' is none of the nodes 1 to %d", word, (int)t->sim->config.options.nodes);
    return (uint16_t)node;
}

uint16_t transcript_actor(const struct transcript *t, const char *word) {
    if (*word != 'c') return transcript_node(t, word);
    char *end;
    long number = strtol(word + 1, &end, 10);
    if (*end || number < 1 || (size_t)number > t->sim->clients.count)
        transcript_refuse(t, "no client '%s' has asked yet", word);
    return (uint16_t)(QRT_CLIENT + number);
}

/* ---- requests ---- */

static uint64_t *next_ticket(struct transcript *t) {
    if (t->ticket_count == TRANSCRIPT_TICKETS_MAX) transcript_refuse(t, "too many requests have no answer");
    return &t->tickets[t->ticket_count++];
}

static void propose_at(struct transcript *t, uint16_t node, struct bytes what) {
    if (t->c->class->propose(t->sim, node, what, next_ticket(t))) transcript_refuse(t, "n%u is down", node);
}

static void propose(struct transcript *t, char *text) {
    uint16_t node = transcript_node(t, transcript_word(&text));
    if (!*text) transcript_refuse(t, "propose what?");
    propose_at(t, node, bytes_text(text));
}

static void transact(struct transcript *t, char *text) {
    struct transaction_part parts[FAULT_NODES_MAX];
    struct buffer list = {0};
    uint16_t coordinator = transcript_node(t, transcript_word(&text));
    size_t count = 0;
    while (*text && count < FAULT_NODES_MAX) {
        char *node = transcript_word(&text), *vote = strchr(node, '=');
        if (!vote) transcript_refuse(t, "'%s' lacks its vote: 2=yes 3=no", node);
        *vote++ = 0;
        parts[count++] = (struct transaction_part){
            transcript_node(t, node), strcmp(vote, "no") ? QRT_VOTE_YES : QRT_VOTE_NO, {NULL, 0}};
    }
    if (*text || !transaction_encode(parts, count, &list))
        transcript_refuse(t, "nodes in order, with their votes: 2=yes 3=no");
    propose_at(t, coordinator, bytes_of(list.data, list.size));
    buffer_free(&list);
}

/* Reads "c1" or "c1->2". A client begins to exist with its first request. */
static uint16_t client_read(struct transcript *t, char *word) {
    char *arrow = strstr(word, "->");
    struct error e = {0};
    uint16_t id;
    if (arrow) *arrow = 0;
    long number = *word == 'c' ? strtol(word + 1, NULL, 10) : 0;
    if (number < 1 || number > TRANSCRIPT_CLIENTS_MAX)
        transcript_refuse(t, "the clients are c1 to c%d", TRANSCRIPT_CLIENTS_MAX);
    while (t->sim->clients.count < (size_t)number)
        if (cluster_client(t->c, &id, &e)) transcript_refuse(t, "%s", e.text);
    if (arrow) client_aim(t->sim->clients.at[number - 1].client, transcript_node(t, arrow + 2));
    return transcript_actor(t, word);
}

/* A write carries the context of the client's latest answer, if that was about the same key. */
static void encode_versioned(struct transcript_client *client, const struct command *command, struct buffer *out) {
    struct version_request r = {command->operation, command->key, command->value, {NULL, 0}};
    if (!bytes_equal(r.key, bytes_of(client->key.data, client->key.size))) buffer_clear(&client->context);
    if (r.operation != VERSION_GET) r.context = bytes_of(client->context.data, client->context.size);
    version_request_write(&r, out);
    buffer_clear(&client->key);
    buffer_append(&client->key, r.key.data, r.key.size);
}

static void ask(struct transcript *t, char *text) {
    uint16_t client = client_read(t, transcript_word(&text));
    struct command command = {.operation = command_by_name(transcript_word(&text))};
    struct buffer request = {0};
    struct error e = {0};
    uint8_t operation = CLIENT_WRITE;
    if (!command.operation || command.operation > COMMAND_APPEND)
        transcript_refuse(t, "ask for get, put, delete or append");
    command.key = bytes_text(transcript_word(&text));
    if (command.operation != COMMAND_GET) command.value = bytes_text(text);
    if (t->c->config.protocol->versioned) {
        operation = CLIENT_RAW;
        encode_versioned(&t->clients[client - QRT_CLIENT - 1], &command, &request);
    } else {
        if (command.operation == COMMAND_GET && cluster_reading(t->c, *text ? text : NULL, &operation, &e))
            transcript_refuse(t, "%s", e.text);
        command_encode(&command, &request);
    }
    qrt_status status =
        t->c->class->submit(t->sim, client, operation, bytes_of(request.data, request.size), next_ticket(t));
    if (status) transcript_refuse(t, "c%d cannot send that: %s", client - QRT_CLIENT, qrt_status_name(status));
    buffer_free(&request);
}

/* ---- faults ---- */

/* Whether JSON has it without quotation marks. */
static bool is_plain(const char *value) {
    char *end;
    strtod(value, &end);
    return (*value && !*end) || *value == '[' || *value == '{' || !strcmp(value, "true") || !strcmp(value, "false");
}

/* "node=1 effect=2" as the directive {"do": "crash", "node": 1, "effect": 2}. */
static void fault(struct transcript *t, const char *verb, char *fields) {
    struct buffer json = {0};
    struct error e = {0};
    struct directive d;
    struct plan plan = {0};
    buffer_printf(&json, "{\"do\": \"%s\"", verb);
    for (char *rest = fields, *word; (word = strtok_r(rest, " ", &rest)) != NULL;) {
        char *value = strchr(word, '=');
        if (!value) transcript_refuse(t, "'%s' is no step, and no verb of a plan with fields like node=1", verb);
        *value++ = 0;
        const char *quote = is_plain(value) ? "" : "\"";
        buffer_printf(&json, ", \"%s\": %s%s%s", word, quote, value, quote);
    }
    buffer_printf(&json, "}");
    if (directive_parse(&d, bytes_text(buffer_text(&json)), (uint16_t)t->sim->config.options.nodes, &e))
        transcript_refuse(t, "%s", e.text);
    plan_add(&plan, &d);
    if (cluster_takes(t->c, &plan, &e) || t->c->class->fault(t->sim, &plan, &e)) transcript_refuse(t, "%s", e.text);
    plan_free(&plan);
    buffer_free(&json);
}

/* ---- the other steps ---- */

static void set_hidden(struct transcript *t, char *kinds, bool hidden) {
    while (*kinds) {
        const char *word = transcript_word(&kinds);
        uint8_t kind = 1;
        while (kind < 64 && strcmp(trace_kind_name(kind), word)) kind++;
        if (kind < 64)
            t->hidden = (t->hidden & ~(UINT64_C(1) << kind)) | (uint64_t)hidden << kind;
        else if (!strcmp(word, "fields"))
            t->shows_fields = !hidden;
        else
            transcript_refuse(t, "there are no events of the kind '%s'", word);
    }
}

static void hide(struct transcript *t, char *kinds) {
    set_hidden(t, kinds, true);
}

static void show(struct transcript *t, char *kinds) {
    set_hidden(t, kinds, false);
}

static void begin(struct transcript *t, const char *protocol, const char *options) {
    t->c = scenario_new_of(protocol, options);
    t->sim = t->c->runtime;
    if (t->sim->room >= 64) transcript_refuse(t, "a story of that many nodes cannot be read");
    t->hidden = KIND(SEND) | KIND(PERSIST) | KIND(STORED) | KIND(FAULT) | KIND(INVOKE) | KIND(RETURN);
    t->shown = t->sim->trace.count; /* all nodes start alike */
    t->sim->checks_invariants = t->c->config.protocol->invariants != NULL;
    for (uint16_t node = 1; node <= (uint16_t)t->sim->config.options.nodes; node++)
        sim_node_attach(t->sim, &t->sim->nodes[node]);
    transcript_listen(t);
}

static const struct {
    const char *verb;
    void (*take)(struct transcript *t, char *text);
} steps[] = {
    {"hide", hide},
    {"show", show},
    {"timeout", transcript_timeout},
    {"run", transcript_run},
    {"deliver", transcript_deliver},
    {"lose", transcript_lose},
    {"keep", transcript_keep},
    {"release", transcript_release},
    {"stall", transcript_stall},
    {"sync", transcript_sync},
    {"propose", propose},
    {"transact", transact},
    {"ask", ask},
    {"logs", transcript_logs},
    {"state", transcript_state},
    {"check", transcript_check},
    {NULL, NULL},
};

void transcript_step(struct transcript *t, const char *step) {
    char *text = mem_string(step), *rest = text;
    const char *verb = transcript_word(&rest);
    uint64_t since = t->sim ? t->sim->heap.sequence : 0;
    size_t i = 0;
    while (steps[i].verb && strcmp(steps[i].verb, verb)) i++;
    if (!t->sim)
        begin(t, verb, rest);
    else if (steps[i].verb)
        steps[i].take(t, rest);
    else
        fault(t, verb, rest);
    free(text);
    if (steps[i].take != transcript_run) transcript_settle(t, since);
    cluster_look(t->c);
    transcript_tell(t);
}

void transcript_end(struct transcript *t) {
    cluster_free(t->c);
    for (size_t i = 0; i < TRANSCRIPT_CLIENTS_MAX; i++) {
        buffer_free(&t->clients[i].key);
        buffer_free(&t->clients[i].context);
    }
    buffer_free(&t->remarks);
    buffer_free(&t->refusals);
    buffer_free(&t->messages);
}
