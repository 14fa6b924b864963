/* See nodes.h. */
#include "tools/explore/model/nodes.h"

#include <string.h>

#include "base/check.h"
#include "base/hash.h"
#include "protocol/message.h"
#include "tools/explore/model/proxy.h"
#include "tools/explore/model/register.h"

#define STATE_BYTES 4096u                     /* what a state of a node takes, unless its protocol says otherwise */
#define INDEX_BYTES 32u                       /* for each reaction, at most, in the index of its place */
#define LONG_WAIT_NS INT64_C(100000000000000) /* longer than any timeout */

void nodes_free(struct nodes *n) {
    for (size_t i = 0; i < n->places.count; i++) {
        n->protocol->destroy(n->places.at[i].live);
        if (!n->places.at[i].shares_disk) n->protocol->destroy(n->places.at[i].disk);
        lookup_free(&n->places.at[i].reactions_by);
    }
    array_free(&n->places);
    array_free(&n->parcels);
    array_free(&n->reactions);
    array_free(&n->sent);
    array_free(&n->events);
    array_free(&n->cuts);
    lookup_free(&n->places_by);
    lookup_free(&n->parcels_by);
    lookup_free(&n->disks_by);
    buffer_free(&n->bytes);
    buffer_free(&n->scratch);
    outbox_free(&n->out);
    outbox_free(&n->ignored);
}

uint64_t nodes_memory(const struct nodes *n) {
    uint64_t each = n->protocol && n->protocol->untimed->state_bytes ? n->protocol->untimed->state_bytes : STATE_BYTES;
    return (n->places.count + n->disks_by.count) * each + array_bytes(&n->places) + array_bytes(&n->reactions) +
           n->reactions.count * INDEX_BYTES + n->bytes.capacity + array_bytes(&n->events) + array_bytes(&n->sent) +
           array_bytes(&n->cuts);
}

/* Stores the bytes, and returns their offset in n->bytes. */
static uint32_t keep(struct nodes *n, const void *data, size_t size) {
    uint32_t at = (uint32_t)n->bytes.size;
    CHECK(n->bytes.size + size < UINT32_MAX);
    buffer_append(&n->bytes, data, size);
    return at;
}

static uint32_t parcel_of(struct nodes *n, const struct effect *e) {
    const uint8_t *frame = effect_bytes(e, n->out.arena.data);
    uint64_t hash = hash_bytes(frame, e->size, 0);
    for (struct probe p = lookup_probe(&n->parcels_by, hash); lookup_next(&p);) {
        const struct parcel *known = &n->parcels.at[p.place];
        if (known->size == e->size && !memcmp(n->bytes.data + known->at, frame, e->size)) return p.place;
    }
    lookup_add(&n->parcels_by, hash, n->parcels.count);
    n->met.own_message = n->met.own_message || e->peer == n->config.node;
    return (uint32_t)array_push(&n->parcels,
                                (struct parcel){e->term, keep(n, frame, e->size), e->size, n->config.node, e->peer});
}

static const uint8_t *disk_bytes(const struct nodes *n, const struct place *p) {
    return n->bytes.data + p->at + p->size - p->disk_size;
}

/* Many places of a node have the same disk. The next place, `p`, uses that of the first of them. */
static void share_disk(struct nodes *n, struct place *p) {
    uint64_t hash = hash_bytes(disk_bytes(n, p), p->disk_size, p->node);
    for (struct probe at = lookup_probe(&n->disks_by, hash); lookup_next(&at);) {
        const struct place *known = &n->places.at[at.place];
        if (known->node != p->node || known->disk_size != p->disk_size) continue;
        if (memcmp(disk_bytes(n, known), disk_bytes(n, p), p->disk_size)) continue;
        n->protocol->destroy(p->disk);
        p->disk = known->disk;
        p->shares_disk = true;
        return;
    }
    p->shares_disk = false;
    lookup_add(&n->disks_by, hash, n->places.count);
}

