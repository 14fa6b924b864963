/* Broadcasts, by the definitions of Hadzilacos and Toueg ("A Modular Approach to Fault-Tolerant Broadcasts and Related
 * Problems", 1994). Four checkers share this code, and each has a state of its own.
 *
 *   reliable-broadcast   a node delivers a message once, and only if it was broadcast. In the end, every correct node
 *                        has delivered the messages that a correct node has broadcast or delivered
 *   fifo-order           a node delivers a message only after the earlier messages of its sender
 *   causal-order         and only after the messages that its sender had delivered before it
 *   total-order          no two nodes deliver two messages in opposite orders
 *
 * A node is correct if it never crashed. The orders hold for all nodes. A node that restarts counts as a new sender, and
 * may deliver a message again; what it delivered before still counts for the orders. In one life it may leave messages
 * out, but those that it delivers must keep the order.
 *
 * Why direct causes suffice. A message keeps only its sender's previous message, and what the sender delivered since.
 * A node that has delivered these was checked for their causes then.
 *
 * Why one message for each pair of nodes suffices. While two nodes agree, they agree on the last message that both have
 * delivered. A node's new delivery comes after that message, so it must come after it at the other node too.
 *
 * A node's delivery of its own message is no evidence for fifo-order or causal-order. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/lookup.h"
#include "base/order.h"
#include "base/random.h"
#include "check/checker.h"

enum order { RELIABLE, FIFO, CAUSAL, TOTAL };
enum { NO_CREATION, NO_DUPLICATION, VALIDITY, AGREEMENT, RELIABLE_PROPERTIES };

/* Messages and deliveries are numbered from 1, so that 0 means no message, or no delivery. */
struct past {
    uint32_t previous;      /* the last message that the node has broadcast */
    uint32_t latest, fresh; /* its last delivery; how many it has made since that broadcast */
};

struct message {
    uint64_t value, event;
    struct past past;
    uint32_t number; /* among those of its sender */
    uint16_t sender; /* 0: no broadcast of it was noted */
};

struct mark {       /* of a message at a node */
    uint32_t place; /* among the node's first deliveries; 0: it has not delivered the message */
    uint32_t life;  /* in which it last did */
    /* FIFO and CAUSAL: a later message that the node has delivered in its present life, if passed_in is that life */
    uint32_t passed_by, passed_in;
};

struct delivery {
    uint32_t message, before;
};

struct member {
    struct past past;
    uint32_t broadcasts, places, crashes;
    uint32_t last; /* the last message that it has delivered in its present life */
};

struct broadcasts {
    const struct check_config *config;
    enum order order;
    uint16_t size;          /* node i is at index i - 1 */
    bool confused;          /* two broadcasts had the same message, so a delivery does not say which one it is */
    struct member *members; /* [size] */
    uint32_t *common;       /* TOTAL: [size * size], the last message that both nodes have delivered */
    ARRAY(struct message) messages;
    ARRAY(struct mark) marks;          /* `size` for each message */
    ARRAY(struct delivery) deliveries; /* CAUSAL */
    struct lookup by_value;
};

struct name {
    char text[64];
};

static struct message *message_at(const struct broadcasts *b, uint32_t id) {
    return &b->messages.at[id - 1];
}

static struct mark *mark_at(const struct broadcasts *b, uint32_t id, unsigned node) {
    return &b->marks.at[(size_t)(id - 1) * b->size + node - 1];
}

static struct name name_of(const struct broadcasts *b, uint32_t id) {
    const struct message *m = message_at(b, id);
    struct name name;
    if (m->sender)
        text_format(name.text, sizeof name.text, "message %" PRIu32 " of n%u", m->number, m->sender);
    else
        text_format(name.text, sizeof name.text, "the message with the hash %" PRIx64, m->value);
    return name;
}

/* A broadcast and its deliveries have the same value, and explain/ looks for the latest event of that node. */
static struct counterpart event_of(uint64_t kinds, uint16_t node, uint64_t value) {
    return (struct counterpart){.kinds = kinds, .node = node, .value = value};
}

