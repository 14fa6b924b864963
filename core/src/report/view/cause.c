/* See cause.h. */
#include "report/view/cause.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "protocol/rpc.h"
#include "report/view/rerun.h"

#define NONE EXPLAIN_NONE
#define LISTED_MAX 12 /* faults */
#define RESTARTS_MAX 3
#define LOSSES_MAX 2000 /* that are compared with all later messages */

struct cause {
    const struct trace *trace;
    const struct view_run *run;
    uint64_t end;          /* the events before it led to the violation */
    uint64_t bad, against; /* as in an explanation; NONE for a property of the whole run */
    uint64_t focus;
    char text[2 * MESSAGE_TEXT_MAX];
    bool crash; /* the text blames a crash */
};

static const qrt_event *at(const struct cause *c, uint64_t number) {
    return trace_at(c->trace, number);
}

static struct rpc_name name_of(const struct cause *c, uint16_t node) {
    return rpc_node_name(c->run->names, node);
}

static double seconds_at(const struct cause *c, uint64_t number) {
    return (double)at(c, number)->time / 1e9;
}

static bool is_kind(const struct cause *c, uint64_t number, uint8_t kind) {
    return number != NONE && at(c, number)->kind == kind;
}

/* The node's last event of one of those kinds before that one. */
static uint64_t last_of(const struct cause *c, uint16_t node, uint64_t kinds, uint64_t before) {
    for (uint64_t i = before; i-- > 0;)
        if (at(c, i)->node == node && kind_in(at(c, i)->kind, kinds)) return i;
    return NONE;
}

/* The input whose handler caused that event. An effect that waited for a write belongs to the step that began it. */
static uint64_t input_of(const struct cause *c, uint64_t number) {
    const uint64_t inputs = KIND(RECEIVE) | KIND(TIMER) | KIND(PROPOSE) | KIND(START);
    uint16_t node = at(c, number)->node;
    uint64_t i = last_of(c, node, inputs | KIND(STORED), number);
    if (!is_kind(c, i, QRT_KIND_STORED)) return i;
    uint64_t ticket = at(c, i)->link;
    do i = last_of(c, node, KIND(PERSIST), i);
    while (i != NONE && at(c, i)->link != ticket);
    return i == NONE ? NONE : last_of(c, node, inputs, i);
}

/* The sending of a corrupted message, or NONE. The flipped bit may be one of its id. */
static uint64_t send_of_rejected(const struct cause *c, uint64_t number) {
    const qrt_event *e = at(c, number);
    uint64_t similar = NONE;
    for (uint64_t i = number; e->kind == QRT_KIND_REJECT && i-- > 0;) {
        uint64_t flipped = at(c, i)->link ^ e->link;
        if (at(c, i)->kind != QRT_KIND_SEND || at(c, i)->peer != e->node) continue;
        if (!flipped) return i;
        if (similar == NONE && e->detail == QRT_DROP_CORRUPT && !(flipped & (flipped - 1))) similar = i;
    }
    return similar;
}

static const struct rerun_message *message_at(const struct cause *c, uint64_t number) {
    uint64_t send = send_of_rejected(c, number);
    return c->run->rerun ? rerun_message(c->run->rerun, at(c, send == NONE ? number : send)->link) : NULL;
}

/* The receiver of a corrupted message does not know its sender. */
static uint16_t message_sender(const struct cause *c, uint64_t number) {
    uint64_t send = send_of_rejected(c, number);
    return send != NONE && message_at(c, number) ? at(c, send)->node : at(c, number)->peer;
}

/* "the message ["one more"] from n1". */
static const char *message_words(const struct cause *c, uint64_t number, char out[MESSAGE_SAYS_MAX]) {
    const struct rerun_message *m = message_at(c, number);
    char all[VIEW_SAYS_MAX] = "";
    if (m) texts_copy(&c->run->rerun->texts, m->all, all, sizeof all);
    text_format(out, MESSAGE_SAYS_MAX, "%s%s from %s", m ? "the message " : "a message", all,
                name_of(c, message_sender(c, number)).text);
    return out;
}

