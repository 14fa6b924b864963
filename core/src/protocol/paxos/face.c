/* Paxos under the names of Lamport 2001. */
#include "protocol/face.h"

#include <inttypes.h>

#include "base/unicode.h"
#include "protocol/paxos/paxos.h"
#include "protocol/shared/faces.h"

uint64_t paxos_instance_shown(const struct paxos *p) {
    const struct instances *all = &p->base.instances;
    if (p->proposer.phase != PAXOS_IDLE) return p->proposer.instance;
    return all->highest > all->known || !all->known ? all->known + 1 : all->known;
}

static void acceptor(const struct paxos *p, struct face *f) {
    const struct instances *all = &p->base.instances;
    uint64_t number = paxos_instance_shown(p);
    const struct decree *d = instances_at(all, number);
    face_fact(f, "promised %s", d->promised ? face_ballot(d->promised).text : "nothing");
    if (!d->accepted)
        face_fact(f, "accepted nothing");
    else if (d->accepted < d->decided) /* the chosen value has replaced the accepted one */
        face_fact(f, "accepted in %s", face_ballot(d->accepted).text);
    else
        face_fact(f, "accepted %s: %s", face_ballot(d->accepted).text, face_value(instances_value(all, number)).text);
}

static const char *role_shown(const struct paxos *p) {
    if (p->proposer.phase == PAXOS_PREPARING) return "proposer in phase 1";
    if (p->proposer.phase == PAXOS_ACCEPTING) return "proposer in phase 2";
    if (paxos_accepts(p)) return "acceptor";
    return p->roles & PAXOS_PROPOSER && !p->base.recovering ? "proposer" : "learner";
}

static void node(const void *state, struct face *f) {
    const struct paxos *p = state;
    const struct paxos_proposer *a = &p->proposer;
    bool proposes = a->phase != PAXOS_IDLE;
    f->role = role_shown(p);
    if (paxos_instance_shown(p) > 1) face_fact(f, "instance %" PRIu64, paxos_instance_shown(p));
    if (paxos_accepts(p)) acceptor(p, f);
    if (!proposes) return;
    face_fact(f, "ballot %s", face_ballot(a->ballot).text);
    face_waits(f, "retry timeout", PAXOS_TIMER_BALLOT, PAXOS_TIMER_BALLOT);
}

/* A proposer adopts the value with the highest ballot, so a promise shows that ballot too. */
static void pictured(const struct message *m, char *out) {
    const struct wire_paxos_promise *p = &m->as.paxos_promise;
    if (m->kind == WIRE_PAXOS_PROMISE && p->accepted)
        text_fit(out, FACE_TEXT_MAX, "promise %s, accepted %s: \"%s\"", face_ballot(p->ballot).text,
                 face_ballot(p->accepted).text, face_value(p->value).text);
}

static void message(const struct message *m, char *out) {
    const struct wire_paxos_accept *a = &m->as.paxos_accept;
    if (m->kind == WIRE_PAXOS_ASK) text_format(out, FACE_TEXT_MAX, "ask for missed decisions");
    if (m->kind == WIRE_PAXOS_ACCEPT)
        text_format(out, FACE_TEXT_MAX, "accept %s: %s", face_ballot(a->ballot).text, face_value(a->value).text);
    if (m->kind == WIRE_PAXOS_REFUSE)
        text_format(out, FACE_TEXT_MAX, "refuse %s", face_ballot(m->as.paxos_refuse.ballot).text);
    if (m->kind == WIRE_PAXOS_LEARN)
        text_format(out, FACE_TEXT_MAX, "chosen: %s", face_value(m->as.paxos_learn.value).text);
}

static const struct word deeds[] = {
    {QRT_KIND_BALLOT, QRT_BALLOT_PREPARE, "begins ballot #"},
    {QRT_KIND_BALLOT, QRT_BALLOT_PROMISE, "promises #"},
    {QRT_KIND_BALLOT, QRT_BALLOT_ACCEPT, "begins phase 2"},
    {QRT_KIND_BALLOT, QRT_BALLOT_ACCEPTED, "accepts #"},
    {0},
};

static void row(const void *state, struct face_row *r) {
    const struct paxos *p = state;
    face_row_role(r, role_shown(p));
    instance_row(&p->base.instances, paxos_instance_shown(p), r);
    if (p->proposer.phase != PAXOS_IDLE) r->numbers[ROW_WORKING] = p->proposer.ballot;
}

static void cells(const struct face_node *n, const struct face_line *line) {
    const struct face_row *r = &n->row;
    uint64_t promised = r->numbers[ROW_PROMISED], accepted = r->numbers[ROW_ACCEPTED],
             decided = r->numbers[ROW_DECIDED];
    struct face_text value = face_quoted(bytes_text(r->value));
    face_put(line, "instance", r->subject, "%" PRIu64, r->subject);
    face_put(line, "ballot", r->numbers[ROW_WORKING], "%s", face_ballot(r->numbers[ROW_WORKING]).text);
    face_put(line, "promised", r->subject, "%s", promised ? face_ballot(promised).text : "nothing");
    face_put(line, "accepted", r->subject, accepted ? "%s in %s" : "nothing",
             accepted < decided ? "a value" : value.text, face_ballot(accepted).text); /* see acceptor() */
    face_put(line, "learned", r->subject, "%s", decided ? value.text : "nothing");
}

const struct protocol_face paxos_face = {
    .node = node,
    .message = message,
    .pictured = pictured,
    .row = row,
    .roles = "proposer acceptor learner",
    .cells = cells,
    .headline = instance_headline,
    .outcome = instance_outcome,
    .index = "instance",
    .round = "ballot",
    .deeds = deeds,
    .table = "chosen value of each instance",
    .instances = true,
    .timers = {[PAXOS_TIMER_BALLOT] = "retry timeout", [PAXOS_TIMER_LEARN] = "request for decisions"},
    .story = "A proposer collects promises for its ballot from a majority of acceptors, and then asks them to accept a "
             "value. Each instance chooses one value. Ballot 2.n3 is round 2 of node 3. Nodes keep asking each other "
             "for decisions that they may have missed.",
};
