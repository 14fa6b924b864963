/* Events and explanations in words. */
#include <inttypes.h>
#include <stdio.h>

#include "base/text.h"
#include "base/unicode.h"
#include "base/version_events.h"
#include "base/wait_notes.h"
#include "protocol/message.h"
#include "record/trace/named.h"
#include "report/events.h"
#include "report/explain/explain.h"
#include "user/rules.h"

#define HASH_DIGITS 8
#define QUOTED_MAX 32 /* characters of a value */

static const char *name_of(uint16_t node, char out[16]) {
    if (node > QRT_CLIENT)
        snprintf(out, 16, "client %u", node - QRT_CLIENT);
    else
        snprintf(out, 16, "n%u", node);
    return out;
}

static void say_role(const qrt_event *e, char *out, size_t size) {
    static const char *const does[] = {"has no role in",
                                       "follows in",
                                       "asks for pre-votes for",
                                       "stands for election in",
                                       ("becomes the " LEADER_WORD " of"),
                                       "recovers what it has lost in"};
    const char *does_that = e->detail <= QRT_ROLE_RECOVERING ? does[e->detail] : "changes its role in";
    text_format(out, size, "%s " TERM_WORD " %" PRIu64, does_that, e->term);
}

static void say_vote(const qrt_event *e, char *out, size_t size) {
    static const char *const votes[] = {"", "yes", "no", "read-only"};
    char peer[16], index[40];
    trace_print_index(index, sizeof index, e->index);
    if (e->detail && e->detail <= QRT_VOTE_READ_ONLY)
        text_format(out, size, "votes %s on transaction %s", votes[e->detail], index);
    else
        text_format(out, size, "votes for %s in " TERM_WORD " %" PRIu64, name_of(e->peer, peer), e->term);
}

/* The value in quotes, after the beginning of its hash if it has more than QUOTED_MAX bytes. False: it is not known,
 * as when a decided value was never proposed, and `out` has only the beginning of its hash. */
static bool name_value(const json_t *values, uint64_t hash, char out[EXPLAIN_VALUE_MAX]) {
    struct buffer shown = {0};
    text_format(out, EXPLAIN_VALUE_MAX, "%016" PRIx64, hash);
    const json_t *known = json_object_get(values, out);
    out[HASH_DIGITS] = 0;
    if (!json_is_string(known)) return false;
    struct bytes value = bytes_of(json_string_value(known), json_string_length(known));
    unicode_brief(&shown, value, QUOTED_MAX, '"');
    if (value.size <= QUOTED_MAX)
        text_fit(out, EXPLAIN_VALUE_MAX, "\"%s\"", buffer_text(&shown));
    else /* long values may begin alike */
        text_fit(out + HASH_DIGITS, EXPLAIN_VALUE_MAX - HASH_DIGITS, " \"%s\"", buffer_text(&shown));
    buffer_free(&shown);
    return true;
}

/* An election decides the leader of an epoch, which is also the index. Atomic commit decides an outcome. All other
 * decisions are those of consensus. */
static void say_decision(const qrt_event *e, const char *value, char *out, size_t size) {
    char term[40], index[40];
    trace_print_term(term, sizeof term, e->term, true);
    trace_print_index(index, sizeof index, e->index);
    if (e->detail)
        text_format(out, size, "decides to %s transaction %s", e->detail == 1 ? "commit" : "abort", index);
    else if (e->index == e->term && e->value && e->value < QRT_CLIENT)
        text_format(out, size, "takes n%" PRIu64 " for the leader of epoch %" PRIu64, e->value, e->term);
    else if (e->term >> 16)
        text_format(out, size, "decides instance %" PRIu64 " by ballot %s: value %s", e->index, term, value);
    else
        text_format(out, size, "decides instance %" PRIu64 ": value %s", e->index, value);
}

