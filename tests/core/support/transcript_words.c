/* What a transcript prints. The trace holds neither the fields of messages, nor the names of timers, nor the reasons of
 * handlers. So this file keeps the frames that are sent, and looks at each step of a protocol. None of that changes the
 * run. */
#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "base/unicode.h"
#include "client/actor.h"
#include "node/keys/expiry.h"
#include "record/trace/message_names.h"
#include "support/transcript.h"

#define DETECTOR_OF_PEER 16 /* node/detectors.c: the timer of the first peer */

struct remark {             /* on one step of a protocol */
    uint64_t events;        /* in the trace before the step */
    uint16_t node;          /* whose step it is */
    const char *why;        /* may be NULL */
    struct face_text timer; /* "": no timer caused the step */
};

struct sent_refusal { /* an answer that a step with a reason has sent; it may still wait for the disk */
    uint64_t content; /* see content_of */
    const char *why;  /* NULL: it has left */
};

struct heard_message {
    uint64_t id;
    const char *why; /* of its sender; may be NULL */
    char caption[FACE_TEXT_MAX], fields[256];
};

#define ITEMS(type, buffer) ((type *)(void *)(buffer).data)
#define COUNT(type, buffer) ((buffer).size / sizeof(type))

/* ---- timers ---- */

static const char *protocol_timer_name(const struct instance *in, uint32_t id) {
    const struct protocol_face *face = face_of(in->protocol);
    struct face f = {0};
    if (id == LEASES_TIMER && in->protocol->reads) return "end of a client's lease";
    if (id == EXPIRY_TIMER && in->expiry) return "expiry of a lock";
    if (id < FACE_TIMERS_MAX && face->timers[id]) return face->timers[id];
    if (face->node && in->state) face->node(in->state, &f);
    return id >= f.timer && id <= f.last_timer ? f.timeout : NULL;
}

struct face_text transcript_timer_name(const struct transcript *t, uint16_t owner, uint16_t group, uint32_t id) {
    const struct host *h = owner < QRT_CLIENT ? &t->sim->nodes[owner].host : NULL;
    const char *name = NULL;
    struct face_text out;
    text_format(out.text, sizeof out.text, "%" PRIu32, id);
    if (!h)
        name = id == TIMER_RESEND ? "resend" : id == TIMER_DEADLINE ? "deadline" : NULL;
    else if (group != DETECTORS_GROUP)
        name = host_instance(h, group) ? protocol_timer_name(host_instance(h, group), id) : NULL;
    else if (id < DETECTOR_OF_PEER)
        name = "detector's beat";
    else if (id - DETECTOR_OF_PEER < h->watch.count)
        text_format(out.text, sizeof out.text, "detector's deadline for n%u",
                    h->watch.peers[id - DETECTOR_OF_PEER].node);
    if (name) text_format(out.text, sizeof out.text, "%s", name);
    return out;
}

/* ---- messages ---- */

/* A hash of all but the seal and the id, which a frame gets only when it leaves. */
static uint64_t content_of(struct bytes frame) {
    uint64_t header = hash_bytes(frame.data + WIRE_VERSION_AT, WIRE_TO + 2 - WIRE_VERSION_AT, 0);
    return hash_bytes(frame.data + WIRE_HEADER, frame.size - WIRE_HEADER, header);
}

static void put_field(struct buffer *out, const char *name, uint64_t value, size_t size, bool all) {
    if (!value || (size > 1 && !all)) return;
    buffer_printf(out, "%s%s", out->size ? " " : "", name);
    if (size > 1 || value > 1) buffer_printf(out, "=%" PRIu64, value);
}

/* Lists the numbers that are not 0. Without `all`, only those of one byte, which are flags and outcomes. */
static void list_fields(const struct message *m, bool all, char *text, size_t size) {
    struct buffer out = {0};
    switch ((enum wire_kind)m->kind) {
#define F(type, name) put_field(&out, #name, fields->name, sizeof(type), all);
#define B(name)
#define M(number, name, NAME, label, list)              \
    case WIRE_##NAME: {                                 \
        const struct wire_##name *fields = &m->as.name; \
        (void)fields;                                   \
        list break;                                     \
    }
        WIRE_MESSAGES(M)
#undef M
#undef B
#undef F
    }
    text_fit(text, size, "%s", buffer_text(&out));
    buffer_free(&out);
}

