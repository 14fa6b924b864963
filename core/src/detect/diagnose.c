#include "detect/diagnose.h"

#include <string.h>

#include "base/memory.h"
#include "base/text.h"

#define CHANCE 1e-3               /* a silence less likely than this is not a run of random losses */
#define WINDOW 64                 /* heartbeats that `lost` counts in */
#define LOST_LEAST 8              /* fewer losses in the window are ignored */
#define GAPS_LEAST 3              /* fewer gaps mean a single outage, which is over */
#define SKEW_NS INT64_C(10000000) /* synchronised clocks differ by less */

struct evidence { /* the input of a diagnosis */
    const struct node_report *reports;
    uint16_t nodes;
    int64_t interval;
    node_set there, living, skewed;
};

struct blame { /* troubled links, and the causes that they are attributed to */
    const struct evidence *w;
    uint8_t what;
    node_set among;                    /* the nodes that are considered */
    node_set from[DIAGNOSE_NODES + 1]; /* [i]: the senders whose messages to i are in trouble */
    node_set left[DIAGNOSE_NODES + 1]; /* the same, not yet attributed */
    struct finding *out;
    size_t count, max;
};

const char *trouble_name(uint8_t what) {
    static const char *const names[] = {"", "dead", "cut", "slow", "losing", "full", "skewed", "failing"};
    return what < sizeof names / sizeof *names ? names[what] : "";
}

static node_set one(uint16_t id) {
    return (node_set)1 << (id - 1);
}

static int size_of(node_set s) {
    return __builtin_popcountll((uint64_t)s) + __builtin_popcountll((uint64_t)(s >> 64));
}

/* ---- what a report says ---- */

/* Whether the peer is suspected, and its silence is too long to be explained by the earlier loss rate. */
static bool is_silent(const struct evidence *w, uint16_t i, uint16_t peer) {
    const struct hearing *h = &w->reports[i].of[peer];
    double chance = 1, rate = (h->lost + 1.0) / (WINDOW + 2);
    for (uint8_t k = 0; k < h->silent && chance >= CHANCE; k++) chance *= rate;
    return h->suspected && chance < CHANCE;
}

static bool is_losing(const struct evidence *w, uint16_t i, uint16_t peer) {
    const struct hearing *h = &w->reports[i].of[peer];
    return h->lost >= LOST_LEAST + w->reports[peer].of[peer].lost && h->gaps >= GAPS_LEAST;
}

/* How late the peer's own timer sends its heartbeats, in us. A peer may not say that: it gave no report, or it runs
 * 0.12. Then a delay that all its heartbeats have in common counts as its timer's, up to about one interval. */
static int64_t own_lateness(const struct evidence *w, uint16_t peer) {
    if (w->reports[peer].of[peer].late_us) return w->reports[peer].of[peer].late_us;
    int64_t least = INT32_MAX;
    for (uint16_t i = 1; i <= w->nodes; i++)
        if (i != peer && w->there & w->living & one(i) && w->reports[i].of[peer].late_us < least)
            least = w->reports[i].of[peer].late_us;
    return least * 1000 < w->interval + w->interval / 4 ? least : 0;
}

static int64_t delay_ns(const struct evidence *w, uint16_t i, uint16_t peer) {
    return (w->reports[i].of[peer].late_us - own_lateness(w, peer)) * 1000;
}

static bool is_late(const struct evidence *w, uint16_t i, uint16_t peer) {
    return delay_ns(w, i, peer) > w->interval / 2;
}

/* ---- dead nodes ---- */

/* A node is dead if no judge hears it. The judges are the nodes that hear at least one peer. If no node hears any peer,
 * the nodes that did not report are dead. */
static node_set find_dead(const struct evidence *w) {
    node_set judges = 0, dead = 0;
    for (uint16_t i = 1; i <= w->nodes; i++)
        for (uint16_t peer = 1; peer <= w->nodes; peer++)
            if (peer != i && w->there & one(i) && !is_silent(w, i, peer)) judges |= one(i);
    bool deaf = !judges;
    if (deaf) judges = w->there;
    for (uint16_t peer = 1; peer <= w->nodes; peer++) {
        bool heard = deaf && w->there & one(peer), judged = false;
        for (uint16_t i = 1; i <= w->nodes; i++) {
            if (i == peer || !(judges & one(i))) continue;
            judged = true;
            heard |= !is_silent(w, i, peer);
        }
        if (judged && !heard) dead |= one(peer);
    }
    return dead;
}