/* Returns the number of that place, and adds it if it is new. Takes ownership of p->live and p->disk. */
static uint32_t place_of(struct nodes *n, struct place *p) {
    buffer_clear(&n->scratch);
    buffer_append(&n->scratch, &p->node, sizeof p->node);
    buffer_append(&n->scratch, &p->timers, sizeof p->timers);
    buffer_append(&n->scratch, &p->down, sizeof p->down);
    buffer_append(&n->scratch, &p->damaged, sizeof p->damaged);
    buffer_append(&n->scratch, (uint8_t[]){p->how, p->flushes, p->stalled, p->recovering}, 4);
    if (p->flushes) buffer_append(&n->scratch, p->answers, sizeof p->answers);
    n->protocol->untimed->save(p->live, &n->scratch);
    size_t before_disk = n->scratch.size;
    n->protocol->untimed->save(p->disk, &n->scratch);
    p->size = (uint32_t)n->scratch.size;
    p->disk_size = (uint32_t)(n->scratch.size - before_disk);
    uint64_t hash = hash_bytes(n->scratch.data, p->size, 0);
    for (struct probe at = lookup_probe(&n->places_by, hash); lookup_next(&at);) {
        const struct place *known = &n->places.at[at.place];
        if (known->size != p->size || memcmp(n->bytes.data + known->at, n->scratch.data, p->size)) continue;
        n->protocol->destroy(p->live);
        n->protocol->destroy(p->disk);
        return at.place;
    }
    struct protocol_status status = {0};
    if (n->protocol->untimed->decides_once) n->protocol->status(p->live, &status);
    p->decided = status.commit;
    p->later = n->protocol->user ? proxy_later_timers(p) : 0;
    p->round = (uint32_t)status.term;
    p->at = keep(n, n->scratch.data, p->size);
    p->reactions_by = (struct lookup){0};
    share_disk(n, p);
    lookup_add(&n->places_by, hash, n->places.count);
    return (uint32_t)array_push(&n->places, *p);
}

/* ---- a step ---- */

static void note(struct nodes *n, const struct effect *e) {
    array_push(&n->events, (qrt_event){.node = n->config.node,
                                       .kind = (uint8_t)e->a,
                                       .detail = (uint8_t)e->b,
                                       .peer = e->peer,
                                       .term = e->term,
                                       .index = e->index,
                                       .link = e->c,
                                       .value = e->d});
}

static void write_record(struct nodes *n, struct place *p, const struct effect *e) {
    struct event record = {.kind = EVENT_RECORD, .as.record.data = {n->out.arena.data + e->offset, e->size}};
    n->protocol->step(p->disk, &record, &n->ignored);
    outbox_clear(&n->ignored);
    p->how = QRT_START_RECOVERED;
}

/* Whether the step's records so far become durable. */
static bool is_durable(const struct nodes *n, const struct place *p) {
    uint8_t crash = n->now.input.crash;
    return !p->stalled && (!crash || crash == CRASH_WHEN_DURABLE || n->now.written < crash);
}

/* Returns whether the record becomes durable. flushes: those before the step. */
static bool persist(struct nodes *n, struct place *p, const struct effect *e, uint8_t flushes) {
    n->now.written++;
    n->met.write = true;
    if (n->now.input.write == WRITE_LOST + n->now.written - 1) p->stalled = true;
    if (!p->stalled && (flushes || n->now.input.write == WRITE_LATE)) p->flushes = flushes ? 2 : 1;
    if (is_durable(n, p) && !p->damaged) write_record(n, p, e);
    return is_durable(n, p);
}

/* Whether it is a promise to others, which waits for the records before it unless it is FX_BEFORE_DURABLE. */
static bool binds(const struct effect *e) {
    return e->kind == FX_SEND || (e->kind == FX_NOTE && note_binds(e));
}

static bool waits_for_disk(const struct effect *e) {
    return binds(e) && !(e->flags & FX_BEFORE_DURABLE);
}

static bool is_noted(const struct nodes *n, const struct effect *e) {
    return e->kind == FX_NOTE && e->a != QRT_KIND_START && n->noted >> e->a & 1;
}

/* A Byzantine node reports no role. */
static bool tracks_recovery(const struct nodes *n, const struct place *p) {
    return n->protocol->model->recovers_from_peers && !node_list_has(protocol_byzantine(n->protocol), p->node);
}

