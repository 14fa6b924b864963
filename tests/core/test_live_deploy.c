/* Nodes started by hand and their clients, all in one process so that the sanitizers see both sides: clients'
 * permissions, removed keys, and malformed input from an allowed key. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <zmq.h>
#include <cmocka.h>

#include "deploy/deploy.h"
#include "deploy/live/node.h"
#include "deploy/live/view.h"
#include "deploy/replicas.h"
#include "machine/command.h"
#include "runtime/live/net/guard.h"
#include "support/patience.h"
#include "support/raw_peer.h"
#include "support/slow.h"

#define NODES 3
#define SECOND INT64_C(1000000000)

enum { ALICE = NODES, BOB, PEOPLE };

struct rig {
    char folder[40];
    char public_keys[PEOPLE][DEPLOY_KEY_TEXT], secret_keys[PEOPLE][DEPLOY_KEY_TEXT];
    struct cluster *nodes[NODES];
    pthread_t thread;
    atomic_bool quit;
    pthread_mutex_t mutex; /* deploy_tick and deploy_reload are the main thread's */
};

static void *tick(void *self) {
    struct rig *r = self;
    while (!atomic_load(&r->quit)) {
        struct error e = {0};
        pthread_mutex_lock(&r->mutex);
        for (int i = 0; i < NODES; i++)
            if (deploy_tick(r->nodes[i]->runtime, &e) == DEPLOY_DEAD) fail_msg("node %d: %s", i + 1, e.text);
        pthread_mutex_unlock(&r->mutex);
        nanosleep(&(struct timespec){0, 2000000}, NULL);
    }
    return NULL;
}

/* The cluster file. without_bob: the table of the client bob is left out. */
static struct buffer text_of(const struct rig *r, bool without_bob) {
    struct buffer text = {0};
    buffer_printf(&text, "[cluster]\nname = \"test\"\ndata = \"%s\"\nclient_retry = \"50ms\"\n", r->folder);
    for (int i = 0; i < NODES; i++)
        buffer_printf(&text, "[node.%d]\nendpoint = \"ipc://%s/n%d.socket\"\nkey = \"%s\"\n", i + 1, r->folder, i + 1,
                      r->public_keys[i]);
    buffer_printf(&text, "[client.alice]\nrole = \"admin\"\nkey = \"%s\"\n", r->public_keys[ALICE]);
    if (!without_bob) buffer_printf(&text, "[client.bob]\nrole = \"read\"\nkey = \"%s\"\n", r->public_keys[BOB]);
    return text;
}

/* The file as `who` has it: a node 0.., or a client. */
static struct deploy_file *file_of(struct rig *r, int who, bool without_bob) {
    struct buffer text = text_of(r, without_bob);
    struct error e = {0};
    struct deploy_file *f = mem_zero(1, sizeof *f);
    if (deploy_file_parse(f, bytes_of(text.data, text.size), "cluster.toml", true, &e)) fail_msg("%s", e.text);
    buffer_free(&text);
    f->config.self = who < NODES ? (uint16_t)(who + 1) : 0;
    memcpy(f->config.public_key, r->public_keys[who], DEPLOY_KEY_TEXT);
    memcpy(f->config.secret_key, r->secret_keys[who], DEPLOY_KEY_TEXT);
    return f;
}

static struct cluster *start_by(struct deploy_file *f) {
    struct error e = {0};
    struct cluster *c = deploy_cluster(f, &e);
    if (!c) fail_msg("%s", e.text);
    free(f);
    return c;
}

static struct cluster *start(struct rig *r, int who) {
    struct error e = {0};
    struct deploy_file *f = file_of(r, who, false);
    if (who < NODES && deploy_format(&f->config, &e)) fail_msg("%s", e.text);
    return start_by(f);
}

/* The nodes of a new cluster meet before they take part. */
static void wait_until_up(struct cluster *c, uint16_t node) {
    struct node_view v = {0};
    for (int end = PATIENCE_MS; end && !v.up; end--) {
        nap();
        c->class->view(c->runtime, node, &v);
    }
    assert_true(v.up);
}

static int set_up(void **state) {
    struct rig *r = mem_zero(1, sizeof *r);
    struct error e = {0};
    snprintf(r->folder, sizeof r->folder, "/tmp/quorate-hand-XXXXXX");
    assert_non_null(mkdtemp(r->folder));
    for (int i = 0; i < PEOPLE; i++) assert_int_equal(deploy_key_new(r->public_keys[i], r->secret_keys[i], &e), QRT_OK);
    for (int i = 0; i < NODES; i++) r->nodes[i] = start(r, i);
    pthread_mutex_init(&r->mutex, NULL);
    pthread_create(&r->thread, NULL, tick, r);
    for (int i = 0; i < NODES; i++) wait_until_up(r->nodes[i], (uint16_t)(i + 1));
    *state = r;
    return 0;
}

static int tear_down(void **state) {
    struct rig *r = *state;
    char command[64];
    atomic_store(&r->quit, true);
    pthread_join(r->thread, NULL);
    for (int i = 0; i < NODES; i++) cluster_free(r->nodes[i]);
    pthread_mutex_destroy(&r->mutex);
    snprintf(command, sizeof command, "rm -r %s", r->folder);
    assert_int_equal(system(command), 0);
    free(r);
    return 0;
}

/* How one operation of a fresh client ended. */
static qrt_status operate(struct cluster *c, uint8_t operation, const char *key, const char *value, char *answer,
                          size_t size, int64_t patience, struct error *e) {
    struct command m = {.operation = operation, .key = bytes_text(key), .value = bytes_text(value)};
    struct buffer encoded = {0};
    uint64_t ticket;
    qrt_result result;
    uint16_t id = c->class->client(c->runtime, NULL);
    uint8_t kind = command_is_read(operation) ? CLIENT_READ : CLIENT_WRITE;
    command_encode(&m, &encoded);
    assert_int_equal(cluster_submit(c, id, kind, bytes_of(encoded.data, encoded.size), &ticket, e), QRT_OK);
    buffer_free(&encoded);
    assert_int_equal(cluster_await(c, ticket, c->class->now(c->runtime) + patience, 0, &result, e), QRT_OK);
    snprintf(answer, size, "%.*s", (int)result.size, result.data ? (const char *)result.data : "");
    return result.status;
}

