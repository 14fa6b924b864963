/* Which peers may send to a live node, and under which id. Each attempt sends a frame that, if it got to the protocol,
 * would show at once: an append request of a far higher term makes a follower adopt that term. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <zmq.h>
#include <cmocka.h>

#include "cluster/cluster.h"
#include "runtime/live/process/share.h"
#include "support/patience.h"
#include "support/slow.h"

#define SECOND INT64_C(1000000000)
#define FAR 1000 /* a term that no election here comes to */

static struct cluster *cluster_with(const char *transport, const char *curve) {
    qrt_option settings[] = {{"runtime", "live"},           {"nodes", "3"},           {"disk", "memory"},
                             {"election_timeout", "300ms"}, {"transport", transport}, {"curve", curve}};
    struct error e = {0};
    struct cluster *c = cluster_new("raft", settings, sizeof settings / sizeof *settings, NULL, &e);
    if (!c) fail_msg("%s", e.text);
    return c;
}

static uint16_t wait_leader(struct cluster *c) {
    struct error e = {0};
    if (cluster_run(c, c->class->now(c->runtime) + PATIENCE, "leader", 0, &e)) fail_msg("%s", e.text);
    return c->class->leader(c->runtime);
}

static struct node_view view_of(struct cluster *c, uint16_t node) {
    struct node_view v;
    c->class->view(c->runtime, node, &v);
    return v;
}

/* An attempt: its keys (or NULL), the sender ids in envelope and frame, a false receiver, and how far its time is
 * ahead. */
struct attempt {
    const char *public_key, *secret_key;
    uint16_t envelope, frame, other;
    int64_t ahead;
    uint8_t version; /* of the frame; 0: ours */
};

static void make_message(const struct live *l, const struct attempt *a, uint16_t to, struct buffer *out) {
    struct envelope head = {a->envelope, a->other ? a->other : to, 0, live_now(l) + a->ahead};
    struct message m = {.kind = WIRE_APPEND_REQUEST, .from = a->frame, .to = to};
    m.as.append_request.term = FAR;
    buffer_append(out, &head, sizeof head);
    size_t size = wire_append(&m, out);
    if (a->version) out->data[sizeof head + 8] = a->version;
    wire_seal(out->data + sizeof head, size, (uint64_t)a->frame << 40 | 9999, l->net.cluster_id);
}

/* Sends the frame repeatedly, until `done` or for half a second. */
static void try(struct cluster *c, const struct attempt *a, uint16_t to, bool (*done)(struct cluster *c, uint16_t to)) {
    struct live *l = c->runtime;
    struct error e = {0};
    int none = 0;
    void *context = zmq_ctx_new(), *s = zmq_socket(context, ZMQ_DEALER);
    zmq_setsockopt(s, ZMQ_LINGER, &none, sizeof none);
    if (a->public_key) {
        assert_int_equal(zmq_setsockopt(s, ZMQ_CURVE_SERVERKEY, l->net.peers.public_keys[to], KEY_TEXT - 1), 0);
        assert_int_equal(zmq_setsockopt(s, ZMQ_CURVE_PUBLICKEY, a->public_key, KEY_TEXT - 1), 0);
        assert_int_equal(zmq_setsockopt(s, ZMQ_CURVE_SECRETKEY, a->secret_key, KEY_TEXT - 1), 0);
    }
    assert_int_equal(zmq_connect(s, l->net.peers.endpoints[to]), 0);
    int tries = l->net.peers.curve && !a->public_key ? 50 : PATIENCE_MS / 10; /* it may hang up before it is noticed */
    for (int i = 0; i < tries && !done(c, to); i++) {
        struct buffer message = {0};
        make_message(l, a, to, &message);
        zmq_send(s, message.data, message.size, ZMQ_DONTWAIT);
        buffer_free(&message);
        assert_int_equal(cluster_run(c, c->class->now(c->runtime) + SECOND / 100, NULL, 0, &e), QRT_OK);
    }
    zmq_close(s);
    zmq_ctx_term(context);
}

static bool adopted(struct cluster *c, uint16_t to) {
    return view_of(c, to).status.term >= FAR;
}

static bool rejected(struct cluster *c, uint16_t to) {
    return view_of(c, to).counts.rejected > 0;
}

static bool refused(struct cluster *c, uint16_t to) {
    return view_of(c, to).refused > 0;
}

/* No node has taken the term of the attempt. */
static void still_led(struct cluster *c) {
    assert_int_not_equal(wait_leader(c), 0);
    for (uint16_t i = 1; i <= 3; i++) assert_true(view_of(c, i).status.term < FAR);
}

static const char *transports[] = {"ipc", "tcp"};

/* A key from outside this run fails the handshake, and so does a peer without a key. */
static void test_live_strangers_are_refused(void **state) {
    (void)state;
    char public_key[KEY_TEXT], secret_key[KEY_TEXT];
    assert_int_equal(zmq_curve_keypair(public_key, secret_key), 0);
    for (int i = 0; i < 4; i++) {
        struct cluster *c = cluster_with(transports[i % 2], "true");
        uint16_t leader = wait_leader(c), to = leader % 3 + 1, peer = leader;
        try(c, &(struct attempt){i < 2 ? public_key : NULL, secret_key, peer, peer}, to, refused);
        assert_true(refused(c, to) || i >= 2); /* one without a key may hang up before it is turned away */
        assert_int_equal(view_of(c, to).counts.rejected, 0); /* not a byte came to the node */
        still_led(c);
        cluster_free(c);
    }
}