/* ---- attributing troubled links ---- */

static void add_finding(struct blame *l, uint16_t node, node_set from, node_set to) {
    for (uint16_t i = 1; i <= l->w->nodes; i++)
        if (to & one(i)) l->left[i] &= ~from;
    for (size_t i = 0; i < l->count; i++) {
        struct finding *f = &l->out[i];
        if (f->node != node || f->from != to || f->to != from) continue;
        f->both = true;
        return;
    }
    if (l->count < l->max) l->out[l->count++] = (struct finding){l->what, node, from, to, false, ""};
}

/* Blames nodes that have trouble on all incoming links. */
static void blame_receivers(struct blame *l) {
    for (uint16_t i = 1; i <= l->w->nodes; i++) {
        node_set others = l->among & ~one(i);
        if (l->w->there & l->among & one(i) && l->from[i] == others && size_of(l->left[i]) >= 2)
            add_finding(l, i, others, one(i));
    }
}

/* The receivers of this peer's troubled links that are not yet attributed. */
static node_set receivers(const struct blame *l, uint16_t peer) {
    node_set to = 0;
    for (uint16_t i = 1; i <= l->w->nodes; i++)
        if (l->left[i] & one(peer)) to |= one(i);
    return to;
}

/* Blames nodes that have trouble on all outgoing links. */
static void blame_senders(struct blame *l) {
    for (uint16_t peer = 1; peer <= l->w->nodes; peer++) {
        node_set others = l->among & l->w->there & ~one(peer), troubled = 0;
        for (uint16_t i = 1; i <= l->w->nodes; i++)
            if (l->from[i] & one(peer)) troubled |= one(i);
        if (troubled == others && size_of(receivers(l, peer)) >= 2) add_finding(l, peer, one(peer), others);
    }
}

/* Blames the remaining links. Senders with the same troubled receivers form one finding. */
static void blame_links(struct blame *l) {
    for (uint16_t peer = 1; peer <= l->w->nodes; peer++) {
        node_set to = receivers(l, peer), from = 0;
        if (!to) continue;
        for (uint16_t other = peer; other <= l->w->nodes; other++)
            if (receivers(l, other) == to) from |= one(other);
        add_finding(l, 0, from, to);
    }
}

/* Tries receivers first and senders first, and keeps the explanation with fewer findings. */
static void blame_all(struct blame *l) {
    struct blame other = *l;
    struct finding found[DIAGNOSE_NODES];
    other.out = found;
    other.count = 0;
    if (other.max > DIAGNOSE_NODES) other.max = DIAGNOSE_NODES;
    blame_receivers(l);
    blame_senders(l);
    blame_links(l);
    blame_senders(&other);
    blame_receivers(&other);
    blame_links(&other);
    if (other.count >= l->count) return;
    memcpy(l->out, found, other.count * sizeof *found);
    l->count = other.count;
}

static bool is_troubled(const struct evidence *w, uint8_t what, uint16_t i, uint16_t peer) {
    bool silent = is_silent(w, i, peer);
    if (what == TROUBLE_CUT) return silent;
    return !silent && (what == TROUBLE_SLOW ? is_late(w, i, peer) : is_losing(w, i, peer));
}

/* A drifting clock makes messages seem late, so nodes with skewed clocks are not reported as slow. */
static size_t find_troubled(const struct evidence *w, uint8_t what, struct finding *out, size_t max) {
    struct blame l = {.w = w, .what = what, .among = w->living, .out = out, .max = max};
    if (what == TROUBLE_SLOW) l.among &= ~w->skewed;
    for (uint16_t i = 1; i <= w->nodes; i++)
        for (uint16_t peer = 1; peer <= w->nodes; peer++)
            if (i != peer && w->there & l.among & one(i) && l.among & one(peer) && is_troubled(w, what, i, peer))
                l.from[i] |= one(peer);
    memcpy(l.left, l.from, sizeof l.left);
    blame_all(&l);
    return l.count;
}