static size_t pairs_of(const struct broadcasts *b) {
    return b->order == TOTAL ? (size_t)b->size * b->size : 0;
}

static uint64_t broadcasts_memory(const void *state) {
    const struct broadcasts *b = state;
    return array_bytes(&b->messages) + array_bytes(&b->marks) + array_bytes(&b->deliveries) +
           b->by_value.size * sizeof *b->by_value.slots + pairs_of(b) * sizeof *b->common;
}

static uint32_t message_find(const struct broadcasts *b, uint64_t value) {
    for (struct probe p = lookup_probe(&b->by_value, random_mix(value)); lookup_next(&p);)
        if (b->messages.at[p.place].value == value) return p.place + 1;
    return 0;
}

static uint32_t message_add(struct broadcasts *b, const struct judge *j) {
    lookup_add(&b->by_value, random_mix(j->event->value), b->messages.count);
    array_push(&b->messages, (struct message){j->event->value, j->number});
    array_reach(&b->marks, b->messages.count * b->size);
    return (uint32_t)b->messages.count;
}

static void all_unknown(const struct broadcasts *b, struct judge *j, const char *why) {
    for (size_t i = 0; i < (b->order == RELIABLE ? RELIABLE_PROPERTIES : 1); i++) judge_unknown(j, i, "%s", why);
}

/* ---- events ---- */

static void on_broadcast(struct broadcasts *b, struct judge *j, const qrt_event *e) {
    struct member *sender = &b->members[e->node - 1];
    uint32_t id = message_find(b, e->value);
    if (id && message_at(b, id)->sender) {
        char why[PROPERTY_TEXT_MAX];
        text_format(why, sizeof why,
                    "n%u broadcasts the same as %s, so a delivery does not say which one it is; make each message "
                    "different, as in [sender, count, value]",
                    e->node, name_of(b, id).text);
        b->confused = true;
        return all_unknown(b, j, why);
    }
    if (!id) id = message_add(b, j);
    *message_at(b, id) = (struct message){e->value, j->number, sender->past, ++sender->broadcasts, e->node};
    sender->past = (struct past){.previous = id};
    if (b->order == RELIABLE) judge_count(j, VALIDITY);
}

static void judge_reliable(struct broadcasts *b, struct judge *j, const qrt_event *e, uint32_t id) {
    const struct mark *mark = mark_at(b, id, e->node);
    judge_count(j, NO_CREATION);
    judge_count(j, NO_DUPLICATION);
    judge_count(j, AGREEMENT);
    if (!message_at(b, id)->sender && !b->config->byzantine)
        judge_violate(j, NO_CREATION, (struct counterpart){0}, "n%u delivers a message that no node has broadcast",
                      e->node);
    if (mark->place && mark->life == b->members[e->node - 1].crashes)
        judge_violate(j, NO_DUPLICATION, event_of(KIND(DELIVER), e->node, e->value), "n%u delivers %s a second time",
                      e->node, name_of(b, id).text);
}

static void judge_causes(struct broadcasts *b, struct judge *j, const qrt_event *e, uint32_t id) {
    const struct message *m = message_at(b, id);
    if (!m->sender && !b->config->byzantine)
        return judge_unknown(j, 0, "n%u delivers a message whose broadcast was not noted before", e->node);
    /* A sender has the causes of its own message, whatever the protocol does. So that delivery is no evidence. */
    if (m->sender != e->node && (m->past.previous || m->past.fresh)) judge_count(j, 0);
    if (m->past.previous && !mark_at(b, m->past.previous, e->node)->place)
        judge_violate(j, 0, event_of(KIND(BROADCAST), m->sender, message_at(b, m->past.previous)->value),
                      "n%u delivers %s, but has not delivered %s", e->node, name_of(b, id).text,
                      name_of(b, m->past.previous).text);
    for (uint32_t i = 0, at = m->past.latest; i < m->past.fresh; i++, at = b->deliveries.at[at - 1].before) {
        uint32_t cause = b->deliveries.at[at - 1].message;
        if (!mark_at(b, cause, e->node)->place)
            judge_violate(j, 0, event_of(KIND(DELIVER), m->sender, message_at(b, cause)->value),
                          "n%u delivers %s, but has not delivered %s, which n%u had delivered before it broadcast",
                          e->node, name_of(b, id).text, name_of(b, cause).text, m->sender);
    }
}