/* An admin may write. A reader may only read, and its refused write says why. */
static void test_roles(void **state) {
    struct rig *r = *state;
    struct error e = {0};
    char answer[64];
    struct cluster *alice = start(r, ALICE), *bob = start(r, BOB);
    assert_int_equal(operate(alice, QRT_PUT, "x", "1", answer, sizeof answer, PATIENCE, &e), QRT_OK);
    assert_int_equal(operate(bob, QRT_GET, "x", "", answer, sizeof answer, PATIENCE, &e), QRT_OK);
    assert_string_equal(answer, "1");
    assert_int_equal(operate(bob, QRT_PUT, "x", "2", answer, sizeof answer, PATIENCE, &e), QRT_EDENIED);
    assert_non_null(strstr(e.text, "bob has the role read"));
    assert_null(deploy_ask(bob->runtime, 1, "{\"ask\": \"stop\"}", &e));
    assert_int_equal(e.status, QRT_EDENIED);
    assert_non_null(deploy_ask(bob->runtime, 1, "{\"ask\": \"trace\", \"last\": 5}", &e));
    assert_null(deploy_ask(alice->runtime, 1, "{\"ask\": \"fault\", \"plan\": [{\"do\": \"nothing\"}]}", &e));
    assert_int_not_equal(e.status, QRT_EDOWN);
    assert_null(deploy_ask(alice->runtime, 1, "{\"ask\": \"x\"}", &e));
    assert_int_equal(e.status, QRT_EUNSUPPORTED);
    cluster_free(alice);
    cluster_free(bob);
}

static void reload(struct rig *r, int node, bool without_bob) {
    struct deploy_file *f = file_of(r, node, without_bob);
    pthread_mutex_lock(&r->mutex);
    struct buffer waits = {0};
    deploy_reload(r->nodes[node]->runtime, &f->config, &waits);
    assert_int_equal(waits.size, 0);
    pthread_mutex_unlock(&r->mutex);
    free(f);
}

/* A reload without bob closes bob's connections; alice is served again at once. */
static void test_reload(void **state) {
    struct rig *r = *state;
    struct error e = {0};
    char answer[64];
    struct cluster *alice = start(r, ALICE), *bob = start(r, BOB);
    assert_int_equal(operate(alice, QRT_PUT, "x", "1", answer, sizeof answer, PATIENCE, &e), QRT_OK);
    assert_int_equal(operate(bob, QRT_GET, "x", "", answer, sizeof answer, PATIENCE, &e), QRT_OK);
    for (int i = 0; i < NODES; i++) reload(r, i, true);
    assert_int_equal(operate(alice, QRT_GET, "x", "", answer, sizeof answer, PATIENCE, &e), QRT_OK);
    assert_string_equal(answer, "1");
    assert_int_not_equal(operate(bob, QRT_GET, "x", "", answer, sizeof answer, SECOND / 2, &e), QRT_OK);
    struct deploy_file *f = file_of(r, 0, true);
    f->config.node_count = 2;
    pthread_mutex_lock(&r->mutex);
    struct buffer waits = {0};
    deploy_reload(r->nodes[0]->runtime, &f->config, &waits);
    pthread_mutex_unlock(&r->mutex);
    assert_string_equal(buffer_text(&waits), "nodes");
    buffer_free(&waits);
    free(f);
    cluster_free(alice);
    cluster_free(bob);
}

static void write_file(const char *path, const char *text, mode_t mode) {
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(chmod(path, mode), 0);
}

static void write_key(const char *path, const char *public_key, const char *secret_key, mode_t mode) {
    char text[256];
    snprintf(text, sizeof text, "[key]\npublic = \"%s\"\nsecret = \"%s\"\n", public_key, secret_key);
    write_file(path, text, mode);
}

static void expect_no_connection(const char *file, const char *key, qrt_status status, const char *why) {
    qrt_cluster *c = NULL;
    assert_int_equal(qrt_connect(&c, file, key), status);
    assert_null(c);
    if (!strstr(qrt_last_error(NULL), why)) fail_msg("'%s' is not in: %s", why, qrt_last_error(NULL));
}

static qrt_status do_by_abi(qrt_cluster *c, uint8_t operation, const char *value, qrt_result *result) {
    qrt_command command = {.operation = operation, .key = (const uint8_t *)"x", .key_size = 1};
    uint16_t client;
    uint64_t ticket;
    int64_t now;
    command.value = (const uint8_t *)value;
    command.value_size = strlen(value);
    assert_int_equal(qrt_client_new(c, &client), QRT_OK);
    assert_int_equal(qrt_cluster_now(c, &now), QRT_OK);
    qrt_status status = qrt_client_submit(c, client, &command, &ticket);
    if (status) return status;
    while ((status = qrt_cluster_await(c, ticket, now + PATIENCE, result)) == QRT_MORE) continue;
    return status;
}

static void *ask_and_write(void *connection) {
    intptr_t wrong = 0;
    qrt_result result;
    for (uint16_t i = 0; i < 30; i++) {
        wrong += do_by_abi(connection, QRT_PUT, "1", &result) != QRT_OK;
        wrong += !qrt_node_ask(connection, 1 + i % NODES, "{\"ask\": \"status\"}");
    }
    return (void *)wrong;
}

/* Each thread gets the answers to its own questions. */
static void share(qrt_cluster *connection) {
    pthread_t threads[4];
    void *wrong;
    for (int i = 0; i < 4; i++) assert_int_equal(pthread_create(&threads[i], NULL, ask_and_write, connection), 0);
    for (int i = 0; i < 4; i++) {
        pthread_join(threads[i], &wrong);
        assert_null(wrong);
    }
}

/* The same through the C API, from files: put, get, status, a question, a fault. Also the errors for a wrong key, a key
 * that others may read, no key, and a file with a mistake. */