/* ---- clocks ---- */

/* The median clock. If the number of reports is even, the requester's clock is counted too. */
static int64_t middle_clock(const struct evidence *w) {
    int64_t clocks[DIAGNOSE_NODES + 1];
    size_t count = 0;
    for (uint16_t i = 0; i <= w->nodes; i++) {
        if (i ? !(w->there & one(i)) : size_of(w->there) % 2 != 0) continue;
        int64_t clock = i ? w->reports[i].clock_ns : 0;
        size_t at = count++;
        for (; at && clocks[at - 1] > clock; at--) clocks[at] = clocks[at - 1];
        clocks[at] = clock;
    }
    return count ? clocks[count / 2] : 0;
}

/* ---- machines ---- */

static bool is_failing(const struct evidence *w, uint16_t node) {
    for (uint16_t i = 1; i <= w->nodes; i++)
        if (i != node && w->there & one(i) && w->reports[i].of[node].failing) return true;
    return false;
}

/* ---- in words ---- */

struct figure {
    char text[48];
};

/* Rounds to significant digits, and writes no exponent. */
static struct figure figure_of(double x, int digits, const char *unit) {
    struct figure f;
    text_format(f.text, sizeof f.text, "%.*g", digits, x);
    x = text_real(f.text, NULL);
    text_format(f.text, sizeof f.text, "%.15g%s", x < 1e-4 ? 0 : x, unit);
    return f;
}

/* In seconds, if the milliseconds would need more digits. */
static struct figure figure_of_ms(double ms, int digits) {
    double limit = 1;
    for (int i = 0; i < digits; i++) limit *= 10;
    return ms + 0.5 < limit ? figure_of(ms, digits, " ms") : figure_of(ms / 1e3, digits, " s");
}

static void say_machine(const struct vitals *s, char *out, size_t size) {
    static const double units[METRICS] = {1e4, 1e4, 1e6, 1e3};
    static const char *const names[METRICS] = {" %", " %", "", " ms"};
    size_t used = 0;
    *out = 0;
    for (int m = 0; m < METRICS; m++)
        if (s->of[m] >= 0)
            used += text_format(out + used, size - used, "%s%s %s", used ? ", " : "", metric_names[m],
                                figure_of((double)s->of[m] / units[m], 3, names[m]).text);
}

static void say_nodes(node_set nodes, char *out, size_t size) {
    size_t at = 0;
    int left = size_of(nodes);
    *out = 0;
    for (uint16_t i = 1; i <= DIAGNOSE_NODES && left && at + 8 < size; i++) {
        if (!(nodes & one(i))) continue;
        at += text_format(out + at, size - at, "%sn%u", !at ? "" : left == 1 ? " and " : ", ", i);
        left--;
    }
}

/* How late messages come, or how many are missing, as a mean over the links of a finding. */
static double amount(const struct evidence *w, const struct finding *f) {
    double sum = 0, count = 0;
    for (uint16_t i = 1; i <= w->nodes; i++)
        for (uint16_t peer = 1; peer <= w->nodes; peer++) {
            if (!(f->to & one(i)) || !(f->from & one(peer)) || !(w->there & one(i))) continue;
            sum += f->what == TROUBLE_SLOW ? (double)delay_ns(w, i, peer) / 1e6 : w->reports[i].of[peer].lost;
            count++;
        }
    return count > 0 ? sum / count : 0;
}

