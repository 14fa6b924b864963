/* See scene.h. */
#include "report/view/scene.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "protocol/face.h"
#include "protocol/message.h"
#include "protocol/rpc.h"
#include "report/look.h"

#define INPUTS                                                                                            \
    (KIND(RECEIVE) | KIND(DROP) | KIND(TIMER) | KIND(PROPOSE) | KIND(START) | KIND(CRASH) | KIND(PAUSE) | \
     KIND(RESUME) | KIND(FAULT))
#define GUESTS_MAX 64 /* events can name the voters only among this many nodes */

enum { ROLE_ASKS = 0xfe, ROLE_DOWN = 0xff }; /* in addition to those of qrt_role */

const char *const scene_parts[SCENE_PARTS] = {"", "does", "crashes", "starts", "sends", "hears", "misses"};
const char *const scene_lives[SCENE_LIVES] = {"", "up", "stands", "leads", "down", "guest", "asks"};
const char *const scene_looks[VIEW_LOOKS] = {"", "good", "bad"};
const char *const scene_legend[SCENE_LIVES] = {
    "", "", "stands for election", "leads", "down", "may not vote", "waits for an answer"};

void scene_look(struct buffer *out) {
    buffer_printf(out, "{");
    look_write(out);
    buffer_printf(out, ",\"legend\":{\"lost\":\"" SCENE_LOST "\"");
    for (int life = LIFE_STANDS; life < SCENE_LIVES; life++)
        buffer_printf(out, ",\"%s\":\"%s\"", scene_lives[life], scene_legend[life]);
    buffer_printf(out, "}}");
}

struct view_run view_run_of(const struct protocol *p, const void *options, uint16_t nodes) {
    return (struct view_run){.nodes = nodes,
                             .names = rpc_node_names(p, options),
                             .words = p->pictures ? p->pictures->words : NULL,
                             .elections = p->pictures ? p->pictures->elections : NULL,
                             .term = face_term_name(p),
                             .elects = p->elects,
                             .own = p->user && p->user->parts,
                             .replicates = p->log && !p->values,
                             .ballots = p->pictures && p->pictures->ballots};
}

void scene_init(struct scene *s, const struct trace *t, const struct view_run *run) {
    *s = (struct scene){
        .trace = t, .run = run, .roles = mem_zero(VIEW_NODES, 1), .followed = trace_first(t), .next = EXPLAIN_NONE};
}

void scene_free(struct scene *s) {
    free(s->roles);
    array_free(&s->sends);
    lookup_free(&s->sends_by);
}

/* ---- lifelines ---- */

/* A node leads while it leads any shard. */
static void follow_role(struct scene *s, const qrt_event *e) {
    uint8_t role = e->kind == QRT_KIND_ROLE ? e->detail : QRT_ROLE_NONE;
    s->roles[view_replica(e)] = s->roles[e->node] = role;
    for (int g = 1; view_replica(e) != e->node && g <= SHARDS_MAX; g++)
        if (s->roles[e->node + g * VIEW_SHARD] == QRT_ROLE_LEADER) s->roles[e->node] = QRT_ROLE_LEADER;
}

static void follow(struct scene *s, const qrt_event *e) {
    switch (e->kind) {
    case QRT_KIND_ROLE:
    case QRT_KIND_START: follow_role(s, e); break;
    case QRT_KIND_CRASH:
        for (int g = 1; e->node < VIEW_SHARD && g <= SHARDS_MAX; g++)
            s->roles[e->node + g * VIEW_SHARD] = QRT_ROLE_NONE;
        s->roles[e->node] = ROLE_DOWN;
        break;
    case QRT_KIND_MEMBERS:
        if (!e->group && e->node && e->node <= GUESTS_MAX) {
            uint64_t bit = UINT64_C(1) << (e->node - 1);
            s->guests = (e->link | e->value) & bit ? s->guests & ~bit : s->guests | bit;
        }
        break;
    case QRT_KIND_INVOKE: s->roles[e->node] = ROLE_ASKS; break;
    case QRT_KIND_RETURN: s->roles[e->node] = QRT_ROLE_NONE; break;
    default: break;
    }
}

uint8_t scene_life(struct scene *s, uint16_t node, uint64_t before) {
    while (s->followed < before) follow(s, trace_at(s->trace, s->followed++));
    switch (s->roles[node]) {
    case ROLE_DOWN: return LIFE_DOWN;
    case ROLE_ASKS: return LIFE_ASKS;
    case QRT_ROLE_LEADER: return LIFE_LEADS;
    case QRT_ROLE_PRE_CANDIDATE:
    case QRT_ROLE_CANDIDATE: return LIFE_STANDS;
    default: return node && node <= GUESTS_MAX && s->guests >> (node - 1) & 1 ? LIFE_GUEST : LIFE_UP;
    }
}

/* Sets *life, and returns the node's role before that event. Only the few events that depend on earlier ones pay for
 * following them. */
