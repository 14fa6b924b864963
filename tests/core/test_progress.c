/* Progress under weak fairness (tools/explore/liveness/progress.h): lassos in small graphs, and those of real protocols. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/hash.h"
#include "base/text.h"
#include "support/slow.h"
#include "tools/explore/liveness/eventually.h"
#include "tools/explore/liveness/forms.h"
#include "tools/explore/liveness/lasso.h"

/* ---- graphs ---- */

enum { STATES = 6, DUTIES = 3 };

struct small { /* bit d of a set: the duty d + 1 */
    unsigned count, waits, owes[STATES];
    unsigned step[STATES][STATES]; /* 0: no step; else 1 + the set of duties that it does */
};

static bool always(void *context) {
    (void)context;
    return true;
}

static void add(struct graph *g, uint32_t to, uint32_t duty) {
    array_push(&g->edges, (struct edge){to, duty});
}

static void add_set(struct graph *g, uint32_t to, unsigned duties) {
    for (uint32_t d = 0; d < DUTIES; d++)
        if (duties >> d & 1) add(g, to, d + 1);
}

/* The run follows the steps, its cycle closes among waiting states, and no duty is owed all through the cycle and never
 * done. */
static void check_lasso(const struct small *s, const struct graph *g, const struct lasso *l) {
    uint32_t at = 0, entry = 0;
    unsigned neglected = s->owes[0];
    for (size_t i = 0; i < l->edges.count; i++) {
        uint32_t to = g->edges.at[l->edges.at[i]].to;
        assert_in_range(l->edges.at[i] - g->vertices.at[at].first, 0, g->vertices.at[at].count - 1);
        if (i < l->stem) entry = to;
        neglected = i < l->stem ? s->owes[to] : neglected & s->owes[to] & ~(s->step[at][to] - 1);
        assert_true(i < l->stem || s->waits >> to & 1);
        at = to;
    }
    assert_int_equal(at, entry);
    assert_true(s->waits >> entry & 1);
    assert_int_equal(neglected, 0);
}

/* The length of the cycle; -1: there is no lasso. */
static int cycle_of(const struct small *s) {
    struct vertex vertices[STATES];
    struct graph g = {.vertices.at = vertices, .vertices.count = s->count, .duties = DUTIES + 1};
    struct lasso l;
    array_reserve(&g.edges, 1);
    for (uint32_t i = 0; i < s->count; i++) {
        uint32_t first = (uint32_t)g.edges.count;
        add_set(&g, EDGE_OWES, s->owes[i]);
        for (uint32_t to = 0; to < s->count; to++) {
            if (!s->step[i][to]) continue;
            add(&g, to, (s->step[i][to] - 1) & 1);
            add_set(&g, EDGE_ALSO, (s->step[i][to] - 1) & ~1u);
        }
        vertices[i] = (struct vertex){first, (uint32_t)g.edges.count - first, s->waits >> i & 1};
    }
    bool found = lasso_find(&g, always, NULL, &l);
    if (found) check_lasso(s, &g, &l);
    free(l.edges.at);
    array_free(&g.edges);
    return found ? (int)(l.edges.count - l.stem) : -1;
}

/* States 0 and 1 wait and lead to each other. The step to state 2 ends the wait, and does duty 1. */
static void test_a_cycle_counts_only_if_it_is_fair(void **state) {
    (void)state;
    struct small s = {.count = 3, .waits = 3, .owes = {1, 1}, .step = {{0, 1, 2}, {1, 0, 2}}};
    assert_int_equal(cycle_of(&s), -1); /* the way out is owed all the time */
    s.owes[1] = 2;
    assert_int_equal(cycle_of(&s), 2); /* it is owed only now and then: weak fairness does not force it */
    s.owes[1] = 1;
    s.step[1][0] = 2;
    assert_int_equal(cycle_of(&s), 2); /* the cycle does the duty too */
    s = (struct small){.count = 2, .waits = 3, .owes = {1, 0}, .step = {{0, 2}}};
    assert_int_equal(cycle_of(&s), 0); /* a dead end */
}