/* A node's key is accepted, but only for messages with that node's id, both in the envelope and in the frame. */
static void test_live_nodes_speak_for_themselves(void **state) {
    (void)state;
    for (int i = 0; i < 4; i++) {
        struct cluster *c = cluster_with(transports[i % 2], "true");
        struct live *l = c->runtime;
        uint16_t leader = wait_leader(c), to = leader % 3 + 1, thief = (uint16_t)(6 - leader - to);
        struct attempt a = {l->net.peers.public_keys[thief], process_share(l, thief)->peers.secret_key,
                            i < 2 ? leader : thief, leader};
        try(c, &a, to, rejected);
        assert_true(rejected(c, to));
        assert_int_equal(view_of(c, to).refused, 0);
        still_led(c);
        cluster_free(c);
    }
}

/* An envelope for another node, or with a time in the future, is rejected. Such a time would hold up the receiver,
 * because a receive must come after its send. */
static void test_live_envelopes_make_sense(void **state) {
    (void)state;
    for (int i = 0; i < 2; i++) {
        struct cluster *c = cluster_with("tcp", "true");
        struct live *l = c->runtime;
        uint16_t leader = wait_leader(c), to = leader % 3 + 1;
        struct attempt a = {l->net.peers.public_keys[leader],
                            process_share(l, leader)->peers.secret_key,
                            leader,
                            leader,
                            i ? 0 : leader,
                            i ? 10 * PATIENCE : 0};
        try(c, &a, to, rejected);
        assert_true(rejected(c, to));
        still_led(c);
        cluster_free(c);
    }
}

/* The clients' key cannot send as a node. */
static void test_live_the_owner_is_no_node(void **state) {
    (void)state;
    struct cluster *c = cluster_with("tcp", "true");
    struct live *l = c->runtime;
    uint16_t leader = wait_leader(c), to = leader % 3 + 1;
    struct attempt a = {l->net.peers.public_keys[0], l->net.peers.secret_key, leader, leader};
    try(c, &a, to, rejected);
    assert_true(rejected(c, to));
    still_led(c);
    cluster_free(c);
}

/* The same frame arrives if its true sender sends it, so the frames of the tests above are valid. With curve=false any
 * peer can send it. */
static void test_live_the_right_key_is_heard(void **state) {
    (void)state;
    for (int i = 0; i < 2; i++) {
        struct cluster *c = cluster_with("tcp", i ? "true" : "false");
        struct live *l = c->runtime;
        uint16_t leader = wait_leader(c), to = leader % 3 + 1;
        const struct share *s = process_share(l, leader);
        struct attempt a = {i ? l->net.peers.public_keys[leader] : NULL, s->peers.secret_key, leader, leader};
        try(c, &a, to, adopted);
        assert_true(adopted(c, to));
        cluster_free(c);
    }
}

static bool of_another_version(struct cluster *c, uint16_t to) {
    return view_of(c, to).counts.other_version > 0;
}

/* A member with another version of the wire format is rejected, and is named where an operator will see it. */
static void test_live_another_version_is_named(void **state) {
    (void)state;
    struct cluster *c = cluster_with("tcp", "true");
    struct live *l = c->runtime;
    uint16_t leader = wait_leader(c), to = leader % 3 + 1;
    char text[160], says[256];
    const struct share *s = process_share(l, leader);
    struct attempt a = {l->net.peers.public_keys[leader], s->peers.secret_key, leader, leader,
                        .version = WIRE_VERSION + 2};
    try(c, &a, to, of_another_version);
    struct node_view v = view_of(c, to);
    assert_true(v.counts.other_version > 0 && v.counts.rejected >= v.counts.other_version);
    assert_true(view_version_text(&v, text, sizeof text));
    snprintf(says, sizeof says, "messages of n%u have another version (theirs %d, ours %d): upgrade one of them",
             leader, WIRE_VERSION + 2, WIRE_VERSION);
    assert_string_equal(text, says);
    assert_non_null(strstr(report_status(c), says));
    v = view_of(c, leader);
    assert_false(view_version_text(&v, text, sizeof text));
    still_led(c);
    cluster_free(c);
}

/* A process has its own secret key and no other. */
static void test_live_secrets_are_apart(void **state) {
    (void)state;
    struct cluster *c = cluster_with("ipc", "true");
    struct live *l = c->runtime;
    for (uint16_t i = 0; i <= 3; i++) {
        char public_key[KEY_TEXT];
        const char *secret = i ? process_share(l, i)->peers.secret_key : l->net.peers.secret_key;
        assert_int_equal(zmq_curve_public(public_key, secret), 0);
        assert_string_equal(public_key, l->net.peers.public_keys[i]);
    }
    cluster_free(c);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_live_another_version_is_named),
        slow(cmocka_unit_test(test_live_strangers_are_refused)),
        slow(cmocka_unit_test(test_live_nodes_speak_for_themselves)),
        cmocka_unit_test(test_live_the_owner_is_no_node),
        slow(cmocka_unit_test(test_live_the_right_key_is_heard)),
        slow(cmocka_unit_test(test_live_envelopes_make_sense)),
        cmocka_unit_test(test_live_secrets_are_apart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
