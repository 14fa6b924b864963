/* See matcher.h. */
#include "runtime/sim/matcher.h"

#include "base/cbor.h"
#include "base/hash.h"
#include "base/text.h"
#include "base/unicode.h"
#include "runtime/sim/by_hand.h"

#define HEAD_BYTES 150 /* that remain of a long content */
#define TAIL_BYTES 80
#define WORDS_MAX (FAULT_LIKE_MAX / 2)
#define PUNCTUATION " ,:\"'[]{}()=.-/"

static void say_fields(const struct message *m, struct buffer *out) {
#define F(type, field) buffer_printf(out, "%s" #field "=%llu", out->size ? " " : "", (unsigned long long)as->field);
#define B(field)
#define M(number, name, NAME, label, fields)        \
    if (m->kind == (number)) {                      \
        const struct wire_##name *as = &m->as.name; \
        fields(void) as;                            \
    }
    WIRE_MESSAGES(M)
#undef M
#undef B
#undef F
}

static size_t character_start(const char *text, size_t at) {
    while (((uint8_t)text[at] & 0xc0) == 0x80) at--;
    return at;
}

/* A hash stands for the middle of a long content, so that different messages keep different names. */
static void say_content(struct bytes frame, char out[FAULT_LIKE_MAX]) {
    scoped_buffer whole = {};
    struct message m;
    *out = 0;
    if (!wire_decode_unsealed(frame, &m)) return;
    if (m.kind == WIRE_SCRIPT)
        cbor_print_whole(m.as.script.data, &whole);
    else
        say_fields(&m, &whole);
    const char *text = buffer_text(&whole);
    if (whole.size < FAULT_LIKE_MAX)
        memcpy(out, text, whole.size + 1);
    else
        text_format(out, FAULT_LIKE_MAX, "%.*s ..%08x.. %s", (int)character_start(text, HEAD_BYTES), text,
                    (unsigned)hash_bytes(text, whole.size, 0), text + character_start(text, whole.size - TAIL_BYTES));
}

struct content_words {
    uint64_t hashes[WORDS_MAX];
    size_t count;
};

static void split_words(const char *text, struct content_words *out) {
    out->count = 0;
    for (text += strspn(text, PUNCTUATION); *text; text += strspn(text, PUNCTUATION)) {
        size_t size = strcspn(text, PUNCTUATION);
        out->hashes[out->count++] = hash_bytes(text, size, 0);
        text += size;
    }
}

/* The length of their longest common subsequence. */
static size_t words_in_order(const struct content_words *a, const struct content_words *b) {
    size_t row[WORDS_MAX + 1] = {0};
    for (size_t i = 0; i < a->count; i++)
        for (size_t k = 0, diagonal = 0; k < b->count; k++) {
            size_t above = row[k + 1], longer = above > row[k] ? above : row[k];
            row[k + 1] = a->hashes[i] == b->hashes[k] ? diagonal + 1 : longer;
            diagonal = above;
        }
    return row[b->count];
}

static size_t words_in_common(const struct content_words *a, const struct content_words *b) {
    struct content_words rest = *b;
    for (size_t i = 0; i < a->count; i++) {
        size_t k = 0;
        while (k < rest.count && rest.hashes[k] != a->hashes[i]) k++;
        if (k < rest.count) rest.hashes[k] = rest.hashes[--rest.count];
    }
    return b->count - rest.count;
}

struct likeness {
    size_t distance; /* 0 only for an equal content */
    size_t missing;  /* wanted words that the message lacks */
};

/* The order of words only breaks ties, because a field that is renamed moves to another place. */
static struct likeness likeness_of(const char *like, const struct queued_event *at) {
    char content[FAULT_LIKE_MAX];
    struct content_words wanted, found;
    say_content(queued_event_bytes(at), content);
    if (!strcmp(like, content)) return (struct likeness){0};
    split_words(like, &wanted);
    split_words(content, &found);
    size_t common = words_in_common(&wanted, &found), moved = common - words_in_order(&wanted, &found);
    size_t missing = wanted.count - common, added = found.count - common;
    return (struct likeness){1 + (missing + added) * WORDS_MAX + moved, missing};
}

