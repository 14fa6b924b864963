/* See eventually.h. */
#include "tools/explore/liveness/eventually.h"

#include <string.h>

#include "protocol/specification.h"
#include "report/steps/list.h"
#include "tools/explore/model/own.h"
#include "tools/explore/report/headline.h"

static qrt_status refuse_protocol(struct wanted *w) {
    scoped_buffer names = {};
    const struct protocol *p;
    for (size_t i = 0; (p = protocol_at(i)); i++)
        if (p->untimed && p->untimed->waits) buffer_printf(&names, "%s%s", names.size ? ", " : "", p->name);
    error_set(w->e, QRT_EUNSUPPORTED,
              "eventually cannot be checked for %s: it does not declare when a node waits for a decision; leave the "
              "option out, or explore one of: %s",
              w->protocol->name, buffer_text(&names));
    return w->e->status;
}

/* Options that would hide endless runs. */
static qrt_status refuse_limits(struct wanted *w) {
    static const char *const reductions[] = {"symmetry", "partial_order"}, *const bounds[] = {"timeouts", "rounds"};
    for (size_t i = 0; i < 2; i++) {
        if (json_is_true(json_object_get(w->root, reductions[i])))
            return error_set(w->e, QRT_EOPTION,
                             "%s cannot be used with eventually: the reduction keeps violations of safety, but not "
                             "which runs are fair; leave %s out",
                             reductions[i], reductions[i]);
        if (json_integer_value(json_object_get(w->root, bounds[i])))
            return error_set(w->e, QRT_EOPTION,
                             "%s cannot be bounded with eventually: a run that has used up the bound would look stuck; "
                             "leave %s out",
                             bounds[i], bounds[i]);
    }
    return QRT_OK;
}

static qrt_status read_coins(struct wanted *w) {
    if (w->fixed_coins && !w->protocol->untimed->draws)
        return error_set(w->e, QRT_EOPTION,
                         "fixed_coins changes nothing for %s: it tosses no coins; leave the option out",
                         w->protocol->name);
    if (w->fixed_coins && !eventually_has_goals(w))
        return error_set(
            w->e, QRT_EOPTION,
            "fixed_coins needs eventually: safety must hold for every outcome of a coin; set eventually to "
            "\"decided\", or leave fixed_coins out");
    return QRT_OK;
}

/* A user's bounds serve all passes. In a graph of fair runs, states do not count their timeouts, unless it only looks
 * for a deadlock. With timeouts 0, the goals of a specification are judged with any number of them. */
static void begin_pass(struct wanted *w) {
    w->eventually = w->pass != PASS_FIRST;
    w->fixed_coins = w->fixed_coins && w->pass == PASS_PROGRESS;
    if (w->pass == PASS_FIRST) return;
    if (w->pass == PASS_DEBTS) w->goals = (struct goals){.debts = true};
    w->goals.own = w->own;
    w->bounds.rounds = 0;
    w->bounds.symmetry = w->bounds.partial_order = false;
    if (!w->goals.decided && !w->goals.settles && !w->goals.debts) return;
    w->goals.timeouts = w->bounds.timeouts;
    w->goals.strict = w->strict;
    w->goals.limited = w->bounds.timeouts != BOUND_NONE && (w->bounds.timeouts || w->goals.debts);
    w->bounds.timeouts = BOUND_NONE;
}

/* On links without loss, another bound that ends the graph leaves all copies in it. */
void eventually_bound_repeats(struct wanted *w) {
    bool ends = w->goals.limited || w->bounds.timeouts != BOUND_NONE || w->bounds.capacity || w->bounds.depth;
    w->goals.repeats = w->repeats ? w->repeats : w->bounds.lossless && ends ? BOUND_NONE : 1;
}

qrt_status eventually_read(struct wanted *w) {
    const json_t *goal = json_object_get(w->root, "eventually");
    const struct specification *own = protocol_specification(w->protocol);
    w->eventually = goal;
    w->goals = (struct goals){w->eventually, own && claims_of_progress(own), own && own->deadlock};
    qrt_status s = read_coins(w);
    begin_pass(w);
    if (s || !w->goals.decided) return s;
    if (!json_is_string(goal) || strcmp(json_string_value(goal), "decided") != 0)
        return error_set(w->e, json_is_string(goal) ? QRT_EOPTION : QRT_ETYPE,
                         "eventually of an exploration must be \"decided\": no running node waits for a decision for "
                         "ever. A protocol of your own may have functions instead");
    if (w->own) return QRT_OK;
    if (!w->protocol->untimed->waits) return refuse_protocol(w);
    return refuse_limits(w);
}

/* "n1, n2 and n3", and then the verb for one node or for several. */
static void say_nodes(uint32_t nodes, const char *one, const char *several, struct buffer *out) {
    const char *verb = nodes & (nodes - 1) ? several : one;
    for (unsigned node = 1; nodes; node++, nodes >>= 1) {
        uint32_t rest = nodes >> 1;
        if (nodes & 1) buffer_printf(out, "n%u%s", node, !rest ? " " : rest & (rest - 1) ? ", " : " and ");
    }
    buffer_printf(out, "%s", verb);
}