static void test_the_c_api(void **state) {
    struct rig *r = *state;
    struct error e = {0};
    struct buffer text = text_of(r, false);
    char file[64], key[64], public_key[DEPLOY_KEY_TEXT], secret_key[DEPLOY_KEY_TEXT];
    qrt_cluster *c = NULL;
    qrt_result result;
    snprintf(file, sizeof file, "%s/cluster.toml", r->folder);
    snprintf(key, sizeof key, "%s/alice.key", r->folder);
    write_file(file, buffer_text(&text), 0644);
    expect_no_connection(file, NULL, QRT_EINVAL, "needs its key: give the file, which");
    expect_no_connection(file, key, QRT_EIO, "alice.key cannot be read: No such file");
    write_key(key, r->public_keys[ALICE], r->secret_keys[ALICE], 0644);
    expect_no_connection(file, key, QRT_EDENIED, "other users can read the secret key");
    assert_int_equal(deploy_key_new(public_key, secret_key, &e), QRT_OK);
    write_key(key, public_key, secret_key, 0600);
    expect_no_connection(file, key, QRT_EDENIED, "belongs to no client of the cluster file");
    write_key(key, r->public_keys[ALICE], r->secret_keys[ALICE], 0600);
    assert_int_equal(qrt_connect(&c, file, key), QRT_OK);
    assert_int_equal(do_by_abi(c, QRT_PUT, "1", &result), QRT_OK);
    assert_int_equal(result.status, QRT_OK);
    assert_int_equal(do_by_abi(c, QRT_GET, "", &result), QRT_OK);
    assert_true(result.size == 1 && result.data[0] == '1');
    assert_non_null(strstr(qrt_cluster_status(c), "\"memory_budget\""));
    assert_non_null(strstr(qrt_node_ask(c, 2, "{\"ask\": \"status\"}"), "\"cluster\": \"test\""));
    share(c);
    assert_int_equal(qrt_cluster_fault(c, "{\"do\": \"pause\", \"node\": \"leader\"}"), QRT_OK);
    assert_int_equal(qrt_cluster_fault(c, "{\"do\": \"resume\", \"node\": \"all\"}"), QRT_OK);
    qrt_cluster_free(&c);
    buffer_append(&text, "[clients.x]\n", 12);
    write_file(file, buffer_text(&text), 0644);
    expect_no_connection(file, key, QRT_EPARSE, "there is no table [clients.x]");
    buffer_free(&text);
}

static void expect_view(struct cluster *c, uint16_t node, const char *why) {
    struct node_view v;
    c->class->view(c->runtime, node, &v);
    if (v.up || !strstr(v.why_down, why)) fail_msg("n%u: up %d, '%s'", node, v.up, v.why_down);
}

/* A client whose key no node knows gets that error at once, for any request, and no request was sent. */
static void test_a_refused_key_is_told(void **state) {
    struct rig *r = *state;
    struct error e = {0};
    uint64_t ticket;
    struct deploy_file *f = file_of(r, BOB, false);
    assert_int_equal(deploy_key_new(f->config.public_key, f->config.secret_key, &e), QRT_OK);
    struct cluster *stranger = start_by(f);
    expect_view(stranger, 1, "it refuses this key");
    uint16_t client = stranger->class->client(stranger->runtime, NULL);
    assert_int_equal(cluster_submit(stranger, client, CLIENT_READ, bytes_text("x"), &ticket, &e), QRT_EDENIED);
    assert_non_null(strstr(e.text, "no node answers; n1: it refuses this key"));
    assert_int_equal(cluster_propose(stranger, 0, bytes_text("x"), &ticket, &e), QRT_EDENIED);
    assert_null(deploy_ask(stranger->runtime, 2, "{\"ask\": \"status\"}", &e));
    assert_int_equal(e.status, QRT_EDENIED);
    assert_non_null(strstr(e.text, "n2: it refuses this key"));
    cluster_free(stranger);
}

/* Other reasons for getting no answer: the nodes of another cluster, a key that differs from the file's, no node at
 * all. */
static void test_why_a_node_is_not_reached(void **state) {
    struct rig *r = *state;
    struct error e = {0};
    char other[DEPLOY_KEY_TEXT], secret[DEPLOY_KEY_TEXT];
    struct deploy_file *f = file_of(r, ALICE, false);
    snprintf(f->config.cluster, sizeof f->config.cluster, "others");
    struct cluster *c = start_by(f);
    for (int i = 0; i < NODES; i++) expect_view(c, (uint16_t)(i + 1), "belongs to another cluster");
    cluster_free(c);
    f = file_of(r, ALICE, false);
    assert_int_equal(deploy_key_new(other, secret, &e), QRT_OK);
    memcpy(f->config.nodes[2].public_key, other, sizeof other);
    snprintf(f->config.nodes[3].endpoint, sizeof f->config.nodes[3].endpoint, "ipc://%s/nobody", r->folder);
    c = start_by(f);
    expect_view(c, 2, "does not show the node's key");
    expect_view(c, 3, "no process listens at ipc:");
    assert_null(deploy_ask(c->runtime, 3, "{\"ask\": \"status\"}", &e));
    assert_int_equal(e.status, QRT_EDOWN);
    cluster_free(c);
}

/* A second node cannot take the address of a listening node, even if the address is only a socket file. */
static void test_an_address_in_use_is_refused(void **state) {
    struct rig *r = *state;
    struct error e = {0};
    char answer[64];
    struct deploy_file *f = file_of(r, 1, false);
    snprintf(f->config.data, sizeof f->config.data, "%s/other", r->folder);
    snprintf(f->config.nodes[2].bind, sizeof f->config.nodes[2].bind, "ipc://%s/n1.socket", r->folder);
    assert_int_equal(deploy_format(&f->config, &e), QRT_OK);
    assert_null(deploy_cluster(f, &e));
    assert_int_equal(e.status, QRT_EIO);
    assert_non_null(strstr(e.text, "n1.socket: Address already in use; another process uses it"));
    free(f);
    struct cluster *alice = start(r, ALICE);
    assert_non_null(deploy_ask(alice->runtime, 1, "{\"ask\": \"status\"}", &e));
    assert_int_equal(operate(alice, QRT_PUT, "x", "1", answer, sizeof answer, PATIENCE, &e), QRT_OK);
    cluster_free(alice);
}

/* A client sees the same status of a node as the node itself. */
static void test_a_status_is_whole(void **state) {
    struct rig *r = *state;
    struct error e = {0};
    char answer[64];
    struct node_view own, seen;
    struct cluster *alice = start(r, ALICE);
    assert_int_equal(operate(alice, QRT_PUT, "x", "1", answer, sizeof answer, PATIENCE, &e), QRT_OK);
    for (int i = 0; i < PATIENCE_MS / 5; i++) { /* until it has heard of it */
        alice->class->view(alice->runtime, 1, &seen);
        if (seen.counts.flushes && seen.counts.applied) break;
        nanosleep(&(struct timespec){0, 5000000}, NULL);
    }
    r->nodes[0]->class->view(r->nodes[0]->runtime, 1, &own);
    assert_true(seen.up && seen.counts.flushes > 0 && seen.counts.applied > 0 && seen.counts.persisted > 0);
    assert_int_equal(seen.pid, getpid());
    assert_int_equal(seen.memory_budget, own.memory_budget);
    assert_true(seen.memory > 1000000 && seen.memory_budget > 1000000);
    cluster_free(alice);
}