static uint8_t find_life(struct scene *s, const qrt_event *e, uint64_t number, uint8_t *life) {
    *life = e->kind == QRT_KIND_INVOKE ? LIFE_ASKS : e->kind == QRT_KIND_RETURN ? LIFE_UP : LIFE_SAME;
    if (!kind_in(e->kind, KIND(ROLE) | KIND(START) | KIND(CRASH) | KIND(MEMBERS))) return QRT_ROLE_NONE;
    uint8_t was = scene_life(s, e->node, number), role = s->roles[view_replica(e)];
    *life = scene_life(s, e->node, number + 1);
    if (e->kind == QRT_KIND_MEMBERS && *life == was) *life = LIFE_SAME;
    return role;
}

/* ---- steps and arrows ---- */

static bool is_log_line(const qrt_event *e) {
    return e->kind == QRT_KIND_NOTE && e->detail == NOTE_LOG_LINE && e->link;
}

static uint64_t step_of(struct scene *s, uint64_t number) {
    uint64_t first = number;
    for (; first > trace_first(s->trace); first--) {
        const qrt_event *e = trace_at(s->trace, first), *before = trace_at(s->trace, first - 1);
        bool is_input = kind_in(e->kind, INPUTS) && !view_is_operation(s->run, e);
        if (before->node != e->node || before->time != e->time || is_input || is_log_line(e)) break;
        if (first != s->next) continue;
        first = s->step;
        break;
    }
    s->next = number + 1;
    return s->step = first;
}

/* Where the event number of that message's send is stored; NULL: it is not stored. */
static uint64_t *sending_of(const struct scene *s, uint64_t link) {
    for (struct probe p = lookup_probe(&s->sends_by, hash_fold(0, link)); lookup_next(&p);)
        if (trace_at(s->trace, s->sends.at[p.place])->link == link) return &s->sends.at[p.place];
    return NULL;
}

static void find_arrow(struct scene *s, const qrt_event *e, uint64_t number, struct scene_event *out) {
    uint64_t *sent = sending_of(s, e->link);
    bool own = !e->peer || e->peer == e->node;
    out->side = (own ? e->node > 1 : e->peer < e->node) ? -1 : 1;
    if (s->run->rerun) out->told = rerun_message(s->run->rerun, e->link);
    if (out->part != PART_SENDS) {
        if (sent) out->sent = *sent;
        return;
    }
    if (!sent) {
        lookup_add(&s->sends_by, hash_fold(0, e->link), s->sends.count);
        sent = array_add(&s->sends);
    }
    *sent = number;
}

static bool was_proposed(const struct view_run *run, const char *text) {
    char name[20];
    text_format(name, sizeof name, "%016" PRIx64, hash_bytes(text, strlen(text), 0));
    return json_object_get(run->values, name);
}

/* The kinds of a protocol's messages are numbered in a row, and take the hues in turn. Messages of clients and of failure
 * detectors belong to no protocol, and are grey. A custom protocol's kinds are in the order of their first sends. */
static void find_type(const struct scene *s, const qrt_event *e, struct scene_event *out) {
    if (out->sent != EXPLAIN_NONE) e = trace_at(s->trace, out->sent);
    if (e->kind == QRT_KIND_DROP) return; /* only its send has its kind */
    uint8_t topic = topic_of(s->run, e);
    if (topic == TOPIC_CLIENTS)
        text_format(out->type, sizeof out->type, "client");
    else if (out->told)
        texts_copy(&s->run->rerun->texts, out->told->type, out->type, sizeof out->type);
    else
        text_format(out->type, sizeof out->type, "%s", wire_kind_label(e->detail));
    if (topic == TOPIC_CLIENTS || topic == TOPIC_DETECTOR) return;
    uint32_t variant = out->told ? out->told->variant : 0;
    if (s->run->own && was_proposed(s->run, out->type)) { /* a bare value names no kind */
        text_format(out->type, sizeof out->type, "value");
        variant = 0;
    }
    out->hue = (uint8_t)(1 + (e->detail + variant) % LOOK_HUES);
}

static uint8_t part_of(const qrt_event *e, const char *says) {
    switch (e->kind) {
    case QRT_KIND_SEND: return PART_SENDS;
    case QRT_KIND_RECEIVE: return PART_HEARS;
    case QRT_KIND_DROP: return PART_MISSES;
    case QRT_KIND_CRASH: return PART_CRASHES;
    default: return !*says ? PART_NONE : e->kind == QRT_KIND_START ? PART_STARTS : PART_DOES;
    }
}

void scene_event(struct scene *s, uint64_t number, struct scene_event *out) {
    const qrt_event *e = trace_at(s->trace, number);
    *out = (struct scene_event){.step = step_of(s, number), .sent = EXPLAIN_NONE};
    words_of(s->run, s->trace, number, find_life(s, e, number, &out->life), &out->words);
    if (is_log_line(e) && s->run->rerun) out->told = rerun_message(s->run->rerun, e->link);
    if (e->kind == QRT_KIND_TIMER && s->run->rerun) out->told = rerun_timer(s->run->rerun, number);
    if (out->told) texts_copy(&s->run->rerun->texts, out->told->says, out->words.says, sizeof out->words.says);
    out->part = part_of(e, out->words.says);
    if (scene_is_message(out->part)) {
        find_arrow(s, e, number, out);
        find_type(s, e, out);
    }
    out->topic = out->told && out->told->topic ? out->told->topic : topic_of(s->run, e);
}