static void caption_request(const struct wire_client_request *r, char *out) {
    struct command command;
    if (r->operation == CLIENT_OPEN)
        text_format(out, FACE_TEXT_MAX, "open a session");
    else if (command_decode(r->data, &command))
        text_format(out, FACE_TEXT_MAX, "%s", command_name(command.operation));
}

/* The caption of the protocol's face; else the label of diagrams, if a field decides it; else the flags. */
static void caption(const struct protocol *p, const struct message *m, char *out) {
    const char *label = p->pictures && p->pictures->label ? p->pictures->label(m) : NULL;
    if (face_of(p)->pictured) face_of(p)->pictured(m, out);
    if (face_of(p)->message && !*out) face_of(p)->message(m, out);
    if (*out) return;
    if (m->kind == WIRE_CLIENT_REQUEST)
        caption_request(&m->as.client_request, out);
    else if (m->kind == WIRE_CLIENT_REPLY)
        text_format(out, FACE_TEXT_MAX, "%s", qrt_status_name((qrt_status)(int32_t)m->as.client_reply.status));
    else if (label)
        text_format(out, FACE_TEXT_MAX, "%s", label);
    else if (m->kind != WIRE_HEARTBEAT)
        list_fields(m, false, out, FACE_TEXT_MAX);
}

static void hear(void *transcript, struct bytes frame) {
    struct transcript *t = transcript;
    struct message m;
    if (!wire_decode_unsealed(frame, &m)) return;
    struct heard_message heard = {.id = m.id};
    for (size_t i = 0; i < COUNT(struct sent_refusal, t->refusals) && !heard.why; i++) {
        struct sent_refusal *r = &ITEMS(struct sent_refusal, t->refusals)[i];
        if (r->content != content_of(frame)) continue;
        heard.why = r->why;
        r->why = NULL;
    }
    caption(t->c->config.protocol, &m, heard.caption);
    if (!strcmp(heard.caption, wire_kind_label(m.kind))) *heard.caption = 0;
    list_fields(&m, true, heard.fields, sizeof heard.fields);
    buffer_append(&t->messages, &heard, sizeof heard);
}

static void hear_passing(void *transcript, struct bytes frame, uint16_t from, uint16_t to, int64_t arrives) {
    (void)from;
    (void)to;
    (void)arrives;
    hear(transcript, frame);
}

static void overhear(struct transcript *t) {
    sim_overhear(t->sim, t->heard, hear, t);
    t->heard = t->sim->trace.count;
}

/* ---- the steps of protocols ---- */

static void note_refusals(struct transcript *t, const struct hooked_step *s) {
    overhear(t); /* earlier frames with the same content do not get this reason */
    for (const struct effect *e = s->out->effects.at; e && e < s->out->effects.at + s->out->effects.count; e++) {
        if (e->kind != FX_SEND || e->peer != s->input->as.message->from) continue;
        struct sent_refusal r = {content_of(bytes_of(effect_bytes(e, s->out->arena.data), e->size)), s->out->why};
        buffer_append(&t->refusals, &r, sizeof r);
    }
}

static void on_step(struct step_hook *hook, const struct hooked_step *s) {
    struct transcript *t = (struct transcript *)hook;
    struct remark r = {.events = s->events, .node = s->node};
    if (s->input->kind == EVENT_TIMER)
        r.timer = transcript_timer_name(t, s->node, s->out->group, s->input->as.timer.id);
    s->out->why = NULL;
    t->c->config.protocol->step(s->state, s->input, s->out);
    r.why = s->out->why;
    if (r.why || *r.timer.text) buffer_append(&t->remarks, &r, sizeof r);
    if (r.why && s->input->kind == EVENT_MESSAGE) note_refusals(t, s);
}

void transcript_listen(struct transcript *t) {
    t->hook.step = on_step;
    t->sim->config.step_hook = &t->hook;
    for (uint16_t node = 1; node <= (uint16_t)t->sim->config.options.nodes; node++)
        t->sim->nodes[node].host.step_hook = &t->hook;
    sim_under_way(t->sim, hear_passing, t);
    overhear(t);
}

/* ---- events and answers ---- */