/* Waits for that warning or, with words NULL, until there is no warning. */
static void wait_for_words(struct cluster *c, uint16_t node, bool up, const char *words) {
    struct node_view v;
    char warning[ERROR_TEXT_MAX];
    for (int end = PATIENCE_MS; end; end--) {
        c->class->view(c->runtime, node, &v);
        view_warning_text(&v, warning, sizeof warning);
        if (v.up == up && (words ? strstr(up ? warning : v.why_down, words) != NULL : !*warning)) return;
        nap();
    }
    fail_msg("n%u: up %d, '%s', '%s'", node, v.up, v.why_down, warning);
}

/* Simulates a flipped bit or a bug: sets a key in the machine that is not in the log, and that no client overwrites. */
static void spoil(struct actor *a, struct order *o) {
    struct instance *in = &a->live->nodes[a->id].host.instances[0];
    struct command m = {.operation = QRT_PUT, .key = bytes_text("z"), .value = bytes_text("2")};
    struct buffer encoded = {0}, reply = {0};
    (void)o;
    command_encode(&m, &encoded);
    in->machine->apply(in->machine_state, in->applied, bytes_of(encoded.data, encoded.size), &reply, NULL);
    buffer_free(&encoded);
    buffer_free(&reply);
}

/* A replica that differs from the two others stops, and reports why for as long as its process lives. The others go on
 * serving, and agree with each other. */
static void test_a_replica_that_differs_stops(void **state) {
    struct rig *r = *state;
    struct error e = {0};
    char answer[64];
    struct live *l = r->nodes[2]->runtime;
    struct order o = {.kind = ORDER_CALL, .call = spoil};
    struct cluster *alice = start(r, ALICE);
    assert_int_equal(operate(alice, QRT_PUT, "x", "1", answer, sizeof answer, PATIENCE, &e), QRT_OK);
    order_wait(&l->nodes[3].actor, &o);
    assert_int_equal(operate(alice, QRT_PUT, "y", "1", answer, sizeof answer, PATIENCE, &e), QRT_OK);
    wait_for_words(alice, 3, false, "and the majority: stop it, move its data directory away");
    assert_int_equal(operate(alice, QRT_GET, "x", "", answer, sizeof answer, PATIENCE, &e), QRT_OK);
    assert_string_equal(answer, "1");
    wait_for_words(alice, 1, true, NULL);
    wait_for_words(alice, 2, true, NULL);
    struct order restart = {.kind = ORDER_RESTART};
    order_wait(&l->nodes[3].actor, &restart);
    assert_false(l->nodes[3].host.up);
    cluster_free(alice);
}

/* Makes the node's disk look as if it had hung for three seconds, until the next write. */
static void hang(struct rig *r, uint16_t node) {
    struct live *l = r->nodes[node - 1]->runtime;
    atomic_store(&l->nodes[node].shown->syncing, live_now(l) - 3 * SECOND);
}

/* If slow disks delay every write, the headline names them. A single slow disk only gives its node a warning. */
static void test_slow_disks_are_named(void **state) {
    struct rig *r = *state;
    char words[ERROR_TEXT_MAX] = "";
    struct node_view v = {0};
    struct cluster *alice = start(r, ALICE);
    for (int end = PATIENCE_MS; end && v.sync < SECOND; end--) {
        hang(r, 1);
        nap();
        alice->class->view(alice->runtime, 1, &v);
    }
    assert_true(view_warning_text(&v, words, sizeof words));
    assert_non_null(strstr(words, "its disk is slow: a sync takes "));
    assert_false(cluster_slow(alice, words, sizeof words));
    for (int end = PATIENCE_MS; end && !(cluster_slow(alice, words, sizeof words) && strstr(words, ", n3 (")); end--) {
        hang(r, 1);
        hang(r, 3);
        nap();
    }
    assert_non_null(strstr(words, "slow disks delay every write: n1 (a sync takes "));
    assert_non_null(strstr(words, ", n3 (a sync takes "));
    cluster_free(alice);
}

/* A reason that a node gives may be long and in any language: it is cut, and the status stays JSON. */
static void test_long_reasons(void **state) {
    struct rig *r = *state;
    struct cluster *alice = start(r, ALICE);
    struct live *l = alice->runtime;
    for (uint16_t i = 1; i <= NODES; i++) {
        struct node_view *v = &l->nodes[i].shown->view;
        robust_lock(&l->nodes[i].shown->mutex);
        v->up = false;
        v->why_down[0] = 'x'; /* so that a cut at an even place goes through a letter */
        for (size_t k = 1; k + 3 <= sizeof v->why_down; k += 2) memcpy(v->why_down + k, "\xc3\xa9", 3);
        pthread_mutex_unlock(&l->nodes[i].shown->mutex);
    }
    json_t *status = json_loads(report_status(alice), 0, NULL);
    assert_true(json_is_string(json_object_get(status, "reason")));
    json_decref(status);
    cluster_free(alice);
}

/* A view is read back field by field as it was written. A malformed view is refused as a whole. */
static void test_views_cross(void **state) {
    struct node_view v = {.node = 3, .up = true, .pid = 77, .metrics_port = 9100, .shut = 5, .memory = 1 << 30}, read;
    static const char *const bad[] = {"[]",
                                      "{\"term\": -1}",
                                      "{\"role\": 256}",
                                      "{\"metrics_port\": 65536}",
                                      "{\"up\": 1}",
                                      "{\"why_down\": 7}",
                                      "{\"suspects\": [0]}",
                                      "{\"suspects\": [1000]}",
                                      "{\"conditions\": {\"unsaved\": 1}}",
                                      "{\"suspects\": 3}"};
    (void)state;
    v.status = (struct protocol_status){.role = QRT_ROLE_LEADER, .term = 9, .leader = 3, .last = 12};
    v.counts = (struct host_counts){1, 2, 3, 4, 5, 6, 7, 8, 9};
    v.suspects[1] = 1; /* node 65 */
    snprintf(v.why_uncaptured, sizeof v.why_uncaptured, "disk full");
    memset(v.why_down, 'x', sizeof v.why_down - 1);
    json_t *o = view_write(&v, 65);
    assert_true(view_read(o, &read));
    const struct protocol_status *s = &read.status; /* its padding may hold anything */
    assert_true(s->role == QRT_ROLE_LEADER && s->term == 9 && s->leader == 3 && s->last == 12);
    assert_false(s->changing || s->voters || s->voting || s->learning || s->in_sync);
    assert_false(s->first || s->commit || s->applied || s->saved || s->saving);
    const struct host_counts *n = &read.counts; /* it has padding after their_node */
    assert_memory_equal(&v.counts, n, offsetof(struct host_counts, their_node));
    assert_false(n->their_node || n->disk_refused || n->disk_dropped || n->bytes_aside || n->local);
    assert_memory_equal(v.suspects, read.suspects, sizeof v.suspects);
    assert_string_equal(v.why_down, read.why_down);
    assert_string_equal(v.why_uncaptured, read.why_uncaptured);
    assert_true(read.node == 3 && read.up && !read.paused && read.pid == 77 && read.metrics_port == 9100 &&
                read.shut == 5 && read.memory == 1 << 30);
    json_decref(o);
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        o = json_loads(bad[i], 0, NULL);
        assert_non_null(o);
        if (view_read(o, &read)) fail_msg("%s was taken for a view", bad[i]);
        json_decref(o);
    }
}