static void say_stall(const struct search *s, const struct stall *stall, struct buffer *violated) {
    if (stall->refused) {
        struct bytes value = s->system.nodes.proposals[__builtin_ctz(stall->refused)];
        step_say_proposal(value, violated);
        buffer_printf(violated, " is refused or fails whenever it is made");
    } else {
        say_nodes(stall->waiting, "waits for ever", "wait for ever", violated);
    }
    buffer_printf(violated, "%s", stall->down ? ", while " : ", although no node is down");
    if (stall->down) say_nodes(stall->down, "stays down", "stay down", violated);
}

void eventually_verdicts(const struct wanted *w, const struct search *s, const struct stall *stall,
                         struct verdicts *v) {
    scoped_buffer why = {};
    bool violated = w->eventually && s->end == SEARCH_VIOLATED;
    bool complete = s->end == SEARCH_COMPLETE;
    struct property p = {EVENTUALLY_DECIDED, .evidence = {s->waiting, "waiting state(s)"}, .judge = BY_CALLER};
    if (!w->eventually && complete) return; /* the pass for progress follows */
    if (violated && stall->kind == STALL_UNDECIDED) say_stall(s, stall, &why);
    if (violated && stall->kind == STALL_DEADLOCK) {
        buffer_printf(&why, "nothing can happen, but ");
        say_nodes(stall->waiting, "has an open request", "have open requests", &why);
    }
    if (w->goals.decided)
        findings_put(v, p, why.size && stall->kind == STALL_UNDECIDED ? buffer_text(&why) : NULL,
                     complete && stall->cut_waits ? "a node still waits where a bound cuts a run off; raise the bound"
                                                  : NULL);
    p.name = DEADLOCK;
    if (w->goals.deadlock)
        findings_put(v, p, why.size && stall->kind == STALL_DEADLOCK ? buffer_text(&why) : NULL, NULL);
}

void eventually_doubt_unlikely(const struct wanted *w, const struct stall *stall, struct verdicts *v) {
    const struct specification *s = protocol_specification(w->protocol);
    for (struct property *p = v->at; p < v->at + v->count; p++) {
        bool missed = stall->unlikely_waits && (p->at_end || !strcmp(p->name, EVENTUALLY_DECIDED));
        for (uint64_t left = stall->unlikely; left; left &= left - 1)
            missed = missed || !strcmp(p->name, s->claims[__builtin_ctzll(left)].name);
        if (missed) property_set(p, VERDICT_UNKNOWN, UNLIKELY_RUN);
    }
}

const char *eventually_goal(const struct wanted *w, bool met) {
    const struct specification *s = protocol_specification(w->protocol);
    if (w->goals.debts)
        return met ? "no fair run owes something for ever" : "a fair run may still owe something for ever";
    if (w->goals.settles && met && !s->of[CLAIM_THEN])
        return "in every fair run, each eventually becomes true and stays true";
    if (w->goals.settles && met)
        return s->of[CLAIM_EVENTUALLY] ? "every fair run meets each eventually and each leads_to"
                                       : "every fair run meets each leads_to";
    if (w->goals.settles) return "a fair run that never settles may still exist; with `timeouts`, the search may end";
    if (w->goals.decided) return met ? "every fair run decides" : "a fair run that never decides may still exist";
    return met ? "no state is a deadlock" : "a deadlock may still exist";
}

json_t *eventually_untried(const struct wanted *w, const struct stall *stall, struct buffer *text) {
    json_t *list = json_array();
    if (stall->cut)
        json_array_append_new(list, json_string("some runs end at a bound, and their progress is not checked"));
    if (!w->bounds.lossless && !w->goals.debts)
        json_array_append_new(list, json_string("progress is checked without lost messages; run a campaign for those"));
    for (size_t i = 0; i < json_array_size(list); i++)
        buffer_printf(text, "%s\n- %s", i ? "" : "\nwithin these bounds:", json_string_value(json_array_get(list, i)));
    return list;
}

void eventually_say_rest(const struct stall *stall, size_t hidden, struct buffer *out) {
    if (stall->kind == STALL_UNSAFE) return;
    if (stall->stem == stall->count)
        buffer_printf(out, "\nthen the run ends: no timer is set, and no message between running nodes is under way");
    else if (stall->stem + 1 == stall->count)
        buffer_printf(out, "\nstep %zu repeats for ever", stall->count - hidden);
    else
        buffer_printf(out, "\nsteps %zu to %zu repeat for ever", stall->stem + 1 - hidden, stall->count - hidden);
    if (stall->rounds) buffer_printf(out, ", each time %llu round(s) higher", (unsigned long long)stall->rounds);
}