static bool between_nodes(const qrt_event *e) {
    bool detector = kind_in(e->kind, KIND(SEND) | KIND(RECEIVE)) && e->detail == WIRE_HEARTBEAT;
    return e->node && e->node < QRT_CLIENT && e->peer && e->peer < QRT_CLIENT && !detector;
}

/* ---- the patterns ---- */

static bool say_raised(struct cause *c, const struct property *p) {
    uint64_t i = 0;
    while (i < c->end && at(c, i)->kind != QRT_KIND_RAISE) i++;
    if (!p || strcmp(p->name, "no-exception") || i == c->end) return false;
    char words[MESSAGE_SAYS_MAX] = "a request";
    uint64_t input = input_of(c, i);
    if (is_kind(c, input, QRT_KIND_RECEIVE) && between_nodes(at(c, input))) message_words(c, input, words);
    if (is_kind(c, input, QRT_KIND_TIMER)) text_format(words, sizeof words, "a timer");
    if (input == NONE || is_kind(c, input, QRT_KIND_START))
        text_format(words, sizeof words, "its %s", at(c, i)->time ? "restart" : "first start");
    text_format(c->text, sizeof c->text, "%s raised an exception at %.3f s, while it handled %s.",
                name_of(c, at(c, i)->node).text, seconds_at(c, i), words);
    if (!c->run->own) /* a program has no handlers, and its timers are the simulator's */
        text_format(c->text, sizeof c->text, "%s failed at %.3f s.", name_of(c, at(c, i)->node).text, seconds_at(c, i));
    c->focus = i;
    return true;
}

static bool is_timeout(const struct cause *c, uint64_t decision) {
    if (!is_kind(c, decision, QRT_KIND_DECIDE) || !is_kind(c, input_of(c, decision), QRT_KIND_TIMER)) return false;
    const qrt_event *d = at(c, decision);
    bool yes = false;
    for (uint64_t i = 0; i < decision; i++) {
        const qrt_event *e = at(c, i);
        if (e->node != d->node || e->index != d->index) continue;
        if (e->kind == QRT_KIND_STATE && e->detail == QRT_TRANSACTION_BEGUN) return false; /* it is the coordinator */
        yes = yes || (e->kind == QRT_KIND_VOTE && e->detail == QRT_VOTE_YES);
    }
    return yes && d->detail;
}

static bool say_timeout(struct cause *c) {
    uint64_t i = is_timeout(c, c->bad) ? c->bad : c->against;
    if (!is_timeout(c, i)) return false;
    text_format(c->text, sizeof c->text,
                "n%u had voted yes, and then %s at %.3f s because a timer fired; a timeout does not tell it what the "
                "coordinator has decided.",
                at(c, i)->node, at(c, i)->detail == 1 ? "committed" : "aborted", seconds_at(c, i));
    return true;
}

static bool leads(const struct cause *c, uint64_t role) {
    return is_kind(c, role, QRT_KIND_ROLE) && at(c, role)->detail == QRT_ROLE_LEADER;
}

static bool say_old_entry(struct cause *c) {
    if (!is_kind(c, c->against, QRT_KIND_DECIDE)) return false;
    const qrt_event *d = at(c, c->against);
    uint64_t role = last_of(c, d->node, KIND(ROLE) | KIND(START), c->against);
    if (!leads(c, role) || !d->term || d->term >= at(c, role)->term) return false;
    for (uint64_t i = role; i < c->trace->count && at(c, i)->time <= d->time; i++)
        if (at(c, i)->kind == QRT_KIND_DECIDE && at(c, i)->node == d->node && at(c, i)->term >= at(c, role)->term)
            return false;
    text_format(c->text, sizeof c->text,
                "n%u, the leader of term %" PRIu64 ", committed entry %" PRIu64 " of the earlier term %" PRIu64
                " without an entry of its own term, so a later leader could still replace it (figure 8 of Ongaro and "
                "Ousterhout 2014).",
                d->node, at(c, role)->term, d->index, d->term);
    return true;
}