bool sim_message_fits(const struct sim *s, const struct directive *d, const struct queued_event *at) {
    if (at->type != QUEUED_FRAME) return false;
    if (d->message) return wire_id(queued_event_frame(at)) == d->message;
    if ((d->from && d->from != at->from) || (d->to && d->to != at->to)) return false;
    return !*d->name || sim_message_is(s, at, d->name, NULL);
}

const struct queued_event *sim_match_in(const struct sim *s, const struct directive *d, struct match_range range) {
    const struct queued_event *best = NULL;
    size_t least = SIZE_MAX;
    uint32_t now = (uint32_t)s->heap.sequence;
    for (uint32_t i = 0; i < s->queued_event_count; i++) {
        const struct queued_event *at = queued_event_at(s, i);
        if (at->type != QUEUED_FRAME || at->sent < range.first || (range.end && at->sent >= range.end)) continue;
        bool wins_tie = !best || (now - at->sent > now - best->sent) != range.newest;
        if ((!least && !wins_tie) || !sim_message_fits(s, d, at)) continue;
        size_t distance = *d->like && !range.newest ? likeness_of(d->like, at).distance : 0;
        if (distance > least || (distance == least && !wins_tie)) continue;
        best = at;
        least = distance;
    }
    return best;
}

const struct queued_event *sim_match(const struct sim *s, const struct directive *d) {
    return sim_match_in(s, d, (struct match_range){0});
}

bool sim_resolve(const struct sim *s, struct directive *d) {
    const struct queued_event *at = sim_match(s, d);
    if (!at) return false;
    d->message = wire_id(queued_event_frame(at));
    d->from = d->to = 0;
    *d->name = *d->like = 0;
    return true;
}

static void follow_kind(const struct sim *s, struct directive *d) {
    if (d->message || !*d->like || sim_match(s, d)) return;
    struct content_words kind;
    struct directive any_kind = *d;
    split_words(d->name, &kind);
    *any_kind.name = 0;
    const struct queued_event *at = sim_match(s, &any_kind);
    if (at && likeness_of(d->like, at).missing <= kind.count) *d->name = 0;
}

static void follow_timer(const struct sim *s, struct directive *d) {
    const struct sim_node *n = &s->nodes[d->node];
    const struct alarm *latest = NULL;
    for (size_t i = 0; *d->name && n->host.up && i < n->alarms.count; i++) {
        const struct alarm *a = &n->alarms.at[i];
        const char *name = a->group ? NULL : sim_timer_name(n, a);
        if (name && !strcmp(name, d->name)) return;
        if (name && a->due <= s->now && (!latest || a->due > latest->due)) latest = a;
    }
    if (latest) text_format(d->name, sizeof d->name, "%s", sim_timer_name(n, latest));
}

void sim_follow_renaming(const struct sim *s, struct directive *d) {
    if (d->verb == FAULT_DELIVER) follow_kind(s, d);
    if (d->verb == FAULT_EXPIRE) follow_timer(s, d);
}

/* A bare string may be a value, which another run need not have. So it has a content, but no kind. */
static bool cbor_kind(struct bytes data, struct bytes *kind) {
    enum { MAJOR_SHIFT = 5, TEXT = 3 };
    return cbor_type(data, kind) && *data.data >> MAJOR_SHIFT != TEXT;
}

void directive_name_message(struct directive *d, struct bytes frame) {
    struct message m;
    struct bytes kind = {0};
    if (!wire_decode_unsealed(frame, &m)) return;
    d->message = 0;
    d->from = m.from;
    d->to = m.to;
    say_content(frame, d->like);
    if (m.kind != WIRE_SCRIPT)
        text_format(d->name, sizeof d->name, "%s", rpc_is(&m) ? "" : wire_kind_name(m.kind));
    else if (cbor_kind(m.as.script.data, &kind) && kind.size < sizeof d->name && unicode_is_utf8(kind))
        text_format(d->name, sizeof d->name, "%.*s", (int)kind.size, (const char *)kind.data);
    else
        *d->name = 0;
}
