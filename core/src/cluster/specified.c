/* See specified.h. */
#include "cluster/specified.h"

#include <stdlib.h>
#include <string.h>

#include "base/unicode.h"
#include "cluster/cluster.h"
#include "cluster/json/values.h"
#include "cluster/returned.h"

struct watched_node {
    struct user_node user;
    bool paused;
};

struct specified {
    const struct specification *of;
    struct watched_node *nodes; /* by id - 1, as is `shown` */
    uint64_t *shown;            /* the numbers of the honest nodes that run */
    uint16_t count, running, paused;
    bool begun, troubled;
    uint64_t faults, events;
    int64_t settle, disturbed; /* the time of the last fault or request */
    uint64_t unmet;            /* the `eventually` that are false now */
    struct claims_heard heard;
    uint64_t ended; /* the claims that are no longer judged */
    struct claimed {
        struct property property;
        char why[PROPERTY_TEXT_MAX]; /* an `eventually` is false */
    } claims[];
};

static const char *const RULES[CLAIM_KINDS] = {"your invariant holds in every state",
                                               "your function becomes true after the last fault, and stays true",
                                               "your function is true in some state"};

static struct property *property_of(const struct cluster *c, size_t i) {
    return &c->specified->claims[i].property;
}

static void violate(struct cluster *c, size_t i, int64_t time, uint16_t node, const char *text) {
    struct property *p = property_of(c, i);
    property_set(p, VERDICT_VIOLATED, text);
    p->event = c->specified->events ? c->specified->events - 1 : EXPLAIN_NONE;
    p->time = time;
    p->node = node;
    unicode_trim(p->text); /* the caller may have cut it */
}

/* ---- eventually ---- */

static bool is_disturbed(const struct specified *s) {
    return s->troubled || s->paused;
}

/* The state has not changed since it was judged, and lasts until `now`. */
static void pass_time(struct cluster *c, int64_t now) {
    struct specified *s = c->specified;
    char text[PROPERTY_TEXT_MAX];
    if (is_disturbed(s)) s->disturbed = now;
    if (now - s->disturbed <= s->settle) return;
    for (uint64_t left = s->unmet & ~s->ended; left; left &= left - 1) {
        size_t i = (size_t)__builtin_ctzll(left);
        if (property_of(c, i)->verdict == VERDICT_VIOLATED) continue;
        int64_t changed = property_of(c, i)->time, due = s->disturbed + s->settle;
        text_format(text, sizeof text, "it %s %.4g s after the last fault or request (settle is %.4g s): %s",
                    changed > due ? "becomes false again" : "is still false",
                    (double)((changed > due ? changed : due) - s->disturbed) / 1e9, (double)s->settle / 1e9,
                    s->claims[i].why);
        violate(c, i, changed > due ? changed : due, 0, text);
    }
}

static void excuse(struct cluster *c, uint64_t claims) {
    for (; claims; claims &= claims - 1) property_set(property_of(c, (size_t)__builtin_ctzll(claims)), VERDICT_OK, "");
}

static uint64_t open_eventually(const struct specified *s) {
    return s ? s->of->of[CLAIM_EVENTUALLY] & ~s->ended : 0;
}

/* Brings the verdicts of `eventually` up to the present time. */
static void look(struct cluster *c) {
    struct specified *s = c->specified;
    if (!open_eventually(s)) return;
    pass_time(c, cluster_now(c));
    for (uint64_t left = open_eventually(s); left; left &= left - 1) {
        size_t i = (size_t)__builtin_ctzll(left);
        struct property *p = property_of(c, i);
        if (p->verdict == VERDICT_VIOLATED) continue;
        p->verdict = VERDICT_UNKNOWN;
        if (!s->running)
            text_format(p->text, sizeof p->text, "no honest node runs; restart one");
        else if (!(s->unmet & claim_bit(i)))
            excuse(c, claim_bit(i));
        else if (is_disturbed(s))
            text_fit(p->text, sizeof p->text, "it is false while a fault lasts; heal, resume and run on: %s",
                     s->claims[i].why);
        else
            text_fit(p->text, sizeof p->text, "it is not true yet, and has %.4g s more to settle; run on: %s",
                     (double)(s->disturbed + s->settle - cluster_now(c)) / 1e9, s->claims[i].why);
    }
}