static struct node_view view_sent(const char *json) {
    struct node_view read;
    json_auto_t *o = json_loads(json, 0, NULL);
    assert_true(view_read(o, &read));
    return read;
}

static void test_conditions_travel_as_values(void **) {
    static const char raised[] = "ValueError: the total differs from net deposits";
    struct node_view v = {.up = true}, read;
    condition_set(&v.conditions, NODE_UNSAVED, raised);
    condition_set(&v.conditions, NODE_REPLAYED, "total");
    conditions_say(&v.conditions, v.said);
    json_auto_t *o = view_write(&v, 1);
    for (int of_0_12 = 0; of_0_12 < 2; of_0_12++) {
        if (of_0_12) json_object_del(o, "conditions"); /* so each release finds its phrases in our words */
        assert_true(view_read(o, &read));
        assert_int_equal(read.conditions.held, v.conditions.held);
        assert_string_equal(view_condition(&read, NODE_REPLAYED), "total");
        assert_memory_equal(view_condition(&read, NODE_UNSAVED), raised, strlen(raised));
    }
    read = view_sent("{\"up\": true, \"differs\": \"its data differs from n2\", \"conditions\": {\"later\": \"\"}}");
    assert_int_equal(read.conditions.held, 0);
    assert_string_equal(read.said, "its data differs from n2");
}

/* A client of 0.12.0 searches our words as we search those of its nodes. */
static void test_the_words_of_0_12_give_the_same_conditions(void **) {
    for (int kind = 0; kind < 8; kind++) {
        struct replicas_verdict verdict = {kind & 1 ? REPLICAS_SPLIT : REPLICAS_PEER, 2, 7, .log = kind & 2};
        struct node_view v = {.up = true}, read;
        replicas_text(&verdict, kind & 4 ? "Till" : NULL, v.said, sizeof v.said);
        json_auto_t *o = view_write(&v, 1);
        json_object_del(o, "conditions");
        assert_true(view_read(o, &read));
        assert_int_equal(view_condition(&read, NODE_DIVERGED) != NULL, verdict.step == REPLICAS_SPLIT);
    }
    struct node_view v = {.up = true};
    condition_set(&v.conditions, NODE_CONTRADICTED, "");
    conditions_say(&v.conditions, v.said);
    assert_non_null(strstr(v.said, "the majority has contradicted its data"));
    v = view_sent("{\"up\": true, \"differs\": \"the majority has contradicted its data, so it does not serve\", "
                  "\"unapplied\": \"the cluster file is not applied: line 3\"}");
    assert_true(view_condition(&v, NODE_CONTRADICTED) && v.file_refused);
}

static void test_a_condition_holds_although_its_detail_has_no_room(void **) {
    struct node_conditions c = {};
    char detail[600] = "", words[CONDITIONS_TEXT_MAX];
    memset(detail, 'x', sizeof detail - 1);
    for (enum node_condition i = 0; i < NODE_CONDITIONS; i++) condition_set(&c, i, detail);
    for (enum node_condition i = 0; i < NODE_CONDITIONS; i++) assert_non_null(condition_detail(&c, i));
    conditions_say(&c, words);
    assert_non_null(strstr(words, "see its log"));
}

static void send_raw(void *socket, struct envelope head, const void *body, size_t size) {
    uint8_t *message = mem_alloc(sizeof head + size);
    memcpy(message, &head, sizeof head);
    memcpy(message + sizeof head, body, size);
    assert_true(zmq_send(socket, message, sizeof head + size, 0) >= 0);
    free(message);
}

/* ---- connections, seen from the other end ---- */

struct wire {
    void *context, *socket, *monitor;
    bool ended;
};

static void hear(struct wire *w, uint16_t wanted, int wait_ms) {
    zmq_pollitem_t item = {w->monitor, 0, ZMQ_POLLIN, 0};
    for (uint16_t kind = 0; kind != wanted && zmq_poll(&item, 1, wait_ms) > 0;) {
        uint8_t event[6], address[128];
        assert_int_equal(zmq_recv(w->monitor, event, sizeof event, 0), sizeof event);
        assert_true(zmq_recv(w->monitor, address, sizeof address, 0) >= 0);
        memcpy(&kind, event, sizeof kind);
        w->ended = w->ended || kind == ZMQ_EVENT_DISCONNECTED;
    }
}

static bool has_ended(struct wire *w, int wait_ms) {
    if (!w->ended) hear(w, ZMQ_EVENT_DISCONNECTED, wait_ms);
    return w->ended;
}

