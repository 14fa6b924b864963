/* The calls of a story, each with its request and its answer in words. See story.h. */
#include <inttypes.h>
#include <string.h>

#include "base/order.h"
#include "protocol/protocol.h"
#include "record/history/edn.h"
#include "report/plot/story.h"

static const char *token_words(const struct story *t, const char *before, uint64_t token) {
    return token ? lane_text(t->words, "%stoken %" PRIu64, before, token) : "";
}

static void say_request(const struct story *t, const struct history_operation *op, uint64_t token,
                        struct story_call *c) {
    uint8_t f = op->function == HISTORY_PUT_BOUND ? HISTORY_PUT : op->function;
    const char *key = op->key.size ? lane_text(t->words, " %s", story_text(t, op->key)) : "";
    const char *verb = f == HISTORY_CALL ? story_text(t, op->key) : history_function_name(f);
    bool sets = f == HISTORY_PUT || f == HISTORY_WRITE || f == HISTORY_CAS;
    bool has_value = sets || (op->value.size && f != HISTORY_SCAN);
    const char *value = has_value ? lane_text(t->words, " %s", story_text(t, op->value)) : "";
    const char *link = f == HISTORY_PUT ? " =" : f == HISTORY_APPEND ? " +" : *key && *value ? "," : "";
    if (f == HISTORY_CALL) key = link = "";
    if (f == HISTORY_CAS)
        link = lane_text(t->words, " from %s to", op->expected.data ? story_text(t, op->expected) : "nothing");
    c->asks[0] = lane_text(t->words, "%s%s%s%s%s", verb, key, link, value, token_words(t, ", ", token));
    c->asks[1] = lane_text(t->words, "%s%s%s", verb, t->one_key ? "" : key, value);
    c->asks[2] = lane_text(t->words, "%s", verb);
    c->writes = f != HISTORY_GET && f != HISTORY_READ && f != HISTORY_SCAN;
    if (sets && !c->fails) c->values[c->value_count++] = story_value(t, op->value);
}

static const char *form_words(const struct story *t, const struct edn_form *f) {
    bool quoted = f->text.size >= 2 && f->text.data[0] == '"';
    return story_text(t, quoted ? bytes_of(f->text.data + 1, f->text.size - 2) : f->text);
}

/* "transaction: get a, put b = 1", and then "ok: a = 0". */
static void say_transaction(const struct story *t, const struct history_operation *op, struct story_call *c) {
    struct edn_form action[3];
    const char *asks = "", *found = "";
    for (struct edn_reader r = history_actions(history_told(op)); history_action_next(&r, action);) {
        bool reads = edn_is(action, ":r"), appends = edn_is(action, ":append"), deletes = edn_is(action, ":d");
        const char *key = form_words(t, &action[1]),
                   *value = is_there(&action[2]) ? form_words(t, &action[2]) : "nothing";
        asks = reads || deletes
                   ? lane_text(t->words, "%s, %s %s", asks, reads ? "get" : "delete", key)
                   : lane_text(t->words, appends ? "%s, append %s + %s" : "%s, put %s = %s", asks, key, value);
        if (reads) found = lane_text(t->words, "%s, %s = %s", found, key, value);
    }
    c->asks[0] = lane_text(t->words, "transaction%s%s", *asks ? ":" : "", asks + !!*asks);
    c->asks[1] = "transaction";
    if (ending_of(op) != ENDING_OK) return;
    c->answer[0] = lane_text(t->words, "ok%s%s", *found ? ":" : "", found + !!*found);
    c->answer[1] = c->answer[2] = "ok";
}

/* "n1.b522362082be:3" becomes "n1:3". */
static const char *context_words(const struct story *t, struct bytes context) {
    char text[PIECE_TEXT_MAX] = "";
    size_t size = 0;
    bool skips = false;
    for (size_t i = 0; i < context.size && size + 1 < sizeof text; i++) {
        skips = context.data[i] == '.' || (skips && context.data[i] != ':');
        if (!skips) text[size++] = (char)context.data[i];
    }
    return lane_text(t->words, "%s", text);
}

/* The answer of a versioned store: the new context of a write, or all siblings of a read. */
static void say_versions(const struct story *t, struct bytes reply, struct story_call *c) {
    struct reader r = reader_of(reply);
    struct bytes context = read_bytes(&r);
    const char *all = "";
    size_t count = 0;
    if (c->writes && context.size) c->answer[0] = lane_text(t->words, "ok [%s]", context_words(t, context));
    if (c->writes) return;
    for (c->value_count = 0; reader_left(&r) && !r.failed; count++) {
        struct bytes value = read_bytes(&r);
        all = lane_text(t->words, "%s%s%s", all, count ? " | " : "", story_text(t, value));
        if (count < SIBLINGS_MAX) c->values[c->value_count++] = story_value(t, value);
    }
    if (count) c->answer[0] = c->answer[1] = all;
    if (count > SIBLINGS_MAX) c->answer[0] = lane_text(t->words, "%zu siblings: %s", count, all);
    if (count > 1) c->answer[2] = lane_text(t->words, "%zu siblings", count);
}

