/* The search counts as another explorer does. The models are those of Stateright's examples: `2pc` and `paxos`
 * (tools/bench/models.h), `single-copy-register` and `linearizable-register`. `quorate bench explore` checks the largest
 * count, of Paxos with 3 clients. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "support/slow.h"
#include "tools/bench/models.h"

/* Each server is a register of its own. */
static void serve_single_copy(struct register_step *s, struct register_message m) {
    if (m.kind == REGISTER_GET) {
        register_send(s, m.from, REGISTER_GET_OK, s->state[0], 0);
        return;
    }
    s->state[0] = m.value;
    register_send(s, m.from, REGISTER_PUT_OK, 0, 0);
}

/* ---- Attiya, Bar-Noy and Dolev 1995 ----
 *
 * A server asks a majority for its versions, and then stores the newest one, or a new one, at a majority. A version is
 * clock << 4 | server << 2 | value. The tag of a message has the request in its upper half, and clock and server in its
 * lower. */

enum { QUERY = REGISTER_OWN, VERSION, STORE, STORED };

struct replica {
    uint8_t version;                       /* 0: the first, of clock 0 and this server */
    uint8_t awaited;                       /* VERSION or STORED; 0: it serves no request */
    uint8_t request;                       /* client << 1, and 1 for a read */
    uint8_t value;                         /* at first what is to be written, then what was read */
    uint8_t answers[REGISTER_SERVERS_MAX]; /* 1 + the version of each, or 1 if it has stored; 0: no answer */
};

static uint8_t tag_of(unsigned request, unsigned version) {
    return (uint8_t)(request << 4 | version >> 2);
}

/* Returns the highest answer as soon as a majority has answered, else 0. */
static uint8_t collect(const struct register_step *s, struct replica *r, uint8_t from, unsigned answer) {
    unsigned count = 0;
    uint8_t highest = 0;
    r->answers[from] = (uint8_t)(1 + answer);
    for (size_t i = 0; i < s->servers; i++) {
        count += r->answers[i] != 0;
        if (r->answers[i] > highest) highest = r->answers[i];
    }
    return count == s->servers / 2u + 1 ? highest : 0;
}

static void begin_store(struct register_step *s, struct replica *r, uint8_t own, uint8_t newest) {
    bool reads = r->request & 1;
    uint8_t version = reads ? newest : (uint8_t)(((newest >> 4) + 1) << 4 | s->self << 2 | r->value);
    *r = (struct replica){version > own ? version : r->version, STORED, r->request, reads ? version & 3 : 0};
    r->answers[s->self] = 1;
    register_broadcast(s, STORE, version & 3, tag_of(r->request, version));
}

static void serve_abd(struct register_step *s, struct register_message m) {
    struct replica r;
    memcpy(&r, s->state, sizeof r);
    uint8_t own = r.version ? r.version : (uint8_t)(s->self << 2), request = m.tag >> 4;
    uint8_t version = (uint8_t)((m.tag & 15) << 2 | m.value);
    uint8_t highest = m.kind == r.awaited && request == r.request ? collect(s, &r, m.from, version) : 0;
    if (m.kind <= REGISTER_GET && !r.awaited) {
        r = (struct replica){r.version, VERSION, (uint8_t)(m.from << 1 | (m.kind == REGISTER_GET)), m.value};
        r.answers[s->self] = (uint8_t)(1 + own);
        register_broadcast(s, QUERY, 0, tag_of(r.request, 0));
    } else if (m.kind == QUERY) {
        register_send(s, m.from, VERSION, own & 3, tag_of(request, own));
    } else if (m.kind == STORE) {
        if (version > own) r.version = version;
        register_send(s, m.from, STORED, 0, tag_of(request, 0));
    } else if (m.kind == VERSION && highest) {
        begin_store(s, &r, own, (uint8_t)(highest - 1));
    } else if (m.kind == STORED && highest) {
        register_send(s, r.request >> 1, r.request & 1 ? REGISTER_GET_OK : REGISTER_PUT_OK, r.value, 0);
        r = (struct replica){r.version};
    }
    memcpy(s->state, &r, sizeof r);
}

/* ---- counts ---- */

static size_t states_of(struct search *s, enum search_end end) {
    search_run(s);
    assert_int_equal(s->end, end);
    search_free(s);
    return s->count;
}

static size_t commit_states(uint16_t managers) {
    struct search s;
    model_commit_init(&s, managers);
    return states_of(&s, SEARCH_COMPLETE);
}

static size_t register_states(struct register_model model) {
    return states_of(&(struct search){.space = &model.space, .system.bounds.memory = 1 << 30}, SEARCH_COMPLETE);
}

static void test_two_phase_commit_has_the_states_that_stateright_counts(void **state) {
    (void)state;
    assert_int_equal(commit_states(3), 288);
    assert_int_equal(commit_states(5), 8832);
    assert_int_equal(commit_states(7), 296448);
}

static void test_registers_have_the_states_that_stateright_counts(void **state) {
    (void)state;
    assert_int_equal(register_states(register_model(1, 2, serve_single_copy)), 93);
    assert_int_equal(register_states(register_model(1, 3, serve_single_copy)), 4243);
    assert_int_equal(register_states(register_model(2, 2, serve_abd)), 544);
    assert_int_equal(register_states(register_model(3, 1, register_serve_paxos)), 265);
    assert_int_equal(register_states(register_model(3, 2, register_serve_paxos)), 16668);
}

/* A client writes at one copy, and reads nothing at the other: two requests and two replies. */
static void test_two_single_copies_are_not_linearizable(void **state) {
    (void)state;
    struct register_model model = register_model(2, 2, serve_single_copy);
    struct search s = {.space = &model.space, .system.bounds.memory = 1 << 30};
    states_of(&s, SEARCH_VIOLATED);
    assert_int_equal(s.depth + 1, 4);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        slow(cmocka_unit_test(test_two_phase_commit_has_the_states_that_stateright_counts)),
        cmocka_unit_test(test_registers_have_the_states_that_stateright_counts),
        cmocka_unit_test(test_two_single_copies_are_not_linearizable),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