/* To node 1, with the handshake done. */
static struct wire wire_open(struct rig *r, int who) {
    struct wire w = {.context = zmq_ctx_new()};
    char endpoint[64];
    w.socket = zmq_socket(w.context, ZMQ_DEALER);
    w.monitor = zmq_socket(w.context, ZMQ_PAIR);
    zmq_setsockopt(w.socket, ZMQ_CURVE_SERVERKEY, r->public_keys[0], DEPLOY_KEY_TEXT - 1);
    zmq_setsockopt(w.socket, ZMQ_CURVE_PUBLICKEY, r->public_keys[who], DEPLOY_KEY_TEXT - 1);
    zmq_setsockopt(w.socket, ZMQ_CURVE_SECRETKEY, r->secret_keys[who], DEPLOY_KEY_TEXT - 1);
    zmq_setsockopt(w.socket, ZMQ_LINGER, &(int){0}, sizeof(int));
    zmq_setsockopt(w.socket, ZMQ_RCVTIMEO, &(int){10000}, sizeof(int));
    assert_int_equal(zmq_socket_monitor(w.socket, "inproc://monitor", ZMQ_EVENT_ALL), 0);
    assert_int_equal(zmq_connect(w.monitor, "inproc://monitor"), 0);
    snprintf(endpoint, sizeof endpoint, "ipc://%s/n1.socket", r->folder);
    assert_int_equal(zmq_connect(w.socket, endpoint), 0);
    hear(&w, ZMQ_EVENT_HANDSHAKE_SUCCEEDED, 10000);
    return w;
}

/* Asks, and is answered. */
static void wire_speak(struct wire *w) {
    static const char ask[] = "{\"number\":1,\"ask\":\"status\"}";
    char answer[4096];
    send_raw(w->socket, (struct envelope){QRT_CLIENT + 1, 1, DEPLOY_CONTROL, 0}, ask, sizeof ask - 1);
    assert_true(zmq_recv(w->socket, answer, sizeof answer, 0) > 0);
}

static void wire_close(struct wire *w) {
    zmq_socket_monitor(w->socket, NULL, 0);
    zmq_close(w->monitor);
    zmq_close(w->socket);
    zmq_ctx_term(w->context);
}

/* Removing bob closes bob's connections. Those of other clients stay open, whether they were used or not. */
static void test_reload_closes_only_who_went(void **state) {
    struct rig *r = *state;
    struct wire alice = wire_open(r, ALICE), silent = wire_open(r, ALICE);
    struct wire bobs[] = {wire_open(r, BOB), wire_open(r, BOB)};
    wire_speak(&alice);
    for (int i = 0; i < 2; i++) wire_speak(&bobs[i]);
    reload(r, 0, true);
    for (int i = 0; i < 2; i++) assert_true(has_ended(&bobs[i], 10000));
    wire_speak(&alice);
    wire_speak(&silent);
    assert_false(has_ended(&alice, 100));
    assert_false(has_ended(&silent, 0));
    for (int i = 0; i < 2; i++) wire_close(&bobs[i]);
    wire_close(&alice);
    wire_close(&silent);
}

/* An unused connection of bob is closed too. That of alice stays, because it was used. */
static void test_reload_closes_the_silent(void **state) {
    struct rig *r = *state;
    struct wire alice = wire_open(r, ALICE), bob = wire_open(r, BOB);
    wire_speak(&alice);
    reload(r, 0, true);
    assert_true(has_ended(&bob, 10000));
    assert_false(has_ended(&alice, 100));
    wire_close(&alice);
    wire_close(&bob);
}

/* Another key for the same name: the old one's connection ends, and the new one is let in. */
static void test_reload_with_another_key(void **state) {
    struct rig *r = *state;
    struct error e = {0};
    struct wire alice = wire_open(r, ALICE), bob = wire_open(r, BOB);
    wire_speak(&alice);
    wire_speak(&bob);
    assert_int_equal(deploy_key_new(r->public_keys[BOB], r->secret_keys[BOB], &e), QRT_OK);
    reload(r, 0, false);
    assert_true(has_ended(&bob, 10000));
    struct wire again = wire_open(r, BOB);
    wire_speak(&again);
    assert_false(has_ended(&alice, 100));
    wire_close(&again);
    wire_close(&alice);
    wire_close(&bob);
}

static uint64_t rejected(struct rig *r) {
    struct node_view v;
    r->nodes[0]->class->view(r->nodes[0]->runtime, 1, &v);
    return v.counts.rejected;
}

/* Any malformed input from a key that may read is rejected and counted, and the node goes on. */
static void test_nonsense_from_an_allowed_key(void **state) {
    struct rig *r = *state;
    struct error e = {0};
    char answer[64], endpoint[64];
    void *context = zmq_ctx_new(), *s = zmq_socket(context, ZMQ_DEALER);
    zmq_setsockopt(s, ZMQ_CURVE_SERVERKEY, r->public_keys[0], DEPLOY_KEY_TEXT - 1);
    zmq_setsockopt(s, ZMQ_CURVE_PUBLICKEY, r->public_keys[BOB], DEPLOY_KEY_TEXT - 1);
    zmq_setsockopt(s, ZMQ_CURVE_SECRETKEY, r->secret_keys[BOB], DEPLOY_KEY_TEXT - 1);
    zmq_setsockopt(s, ZMQ_LINGER, &(int){0}, sizeof(int));
    snprintf(endpoint, sizeof endpoint, "ipc://%s/n1.socket", r->folder);
    assert_int_equal(zmq_connect(s, endpoint), 0);
    uint64_t before = rejected(r), bad = 0;
    struct envelope frame = {QRT_CLIENT + 1, 1, 0, 0}, control = {QRT_CLIENT + 1, 1, DEPLOY_CONTROL, 0};
    uint8_t bytes[200] = {0};
    char *large = mem_alloc(DEPLOY_CONTROL_MAX + 1), deep[3000];
    memset(large, ' ', DEPLOY_CONTROL_MAX + 1);
    memset(deep, '[', sizeof deep);
    send_raw(s, frame, bytes, 0), bad++;
    send_raw(s, frame, bytes, sizeof bytes), bad++;
    send_raw(s, (struct envelope){2, 1, 0, 0}, bytes, sizeof bytes), bad++; /* as node 2 */
    send_raw(s, (struct envelope){QRT_CLIENT + 1, 1, 7, 0}, bytes, sizeof bytes), bad++;
    send_raw(s, control, large, DEPLOY_CONTROL_MAX + 1), bad++;
    zmq_send(s, "x", 1, 0), bad++;
    zmq_send(s, bytes, 100, ZMQ_SNDMORE), zmq_send(s, bytes, 100, 0), bad++;
    send_raw(s, control, deep, sizeof deep);
    send_raw(s, control, "\xff\xfe", 2);
    send_raw(s, control, "{\"ask\": 7, \"number\": {}}", 24);
    send_raw(s, control, "{\"ask\": \"trace\", \"last\": -1}", 28);
    send_raw(s, control, "{\"ask\": \"fault\", \"plan\": 3}", 27);
    struct cluster *alice = start(r, ALICE);
    assert_int_equal(operate(alice, QRT_PUT, "x", "1", answer, sizeof answer, PATIENCE, &e), QRT_OK);
    for (int i = 0; i < PATIENCE_MS && rejected(r) < before + bad; i++) {
        operate(alice, QRT_GET, "x", "", answer, sizeof answer, PATIENCE, &e);
        nap();
    }
    assert_true(rejected(r) >= before + bad);
    assert_non_null(deploy_ask(alice->runtime, 1, "{\"ask\": \"status\"}", &e));
    cluster_free(alice);
    free(large);
    zmq_close(s);
    zmq_ctx_term(context);
}