static void judge_total(struct broadcasts *b, struct judge *j, const qrt_event *e, uint32_t id) {
    bool compared = false;
    for (unsigned other = 1; other <= b->size && !mark_at(b, id, e->node)->place; other++) {
        uint32_t place = mark_at(b, id, other)->place;
        unsigned low = other < e->node ? other : e->node, high = other + e->node - low;
        uint32_t *last = &b->common[(size_t)(low - 1) * b->size + high - 1];
        if (!place) continue;
        compared = compared || *last;
        if (*last && mark_at(b, *last, other)->place > place)
            judge_violate(j, 0, event_of(KIND(DELIVER), (uint16_t)other, message_at(b, *last)->value),
                          "n%u delivers %s after %s, but n%u has delivered them in the opposite order", e->node,
                          name_of(b, id).text, name_of(b, *last).text, other);
        *last = id;
    }
    if (compared) judge_count(j, 0);
}

/* Marks all direct and indirect causes of a message as passed. Each is visited once in a life. */
static void causes_pass(struct broadcasts *b, unsigned node, uint32_t id) {
    scoped_array ARRAY(uint32_t) stack = {};
    uint32_t life = b->members[node - 1].crashes;
    for (uint32_t next = id; next; next = stack.count ? stack.at[--stack.count] : 0) {
        const struct past *past = &message_at(b, next)->past;
        for (uint32_t i = 0, at = past->latest; i <= past->fresh; i++) {
            uint32_t cause = i < past->fresh ? b->deliveries.at[at - 1].message : past->previous;
            if (i < past->fresh) at = b->deliveries.at[at - 1].before;
            struct mark *mark = cause ? mark_at(b, cause, node) : NULL;
            if (!mark || mark->passed_in == life) continue;
            mark->passed_by = id, mark->passed_in = life;
            array_push(&stack, cause);
        }
    }
}

/* A restarted node delivers a message for the first time in its present life. */
static void judge_replay(struct broadcasts *b, struct judge *j, const qrt_event *e, uint32_t id) {
    const struct member *member = &b->members[e->node - 1];
    const struct mark *mark = mark_at(b, id, e->node);
    uint32_t later = mark->passed_in == member->crashes ? mark->passed_by : 0;
    if (b->order != TOTAL) causes_pass(b, e->node, id);
    if (b->order == TOTAL && member->last && mark_at(b, member->last, e->node)->place > mark->place)
        later = member->last;
    if (later)
        judge_violate(j, 0, event_of(KIND(DELIVER), e->node, message_at(b, later)->value),
                      "n%u has restarted, and delivers %s again after %s, which must follow it", e->node,
                      name_of(b, id).text, name_of(b, later).text);
}

static void on_deliver(struct broadcasts *b, struct judge *j, const qrt_event *e) {
    struct member *member = &b->members[e->node - 1];
    uint32_t id = message_find(b, e->value);
    if (!id) id = message_add(b, j);
    if (b->order == RELIABLE)
        judge_reliable(b, j, e, id);
    else if (b->order == TOTAL)
        judge_total(b, j, e, id);
    else
        judge_causes(b, j, e, id);
    struct mark *mark = mark_at(b, id, e->node);
    bool again = mark->place && mark->life == member->crashes;
    if (!mark->place) mark->place = ++member->places;
    mark->life = member->crashes;
    if (member->crashes && !again && b->order != RELIABLE) judge_replay(b, j, e, id);
    if (!again) member->last = id;
    if (b->order != CAUSAL || again) return;
    array_push(&b->deliveries, (struct delivery){id, member->past.latest});
    member->past.latest = (uint32_t)b->deliveries.count;
    member->past.fresh++;
}