static void say_ballot(const qrt_event *e, char *out, size_t size) {
    static const char *const does[] = {"speaks of", "prepares", "promises", "asks to accept", "accepts", "refuses"};
    char term[40];
    trace_print_term(term, sizeof term, e->term, true);
    text_format(out, size, "%s ballot %s in instance %" PRIu64, does[e->detail <= QRT_BALLOT_REFUSE ? e->detail : 0],
                term, e->index);
}

static void say_index(const char *does, const qrt_event *e, char *out, size_t size) {
    if (e->term)
        text_format(out, size, "%s index %" PRIu64 " in " TERM_WORD " %" PRIu64, does, e->index, e->term);
    else
        text_format(out, size, "%s index %" PRIu64, does, e->index);
}

static void say_start(const qrt_event *e, char *out, size_t size) {
    static const char *const with[] = {"", "for the first time", "with what was durable", "with an empty disk",
                                       "with a part of its data"};
    text_format(out, size, "starts %s", e->detail <= QRT_START_DAMAGED ? with[e->detail] : "");
}

/* A leader counts itself. */
static void say_ack(const qrt_event *e, char *out, size_t size) {
    char peer[16];
    if (e->peer == e->node)
        say_index("has made its own log durable up to", e, out, size);
    else
        text_format(out, size, "tells %s in " TERM_WORD " %" PRIu64 " that it has the log up to index %" PRIu64,
                    name_of(e->peer, peer), e->term, e->index);
}

/* A write is named by the beginning of its id. */
static void say_version(const qrt_event *e, char *out, size_t size) {
    unsigned id = (unsigned)(e->value >> 48);
    switch (e->detail) {
    case VERSION_WRITTEN: text_format(out, size, "makes the write %04x, with the number %" PRIu64, id, e->term); break;
    case VERSION_DELETED: text_format(out, size, "deletes the key, with the number %" PRIu64, e->term); break;
    case VERSION_ACKNOWLEDGED: text_format(out, size, "acknowledges the write %04x", id); break;
    case VERSION_HELD: text_format(out, size, "stores the write %04x", id); break;
    case VERSION_COLLECTED: text_format(out, size, "removes the tombstone"); break;
    case VERSION_RECOVERED: text_format(out, size, "has read its disk"); break;
    case VERSION_CARRIED:
        text_format(out, size, "answers a read whose client has seen the writes up to number %" PRIu64, e->term);
        break;
    case VERSION_DROPPED:
    case VERSION_HANDED_OFF: text_format(out, size, "drops the write %04x", id); break;
    default: text_format(out, size, "changes what it knows of a key"); break;
    }
}

static void say_lock(const qrt_event *e, char *out, size_t size) {
    static const char *const does[] = {"has a lock", "gets the lock", "renews the lock", "releases the lock", "writes"};
    size_t at =
        text_format(out, size, "%s with token %" PRIu64, does[e->detail <= QRT_LOCK_WROTE ? e->detail : 0], e->term);
    if (e->detail == QRT_LOCK_GRANTED || e->detail == QRT_LOCK_RENEWED)
        text_format(out + at, size - at, ", until %.6f s", (double)e->link / 1e9);
}

/* An event does not hold the kind of a user's message. */
static const char *message_label(const qrt_event *e) {
    return e->detail == WIRE_SCRIPT || e->detail == WIRE_PROGRAM ? "a message" : wire_kind_label(e->detail);
}

static void say_phrase(const qrt_event *e, char *out, size_t size) {
    const struct event_phrase *p = event_phrase(e);
    char peer[16];
    if (!p || p->object == EVENT_ALONE)
        text_format(out, size, "%s", p ? p->does : trace_kind_name(e->kind));
    else if (p->object == EVENT_OF_INDEX)
        say_index(p->does, e, out, size);
    else
        text_format(out, size, "%s %s", p->does, name_of(e->peer, peer));
}