int64_t specified_until(const struct cluster *c) {
    const struct specified *s = c->specified;
    return open_eventually(s) && !is_disturbed(s) ? s->disturbed + 2 * s->settle : 0;
}

void specified_end(struct cluster *c, bool for_ever) {
    struct specified *s = c->specified;
    char text[PROPERTY_TEXT_MAX];
    excuse(c, open_eventually(s));
    for (uint64_t left = open_eventually(s); left; left &= left - 1) {
        size_t i = (size_t)__builtin_ctzll(left);
        text_format(text, sizeof text, "it is false in a state that recurs for ever in a fair run: %s",
                    s->claims[i].why);
        if (for_ever && s->unmet & claim_bit(i)) violate(c, i, cluster_now(c), 0, text);
        if (!for_ever) property_of(c, i)->evidence.judged = 0;
        s->ended |= claim_bit(i);
    }
}

/* ---- states ---- */

static void judge_claim(struct cluster *c, size_t i, int64_t now, uint16_t node) {
    struct specified *s = c->specified;
    struct buffer why = {0}, shown = {0};
    uint64_t assumed = s->heard.silent & ~s->heard.valued & s->of->of[CLAIM_EVENTUALLY] & claim_bit(i);
    enum claim_answer answer = returned_claim(s->of, i, s->shown, s->count, &s->heard, &why);
    uint8_t kind = s->of->claims[i].kind;
    if (assumed & s->heard.valued) { /* its first truth value shows that it was false so far */
        s->unmet |= claim_bit(i);
        text_format(s->claims[i].why, sizeof s->claims[i].why, RETURNED_NOTHING);
        pass_time(c, now);
    }
    if (kind != CLAIM_SOMETIMES) property_of(c, i)->evidence.judged++;
    if (answer != CLAIM_TRUE) unicode_show_lines(&shown, bytes_of(why.data, why.size));
    if (answer == CLAIM_FAILED || (answer == CLAIM_FALSE && kind == CLAIM_INVARIANT)) {
        violate(c, i, now, node, buffer_text(&shown));
        property_of(c, i)->failed = answer == CLAIM_FAILED;
        s->ended |= claim_bit(i);
    } else if (answer == CLAIM_TRUE) {
        s->unmet &= ~claim_bit(i);
    } else if (kind == CLAIM_EVENTUALLY) {
        if (!(s->unmet & claim_bit(i)) && property_of(c, i)->verdict != VERDICT_VIOLATED) property_of(c, i)->time = now;
        s->unmet |= claim_bit(i);
        text_format(s->claims[i].why, sizeof s->claims[i].why, "%s", buffer_text(&shown));
    }
    buffer_free(&why);
    buffer_free(&shown);
}

static void judge_state(struct cluster *c, int64_t now, uint16_t node) {
    struct specified *s = c->specified;
    uint64_t reached = s->heard.reached & s->of->of[CLAIM_SOMETIMES];
    if (!s->running) s->unmet = 0;
    for (size_t i = 0; i < s->of->count && s->running; i++)
        if (!((s->ended | reached) & claim_bit(i))) judge_claim(c, i, now, node);
}

static void set_node(struct cluster *c, uint16_t node, const void *state, bool paused) {
    struct specified *s = c->specified;
    struct watched_node *n = &s->nodes[node - 1];
    bool byzantine = node_list_has(protocol_byzantine(c->config.protocol), node);
    paused = paused && !byzantine; /* a Byzantine node may be silent for ever anyway */
    s->paused = (uint16_t)(s->paused + paused - n->paused);
    *n = (struct watched_node){state ? c->config.protocol->user->node(state) : (struct user_node){0}, paused};
    if (byzantine) return;
    s->running = (uint16_t)(s->running + (n->user.number != 0) - (s->shown[node - 1] != 0));
    s->shown[node - 1] = n->user.number;
}

