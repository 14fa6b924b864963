/* Fills in a node's view, and words its warnings. */
#include <stdio.h>
#include <string.h>

#include "node/clock.h"
#include "protocol/message.h"
#include "runtime/runtime.h"
#include "user/names.h"

bool view_full_text(const struct node_view *v, char *out, size_t size) {
    if (!v->up || !v->full) return false;
    if (v->filled && *v->injected)
        text_format(out, size, "the disk of n%u is full by an injected fault; the node still votes", v->node);
    else
        text_format(
            out, size,
            "the disk of n%u is full (%.1f MB of its log's reserve left): free some space; the node still votes",
            v->node, (double)v->reserve / 1e6);
    return true;
}

bool view_version_text(const struct node_view *v, char *out, size_t size) {
    const struct host_counts *n = &v->counts;
    char who[16] = "a client";
    if (!n->other_version) return false;
    if (n->their_node && n->their_node < QRT_CLIENT) snprintf(who, sizeof who, "n%u", n->their_node);
    snprintf(out, size, "messages of %s have another version (theirs %u, ours %u): upgrade one of them", who,
             n->their_version, WIRE_VERSION);
    return true;
}

bool view_warning_text(const struct node_view *v, char *out, size_t size) {
    char text[4][ERROR_TEXT_MAX] = {"", "", "", ""};
    char conditions[CONDITIONS_TEXT_MAX];
    conditions_say(&v->conditions, conditions);
    const char *const all[] = {text[0],     text[1], text[2], text[3], v->unserved, *v->said ? v->said : conditions,
                               v->unapplied};
    size_t used = 0;
    if (*v->damage) snprintf(text[0], sizeof text[0], "damaged: %s", v->damage);
    view_full_text(v, text[1], sizeof text[1]);
    view_version_text(v, text[2], sizeof text[2]);
    if (v->sync >= VIEW_SLOW_NS)
        text_format(text[3], sizeof text[3], "its disk is slow: a sync takes %.2f s", (double)v->sync / 1e9);
    *out = 0;
    for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
        if (!*all[i] || used >= size) continue;
        used += (size_t)snprintf(out + used, size - used, "%s%s", used ? "; " : "", all[i]);
    }
    return *out != 0;
}

const char *view_condition(const struct node_view *v, enum node_condition which) {
    return v->up ? condition_detail(&v->conditions, which) : NULL;
}

static void view_capture(const struct capture *c, struct node_view *v) {
    const char *why = c ? capture_why(c) : NULL;
    v->captured = c ? capture_written(c) : 0;
    v->uncaptured = c ? capture_lost(c) : 0;
    v->why_uncaptured[0] = 0;
    if (why) snprintf(v->why_uncaptured, sizeof v->why_uncaptured, "%s", why);
}

static void view_damage(const struct host *h, struct node_view *v) {
    v->damage[0] = 0;
    if (!v->up || v->status.role != QRT_ROLE_RECOVERING || !h->store) return;
    snprintf(v->damage, sizeof v->damage, "%s", store_damage(h->store));
}

struct face_row view_row(const struct host *h) {
    const struct instance *in = &h->instances[0];
    const struct protocol_user *user = h->config.protocol->user;
    struct face_row row = {0};
    char name[NAME_TEXT_MAX];
    if (!h->up) return row;
    if (face_of(in->protocol)->row) face_of(in->protocol)->row(in->state, &row);
    if (!user || !user->node || node_list_has(user->byzantine, h->config.node)) return row;
    row.numbers[0] = user->node(in->state).role;
    name_text(row.numbers[0], name);
    face_row_role(&row, name);
    return row;
}

void view_host(const struct host *h, const char *death, struct node_view *v) {
    const struct instance *in = &h->instances[0];
    bool open = h->up && h->store;
    v->node = h->config.node;
    v->up = h->up;
    v->status = (struct protocol_status){0};
    if (h->up) in->protocol->status(in->state, &v->status);
    if (in->lacks_room)
        v->status.saving = false; /* no checkpoint can begin; the machine is ahead of what the node has stored */
    else
        v->status.applied = in->applied;
    v->row = view_row(h);
    v->counts = h->counts;
    v->full = h->full;
    v->reserve = open ? store_reserve(h->store) : 0;
    v->skipped = open ? store_skipped(h->store) : 0;
    detectors_suspects(h, v->suspects, SIM_NODE_WORDS);
    detectors_heard(h, v->heard);
    v->sample = h->up ? h->watch.own : SAMPLE_UNKNOWN;
    v->clock = h->wall - CLOCK_WALL_EPOCH - h->time;
    v->why_down[0] = 0;
    if (!h->up) snprintf(v->why_down, sizeof v->why_down, "%s", death);
    view_capture(h->capture, v);
    view_damage(h, v);
}

void view_report(const struct node_view *v, struct node_report *out) {
    *out =
        (struct node_report){.there = v->up && !v->paused, .full = v->full, .clock_ns = v->clock, .sample = v->sample};
    memcpy(out->of, v->heard, sizeof out->of);
}