static void say_kind(const qrt_event *e, char *out, size_t size) {
    char peer[16], index[40], value[EXPLAIN_VALUE_MAX];
    switch (e->kind) {
    case QRT_KIND_RECEIVE:
        text_format(out, size, "receives %s from %s", message_label(e), name_of(e->peer, peer));
        break;
    case QRT_KIND_SEND: text_format(out, size, "sends %s to %s", message_label(e), name_of(e->peer, peer)); break;
    case QRT_KIND_START: say_start(e, out, size); break;
    case QRT_KIND_CRASH: text_format(out, size, "crashes"); break;
    case QRT_KIND_TERM: text_format(out, size, "enters " TERM_WORD " %" PRIu64, e->term); break;
    case QRT_KIND_ROLE: say_role(e, out, size); break;
    case QRT_KIND_VOTE: say_vote(e, out, size); break;
    case QRT_KIND_APPEND:
        text_format(out, size, "appends an entry of " TERM_WORD " %" PRIu64 " at index %" PRIu64, e->term, e->index);
        break;
    case QRT_KIND_ACK: say_ack(e, out, size); break;
    case QRT_KIND_COMMIT:
        if (e->detail == COMMIT_ANSWERED)
            text_format(out, size, "tells a client that index %" PRIu64 " is committed", e->index);
        else
            say_index("commits up to", e, out, size);
        break;
    case QRT_KIND_APPLY: text_format(out, size, "applies index %" PRIu64, e->index); break;
    case QRT_KIND_REPAIR:
        text_format(out, size, "is repaired (%s), as index %" PRIu64 " decided", trace_repair_name(e->detail),
                    e->index);
        break;
    case QRT_KIND_RETURN: text_format(out, size, "learns how its operation %" PRIu64 " ended", e->link); break;
    case QRT_KIND_VERSION: say_version(e, out, size); break;
    case QRT_KIND_BROADCAST: text_format(out, size, "broadcasts the message %04x", (unsigned)(e->value >> 48)); break;
    case QRT_KIND_DELIVER: text_format(out, size, "delivers the message %04x", (unsigned)(e->value >> 48)); break;
    case QRT_KIND_REPLICA: text_format(out, size, "has the value %04x", (unsigned)(e->value >> 48)); break;
    case QRT_KIND_WAIT:
        text_format(out, size, "learns that a %s is %s after index %" PRIu64 ", up to %" PRIu64,
                    e->term & WAIT_NOTE_PREFIX ? "prefix" : "key", trace_detail_name(e), e->link, e->index);
        break;
    case QRT_KIND_LOCK: say_lock(e, out, size); break;
    case QRT_KIND_BALLOT: say_ballot(e, out, size); break;
    case QRT_KIND_DECIDE:
        name_value(NULL, e->value, value);
        say_decision(e, value, out, size);
        break;
    case QRT_KIND_STATE:
        trace_print_index(index, sizeof index, e->index);
        if (e->detail == QRT_TRANSACTION_BEGUN)
            text_format(out, size, "begins transaction %s with %" PRIu64 " participant(s)", index, e->term);
        else
            text_format(out, size, "changes its state");
        break;
    default: say_phrase(e, out, size); break;
    }
}

struct terms explain_event(const qrt_event *e, char *out, size_t size) {
    char name[16], does[EXPLAIN_SAYS_MAX];
    char own[NAME_TEXT_MAX];
    if (rule_is_mark(e))
        rule_say_mark(e, does, sizeof does);
    else if (trace_own_name(e, own))
        text_format(does, sizeof does, e->detail == QRT_NAMED_ROLE ? "becomes %s" : "notes \"%s\"", own);
    else
        say_kind(e, does, sizeof does);
    text_format(out, size, "%s %s", name_of(e->node, name), does);
    return terms_take(out);
}

/* A message that broadcasts.c has named by its sender and number keeps that name. */
static bool shows_a_hash(const qrt_event *e, const char *says) {
    char plain[EXPLAIN_SAYS_MAX];
    if (!kind_in(e->kind, KIND(BROADCAST) | KIND(DELIVER))) return kind_in(e->kind, KIND(DECIDE) | KIND(REPLICA));
    explain_event(e, plain, sizeof plain);
    return !strcmp(says, plain);
}

