/* Events and messages in words, as JSON, for following a run in progress. See view.h. */
#include <inttypes.h>
#include <string.h>

#include "base/hash.h"
#include "protocol/message.h"
#include "report/view/scene.h"

static void write_text(struct buffer *out, const char *name, const char *text) {
    buffer_printf(out, ",\"%s\":", name);
    view_text(out, text, strlen(text));
}

static void put_time(struct buffer *out, const char *name, int64_t ns) {
    buffer_printf(out, "\"%s\":%" PRId64 ".%09" PRId64, name, ns / 1000000000, ns % 1000000000);
}

/* Writes a message's id as the trace's lines have it. */
static void put_message(struct buffer *out, uint64_t id) {
    buffer_printf(out, ",\"message\":\"#%" PRIx64 "\"", id);
}

/* Writes a message's contents if the rerun saw them; else `says` and `all`. */
static void put_words(struct buffer *out, const struct rerun *rerun, const struct rerun_message *told, const char *says,
                      const char *all) {
    char text[2][MESSAGE_TEXT_MAX];
    if (told) texts_copy(&rerun->texts, told->says, text[0], sizeof text[0]);
    if (told) texts_copy(&rerun->texts, told->all, text[1], sizeof text[1]);
    write_text(out, "says", told ? text[0] : says);
    write_text(out, "all", told ? text[1] : all);
}

static void tell_event(struct scene *scene, uint64_t number, struct buffer *out) {
    const struct view_run *run = scene->run;
    const qrt_event *e = trace_at(scene->trace, number);
    struct scene_event s;
    struct field_change changes[VIEW_FIELDS];
    scene_event(scene, number, &s);
    put_time(out, "time", e->time);
    buffer_printf(out,
                  ",\"number\":%" PRIu64 ",\"node\":%u,\"kind\":\"%s\",\"peer\":%u,\"detail\":%u,\"term\":%" PRIu64
                  ",\"index\":%" PRIu64 ",\"topic\":\"%s\",\"look\":\"%s\",\"life\":\"%s\"",
                  number, e->node, trace_kind_name(e->kind), e->peer, e->detail, e->term, e->index,
                  view_topics[s.topic], scene_looks[s.words.look], scene_lives[s.life]);
    buffer_printf(out, ",\"step\":%" PRIu64 ",\"part\":\"%s\",\"side\":%d", s.step, scene_parts[s.part], s.side);
    if (kind_in(e->kind, KIND(SEND) | KIND(RECEIVE) | KIND(DROP) | KIND(LIE))) put_message(out, e->link);
    put_words(out, run->rerun, s.part == PART_SENDS ? s.told : NULL, s.words.says, s.words.all);
    if (s.part == PART_SENDS) write_text(out, "type", s.type);
    /* A user's kinds are numbered from the beginning of the run, which this rerun has not seen. */
    if (s.part == PART_SENDS) buffer_printf(out, ",\"hue\":%u", s.told && s.told->own ? 0u : s.hue);
    size_t count = states_of(run, e, s.words.says, changes);
    buffer_printf(out, ",\"fields\":{");
    for (size_t i = 0; i < count; i++) {
        buffer_printf(out, "%s\"%s\":", i ? "," : "", view_field_names[changes[i].field]);
        view_text(out, changes[i].value, strlen(changes[i].value));
    }
    buffer_printf(out, "}");
}

void view_tell(const struct trace *t, const struct view_run *run, uint64_t first, struct buffer *out) {
    struct scene scene;
    scene_init(&scene, t, run);
    buffer_printf(out, "[");
    for (uint64_t i = first; i < t->count; i++) {
        buffer_printf(out, i > first ? ",\n{" : "{");
        tell_event(&scene, i, out);
        buffer_printf(out, "}");
    }
    buffer_printf(out, "]");
    scene_free(&scene);
}

/* Searches backwards, because the send is recent, and only once for all messages. */
static const qrt_event *send_event_of(struct view_under_way *u, uint64_t id) {
    const struct trace *t = u->trace;
    for (struct probe p = lookup_probe(&u->sends, hash_fold(0, id)); lookup_next(&p);)
        if (trace_at(t, t->count - p.place)->link == id) return trace_at(t, t->count - p.place);
    for (uint64_t kept = t->count - trace_first(t); u->searched < kept;) {
        const qrt_event *e = trace_at(t, t->count - ++u->searched);
        if (e->kind != QRT_KIND_SEND) continue;
        lookup_add(&u->sends, hash_fold(0, e->link), (size_t)u->searched);
        if (e->link == id) return e;
    }
    return NULL;
}

void view_under_way(void *under_way, struct bytes frame, uint16_t from, uint16_t to, int64_t arrives) {
    struct view_under_way *u = under_way;
    struct buffer *out = u->out;
    const qrt_event *sent = send_event_of(u, wire_id(frame.data));
    rerun_frame(u->rerun, frame);
    buffer_printf(out, "%s{\"from\":%u,\"to\":%u,", out->size > 1 ? ",\n" : "", from, to);
    if (sent)
        put_time(out, "sent", sent->time);
    else
        buffer_printf(out, "\"sent\":null");
    buffer_append(out, ",", 1);
    if (arrives >= 0)
        put_time(out, "arrives", arrives);
    else
        buffer_printf(out, "\"arrives\":null");
    put_message(out, wire_id(frame.data));
    const struct rerun_message *told = rerun_message(u->rerun, wire_id(frame.data));
    put_words(out, u->rerun, told, wire_kind_label(frame.data[9]), wire_kind_name(frame.data[9]));
    if (told && told->own) {
        char type[MESSAGE_TEXT_MAX];
        texts_copy(&u->rerun->texts, told->type, type, sizeof type);
        write_text(out, "type", type);
    }
    buffer_printf(out, "}");
}