/* The states of the set that steps within the set lead to, and that state itself. */
static unsigned reached(const struct small *s, unsigned from, unsigned set) {
    unsigned found = 1u << from;
    for (unsigned turn = 0; turn < s->count; turn++)
        for (unsigned i = 0; i < s->count * s->count; i++)
            if (found >> i / s->count & 1 && s->step[i / s->count][i % s->count]) found |= 1u << i % s->count & set;
    return found;
}

/* By the definition: some set of waiting states can be visited for ever, and no duty is neglected in it. */
static bool has_fair_run(const struct small *s) {
    for (unsigned set = 1; set < 1u << s->count; set++) {
        bool endless = !(set & ~(s->waits & reached(s, 0, ~0u)));
        unsigned neglected = ~0u;
        for (unsigned i = 0; endless && i < s->count; i++) {
            if (!(set >> i & 1)) continue;
            endless = reached(s, i, set) == set;
            neglected &= s->owes[i];
            for (unsigned to = 0; to < s->count; to++)
                if (set >> to & 1 && s->step[i][to]) neglected &= ~(s->step[i][to] - 1);
        }
        if (endless && !neglected) return true;
    }
    return false;
}

static void test_components_agree_with_the_definition(void **state) {
    (void)state;
    struct random r = random_stream(1, 0, RANDOM_BENCH);
    int fair = 0, long_cycles = 0;
    for (int n = 0; n < 5000; n++) {
        struct small s = {.count = STATES};
        for (unsigned i = 0; i < STATES; i++) {
            s.waits |= (unsigned)random_chance(&r, 0.85) << i;
            s.owes[i] = 1 + (unsigned)random_below(&r, 7);
            for (unsigned to = 0; to < STATES; to++)
                if (random_chance(&r, 0.25))
                    s.step[i][to] = 1 + (random_chance(&r, 0.3) ? (unsigned)random_below(&r, 8) : 0);
        }
        int cycle = cycle_of(&s);
        assert_int_equal(cycle >= 0, has_fair_run(&s));
        fair += cycle >= 0;
        long_cycles += cycle > 3;
    }
    assert_in_range(fair, 1000, 4000);
    assert_true(long_cycles > 100);
}

struct chain { /* each state has two steps, and each of these draws one of two successors */
    unsigned waits, owes[STATES], does[STATES][2], to[STATES][2][2];
};

/* By the definition: the steps that surely stay in some set of waiting states connect it, and neglect no duty. */
static bool has_end_component(const struct chain *c, const struct small *all) {
    for (unsigned set = 1; set < 1u << STATES; set++) {
        struct small kept = {.count = STATES};
        unsigned neglected = ~0u;
        bool endless = !(set & ~(c->waits & reached(all, 0, ~0u)));
        for (unsigned i = 0; i < 2 * STATES; i++) {
            const unsigned *to = c->to[i / 2][i % 2];
            if (!(set >> i / 2 & 1)) continue;
            neglected &= c->owes[i / 2];
            if (!(set >> to[0] & set >> to[1] & 1)) continue;
            kept.step[i / 2][to[0]] = kept.step[i / 2][to[1]] = 1;
            neglected &= ~(1u << c->does[i / 2][i % 2]);
        }
        for (unsigned i = 0; endless && i < STATES; i++) endless = !(set >> i & 1) || reached(&kept, i, set) == set;
        if (endless && !neglected) return true;
    }
    return false;
}

static void test_end_components_agree_with_the_definition(void **state) {
    (void)state;
    struct random r = random_stream(2, 0, RANDOM_BENCH);
    int likely = 0, unlikely = 0;
    for (int n = 0; n < 2000; n++) {
        struct chain c = {0};
        struct small all = {.count = STATES};
        struct vertex vertices[STATES];
        struct toss tosses[4 * STATES];
        struct graph g = {.vertices.at = vertices, .tosses.at = tosses, .vertices.count = STATES, .duties = DUTIES + 1};
        struct lasso l;
        for (uint32_t i = 0; i < STATES; i++) {
            uint32_t first = (uint32_t)g.edges.count;
            c.waits |= (unsigned)random_chance(&r, 0.75) << i;
            c.owes[i] = 1u << random_below(&r, DUTIES);
            add_set(&g, EDGE_OWES, c.owes[i]);
            for (uint32_t k = 0; k < 4; k++) {
                uint32_t to = c.to[i][k / 2][k % 2] = (uint32_t)random_below(&r, STATES);
                if (k % 2 == 0) c.does[i][k / 2] = (unsigned)random_below(&r, DUTIES);
                all.step[i][to] = 1;
                tosses[g.tosses.count++] = (struct toss){i, k / 2, k % 2, (uint32_t)g.edges.count};
                add(&g, to, c.does[i][k / 2] + 1);
            }
            vertices[i] = (struct vertex){first, (uint32_t)g.edges.count - first, c.waits >> i & 1};
        }
        for (uint32_t i = 0; i < STATES; i++) vertices[i].waits = (c.waits & reached(&all, 0, ~0u)) >> i & 1;
        bool found = lasso_find(&g, always, NULL, &l);
        assert_int_equal(found && !l.unlikely, has_end_component(&c, &all));
        likely += found && !l.unlikely;
        unlikely += found && l.unlikely;
        array_free(&l.edges);
        array_free(&g.edges);
    }
    assert_true(likely > 200 && unlikely > 200);
}