static bool say_later_leader(struct cause *c) {
    if (!is_kind(c, c->against, QRT_KIND_DECIDE) || !is_kind(c, c->bad, QRT_KIND_DECIDE)) return false;
    const qrt_event *first = at(c, c->against), *second = at(c, c->bad);
    for (uint64_t i = c->against; i < c->bad; i++) {
        if (!leads(c, i) || at(c, i)->term != second->term) continue;
        text_format(c->text, sizeof c->text,
                    "n%u was elected in term %" PRIu64 " although its log lacked entry %" PRIu64
                    ", which n%u had committed before, and it put another entry there.",
                    at(c, i)->node, second->term, first->index, first->node);
        return true;
    }
    return false;
}

static bool has_fault(const struct cause *c, uint8_t verb) {
    for (uint64_t i = 0; i < c->end; i++)
        if (at(c, i)->kind == QRT_KIND_FAULT && at(c, i)->detail == verb) return true;
    return false;
}

/* of_nodes: a message of a node; otherwise a request of a client. */
static bool say_twice(struct cause *c, bool of_nodes) {
    char words[MESSAGE_SAYS_MAX];
    if (!has_fault(c, FAULT_DUPLICATE)) return false;
    for (uint64_t i = c->end; i-- > 0;) {
        const qrt_event *e = at(c, i);
        if (e->kind != QRT_KIND_RECEIVE || e->node >= QRT_CLIENT || e->detail == WIRE_HEARTBEAT) continue;
        if (between_nodes(e) != of_nodes) continue;
        uint64_t k = i;
        do k = last_of(c, e->node, KIND(RECEIVE), k);
        while (k != NONE && at(c, k)->link != e->link && e->time - at(c, k)->time < QRT_SECOND);
        if (k == NONE || at(c, k)->link != e->link) continue;
        text_format(c->text, sizeof c->text,
                    "%s got %s twice, at %.3f s and at %.3f s; a copy must not have a second effect.",
                    name_of(c, e->node).text, between_nodes(e) ? message_words(c, i, words) : "a client's request",
                    seconds_at(c, k), seconds_at(c, i));
        if (c->bad == NONE) c->focus = i;
        return true;
    }
    return false;
}

/* The node's state as text, before that event. */
static uint32_t state_before(const struct cause *c, uint16_t node, uint64_t before) {
    return c->run->rerun ? rerun_state_before(c->run->rerun, node, before) : 0;
}

/* The node's next input after a start; its state before that is the one that it has recovered. */
static uint64_t input_after(const struct cause *c, uint64_t start) {
    const uint64_t inputs = KIND(RECEIVE) | KIND(TIMER) | KIND(PROPOSE) | KIND(CRASH);
    uint64_t i = start + 1;
    while (i < c->trace->count && !(at(c, i)->node == at(c, start)->node && kind_in(at(c, i)->kind, inputs))) i++;
    return i;
}

static uint64_t crash_before(const struct cause *c, uint64_t start) {
    return at(c, start)->kind == QRT_KIND_START ? last_of(c, at(c, start)->node, KIND(CRASH), start) : NONE;
}

/* Whether the node has told the same before, or votes no, which it need not remember. */
static bool repeats_told(const struct cause *c, uint64_t told) {
    const qrt_event *e = at(c, told);
    for (uint64_t i = told; (i = last_of(c, e->node, UINT64_C(1) << e->kind, i)) != NONE;)
        if (at(c, i)->index == e->index && at(c, i)->term == e->term) return true;
    return e->kind == QRT_KIND_VOTE && e->detail == QRT_VOTE_NO;
}

static bool any_node_persists(const struct cause *c) {
    for (uint64_t i = 0; i < c->trace->count; i++)
        if (at(c, i)->kind == QRT_KIND_PERSIST) return true;
    return false;
}