static void follow_role(struct place *p, const struct effect *note) {
    if (note->a == QRT_KIND_ROLE) p->recovering = note->b == QRT_ROLE_RECOVERING;
    if (note->a == QRT_KIND_NOTE && note->b == QRT_NAMED_ROLE) p->recovering = false;
}

/* flushes: those that a message waits for. */
static void act(struct nodes *n, struct place *p, const struct effect *e, uint32_t flushes) {
    if (e->kind == FX_SEND) {
        array_push(&n->sent, parcel_of(n, e) | (waits_for_disk(e) ? flushes << WAITS_SHIFT : 0));
        n->met.at_once = n->met.at_once || !waits_for_disk(e);
    } else if (e->kind == FX_TIMER) {
        uint32_t bit = UINT32_C(1) << e->a & n->protocol->untimed->timers;
        p->timers = (int64_t)e->b == INT64_MAX ? p->timers & ~bit : p->timers | bit;
        n->now.armed |= p->timers & bit;
    } else if (e->kind == FX_NOTE) {
        note(n, e);
        if (tracks_recovery(n, p)) follow_role(p, e);
        n->met.note = n->met.note || (is_noted(n, e) && !waits_for_disk(e));
    }
}

/* A crash before a message equals the loss of that message, but a crash before a note is a case of its own. */
static void add_cut(struct nodes *n, const struct effect *e, uint8_t crash, size_t index) {
    if (!is_noted(n, e) || n->now.input.crash || n->clients) return;
    array_push(&n->cuts, (struct cut){(uint16_t)(index + 1), crash});
}

/* An answer waits for all records of its step, and for earlier ones. */
static void reply(struct nodes *n, struct place *p, const struct effect *e) {
    if (n->clients && e->a) {
        uint8_t answer = register_answer(n->clients, (uint32_t)e->a - 1, e, n->out.arena.data);
        n->now.refused = n->now.refused || !answer;
        uint8_t *answers = p->flushes ? p->answers[p->flushes - 1] : n->now.answers;
        if (is_durable(n, p)) answers[e->a - 1] = answer;
    } else if (e->b != QRT_OK) {
        n->now.refused = true;
        if (nodes_retry(n) && !n->now.input.crash && !p->stalled) n->now.retried |= (uint8_t)(1u << (e->a - 1));
    }
}

static bool is_broadcast(const struct effect *e) {
    return e->kind == FX_NOTE && e->a == QRT_KIND_BROADCAST && note_binds(e);
}

/* As in node/driver.c, a message that does not wait for the disk releases the broadcasts before it. */
static void note_broadcasts(struct nodes *n, size_t from, size_t to) {
    for (size_t i = from; i < to; i++)
        if (is_broadcast(&n->out.effects.at[i])) note(n, &n->out.effects.at[i]);
}

/* With split writes, the effects that a crash counts are those after the step's last record. */
static size_t first_counted(const struct nodes *n) {
    size_t i = n->protocol->model->splits_writes ? n->out.effects.count : 0;
    while (i && n->out.effects.at[i - 1].kind != FX_PERSIST) i--;
    return i;
}