static void tell_message(struct transcript *t, const qrt_event *e) {
    for (size_t i = 0; i < COUNT(struct heard_message, t->messages); i++) {
        const struct heard_message *m = &ITEMS(struct heard_message, t->messages)[i];
        if (m->id != e->link) continue;
        if (*m->caption) buffer_printf(&t->out, ": %s", m->caption);
        if (t->shows_fields) buffer_printf(&t->out, " {%s}", m->fields);
        if (m->why) buffer_printf(&t->out, " (n%u: %s)", e->peer, m->why);
        return;
    }
}

/* Prints an event as users see it, but without hashes and without its time, which the steps replace.
 * r: on the step that it has caused; may be NULL. */
static void tell_event(struct transcript *t, qrt_event e, const struct remark *r) {
    bool timer = e.kind == QRT_KIND_TIMER;
    struct face_text name = {""};
    char line[256];
    if (timer) name = r && *r->timer.text ? r->timer : transcript_timer_name(t, e.node, e.group, (uint32_t)e.index);
    if (kind_in(e.kind, KIND(TIMER) | KIND(PROPOSE) | KIND(VERSION))) e.index = 0; /* it is no index of a log */
    if (e.kind == QRT_KIND_PROPOSE) e.term = 0;
    if (e.group == DETECTORS_GROUP) e.group = 0;
    trace_print(&e, line, sizeof line);
    char *text = strstr(line, "  ") + 2;
    text[strcspn(text, "#=")] = 0;
    for (size_t end = strlen(text); end && text[end - 1] == ' ';) text[--end] = 0;
    if (timer)
        buffer_printf(&t->out, "  %-15s %s", text, name.text);
    else
        buffer_printf(&t->out, "  %s", text);
    if (e.kind == QRT_KIND_RECEIVE) tell_message(t, &e);
    if (e.kind == QRT_KIND_OPINION) buffer_printf(&t->out, ": %s", e.detail ? "suspected" : "trusted");
    if (r && r->why) buffer_printf(&t->out, " (n%u: %s)", r->node, r->why);
    buffer_printf(&t->out, "\n");
}

/* A reason follows the input that has caused its step. If that input is no event, such as a durable checkpoint, the
 * reason has a line of its own. */
static void tell_events(struct transcript *t) {
    const struct trace *trace = &t->sim->trace;
    const struct remark *remarks = ITEMS(struct remark, t->remarks);
    size_t next = 0, count = COUNT(struct remark, t->remarks);
    for (;; t->shown++) {
        for (; next < count && remarks[next].events <= t->shown; next++)
            if (remarks[next].why && !*remarks[next].timer.text)
                buffer_printf(&t->out, "  n%-3u (%s)\n", remarks[next].node, remarks[next].why);
        if (t->shown == trace->count) break;
        const qrt_event *e = trace_at(trace, t->shown);
        bool input = kind_in(e->kind, KIND(RECEIVE) | KIND(TIMER) | KIND(PROPOSE));
        bool remarked = input && next < count && remarks[next].events == t->shown + 1 && remarks[next].node == e->node;
        if (!kind_in(e->kind, t->hidden)) tell_event(t, *e, remarked ? &remarks[next] : NULL);
        next += remarked;
    }
    buffer_clear(&t->remarks);
}

/* Prints the values. The client keeps their context for its next write. */
static void tell_versions(struct transcript *t, uint16_t asker, struct bytes answer) {
    struct reader in = reader_of(answer);
    struct bytes context = read_bytes(&in);
    if (asker > QRT_CLIENT) {
        struct buffer *kept = &t->clients[asker - QRT_CLIENT - 1].context;
        buffer_clear(kept);
        buffer_append(kept, context.data, context.size);
    }
    while (!in.failed && reader_left(&in)) buffer_printf(&t->out, " %s", face_value(read_bytes(&in)).text);
}