/* surely: only if the protocol persists nothing, or a node has told of a vote or outcome that it had not persisted. */
static bool say_forgotten(struct cause *c, bool surely) {
    for (uint64_t i = c->end; i-- > 0;) {
        uint64_t crash = crash_before(c, i);
        uint16_t node = at(c, i)->node;
        if (crash == NONE) continue;
        uint64_t write = last_of(c, node, KIND(PERSIST), crash),
                 told = last_of(c, node, KIND(VOTE) | KIND(DECIDE), crash);
        uint64_t input = told == NONE ? NONE : input_of(c, told);
        bool vote = is_kind(c, told, QRT_KIND_VOTE), binds = vote || (told != NONE && at(c, told)->detail);
        if (write == NONE && last_of(c, node, KIND(SEND), crash) == NONE) continue;
        if (write == NONE && !any_node_persists(c))
            text_format(c->text, sizeof c->text,
                        "%s crashed at %.3f s and had persisted nothing, so it restarted without all that it knew.",
                        name_of(c, node).text, seconds_at(c, crash));
        else if (binds && input != NONE && (write == NONE || write < input) && !repeats_told(c, told))
            text_format(c->text, sizeof c->text,
                        "n%u %s at %.3f s without persisting that, crashed, and restarted without its %s.", node,
                        vote ? "voted" : "decided", seconds_at(c, told), vote ? "vote" : "decision");
        else if (surely || state_before(c, node, crash) == state_before(c, node, input_after(c, i)))
            continue;
        else if (write == NONE)
            text_format(c->text, sizeof c->text, "%s crashed at %.3f s, and restarted without what it had learnt.",
                        name_of(c, node).text, seconds_at(c, crash));
        else
            text_format(c->text, sizeof c->text,
                        "%s crashed at %.3f s and restarted with what it had persisted at %.3f s; the rest of its "
                        "state was lost.",
                        name_of(c, node).text, seconds_at(c, crash), seconds_at(c, write));
        c->crash = true;
        if (c->bad == NONE) c->focus = i;
        return true;
    }
    return false;
}

static bool say_two_leaders(struct cause *c) {
    if (!leads(c, c->bad) || !leads(c, c->against)) return false;
    uint16_t first = at(c, c->against)->node, second = at(c, c->bad)->node;
    for (uint64_t i = c->bad; i-- > 0;) {
        uint64_t crash = crash_before(c, i);
        if (crash == NONE || at(c, i)->node == second) continue;
        if (i < c->against) break;
        text_format(c->text, sizeof c->text,
                    "n%u crashed at %.3f s and restarted between the elections of n%u and n%u in term %" PRIu64
                    "; a node that does not persist its vote can vote twice in a term.",
                    at(c, i)->node, seconds_at(c, crash), first, second, at(c, c->bad)->term);
        c->crash = true;
        return true;
    }
    return false;
}

/* Whether the sender repeats a lost message. The same text for another request is another message. */
static bool is_resent(const struct cause *c, uint64_t lost) {
    const struct rerun_message *m = message_at(c, lost), *again;
    const qrt_event *e = at(c, lost);
    uint16_t sender = message_sender(c, lost);
    for (uint64_t i = lost + 1; m && i < c->end; i++) {
        const qrt_event *send = at(c, i);
        if (send->kind != QRT_KIND_SEND || send->node != sender || send->peer != e->node) continue;
        if ((again = message_at(c, i)) && again->all == m->all && !is_kind(c, input_of(c, i), QRT_KIND_PROPOSE))
            return true;
    }
    return !m;
}

/* The next crash of a node that has received a message, if it persists nothing in between. */
static uint64_t crash_after(const struct cause *c, uint64_t received) {
    for (uint64_t i = received; i < c->end; i++)
        if (at(c, i)->node == at(c, received)->node && kind_in(at(c, i)->kind, KIND(PERSIST) | KIND(CRASH)))
            return at(c, i)->kind == QRT_KIND_CRASH ? i : NONE;
    return NONE;
}