/* To node 1, by the key of any of them. */
static struct raw_peer raw_to_first(const struct rig *r, int who) {
    char endpoint[64];
    uint8_t server[32];
    struct raw_key key;
    struct raw_peer p;
    zmq_z85_decode(server, r->public_keys[0]);
    zmq_z85_decode(key.public, r->public_keys[who]);
    zmq_z85_decode(key.secret, r->secret_keys[who]);
    snprintf(endpoint, sizeof endpoint, "ipc://%s/n1.socket", r->folder);
    assert_true(raw_open(&p, raw_connect(endpoint), server, &key, NULL, 0));
    return p;
}

#define FAR 1000 /* a term that no election here comes to */

/* Sends a request that makes a node adopt that term, if it reaches the protocol. */
static void send_append(const struct rig *r, struct raw_peer *p, uint16_t envelope, uint16_t frame, uint16_t to) {
    const struct live *l = r->nodes[0]->runtime;
    struct envelope head = {envelope, to, 0, 0};
    struct message m = {.kind = WIRE_APPEND_REQUEST, .from = frame, .to = to};
    struct buffer out = {0};
    m.as.append_request.term = FAR;
    buffer_append(&out, &head, sizeof head);
    size_t size = wire_append(&m, &out);
    wire_seal(out.data + sizeof head, size, (uint64_t)frame << 40 | 9999, l->net.cluster_id);
    raw_frame(p, 0, out.data, out.size);
    assert_true(raw_flush(p));
    buffer_free(&out);
}

static struct node_view view_of(struct rig *r, uint16_t node) {
    struct node_view v;
    r->nodes[node - 1]->class->view(r->nodes[node - 1]->runtime, node, &v);
    return v;
}

/* A node's key is valid only with that node's id, in the envelope and in the frame, and only for the node that it is
 * connected to. The same message with the right ids is accepted. */
static void test_nodes_speak_for_themselves(void **state) {
    static const uint16_t lies[][3] = {{2, 2, 1}, {2, 3, 1}, {3, 2, 1}, {3, 3, 2}}; /* envelope, frame, to */
    struct rig *r = *state;
    struct raw_peer third = raw_to_first(r, 2);
    for (size_t i = 0; i < sizeof lies / sizeof *lies; i++) {
        uint64_t before = rejected(r);
        send_append(r, &third, lies[i][0], lies[i][1], lies[i][2]);
        WAIT_UNTIL(rejected(r) != before);
        assert_true(rejected(r) > before);
        assert_true(view_of(r, 1).status.term < FAR);
    }
    send_append(r, &third, 3, 3, 1);
    WAIT_UNTIL(view_of(r, 1).status.term >= FAR);
    assert_true(view_of(r, 1).status.term >= FAR);
    raw_shut(&third);
}

static void fault_node(struct cluster *by, const char *verb, int node) {
    char json[64];
    struct plan plan = {0};
    struct directive d;
    struct error e = {0};
    snprintf(json, sizeof json, "{\"do\":\"%s\",\"node\":%d}", verb, node);
    assert_int_equal(directive_parse(&d, bytes_text(json), NODES, &e), QRT_OK);
    plan_add(&plan, &d);
    assert_int_equal(by->class->fault(by->runtime, &plan, &e), QRT_OK);
    plan_free(&plan);
}

static uint64_t dropped_by_first(struct rig *r, qrt_drop why) {
    struct shown *shown = ((struct live *)r->nodes[0]->runtime)->nodes[1].shown;
    robust_lock(&shown->mutex);
    uint64_t dropped = shown->meters.drops[why];
    pthread_mutex_unlock(&shown->mutex);
    return dropped;
}

/* Sends the peer's frames, and waits until node 1 has read them: it then counts the malformed frame that follows. */
static void deliver_to_first(struct rig *r, struct raw_peer *p) {
    uint64_t before = rejected(r);
    raw_frame(p, 0, "?", 1);
    assert_true(raw_flush(p));
    WAIT_UNTIL(rejected(r) != before);
    assert_int_equal(rejected(r), before + 1);
}

/* An answer to a client that has gone is counted as dropped. A ROUTER reports that only if it is told to. */
static void test_an_answer_to_nobody_is_counted(void **state) {
    struct rig *r = *state;
    struct error e = {0};
    char answer[64];
    struct envelope head = {QRT_CLIENT + 1, 1, 0, 0};
    struct message m = {.kind = WIRE_CLIENT_REQUEST, .from = QRT_CLIENT + 1, .to = 1};
    struct buffer out = {0};
    struct cluster *alice = start(r, ALICE);
    assert_int_equal(operate(alice, QRT_PUT, "x", "1", answer, sizeof answer, PATIENCE, &e), QRT_OK);
    fault_node(alice, "pause", 1);
    while (!view_of(r, 1).paused) nap();
    m.as.client_request.number = 1;
    m.as.client_request.operation = CLIENT_STALE;
    buffer_append(&out, &head, sizeof head);
    size_t size = wire_append(&m, &out);
    wire_seal(out.data + sizeof head, size, 1, ((struct live *)r->nodes[0]->runtime)->net.cluster_id);
    struct raw_peer bob = raw_to_first(r, BOB);
    uint64_t before = dropped_by_first(r, QRT_DROP_DOWN), bad = rejected(r);
    raw_frame(&bob, 0, out.data, out.size);
    deliver_to_first(r, &bob); /* an unread frame is lost with its connection */
    shutdown(bob.fd, SHUT_WR);
    WAIT_UNTIL(raw_is_closed(&bob));
    raw_shut(&bob);
    /* The ROUTER learns of the closed connection when the node next reads from it. */
    assert_non_null(deploy_ask(alice->runtime, 1, "{\"ask\": \"status\"}", &e));
    fault_node(alice, "resume", 1);
    WAIT_UNTIL(dropped_by_first(r, QRT_DROP_DOWN) != before);
    assert_int_equal(rejected(r), bad + 1); /* only the frame of deliver_to_first */
    assert_int_equal(dropped_by_first(r, QRT_DROP_DOWN), before + 1);
    buffer_free(&out);
    cluster_free(alice);
}