static void say_outcome(const struct story *t, const struct history_operation *op, struct story_call *c) {
    enum ending ending = ending_of(op);
    bool reads = op->function == HISTORY_GET || op->function == HISTORY_READ;
    const char *result = op->result.data ? story_text(t, op->result) : NULL;
    const char *brief = ending == ENDING_TIMED_OUT ? "timed out" : ending_names[ending], *whole = brief;
    if (op->status == QRT_EFENCED) {
        whole = "refused: fenced";
        brief = "fenced";
    } else if (ending == ENDING_OK && op->status == QRT_ECAS) {
        whole = result ? lane_text(t->words, "no match: found %s", result) : "no match";
        brief = "no match";
    } else if (ending == ENDING_OK && (op->status == QRT_ENOTFOUND || (reads && !result))) {
        whole = brief = reads ? "nothing" : "not found";
    } else if (ending == ENDING_OK && result && op->function != HISTORY_APPEND &&
               (reads || !t->source->cast.protocol->versioned)) {
        whole = brief = op->function == HISTORY_ACQUIRE ? lane_text(t->words, "token %s", result) : result;
        if (reads) c->values[c->value_count++] = story_value(t, op->result);
        /* The history has only one sibling. */
        if (t->source->cast.protocol->versioned) whole = brief = lane_text(t->words, "latest: %s", result);
    }
    c->answer[0] = whole;
    c->answer[1] = brief;
    c->answer[2] = c->value_count && reads ? "ok" : brief;
}

static struct story_call call_of(const struct story *t, size_t number, const struct history_operation *op) {
    const struct watched_run *w = t->source->cast.watched;
    const struct watched_answer *more = w && number < w->answers.count ? &w->answers.at[number] : NULL;
    enum ending ending = ending_of(op);
    struct piece p =
        piece_of(t->axis, op->invoke_ns, ending == ENDING_PENDING ? ONGOING : series_span(op, false).end, NULL);
    struct story_call c = {(uint16_t)(QRT_CLIENT + history_client_of(op)), p.start, p.end, NO_EVENT, NO_EVENT};
    c.fails = ending == ENDING_OK ? op->status == QRT_ECAS : ending < ENDING_UNKNOWN;
    say_request(t, op, more ? more->token : 0, &c);
    say_outcome(t, op, &c);
    if (op->function == HISTORY_TRANSACTION) say_transaction(t, op, &c);
    if (more && more->reply.size && ending == ENDING_OK)
        say_versions(t, bytes_of(more->reply.data, more->reply.size), &c);
    return c;
}

static struct story_call lock_call_of(const struct story *t, const struct watched_call *w) {
    struct piece p = piece_of(t->axis, w->start, w->end, NULL);
    struct story_call c = {w->client, p.start, p.end, w->first, w->last};
    bool takes = !strcmp(w->verb, "lock"), open = w->end == ONGOING || w->status == QRT_EUNKNOWN;
    const char *about = takes ? story_text(t, bytes_of(w->name.data, w->name.size)) : token_words(t, "", w->token);
    c.asks[0] = c.asks[1] = lane_text(t->words, "%s %s", w->verb, about);
    c.asks[2] = w->verb;
    c.fails = w->status && !open;
    c.answer[0] = c.answer[1] = c.answer[2] = open                         ? (w->end == ONGOING ? "pending" : "unknown")
                                              : w->status == QRT_ETIMEOUT  ? "not free"
                                              : w->status == QRT_EFENCED   ? "not held"
                                              : w->status == QRT_ENOTFOUND ? "not held"
                                              : w->status                  ? "failed"
                                              : takes                      ? token_words(t, "", w->token)
                                                                           : "ok";
    return c;
}

/* Gives the calls of the history their events. call: by the number of the operation; NULL: it is no call. */
static void find_events(const struct story *t, struct story_call **call, size_t count) {
    const struct trace *trace = t->source->trace;
    const qrt_event *e = NULL;
    for (uint64_t i = trace_first(trace); i < trace->count; i++) {
        e = e && i % TRACE_BLOCK ? e + 1 : trace_at(trace, i);
        if ((e->kind != QRT_KIND_INVOKE && e->kind != QRT_KIND_RETURN) || e->link >= count) continue;
        struct story_call *c = call[e->link];
        if (!c || e->node != c->client) continue;
        *(e->kind == QRT_KIND_INVOKE ? &c->first : &c->last) = i;
        *(e->kind == QRT_KIND_INVOKE ? &c->start : &c->end) = story_time(t, i);
    }
}

static int by_client_and_start(const void *a, const void *b) {
    const struct story_call *x = a, *y = b;
    if (x->client != y->client) return x->client - y->client;
    return x->start != y->start ? (x->start > y->start) - (x->start < y->start) : (x->end > y->end) - (x->end < y->end);
}

void story_read_calls(struct story *t) {
    const struct history *h = t->source->history;
    const struct watched_run *w = t->source->cast.watched;
    struct story_call *numbered[CALLS_MAX] = {0};
    size_t count = 0;
    for (size_t i = t->source->cast.proposals, number = 0; i < h->count && number < CALLS_MAX; i++, number++)
        if (story_has(&h->operations[i]))
            *(numbered[number] = &t->calls[count++]) = call_of(t, number, &h->operations[i]);
    if (count && !h->dropped.count) find_events(t, numbered, CALLS_MAX);
    bool locks = w && count + w->calls.count <= CALLS_MAX;
    if (w && !locks) story_omit(t, "the calls for locks");
    for (size_t i = 0; locks && i < w->calls.count; i++) {
        struct story_call *c = &t->calls[count++];
        *c = lock_call_of(t, &w->calls.at[i]);
        if (c->last != NO_EVENT && trace_at(t->source->trace, c->last)->time == w->calls.at[i].end)
            c->end = story_time(t, c->last);
        if (c->first && trace_at(t->source->trace, c->first - 1)->time == w->calls.at[i].start)
            c->start = story_time(t, c->first - 1);
    }
    for (size_t i = 0; i < count; i++)
        if (t->calls[i].start <= t->axis->to * STORY_TAIL && t->calls[i].end >= t->axis->from)
            t->calls[t->call_count++] = t->calls[i];
    sort_stable(t->calls, t->call_count, sizeof *t->calls, by_client_and_start);
}