/* Returns how many records have become durable. No machine runs, so nothing is applied. */
static size_t carry_out(struct nodes *n, struct place *p) {
    const struct effect *all = n->out.effects.at;
    size_t count = n->out.effects.count, durable = 0;
    size_t first = is_durable(n, p) ? count : 0, lost = first; /* the first record, and the first that is not durable */
    size_t released = 0;                                       /* the broadcasts before this effect are noted */
    uint8_t flushes = p->flushes;
    bool shows = false; /* others can tell that the step has begun */
    for (size_t i = 0; i < count && input_reaches(n->now.input, false, i); i++) {
        const struct effect *e = &all[i];
        CHECK(e->kind <= FX_REPLY || e->kind == FX_NOTE);
        if (e->kind == FX_PERSIST) {
            bool kept = persist(n, p, e, flushes);
            durable += kept;
            if (i < first) first = i;
            if (i < lost && !kept) lost = i;
        } else if (i < first || !waits_for_disk(e)) {
            if (e->kind == FX_SEND && i > first) {
                note_broadcasts(n, released > first ? released : first, i);
                released = i;
            }
            if (shows) add_cut(n, e, 1, i);
            shows = shows || e->kind == FX_SEND || is_noted(n, e);
            n->now.early = n->now.early || (binds(e) && (!n->now.written || !waits_for_disk(e)));
            act(n, p, e, flushes);
        }
    }
    for (size_t i = first, counted = first_counted(n), waited = 0; i < lost; i++) {
        if (!waits_for_disk(&all[i])) continue;
        if (i >= counted && !input_reaches(n->now.input, true, waited)) break;
        if (i >= counted && !protocol_keeps_notes(n->protocol)) add_cut(n, &all[i], CRASH_WHEN_DURABLE, waited++);
        if (i >= released || !is_broadcast(&all[i])) act(n, p, &all[i], p->flushes);
    }
    if (p->stalled && n->met.at_once)
        note_broadcasts(n, released > lost ? released : lost, count); /* for later steps */
    for (size_t i = 0; i < count; i++)
        if (all[i].kind == FX_REPLY) reply(n, p, &all[i]);
    outbox_clear(&n->out);
    return durable;
}

static void step(struct nodes *n, struct place *p, struct event event) {
    const struct event stored = {.kind = EVENT_STORED, .mono = p->clock};
    event.mono = p->clock;
    n->protocol->step(p->live, &event, &n->out);
    for (size_t durable = carry_out(n, p); durable; durable--) {
        n->protocol->step(p->live, &stored, &n->out);
        durable += carry_out(n, p);
    }
}

static void propose(struct nodes *n, struct place *p, struct input input) {
    struct bytes value = n->proposals[input.what];
    if (n->clients) return step(n, p, register_request(n->clients, input.what));
    note(n, &(struct effect){.a = QRT_KIND_PROPOSE, .b = ENTRY_OPAQUE, .d = hash_bytes(value.data, value.size, 0)});
    if (n->protocol->untimed->refused_by) {
        buffer_clear(&n->scratch);
        n->protocol->untimed->refused_by(&n->config, value, input.refusers, &n->scratch);
        value = bytes_of(n->scratch.data, n->scratch.size);
    }
    step(n, p,
         (struct event){
             .kind = EVENT_PROPOSE,
             .as.propose = {
                 .token = input.what + 1, .kind = ENTRY_OPAQUE, .data = value, .asker.number = input.sequence}});
}

static void receive(struct nodes *n, struct place *p, uint32_t which) {
    const struct parcel *parcel = &n->parcels.at[which];
    const struct protocol_untimed *untimed = n->protocol->untimed;
    struct message m;
    buffer_clear(&n->scratch); /* the frames' own memory may move while the step sends */
    buffer_append(&n->scratch, n->bytes.data + parcel->at, parcel->size);
    CHECK(wire_decode_unsealed(bytes_of(n->scratch.data, parcel->size), &m));
    n->now.ignored = untimed->ignores && untimed->ignores(p->live, &m);
    step(n, p, (struct event){.kind = EVENT_MESSAGE, .as.message = &m});
}

static void time_out(struct nodes *n, struct place *p, uint32_t timer) {
    p->timers &= ~(UINT32_C(1) << timer);
    p->clock += LONG_WAIT_NS;
    note(n, &(struct effect){.a = QRT_KIND_TIMER});
    step(n, p, (struct event){.kind = EVENT_TIMER, .as.timer.id = timer});
}

static void start(struct nodes *n, struct place *p) {
    uint8_t how = p->how;
    if (place_is_unborn(p)) p->how = QRT_START_RECOVERED;
    p->down = false;
    p->recovering = how != QRT_START_FORMAT && tracks_recovery(n, p);
    step(n, p, (struct event){.kind = EVENT_START, .as.start.how = how});
}

static void restart(struct nodes *n, struct place *p) {
    n->now.before_restart = (uint16_t)(n->now.draws.count ? n->now.draws.count : 1);
    start(n, p);
}

/* After the loss of a disk the clock restarts at 0, so that the node's state does not depend on the path to the
 * crash. */