/* kinds: the messages that were lost or corrupted on their way, or those that arrived before a crash. */
static bool say_lost(struct cause *c, uint64_t kinds) {
    char words[MESSAGE_SAYS_MAX];
    size_t tried = 0;
    for (uint64_t i = c->end; i-- > 0 && tried < LOSSES_MAX;) {
        const qrt_event *e = at(c, i);
        if (!kind_in(e->kind, kinds)) continue;
        bool corrupted = e->kind == QRT_KIND_REJECT;
        qrt_event known = *e;
        known.peer = message_sender(c, i);
        if (!between_nodes(&known) || (corrupted && e->detail != QRT_DROP_CORRUPT)) continue;
        uint64_t crash = e->kind == QRT_KIND_RECEIVE ? crash_after(c, i) : i;
        if (crash == NONE || (tried++, is_resent(c, i))) continue;
        if (crash == i)
            text_format(c->text, sizeof c->text, "%s never got %s, which was %s at %.3f s, and nothing sends it again.",
                        name_of(c, e->node).text, message_words(c, i, words), corrupted ? "corrupted" : "lost",
                        seconds_at(c, i));
        else
            text_format(c->text, sizeof c->text,
                        "%s got %s, but forgot it in its crash at %.3f s, and nothing sends it again.",
                        name_of(c, e->node).text, message_words(c, i, words), seconds_at(c, crash));
        c->crash = crash != i;
        if (c->bad == NONE) c->focus = crash;
        return true;
    }
    return false;
}

/* The heal with which a campaign ends the faults. Then it pauses a minority, to test progress. NONE: there is no heal,
 * or the violation came before it. */
static uint64_t last_heal(const struct cause *c) {
    for (uint64_t i = c->end; c->bad == NONE && i-- > 0;)
        if (at(c, i)->kind == QRT_KIND_FAULT && at(c, i)->detail == FAULT_HEAL) return i;
    return NONE;
}

static void say_nothing_found(struct cause *c) {
    uint64_t fault = NONE, received = NONE, sent = 0, healed = last_heal(c);
    for (uint64_t i = 0; i < c->end; i++) {
        const qrt_event *e = at(c, i);
        bool harmless = e->detail == FAULT_HEAL || e->detail == FAULT_PROPOSE || i >= healed;
        if (e->kind == QRT_KIND_FAULT && !harmless && fault == NONE) fault = i;
        if (e->kind == QRT_KIND_RECEIVE && between_nodes(e)) received = i;
        sent += e->kind == QRT_KIND_SEND && between_nodes(e);
    }
    bool silent = !sent && c->run->own; /* the workload of a program may need no messages */
    if (silent)
        text_format(c->text, sizeof c->text, "No node ever sends a message to another node.");
    else if (fault == NONE)
        text_format(c->text, sizeof c->text, "It needs no crash and no lost message: the mistake shows without them.");
    else
        text_format(c->text, sizeof c->text, "It follows the fault `%s` at %.3f s.",
                    fault_verb_name(at(c, fault)->detail), seconds_at(c, fault));
    c->crash = !silent && fault != NONE && at(c, fault)->detail == FAULT_CRASH;
    /* A picture shows the causes of its focus, and no message causes a fault. */
    if (c->bad == NONE && fault != NONE) c->focus = received == NONE || c->crash ? fault : received;
}

/* ---- the report ---- */

static void put_state(const struct cause *c, const char *name, uint32_t state, struct buffer *out) {
    char text[MESSAGE_TEXT_MAX];
    texts_copy(&c->run->rerun->texts, state, text, sizeof text);
    buffer_printf(out, ",\"%s\":", name);
    view_text(out, text, strlen(text));
}

static void put_restarts(const struct cause *c, struct buffer *out) {
    size_t count = 0;
    for (uint64_t i = c->end; i-- > 0 && count < RESTARTS_MAX;) {
        uint64_t crash = crash_before(c, i);
        uint16_t node = at(c, i)->node;
        if (crash == NONE) continue;
        uint32_t before = state_before(c, node, crash), after = state_before(c, node, input_after(c, i));
        if (before == after || !before || !after) continue;
        buffer_printf(out, "%s{\"node\":%u,\"time\":%.6f", count++ ? "," : "", node, seconds_at(c, crash));
        put_state(c, "before", before, out);
        put_state(c, "after", after, out);
        buffer_printf(out, "}");
    }
}