static void broadcasts_event(void *state, struct judge *j, const qrt_event *e) {
    struct broadcasts *b = state;
    bool member = e->node >= 1 && e->node <= b->size;
    if (j->spent || b->confused || (!member && e->kind == QRT_KIND_CRASH)) return;
    if (!member) return all_unknown(b, j, "a node that is not a member has noted a message");
    if (e->kind == QRT_KIND_BROADCAST) on_broadcast(b, j, e);
    if (e->kind == QRT_KIND_DELIVER) on_deliver(b, j, e);
    if (e->kind == QRT_KIND_CRASH) {
        b->members[e->node - 1].crashes++;
        b->members[e->node - 1].past = (struct past){0};
        b->members[e->node - 1].last = 0;
    }
    j->spent = broadcasts_memory(b) > b->config->memory;
}

/* ---- the end ---- */

static bool is_correct(const struct broadcasts *b, unsigned node) {
    return node && !b->members[node - 1].crashes && !check_is_byzantine(b->config, node);
}

static bool reliable_owes(const void *state, size_t property, struct debt *d) {
    const struct broadcasts *b = state;
    for (uint32_t id = 1; id <= b->messages.count; id++) {
        const struct message *m = message_at(b, id);
        unsigned has = 0, lacks = 0;
        for (unsigned node = b->size; node; node--)
            if (is_correct(b, node)) *(mark_at(b, id, node)->place ? &has : &lacks) = node;
        if (property == VALIDITY && is_correct(b, m->sender) && !mark_at(b, id, m->sender)->place)
            text_format(d->text, sizeof d->text, "n%u has not delivered its own message %" PRIu32, m->sender,
                        m->number);
        else if (property == AGREEMENT && has && lacks)
            text_format(d->text, sizeof d->text, "n%u has delivered %s, but n%u has not", has, name_of(b, id).text,
                        lacks);
        else
            continue;
        d->event = m->event;
        d->node = (uint16_t)(property == VALIDITY ? m->sender : has);
        return true;
    }
    return false;
}

/* ---- the interface ---- */

static void *broadcasts_new(const struct check_config *config, enum order order) {
    struct broadcasts *b = mem_zero(1, sizeof *b);
    *b = (struct broadcasts){.config = config, .order = order, .size = config->member_count};
    b->members = mem_zero(b->size, sizeof *b->members);
    b->common = mem_zero(pairs_of(b), sizeof *b->common);
    return b;
}

static void *reliable_create(const struct check_config *config) {
    return broadcasts_new(config, RELIABLE);
}
static void *fifo_create(const struct check_config *config) {
    return broadcasts_new(config, FIFO);
}
static void *causal_create(const struct check_config *config) {
    return broadcasts_new(config, CAUSAL);
}
static void *total_create(const struct check_config *config) {
    return broadcasts_new(config, TOTAL);
}

static void broadcasts_destroy(void *state) {
    struct broadcasts *b = state;
    free(b->members);
    free(b->common);
    array_free(&b->messages);
    array_free(&b->marks);
    array_free(&b->deliveries);
    lookup_free(&b->by_value);
    free(b);
}

static void *broadcasts_clone(const void *state) {
    const struct broadcasts *from = state;
    struct broadcasts *b = mem_copy(from, sizeof *from);
    b->members = mem_copy(from->members, b->size * sizeof *b->members);
    b->common = mem_copy(from->common, pairs_of(b) * sizeof *b->common);
    array_copy(&b->messages, &from->messages);
    array_copy(&b->marks, &from->marks);
    array_copy(&b->deliveries, &from->deliveries);
    lookup_clone(&b->by_value, &from->by_value);
    return b;
}

static void put(struct buffer *out, uint64_t number) {
    buffer_append(out, &number, sizeof number);
}

