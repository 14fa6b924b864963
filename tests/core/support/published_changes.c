/* The tables of membership changes. Their library makes any number of changes in one call, which the caller marks as
 * `simple` or joint, and tracks each node's next index. Our code computes the effect of each change on a configuration,
 * and whether two configurations are close enough for a single step. See published.h. */
#include <stdlib.h>
#include <string.h>

#include "protocol/raft/raft.h"
#include "support/published.h"

struct changer {
    struct configuration config; /* a node's slot is its id */
    bool leaves_itself;
    uint64_t last, next[MEMBERS_MAX]; /* next: of a node that takes part, 0 of any other */
};

static bool takes_part(const struct configuration *c, int id) {
    return set_has(&c->voters, id) || set_has(&c->before, id) || set_has(&c->learners, id);
}

/* Applies "v1 l2 r3 u4": add a voter, add a learner, remove, update (ignored here). Returns NULL or the error. */
static const char *apply(struct changer *c, const char *text) {
    for (text += strspn(text, " \n"); *text; text += strspn(text, " \n")) {
        char what = *text, *end;
        int id = (int)strtoul(text + 1, &end, 10);
        text = end;
        if (!id || what == 'u' || (what == 'r' && !takes_part(&c->config, id))) continue;
        configuration_put(&c->config, id, what == 'v' ? CHANGE_PROMOTE : what == 'l' ? CHANGE_ADD : CHANGE_REMOVE);
        if (!takes_part(&c->config, id))
            c->next[id] = 0;
        else if (!c->next[id])
            c->next[id] = c->last ? c->last : 1;
    }
    return set_is_empty(&c->config.voters) ? "removed all voters" : NULL;
}

static const char *simple(struct changer *c, const char *changes) {
    struct configuration before = c->config;
    if (!set_is_empty(&before.before)) return "can't apply simple config change in joint config";
    const char *why = apply(c, changes);
    if (!why && !configuration_is_near(&before, &c->config))
        why = "more than one voter changed without entering joint config";
    return why;
}

static const char *enter_joint(struct changer *c, const char *changes, bool leaves_itself) {
    if (!set_is_empty(&c->config.before)) return "config is already joint";
    if (set_is_empty(&c->config.voters)) return "can't make a zero-voter config joint";
    c->config.before = c->config.voters;
    c->leaves_itself = leaves_itself;
    return apply(c, changes);
}

static const char *leave_joint(struct changer *c) {
    if (set_is_empty(&c->config.before)) return "can't leave a non-joint config";
    c->config.before = (struct member_set){0};
    c->leaves_itself = false;
    for (int id = 0; id < MEMBERS_MAX; id++)
        if (!takes_part(&c->config, id)) c->next[id] = 0;
    return NULL;
}

static void print_set(struct buffer *out, const char *name, const struct member_set *s) {
    const char *between = "";
    if (set_is_empty(s)) return;
    buffer_printf(out, "%s(", name);
    for (int id = 0; id < MEMBERS_MAX; id++) {
        if (!set_has(s, id)) continue;
        buffer_printf(out, "%s%d", between, id);
        between = " ";
    }
    buffer_printf(out, ")");
}

/* A voter of the old configuration becomes a learner only when the cluster leaves that configuration. */
static void print(const struct changer *c, struct buffer *out) {
    struct member_set now = c->config.learners, later = c->config.learners;
    for (size_t i = 0; i < QUORUM_WORDS; i++) {
        now.words[i] &= ~c->config.before.words[i];
        later.words[i] &= c->config.before.words[i];
    }
    print_set(out, "voters=", &c->config.voters);
    print_set(out, "&&", &c->config.before);
    print_set(out, " learners=", &now);
    print_set(out, " learners_next=", &later);
    buffer_printf(out, "%s\n", c->leaves_itself ? " autoleave" : "");
    for (int id = 0; id < MEMBERS_MAX; id++)
        if (c->next[id])
            buffer_printf(out, "%d: StateProbe match=0 next=%llu%s\n", id, (unsigned long long)c->next[id],
                          set_has(&now, id) ? " learner" : "");
}

void published_changes(struct published *p, const char *file, FILE *f) {
    struct changer c = {0};
    struct block b = {0};
    for (; block_read(f, &b); c.last++) {
        struct changer next = c;
        struct buffer got = {0};
        const char *changes = buffer_text(&b.input);
        const char *why = !strncmp(b.command, "simple", 6) ? simple(&next, changes)
                          : !strncmp(b.command, "enter-joint", 11)
                              ? enter_joint(&next, changes, strstr(b.command, "autoleave=true"))
                              : leave_joint(&next);
        if (!why) c = next;
        if (why)
            buffer_printf(&got, "%s\n", why);
        else
            print(&c, &got);
        p->cases++;
        published_judge(p, &p->agree, file, &b, buffer_text(&b.wanted), buffer_text(&got));
        buffer_free(&got);
    }
}