static void on_step(void *cluster, const struct step_seen *seen) {
    struct cluster *c = cluster;
    struct specified *s = c->specified;
    if (!s->begun) return;
    pass_time(c, seen->now);
    const struct user_node was = s->nodes[seen->node - 1].user, *is = &s->nodes[seen->node - 1].user;
    set_node(c, seen->node, seen->state, seen->paused);
    bool fault = seen->faults != s->faults || is->number != was.number;
    if (fault) excuse(c, open_eventually(s));
    if (fault || is->requests != was.requests) s->disturbed = seen->now;
    s->faults = seen->faults;
    s->events = seen->events;
    s->troubled = seen->troubled;
    if (is->number == was.number && is->steps == was.steps) return;
    judge_state(c, seen->now, seen->node);
    pass_time(c, seen->now);
}

/* ---- lifecycle ---- */

void specified_attach(struct cluster *c, const struct cluster *from) {
    const struct specification *of = protocol_specification(c->config.protocol);
    if (!of || !of->count || !c->checkers || c->config.options.runtime == RUNTIME_LIVE) return;
    size_t size = sizeof(struct specified) + of->count * sizeof(struct claimed);
    struct specified *s = c->specified = from ? mem_copy(from->specified, size) : mem_zero(1, size);
    if (!from) s->settle = of->settle;
    s->of = of;
    s->count = (uint16_t)c->config.options.nodes;
    s->running = s->paused = 0;
    s->nodes = mem_zero(s->count, sizeof *s->nodes);
    s->shown = mem_zero(s->count, sizeof *s->shown);
    c->config.watch_step = on_step;
    c->config.watcher = c;
}

void specified_begin(struct cluster *c) {
    struct specified *s = c->specified;
    for (uint16_t node = 1; s && node <= s->count; node++) {
        struct node_view v = cluster_view(c, node);
        set_node(c, node, v.state, v.up && v.paused);
    }
    if (!s || s->begun) return;
    s->begun = true;
    s->events = cluster_trace(c)->count;
    for (size_t i = 0; i < s->of->count; i++) {
        const struct claim *claim = &s->of->claims[i];
        *property_of(c, i) = (struct property){claim->name, RULES[claim->kind], .judge = BY_CLAIM,
                                               .at_end = claim->kind == CLAIM_EVENTUALLY};
    }
    judge_state(c, 0, 0);
}

void specified_free(struct specified *s) {
    if (!s) return;
    free(s->nodes);
    free(s->shown);
    free(s);
}

void specified_set_settle(struct cluster *c, int64_t settle) {
    if (c->specified) c->specified->settle = settle;
}

/* ---- results ---- */

void specified_put(struct cluster *c, struct verdicts *v) {
    const struct specified *s = c->specified;
    look(c);
    for (size_t i = 0; s && i < s->of->count; i++) {
        struct property *p = property_of(c, i);
        p->evidence.unit = returned_only_nothing(&s->heard) & claim_bit(i) ? "state(s)" EVIDENCE_SILENT : "state(s)";
        if (s->of->claims[i].kind != CLAIM_SOMETIMES || p->failed) verdicts_put(v, p);
    }
}

size_t specified_violations(const struct cluster *c) {
    size_t count = 0;
    for (uint64_t left = c->specified ? c->specified->ended : 0; left; left &= left - 1)
        count += property_of(c, (size_t)__builtin_ctzll(left))->verdict == VERDICT_VIOLATED;
    return count;
}

struct claims_heard specified_heard(const struct cluster *c) {
    return c->specified ? c->specified->heard : (struct claims_heard){0};
}

void specified_report(const struct cluster *c, json_t *report) {
    uint64_t tally[TALLY_SIZE] = {0};
    if (!c->specified) return;
    returned_tally(c->specified->of, &c->specified->heard, tally);
    returned_report(c->specified->of, tally, "in this run", report);
    int64_t left = specified_until(c) - cluster_now(c);
    put_seconds(report, "settles_in", left > 0 ? left : 0);
}