static void tell_answers(struct transcript *t) {
    for (size_t i = 0; i < t->ticket_count;) {
        const struct ticket *one = tickets_at(&t->sim->tickets, t->tickets[i]);
        if (!one->done) {
            i++;
            continue;
        }
        struct bytes data = blob_bytes(one->data);
        if (one->node > QRT_CLIENT)
            buffer_printf(&t->out, "  c%d is told: %s", one->node - QRT_CLIENT, qrt_status_name(one->status));
        else
            buffer_printf(&t->out, "  n%u answers: %s", one->node, qrt_status_name(one->status));
        if (data.size && t->c->config.protocol->versioned)
            tell_versions(t, one->node, data);
        else if (data.size)
            buffer_printf(&t->out, " %.*s", (int)data.size, (const char *)data.data);
        buffer_printf(&t->out, "\n");
        memmove(&t->tickets[i], &t->tickets[i + 1], (--t->ticket_count - i) * sizeof *t->tickets);
    }
}

void transcript_tell(struct transcript *t) {
    overhear(t);
    tell_events(t);
    tell_answers(t);
}

/* ---- the state of nodes ---- */

static void tell_log(struct transcript *t, const struct instance *in) {
    struct protocol_status s;
    struct entry entry;
    in->protocol->status(in->state, &s);
    if (s.first > 1) buffer_printf(&t->out, " [up to i%" PRIu64 "]", s.first - 1);
    for (uint64_t i = s.first; i <= s.last && in->protocol->log->entry(in->state, i, &entry); i++)
        buffer_printf(&t->out, i <= s.commit ? " [%" PRIu64 "]" : " %" PRIu64, entry.term);
}

void transcript_logs(struct transcript *t, char *text) {
    if (*text || !t->c->config.protocol->log)
        transcript_refuse(t, "'logs' stands alone, and needs a protocol with a log");
    for (uint16_t node = 1; node <= (uint16_t)t->sim->config.options.nodes; node++) {
        const struct host *h = &t->sim->nodes[node].host;
        buffer_printf(&t->out, "  n%u  ", node);
        if (h->up)
            tell_log(t, h->instances);
        else
            buffer_printf(&t->out, " down");
        while (t->out.data[t->out.size - 1] == ' ') t->out.size--;
        buffer_printf(&t->out, "\n");
    }
}

struct field_list {
    struct transcript *t;
    const char *names;
};

static void tell_field(void *context, const char *name, const char *value) {
    const struct field_list *list = context;
    if (!strcmp(list->names, "all") || text_lists(list->names, name))
        buffer_printf(&list->t->out, " %s=%s", name, value);
}

static void tell_state(struct transcript *t, uint16_t node, const char *names) {
    const struct host *h = &t->sim->nodes[node].host;
    const struct protocol *p = t->c->config.protocol;
    struct face f = {0};
    buffer_printf(&t->out, "  n%u  ", node);
    if (!h->up) {
        buffer_printf(&t->out, " down");
    } else if (*names || !face_of(p)->node) {
        size_t before = t->out.size;
        p->inspect(h->instances->state, tell_field, &(struct field_list){t, *names ? names : "all"});
        if (t->out.size == before)
            transcript_refuse(t, "n%u has no such fields; 'state %u all' lists them", node, node);
    } else {
        face_of(p)->node(h->instances->state, &f);
        buffer_printf(&t->out, " %s", f.role ? f.role : "up");
        for (size_t i = 0; i < f.fact_count; i++) buffer_printf(&t->out, ", %s", f.facts[i]);
    }
    buffer_printf(&t->out, "\n");
}

void transcript_state(struct transcript *t, char *text) {
    uint64_t nodes = 0;
    while (isdigit((unsigned char)*text)) nodes |= UINT64_C(1) << transcript_node(t, transcript_word(&text));
    for (uint16_t node = 1; node <= (uint16_t)t->sim->config.options.nodes; node++)
        if (!nodes || nodes >> node & 1) tell_state(t, node, text);
}

void transcript_check(struct transcript *t, char *text) {
    struct error e = {0};
    size_t count;
    if (*text) transcript_refuse(t, "'check' stands alone");
    if (cluster_check(t->c, 10, (size_t)256 << 20, 0, &e)) transcript_refuse(t, "%s", e.text);
    if (cluster_verdict(t->c) == VERDICT_OK) buffer_printf(&t->out, "  every promise is kept\n");
    const struct property *p = checkers_properties(t->c->checkers, &count);
    for (size_t i = 0; i < count; i++)
        if (p[i].verdict != VERDICT_OK) buffer_printf(&t->out, "  %s: %s\n", p[i].name, p[i].text);
}