static bool twice(void *context) {
    return ++*(int *)context <= 2;
}

/* One ring of many states needs no deep recursion, and its search can be ended. */
static void test_a_long_ring(void **state) {
    (void)state;
    enum { RING = 300000 };
    struct graph g = {.vertices.at = mem_zero(RING, sizeof *g.vertices.at), .vertices.count = RING, .duties = 2};
    struct lasso l;
    int asked = 0;
    for (uint32_t i = 0; i < RING; i++) {
        g.vertices.at[i] = (struct vertex){2 * i, 2, true};
        add(&g, EDGE_OWES, 1);
        add(&g, (i + 1) % RING, i == 7);
    }
    assert_false(lasso_find(&g, twice, &asked, &l));
    assert_int_equal(asked, 3);
    assert_true(lasso_find(&g, always, NULL, &l));
    assert_int_equal(l.edges.count - l.stem, RING);
    array_free(&l.edges);
    array_free(&g.edges);
    array_free(&g.vertices);
}

/* ---- protocols ---- */

enum { LAPS = 5, FLYING = 64 };

struct run { /* a cluster by single steps of its nodes: no states of the search, and no normal form */
    struct nodes *nodes;
    uint32_t places[3], flying[FLYING];
    int sent_in[FLYING], lap;
    size_t flying_count;
    uint32_t stale[3]; /* timers that have stayed set since this lap began */
};

static const uint16_t members[] = {1, 2, 3};

/* The text of a step, with each round ("round 2", "2.n1") raised by that amount. */
static void say(const struct nodes *n, uint32_t place, struct input input, uint64_t higher, struct buffer *out) {
    struct buffer words = {0};
    nodes_say(n, place, input, &words);
    buffer_clear(out);
    for (const char *c = buffer_text(&words); *c; c++) {
        char *end = NULL;
        unsigned long long round = *c == ' ' && c[1] >= '1' && c[1] <= '9' ? strtoull(c, &end, 10) : 0;
        buffer_append(out, c, 1);
        if (round) buffer_printf(out, "%llu", round + higher);
        if (round) c = end - 1;
    }
    buffer_free(&words);
}

/* Takes the message with those words out of the network. */
static uint32_t deliver(struct run *r, const struct step *step, uint32_t place, uint64_t higher) {
    struct buffer wanted = {0}, words = {0};
    struct input input = step->input;
    size_t i = 0;
    say(r->nodes, step->place, input, higher, &wanted);
    for (;; i++) {
        if (i == r->flying_count) fail_msg("no message is under way for: %s", buffer_text(&wanted));
        input.what = r->flying[i];
        say(r->nodes, place, input, 0, &words);
        if (r->nodes->parcels.at[input.what].to == r->nodes->places.at[place].node &&
            !strcmp(buffer_text(&words), buffer_text(&wanted)))
            break;
    }
    r->flying[i] = r->flying[--r->flying_count];
    r->sent_in[i] = r->sent_in[r->flying_count];
    buffer_free(&wanted);
    buffer_free(&words);
    return input.what;
}