void explain_noted(const qrt_event *e, struct noted *noted, char *says, size_t size) {
    struct buffer value = {0};
    if (!shows_a_hash(e, says) || !noted_say(noted, e->value, &value)) return;
    const char *does = e->kind == QRT_KIND_REPLICA   ? "has the value"
                       : e->kind == QRT_KIND_DELIVER ? "delivers"
                                                     : "broadcasts";
    size_t at = text_format(says, size, "n%u ", e->node);
    if (e->kind == QRT_KIND_DECIDE)
        say_decision(e, buffer_text(&value), says + at, size - at);
    else
        text_fit(says + at, size - at, "%s %s", does, buffer_text(&value));
    buffer_free(&value);
}

static void show_value(const struct trace *t, const json_t *values, struct noted *noted, struct explain_point *p) {
    const qrt_event *e = trace_at(t, p->number);
    char value[EXPLAIN_VALUE_MAX];
    if (e && e->kind == QRT_KIND_DECIDE && name_value(values, e->value, value)) {
        size_t at = text_format(p->says, sizeof p->says, "n%u ", e->node);
        say_decision(e, value, p->says + at, sizeof p->says - at);
    } else if (e && e->kind == QRT_KIND_BALLOT && e->value) {
        name_value(values, e->value, value);
        text_format(p->shows, sizeof p->shows, ", with value %s", value);
    } else if (e) {
        explain_noted(e, noted, p->says, sizeof p->says);
    }
}

void explain_values(const struct trace *t, const json_t *values, struct noted *noted, struct explanation *x) {
    if (x->of_history) return;
    show_value(t, values, noted, &x->event);
    show_value(t, values, noted, &x->against);
    for (size_t i = 0; i < x->between_count; i++) show_value(t, values, noted, &x->between[i]);
}

/* The point with the lowest number from `from` on, or NULL. The act is often one of the others, which say more. */
static const struct explain_point *next_point(const struct explanation *x, uint64_t from) {
    const struct explain_point *named[] = {&x->against, &x->event, &x->act}, *next = NULL;
    for (size_t i = 0; i < x->between_count + 3; i++) {
        const struct explain_point *p = i < x->between_count ? &x->between[i] : named[i - x->between_count];
        if (p->number >= from && p->number < (next ? next->number : EXPLAIN_NONE)) next = p;
    }
    return next;
}

void explain_why(const struct explanation *x, struct buffer *out) {
    if (!x->property) return;
    if (*x->finding)
        buffer_printf(out, "%s", x->finding);
    else
        terms_print(x->sentence, &x->sentence_terms, x->term, x->leader, out);
}

void explain_print(const struct explanation *x, struct buffer *out) {
    if (!x->property) return;
    char last[32];
    int width = (int)text_format(last, sizeof last, "%.6f", (double)x->event.time / 1e9);
    buffer_printf(out, "%s is violated: ", x->property);
    explain_why(x, out);
    buffer_printf(out, "\n");
    for (const struct explain_point *p = next_point(x, 0); p; p = next_point(x, p->number + 1)) {
        if (!x->of_history) buffer_printf(out, "  %*.6f s", width, (double)p->time / 1e9);
        buffer_printf(out, "  ");
        terms_print(p->says, &p->says_terms, x->term, x->leader, out);
        terms_print(p->shows, &p->shows_terms, x->term, x->leader, out);
        buffer_printf(out, "%s\n", p->number == x->act.number ? "  <- the bug takes effect" : "");
    }
    terms_print(x->members, &x->members_terms, x->term, x->leader, out);
    if (*x->members) buffer_printf(out, "\n");
    if (x->mistake) buffer_printf(out, "the bug: %s\n", x->mistake);
    buffer_printf(out, "the rule: %s\n", x->rule);
    if (*x->warning) buffer_printf(out, "%s\n", x->warning);
}