/* The fresh deliveries are a set, so the sum of their hashes represents them. */
static void past_save(const struct broadcasts *b, struct past past, struct buffer *out) {
    uint64_t sum = 0;
    if (b->order != FIFO && b->order != CAUSAL) return;
    for (uint32_t i = 0, at = past.latest; i < past.fresh; i++, at = b->deliveries.at[at - 1].before)
        sum += random_mix(~message_at(b, b->deliveries.at[at - 1].message)->value);
    put(out, past.previous ? message_at(b, past.previous)->value : 0);
    put(out, (uint64_t)past.fresh << 1 | !past.previous);
    put(out, sum);
}

/* Messages are sorted by their values, so that the order of unrelated events leaves no trace. */
static void broadcasts_save(const void *state, struct buffer *out) {
    const struct broadcasts *b = state;
    uint64_t *values = mem_alloc(b->messages.count * sizeof *values);
    for (size_t i = 0; i < b->messages.count; i++) values[i] = b->messages.at[i].value;
    sort_stable(values, b->messages.count, sizeof *values, order_u64);
    put(out, (uint64_t)b->messages.count << 1 | b->confused);
    for (size_t i = 0; i < b->messages.count; i++) {
        uint32_t id = message_find(b, values[i]);
        put(out, values[i]);
        put(out, (uint64_t)message_at(b, id)->number << 16 | message_at(b, id)->sender);
        past_save(b, message_at(b, id)->past, out);
        for (unsigned node = 1; node <= b->size; node++) {
            const struct mark *mark = mark_at(b, id, node);
            uint64_t place = b->order == TOTAL ? mark->place : mark->place > 0;
            put(out, place << 1 | (place && mark->life == b->members[node - 1].crashes));
        }
    }
    for (unsigned node = 1; node <= b->size; node++) {
        past_save(b, b->members[node - 1].past, out);
        if (b->order == RELIABLE) put(out, is_correct(b, node));
    }
    free(values);
}

static const struct property_entry reliable_properties[] = {
    [NO_CREATION] = {"no-creation", "a node delivers only messages that were broadcast", "message(s) delivered"},
    [NO_DUPLICATION] = {"no-duplication", "a node delivers a message at most once", "message(s) delivered"},
    [VALIDITY] = {"broadcast-validity", "a node that never crashes delivers its own messages in the end",
                  "broadcast(s)", .at_end = true},
    [AGREEMENT] = {"broadcast-agreement", "the nodes that never crash deliver the same messages in the end",
                   "message(s) delivered", .at_end = true},
};
static const struct property_entry order_properties[] = {
    [FIFO] = {"fifo-order", "a node delivers the messages of each sender in the order of their broadcasts",
              "message(s) delivered after another"},
    [CAUSAL] = {"causal-order", "a node delivers a message only after all that its sender had broadcast or delivered",
                "message(s) delivered after a cause"},
    [TOTAL] = {"total-order", "no two nodes deliver two messages in opposite orders", "message(s) compared"},
};

#define SHARED                                                                             \
    .kinds = KIND(BROADCAST) | KIND(DELIVER) | KIND(CRASH), .destroy = broadcasts_destroy, \
    .memory = broadcasts_memory, .clone = broadcasts_clone, .event = broadcasts_event, .save = broadcasts_save
const struct checker reliable_checker = {.name = "reliable-broadcast",
                                         .properties = reliable_properties,
                                         .property_count = RELIABLE_PROPERTIES,
                                         .create = reliable_create,
                                         .owes = reliable_owes,
                                         SHARED};
const struct checker fifo_checker = {
    .name = "fifo-order", .properties = &order_properties[FIFO], .property_count = 1, .create = fifo_create, SHARED};
const struct checker causal_checker = {.name = "causal-order",
                                       .properties = &order_properties[CAUSAL],
                                       .property_count = 1,
                                       .create = causal_create,
                                       SHARED};
const struct checker total_checker = {
    .name = "total-order", .properties = &order_properties[TOTAL], .property_count = 1, .create = total_create, SHARED};
#undef SHARED