static void take(struct run *r, const struct step *step, uint64_t higher) {
    struct input input = step->input;
    size_t node = r->nodes->places.at[step->place].node - 1u;
    if (input.kind == INPUT_MESSAGE || input.kind == INPUT_LOSS) input.what = deliver(r, step, r->places[node], higher);
    if (input.kind == INPUT_TIMER) assert_true(r->nodes->places.at[r->places[node]].timers >> input.what & 1);
    const struct reaction *done = nodes_step(r->nodes, r->places[node], input);
    r->places[node] = done->to;
    r->stale[node] &= r->nodes->places.at[done->to].timers & ~done->armed;
    for (uint32_t i = 0; r->lap && i < done->event_count; i++)
        assert_int_not_equal(r->nodes->events.at[done->event + i].kind, QRT_KIND_DECIDE);
    for (uint32_t i = 0; i < done->sent_count; i++) {
        size_t at = 0;
        while (at < r->flying_count && r->flying[at] != r->nodes->sent.at[done->sent + i]) at++;
        if (at < r->flying_count) continue;
        assert_true(at < FLYING);
        r->flying[r->flying_count++] = r->nodes->sent.at[done->sent + i];
        r->sent_in[at] = r->lap;
    }
}

/* The protocol's code repeats the cycle several times, and no node decides. No timer stays set for a whole lap, and no
 * message between running nodes stays under way for two. */
static void check_run(struct nodes *n, const struct stall *stall) {
    struct run r = {.nodes = n, .places = {0, 1, 2}};
    for (size_t i = 0; i < stall->stem; i++) take(&r, &stall->path[i], 0);
    for (r.lap = 1; r.lap <= LAPS; r.lap++) {
        for (size_t i = 0; i < 3; i++) r.stale[i] = n->places.at[r.places[i]].timers;
        for (size_t i = stall->stem; i < stall->count; i++)
            take(&r, &stall->path[i], (uint64_t)(r.lap - 1) * stall->rounds);
        for (size_t i = 0; i < 3; i++) assert_int_equal(r.stale[i], 0);
        for (size_t i = 0; i < r.flying_count; i++) {
            const struct parcel *p = &n->parcels.at[r.flying[i]];
            assert_true(r.sent_in[i] + 2 > r.lap || n->places.at[r.places[p->from - 1]].down ||
                        n->places.at[r.places[p->to - 1]].down);
        }
    }
}

static void begin(struct search *s, struct wanted *w, const char *spec, const struct protocol *instead) {
    static struct error e;
    char json[200];
    text_format(json, sizeof json, "{%s}", spec);
    for (char *c = json; *c; c++) *c = *c == '\'' ? '"' : *c;
    *w = (struct wanted){.e = &e, .pass = strstr(json, "eventually") ? PASS_PROGRESS : PASS_FIRST};
    if (wanted_read(w, bytes_text(json))) fail_msg("%s", e.text);
    *s = (struct search){.system = {.bounds = w->bounds, .node_count = 3}};
    nodes_init(&s->system.nodes, instead ? instead : w->protocol,
               &(struct protocol_config){.members = members, .member_count = 3, .options = w->options}, w->proposals);
    judges_init(&s->system.judges,
                &(struct check_config){.members = members, .member_count = 3, .judged_by = w->protocol->judged_by});
    s->system.nodes.eventually = w->eventually;
    s->system.nodes.fixed_coins = w->fixed_coins;
}

/* Without its path. */
static struct stall stall_of(const char *spec, enum search_end end) {
    struct search s;
    struct wanted w;
    struct stall stall = {0};
    begin(&s, &w, spec, NULL);
    progress_run(&s, &stall);
    assert_int_equal(s.end, end);
    if (stall.path) check_run(&s.system.nodes, &stall);
    free(stall.path);
    stall.path = NULL;
    search_free(&s);
    wanted_free(&w);
    return stall;
}

#define ONE "'eventually': 'decided', 'proposals': ['a'], "
#define TWO "'eventually': 'decided', 'proposals': ['a', 'b'], "

/* One crash blocks two-phase commit, and does not block three-phase commit (Skeen 1981). */
static void test_two_phase_commit_blocks(void **state) {
    (void)state;
    stall_of(ONE "'protocol': '2pc'", SEARCH_COMPLETE);
    stall_of(ONE "'protocol': '3pc', 'crashes': 1", SEARCH_COMPLETE);
    struct stall stall = stall_of(ONE "'protocol': '2pc', 'crashes': 1", SEARCH_VIOLATED);
    assert_int_equal(stall.down, 1);
    assert_int_equal(stall.waiting, 6);
}