/* The queue of a paused node has a limit in bytes, so a member that sends large frames meanwhile cannot fill the
 * memory. */
static void test_what_waits_for_a_paused_node_has_a_limit(void **state) {
    enum { FRAMES = 100, SIZE = 512 << 10 };
    struct rig *r = *state;
    struct error e = {0};
    char answer[64];
    struct envelope head = {2, 1, 0, 0};
    uint8_t *message = mem_zero(1, sizeof head + SIZE);
    struct cluster *alice = start(r, ALICE);
    assert_int_equal(operate(alice, QRT_PUT, "x", "1", answer, sizeof answer, PATIENCE, &e), QRT_OK);
    for (uint16_t node = NODES; node > 0; node--) { /* the others too, or their heartbeats would count as dropped */
        fault_node(alice, "pause", node);
        WAIT_UNTIL(view_of(r, node).paused);
    }
    struct raw_peer peer = raw_to_first(r, 1);
    memcpy(message, &head, sizeof head);
    for (int i = 0; i < FRAMES; i++) {
        raw_frame(&peer, 0, message, sizeof head + SIZE);
        deliver_to_first(r, &peer); /* the guard closes a peer that sends faster than the node reads */
    }
    WAIT_UNTIL(dropped_by_first(r, QRT_DROP_FULL) >= FRAMES - LIVE_DELAYED_BYTES / SIZE);
    assert_in_range(dropped_by_first(r, QRT_DROP_FULL), FRAMES - LIVE_DELAYED_BYTES / SIZE, FRAMES);
    for (int node = 1; node <= NODES; node++) fault_node(alice, "resume", node);
    assert_int_equal(operate(alice, QRT_GET, "x", "", answer, sizeof answer, PATIENCE, &e), QRT_OK);
    raw_shut(&peer);
    free(message);
    cluster_free(alice);
}

static uint64_t most_owed(const struct live *l) {
    uint64_t most = 0;
    for (int fd = 0; fd < GUARD_DESCRIPTORS; fd++) most = l->net.owed[fd] > most ? l->net.owed[fd] : most;
    return most;
}

/* A client that asks and reads no answers is disconnected before the unread answers fill the memory. Others are served
 * meanwhile. */
static void test_who_reads_no_answers_is_shut(void **state) {
    static const char ask[] = "{\"number\": 1, \"ask\": \"trace\", \"last\": 2000}";
    struct rig *r = *state;
    struct live *l = r->nodes[0]->runtime;
    struct {
        struct envelope head;
        char text[sizeof ask];
    } question = {{QRT_CLIENT + 1, 1, DEPLOY_CONTROL, 0}, ""};
    struct error e = {0};
    char answer[64];
    uint64_t most = 0;
    struct cluster *alice = start(r, ALICE);
    memcpy(question.text, ask, sizeof ask - 1);
    for (int i = 0; i < 100; i++)
        assert_int_equal(operate(alice, QRT_PUT, "x", "1", answer, sizeof answer, PATIENCE, &e), QRT_OK);
    struct raw_peer bob = raw_to_first(r, BOB);
    for (int i = 0; i < PATIENCE_MS && !atomic_load(&l->net.shut); i++) {
        raw_frame(&bob, 0, &question, sizeof question.head + sizeof ask - 1);
        raw_flush(&bob);
        deploy_ask(alice->runtime, 1, "{\"ask\": \"status\"}", &e); /* so that bob's questions do not pile up */
        uint64_t owed = most_owed(l);
        most = owed > most ? owed : most;
    }
    assert_int_equal(atomic_load(&l->net.shut), 1);
    assert_in_range(most, LIVE_LINK_BYTES / 2, LIVE_LINK_BYTES + (2 << 20)); /* and one answer more */
    assert_int_equal(operate(alice, QRT_GET, "x", "", answer, sizeof answer, PATIENCE, &e), QRT_OK);
    raw_shut(&bob);
    cluster_free(alice);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        slow(cmocka_unit_test_setup_teardown(test_roles, set_up, tear_down)),
        slow(cmocka_unit_test_setup_teardown(test_reload, set_up, tear_down)),
        slow(cmocka_unit_test_setup_teardown(test_the_c_api, set_up, tear_down)),
        slow(cmocka_unit_test_setup_teardown(test_a_refused_key_is_told, set_up, tear_down)),
        slow(cmocka_unit_test_setup_teardown(test_why_a_node_is_not_reached, set_up, tear_down)),
        slow(cmocka_unit_test_setup_teardown(test_an_address_in_use_is_refused, set_up, tear_down)),
        slow(cmocka_unit_test_setup_teardown(test_a_status_is_whole, set_up, tear_down)),
        slow(cmocka_unit_test_setup_teardown(test_a_replica_that_differs_stops, set_up, tear_down)),
        slow(cmocka_unit_test_setup_teardown(test_slow_disks_are_named, set_up, tear_down)),
        slow(cmocka_unit_test_setup_teardown(test_long_reasons, set_up, tear_down)),
        cmocka_unit_test(test_views_cross),
        cmocka_unit_test(test_conditions_travel_as_values),
        cmocka_unit_test(test_the_words_of_0_12_give_the_same_conditions),
        cmocka_unit_test(test_a_condition_holds_although_its_detail_has_no_room),
        slow(cmocka_unit_test_setup_teardown(test_reload_closes_only_who_went, set_up, tear_down)),
        slow(cmocka_unit_test_setup_teardown(test_reload_closes_the_silent, set_up, tear_down)),
        slow(cmocka_unit_test_setup_teardown(test_reload_with_another_key, set_up, tear_down)),
        slow(cmocka_unit_test_setup_teardown(test_nonsense_from_an_allowed_key, set_up, tear_down)),
        slow(cmocka_unit_test_setup_teardown(test_nodes_speak_for_themselves, set_up, tear_down)),
        slow(cmocka_unit_test_setup_teardown(test_who_reads_no_answers_is_shut, set_up, tear_down)),
        slow(cmocka_unit_test_setup_teardown(test_an_answer_to_nobody_is_counted, set_up, tear_down)),
        slow(cmocka_unit_test_setup_teardown(test_what_waits_for_a_paused_node_has_a_limit, set_up, tear_down)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