static void say_links(const struct evidence *w, struct finding *f) {
    char from[200], to[200], what[96], *out = f->text;
    bool single = size_of(f->from) == 1 && size_of(f->to) == 1, slow = f->what == TROUBLE_SLOW;
    size_t size = sizeof f->text;
    say_nodes(f->from, from, sizeof from);
    say_nodes(f->to, to, sizeof to);
    if (slow)
        text_format(what, sizeof what, "heartbeats arrive %s later than before", figure_of_ms(amount(w, f), 3).text);
    else
        text_format(what, sizeof what, "%.2g of 64 heartbeats are missing", amount(w, f));
    if (f->what != TROUBLE_CUT && f->node)
        text_format(out, size, "n%u %s: %s, on every link %s it", f->node, slow ? "is slow" : "loses messages", what,
                    f->both                 ? "to and from"
                    : f->to == one(f->node) ? "to"
                                            : "from");
    else if (f->what != TROUBLE_CUT)
        text_format(out, size, "the link %s %s %s %s %s: %s", f->both ? "between" : "from", from,
                    f->both ? "and" : "to", to, slow ? "is slow" : "loses messages", what);
    else if (f->node)
        text_format(out, size, "messages to n%u are lost: it receives none, but others receive its messages", f->node);
    else if (!f->both)
        text_format(out, size, "messages from %s to %s are lost; messages the other way arrive", from, to);
    else if (single)
        text_format(out, size, "the link between %s and %s is cut: no message arrives either way", from, to);
    else
        text_format(out, size, "%s are cut off from %s: no message arrives either way", from, to);
}

static void say(const struct evidence *w, struct finding *f) {
    char others[300];
    int64_t clock = f->what == TROUBLE_SKEWED ? w->reports[f->node].clock_ns - middle_clock(w) : 0;
    say_nodes(w->there & w->living & ~one(f->node ? f->node : 1), others, sizeof others);
    if (f->what == TROUBLE_FAILING) say_machine(&w->reports[f->node].sample, others, sizeof others);
    if (f->what == TROUBLE_DEAD)
        text_format(f->text, sizeof f->text, "n%u is down, or cut off from all others: no heartbeat from it reaches %s",
                    f->node, others);
    else if (f->what == TROUBLE_FAILING)
        text_format(f->text, sizeof f->text, "n%u is up but about to fail, by its own measurements: %s", f->node,
                    others);
    else if (f->what == TROUBLE_FULL)
        text_format(f->text, sizeof f->text, "n%u reports that its disk is full", f->node);
    else if (f->what == TROUBLE_SKEWED)
        text_format(f->text, sizeof f->text, "the clock of n%u is wrong: %s %s the others'", f->node,
                    figure_of_ms((double)(clock < 0 ? -clock : clock) / 1e6, 4).text,
                    clock < 0 ? "behind" : "ahead of");
    else
        say_links(w, f);
}

size_t diagnose(const struct node_report *reports, uint16_t nodes, int64_t interval_ns, struct finding *out,
                size_t max) {
    struct evidence w = {.reports = reports, .nodes = nodes, .interval = interval_ns};
    size_t count = 0;
    for (uint16_t i = 1; i <= nodes; i++)
        if (reports[i].there) w.there |= one(i);
    int64_t middle = middle_clock(&w);
    node_set dead = find_dead(&w);
    for (uint16_t i = 1; i <= nodes; i++) {
        int64_t ahead = reports[i].clock_ns - middle;
        bool skewed = w.there & one(i) && (ahead > SKEW_NS || ahead < -SKEW_NS);
        if (skewed) w.skewed |= one(i);
        if (count < max && dead & one(i)) out[count++] = (struct finding){.what = TROUBLE_DEAD, .node = i};
        if (dead & one(i)) continue; /* no peer hears it, so its other symptoms do not matter */
        w.living |= one(i);
        if (count < max && w.there & one(i) && reports[i].full)
            out[count++] = (struct finding){.what = TROUBLE_FULL, .node = i};
        if (count < max && w.there & one(i) && is_failing(&w, i))
            out[count++] = (struct finding){.what = TROUBLE_FAILING, .node = i};
        if (count < max && skewed) out[count++] = (struct finding){.what = TROUBLE_SKEWED, .node = i};
    }
    for (uint8_t what = TROUBLE_CUT; what <= TROUBLE_LOSING; what++)
        count += find_troubled(&w, what, out + count, max - count);
    for (size_t i = 0; i < count; i++) say(&w, &out[i]);
    return count;
}