/* With fixed coins Ben-Or is deterministic, so it has an endless fair run without a crash (Fischer, Lynch and Paterson
 * 1985). */
static void test_flp(void **state) {
    (void)state;
    struct stall stall = stall_of(TWO "'protocol': 'benor', 'fixed_coins': true", SEARCH_VIOLATED);
    assert_int_equal(stall.down, 0);
    assert_int_equal(stall.waiting, 7);
    assert_true(stall.rounds > 0);
}

/* One proposer needs only a majority. Two proposers can preempt each other for ever (Lamport 2001, section 2.4). */
static void test_duelling_proposers(void **state) {
    (void)state;
    stall_of(ONE "'protocol': 'paxos', 'crashes': 1", SEARCH_COMPLETE);
    assert_int_equal(stall_of(ONE "'protocol': 'paxos', 'crashes': 2", SEARCH_VIOLATED).down, 6);
    struct stall stall = stall_of(TWO "'protocol': 'paxos'", SEARCH_VIOLATED);
    assert_int_equal(stall.down, 0);
    assert_int_equal(stall.rounds, 2);
    stall_of(TWO "'protocol': 'paxos', 'memory': 1048576", SEARCH_MEMORY);
}

static bool never(void *context, uint64_t distinct, uint32_t depth) {
    (void)context, (void)distinct, (void)depth;
    return false;
}

/* Without timers, a participant whose coordinator is down does nothing more. A search that its caller ends has no
 * verdict. */
static void test_a_run_that_ends(void **state) {
    (void)state;
    struct protocol silent = *protocol_find("2pc");
    struct protocol_untimed untimed = *silent.untimed;
    untimed.timers = 0;
    silent.untimed = &untimed;
    for (int ended = 0; ended < 2; ended++) {
        struct search s;
        struct wanted w;
        struct stall stall = {0};
        struct buffer words = {0};
        begin(&s, &w, ONE "'protocol': '2pc', 'crashes': 1", &silent);
        s.goes_on = ended ? never : NULL;
        progress_run(&s, &stall);
        assert_int_equal(s.end, ended ? SEARCH_INTERRUPTED : SEARCH_VIOLATED);
        if (!ended) {
            check_run(&s.system.nodes, &stall);
            eventually_say_rest(&stall, 0, &words);
            assert_int_equal(stall.stem, stall.count);
            assert_non_null(strstr(buffer_text(&words), "then the run ends"));
        }
        buffer_free(&words);
        free(stall.path);
        search_free(&s);
        wanted_free(&w);
    }
}

struct relative { /* a step of a node, in normal forms */
    uint64_t before, after, base;
};

static struct relative relative_of(struct forms *f, const struct nodes *n, const struct reaction *r) {
    struct input in = r->input;
    bool message = in.kind == INPUT_MESSAGE || in.kind == INPUT_LOSS;
    uint64_t base = forms_of(f, n, FORM_OF_PLACE, r->from, 0).lowest;
    if (message && forms_of(f, n, FORM_OF_MESSAGE, in.what, 0).lowest < base)
        base = forms_of(f, n, FORM_OF_MESSAGE, in.what, 0).lowest;
    if (base == ROUND_NONE) base = 0;
    uint64_t before[] = {forms_of(f, n, FORM_OF_PLACE, r->from, base).number, in.kind, in.crash, in.draw,
                         message ? forms_of(f, n, FORM_OF_MESSAGE, in.what, base).number : in.what};
    uint64_t after = hash_fold(forms_of(f, n, FORM_OF_PLACE, r->to, base).number, r->armed);
    assert_true(forms_of(f, n, FORM_OF_PLACE, r->to, 0).lowest >= base);
    for (uint32_t i = 0; i < r->sent_count; i++) {
        struct form sent = forms_of(f, n, FORM_OF_MESSAGE, n->sent.at[r->sent + i], base);
        assert_true(sent.lowest >= base);
        after = hash_fold(after, sent.number);
    }
    return (struct relative){hash_bytes(before, sizeof before, 0), after, base};
}