/* Whether the node's own exception has caused this crash. */
static bool follows_raise(const struct cause *c, uint64_t crash) {
    for (uint64_t i = crash; i-- > 0 && at(c, i)->time == at(c, crash)->time;)
        if (at(c, i)->kind == QRT_KIND_RAISE && at(c, i)->node == at(c, crash)->node) return true;
    return false;
}

/* False: the event is not a fault, or another event shows it. */
static bool fault_words(const struct cause *c, uint64_t i, uint64_t healed, char *out, size_t size) {
    const qrt_event *e = at(c, i);
    const char *verb = fault_verb_name(e->detail);
    if (e->kind == QRT_KIND_CRASH)
        return !follows_raise(c, i) && text_format(out, size, "%s crashes", name_of(c, e->node).text);
    if (crash_before(c, i) != NONE) return text_format(out, size, "%s restarts", name_of(c, e->node).text);
    if (e->kind == QRT_KIND_PAUSE)
        return text_format(out, size, "%s is paused%s", name_of(c, e->node).text,
                           i > healed ? ", to test progress without it" : "");
    if (e->kind == QRT_KIND_RESUME) return text_format(out, size, "%s resumes", name_of(c, e->node).text);
    if (e->kind != QRT_KIND_FAULT || text_lists("crash restart pause resume propose", verb)) return false;
    if (e->detail == FAULT_HEAL) return text_format(out, size, "the network is healed");
    if (fault_takes_messages(e->detail) && e->peer)
        return text_format(out, size, "%s a message from %s to %s", verb, name_of(c, e->node).text,
                           name_of(c, e->peer).text);
    size_t used = text_format(out, size, "%s", verb);
    if (e->node && e->node < QRT_CLIENT)
        used += text_format(out + used, size - used, " of %s", name_of(c, e->node).text);
    if (e->peer && e->peer < QRT_CLIENT) text_format(out + used, size - used, " and %s", name_of(c, e->peer).text);
    return true;
}

static void put_faults(const struct cause *c, struct buffer *out) {
    char says[VIEW_SAYS_MAX], text[VIEW_ALL_MAX];
    size_t count = 0;
    uint64_t healed = last_heal(c);
    for (uint64_t i = 0; i < c->end && count < LISTED_MAX; i++) {
        if (!fault_words(c, i, healed, says, sizeof says)) continue;
        text_format(text, sizeof text, "%.3f s: %s", seconds_at(c, i), says);
        buffer_printf(out, "%s", count++ ? "," : "");
        view_text(out, text, strlen(text));
    }
}

void view_cause(const struct trace *t, const struct view_run *run, const struct property *p, struct buffer *out) {
    struct cause c = {t, run, t->count, NONE, NONE, t->count - 1, ""};
    if (p && checkers_acts(p->name) && p->event < t->count) {
        struct explanation x;
        explain_violation(t, p, &x);
        c.focus = c.bad = p->event;
        c.end = p->event + 1;
        c.against = x.against.number < t->count ? x.against.number : NONE;
    }
    bool whole = c.bad == NONE; /* a safety property must hold whatever is lost */
    bool said = say_raised(&c, p) || say_timeout(&c) || say_old_entry(&c) || say_forgotten(&c, true) ||
                say_two_leaders(&c) || say_twice(&c, true) || say_twice(&c, false) || say_later_leader(&c) ||
                (whole && say_lost(&c, KIND(DROP) | KIND(REJECT))) || (whole && say_lost(&c, KIND(RECEIVE))) ||
                say_forgotten(&c, false) || say_lost(&c, KIND(DROP) | KIND(REJECT));
    if (!said) say_nothing_found(&c);
    buffer_printf(out, "{\"text\":");
    view_text(out, c.text, strlen(c.text));
    buffer_printf(out, ",\"crash\":%s", c.crash ? "true" : "false");
    buffer_printf(out, ",\"event\":%" PRIu64 ",\"faults\":[", c.focus);
    put_faults(&c, out);
    buffer_printf(out, "],\"restarts\":[");
    put_restarts(&c, out);
    buffer_printf(out, "]}");
}