static void crash(struct nodes *n, struct place *p, enum disk_fault fault) {
    if (p->damaged || fault == DISK_UNREADABLE) p->how = QRT_START_DAMAGED;
    if (fault == DISK_WIPED) p->how = QRT_START_WIPED;
    if (fault == DISK_WIPED || fault == DISK_UNREADABLE) {
        n->protocol->destroy(p->disk);
        p->disk = n->protocol->create(&n->config);
    }
    if (start_forgot(p->how)) p->clock = 0;
    p->damaged = p->stalled = p->recovering = false;
    void *next = n->protocol->clone(p->disk);
    if (n->protocol->untimed->survives) n->protocol->untimed->survives(next, p->live);
    n->protocol->destroy(p->live);
    p->live = next;
    p->timers = 0;
    p->down = true;
    n->now.input.crash = 0; /* what it writes when it starts is durable */
    note(n, &(struct effect){.a = QRT_KIND_CRASH});
    if (nodes_restart_at_once(n)) restart(n, p);
}

static void end_flush(struct nodes *n, struct place *p) {
    memcpy(n->now.answers, p->answers[0], sizeof p->answers[0]);
    memcpy(p->answers[0], p->answers[1], sizeof p->answers[0]);
    memset(p->answers[1], 0, sizeof p->answers[1]);
    p->flushes--;
}

static void take(struct nodes *n, struct place *p, struct input input) {
    if (p->down && input.kind != INPUT_RESTART) return;
    if (input.disk == DISK_BAD_SECTOR) p->damaged = true;
    switch ((enum input_kind)input.kind) {
    case INPUT_MESSAGE: receive(n, p, input.what); break;
    case INPUT_TIMER: time_out(n, p, input.what); break;
    case INPUT_PROPOSE: propose(n, p, input); break;
    case INPUT_RESTART: restart(n, p); break;
    case INPUT_FLUSH: end_flush(n, p); break;
    case INPUT_CRASH:
    case INPUT_LOSS: break;
    }
    if (input.kind == INPUT_CRASH || input.crash) crash(n, p, (enum disk_fault)input.disk);
}

static void begin(struct nodes *n, uint16_t node) {
    n->config.node = n->out.node = node;
    struct place p = {.live = n->protocol->create(&n->config), .disk = n->protocol->create(&n->config), .node = node};
    n->now = (struct reaction){0};
    p.how = QRT_START_FORMAT;
    p.down = true;
    if (!nodes_starts(n)) start(n, &p);
    n->begun_sent = n->sent.count;
    n->begun = n->events.count;
    place_of(n, &p);
}

void nodes_init(struct nodes *n, const struct protocol *protocol, const struct protocol_config *config,
                const struct bytes *proposals) {
    *n = (struct nodes){.protocol = protocol, .config = *config, .proposals = proposals};
    if (protocol->untimed->draws) n->config.draws = &n->now.draws;
    for (uint16_t i = 0; i < config->member_count; i++) begin(n, config->members[i]);
}

__attribute__((noinline)) const struct reaction *nodes_compute(struct nodes *n, uint32_t place, struct input input) {
    struct reaction *r = &n->now;
    if (n->frozen) {
        n->missed = true;
        *r = (struct reaction){.input = input, .from = place, .to = place};
        return r;
    }
    struct place p = n->places.at[place];
    p.live = n->protocol->clone(p.live);
    p.disk = n->protocol->clone(p.disk);
    *r = (struct reaction){.input = input,
                           .from = place,
                           .sent = (uint32_t)n->sent.count,
                           .event = (uint32_t)n->events.count,
                           .cut = (uint32_t)n->cuts.count};
    n->config.node = n->out.node = p.node;
    r->draws = (struct draws){.wanted = input.draw, .fixed = n->fixed_coins && !place_is_unborn(&p) ? p.node : 0};
    take(n, &p, input);
    r->input = input;
    r->sent_count = (uint32_t)n->sent.count - r->sent;
    r->event_count = (uint32_t)n->events.count - r->event;
    r->cut_count = (uint32_t)n->cuts.count - r->cut;
    r->to = place_of(n, &p);
    lookup_add(&n->places.at[place].reactions_by, input_hash(&input), n->reactions.count);
    array_push(&n->reactions, *r);
    return array_last(&n->reactions);
}