static int by_before(const void *a, const void *b) {
    uint64_t x = ((const struct relative *)a)->before, y = ((const struct relative *)b)->before;
    return (x > y) - (x < y);
}

/* A protocol's normal form must ensure that steps from equal forms end in equal forms, in any round, and that no round
 * decreases. */
static void test_steps_with_one_normal_form_act_alike(void **state) {
    (void)state;
    static const char *const specs[] = {TWO "'protocol': 'paxos', 'crashes': 1",
                                        TWO "'protocol': 'benor', 'memory': 67108864"};
    for (size_t k = 0; k < 2; k++) {
        struct search s;
        struct wanted w;
        struct stall stall = {0};
        struct forms forms = {0};
        const struct nodes *n = &s.system.nodes;
        size_t shifted = 0;
        begin(&s, &w, specs[k], NULL);
        progress_run(&s, &stall);
        struct relative *all = mem_zero(n->reactions.count, sizeof *all);
        for (size_t i = 0; i < n->reactions.count; i++) all[i] = relative_of(&forms, n, &n->reactions.at[i]);
        qsort(all, n->reactions.count, sizeof *all, by_before);
        for (size_t i = 1; i < n->reactions.count; i++) {
            if (all[i].before != all[i - 1].before) continue;
            assert_int_equal(all[i].after, all[i - 1].after);
            shifted += all[i].base != all[i - 1].base;
        }
        assert_true(shifted > 100);
        free(all);
        free(stall.path);
        forms_free(&forms);
        search_free(&s);
        wanted_free(&w);
    }
}

/* ---- random draws ---- */

/* The second draw has as many outcomes as the first one says: 1 + 2 + 3 combinations, each once. */
static void test_every_combination_of_outcomes_is_drawn_once(void **state) {
    (void)state;
    unsigned seen[3][3] = {{0}};
    struct draws d = {0};
    do {
        d = (struct draws){.wanted = d.next};
        uint64_t first = draws_below(&d, NULL, 3);
        seen[first][draws_below(&d, NULL, first + 1)]++;
        assert_int_equal(d.drawn, d.wanted);
    } while (d.next);
    assert_memory_equal(seen, ((unsigned[3][3]){{1}, {1, 1}, {1, 1, 1}}), sizeof seen);
    assert_false(d.missed);
    draws_below(&d, NULL, DRAWS_MAX);
    assert_true(d.missed);
}

static const struct draws *latest;

/* Ben-Or, but a node whose coin has its second outcome decides a value that no node has proposed. */
static void careless_step(void *state, const struct event *e, struct outbox *out) {
    protocol_find("benor")->step(state, e, out);
    if (e->kind == EVENT_MESSAGE && latest->drawn == 1) outbox_note(out, QRT_KIND_DECIDE, 0, 0, 1, 1, 0, 7);
}

/* Ben-Or is safe whatever its coins show, and the search finds a mistake that only one outcome leads to. */
static void test_safety_with_every_outcome_of_every_coin(void **state) {
    (void)state;
    struct protocol careless = *protocol_find("benor");
    careless.step = careless_step;
    for (int broken = 0; broken < 2; broken++) {
        struct search s;
        struct wanted w;
        latest = &s.system.nodes.now.draws;
        begin(&s, &w, "'protocol': 'benor', 'proposals': ['a', 'b']", broken ? &careless : NULL);
        search_run(&s);
        assert_int_equal(s.end, broken ? SEARCH_VIOLATED : SEARCH_COMPLETE);
        search_free(&s);
        wanted_free(&w);
    }
    latest = NULL;
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_cycle_counts_only_if_it_is_fair),
        slow(cmocka_unit_test(test_components_agree_with_the_definition)),
        slow(cmocka_unit_test(test_end_components_agree_with_the_definition)),
        cmocka_unit_test(test_a_long_ring),
        cmocka_unit_test(test_two_phase_commit_blocks),
        slow(cmocka_unit_test(test_flp)),
        slow(cmocka_unit_test(test_duelling_proposers)),
        cmocka_unit_test(test_a_run_that_ends),
        slow(cmocka_unit_test(test_steps_with_one_normal_form_act_alike)),
        cmocka_unit_test(test_every_combination_of_outcomes_is_drawn_once),
        slow(cmocka_unit_test(test_safety_with_every_outcome_of_every_coin)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
