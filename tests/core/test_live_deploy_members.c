/* Membership changes of nodes started by hand, all in one process so that the sanitizers see every side. A fourth node
 * joins, and the first leaves or gets a successor, each by the operator's command. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/os/linux.h"
#include "deploy/deploy.h"
#include "deploy/live/members.h"
#include "support/folder.h"
#include "support/patience.h"
#include "support/slow.h"

#define FOUNDERS 3
#define ALL 4

struct rig {
    char path[96], key[96], old[96]; /* old: the cluster file as it was at first */
    bool keyed;
    struct cluster *nodes[ALL + 1];
    pthread_t thread;
    atomic_bool quit;
    pthread_mutex_t mutex; /* deploy_tick is the main thread's */
};

static void *tick(void *self) {
    struct rig *r = self;
    while (!atomic_load(&r->quit)) {
        struct error e = {0};
        pthread_mutex_lock(&r->mutex);
        for (int i = 1; i <= ALL; i++)
            if (r->nodes[i] && deploy_tick(r->nodes[i]->runtime, &e) == DEPLOY_DEAD) fail_msg("node %d: %s", i, e.text);
        pthread_mutex_unlock(&r->mutex);
        nanosleep(&(struct timespec){0, 2000000}, NULL);
    }
    return NULL;
}

/* at: where it is among the rig's nodes. */
static void start(struct rig *r, const char *path, uint16_t node, int at, bool format) {
    struct deploy_file *f = mem_zero(1, sizeof *f);
    struct error e = {0};
    if (deploy_file_read(f, path, true, &e) || deploy_identity(f, path, node, NULL, &e)) fail_msg("%s", e.text);
    if (format && deploy_format(&f->config, &e)) fail_msg("%s", e.text);
    struct cluster *c = deploy_cluster(f, &e);
    if (!c) fail_msg("%s", e.text);
    pthread_mutex_lock(&r->mutex);
    r->nodes[at] = c;
    pthread_mutex_unlock(&r->mutex);
    free(f);
}

static void write_file(const struct rig *r) {
    FILE *file = fopen(r->path, "w");
    assert_non_null(file);
    fprintf(file, "[cluster]\nname = \"test\"\n");
    for (int i = 1; i <= FOUNDERS; i++) fprintf(file, "[node.%d]\nendpoint = \"ipc://%s/n%d\"\n", i, folder, i);
    if (r->keyed) fprintf(file, "[client.alice]\nrole = \"admin\"\n");
    assert_int_equal(fclose(file), 0);
}

static int set_up_with(void **state, bool keyed) {
    struct rig *r = mem_zero(1, sizeof *r);
    struct buffer made = {0};
    struct error e = {0};
    assert_int_equal(folder_make(state), 0);
    r->keyed = keyed;
    snprintf(r->path, sizeof r->path, "%s/cluster.toml", folder);
    snprintf(r->old, sizeof r->old, "%s/old.toml", folder);
    snprintf(r->key, sizeof r->key, "%s/keys/alice.key", folder);
    write_file(r);
    if (keyed && deploy_keygen(r->path, NULL, &made, &e)) fail_msg("%s", e.text);
    buffer_clear(&made);
    if (deploy_text_read("cluster", r->path, &made, &e) || deploy_text_write(r->old, &made, &e)) fail_msg("%s", e.text);
    buffer_free(&made);
    pthread_mutex_init(&r->mutex, NULL);
    for (uint16_t i = 1; i <= FOUNDERS; i++) start(r, r->path, i, i, true);
    pthread_create(&r->thread, NULL, tick, r);
    *state = r;
    return 0;
}

static int set_up(void **state) {
    return set_up_with(state, true);
}

static int set_up_keyless(void **state) {
    return set_up_with(state, false);
}

static int tear_down(void **state) {
    struct rig *r = *state;
    atomic_store(&r->quit, true);
    pthread_join(r->thread, NULL);
    for (int i = 1; i <= ALL; i++) cluster_free(r->nodes[i]);
    pthread_mutex_destroy(&r->mutex);
    free(r);
    return folder_remove(state);
}

static qrt_status ask(struct rig *r, enum deploy_change what, const char *whom, uint16_t node, struct buffer *out,
                      struct error *e) {
    *e = (struct error){0};
    buffer_clear(out);
    return deploy_member(r->path, r->keyed ? r->key : NULL, what, whom, PATIENCE, &node, out, e);
}

/* Waits until the list of members contains that text. */
static void expect(struct rig *r, struct buffer *out, const char *words) {
    struct error e = {0};
    for (int left = PATIENCE_MS / 50; left; left--) {
        if (ask(r, DEPLOY_LIST, NULL, 0, out, &e)) fail_msg("%s", e.text);
        if (strstr(buffer_text(out), words)) return;
        nanosleep(&(struct timespec){0, 50000000}, NULL);
    }
    fail_msg("%s\nlacks %s", buffer_text(out), words);
}

static void test_one_joins_and_one_leaves(void **state) {
    struct rig *r = *state;
    struct buffer out = {0};
    struct error e;
    struct node_view v;
    char endpoint[96];
    snprintf(endpoint, sizeof endpoint, "ipc://%s/n4", folder);
    if (ask(r, DEPLOY_ADD, endpoint, 0, &out, &e)) fail_msg("%s", e.text);
    assert_non_null(strstr(buffer_text(&out), "learner"));
    start(r, r->path, 4, 4, false);
    expect(r, &out, "\"node\": 4,\n  \"part\": \"voter\",\n  \"up\": true");
    if (ask(r, DEPLOY_REMOVE, NULL, 1, &out, &e)) fail_msg("%s", e.text);
    assert_null(strstr(buffer_text(&out), "\"node\": 1,"));
    for (int left = PATIENCE_MS / 50; left; left--) {
        r->nodes[1]->class->view(r->nodes[1]->runtime, 1, &v);
        if (!v.up) break;
        nanosleep(&(struct timespec){0, 50000000}, NULL);
    }
    assert_false(v.up);
    assert_int_equal(ask(r, DEPLOY_REMOVE, NULL, 9, &out, &e), QRT_ENOTFOUND);
    assert_int_equal(ask(r, DEPLOY_ADD, endpoint, 0, &out, &e), QRT_EPARSE); /* the address is in use */
    buffer_free(&out);
}

static void stop_node(struct rig *r, int at) {
    pthread_mutex_lock(&r->mutex);
    cluster_free(r->nodes[at]);
    r->nodes[at] = NULL;
    pthread_mutex_unlock(&r->mutex);
}

/* Waits until the node knows that it was removed. With keys it never learns that, because its peers no longer accept
 * its key. */
static void expect_gone(struct rig *r, int at) {
    for (int left = PATIENCE_MS / 50; left && !r->keyed; left--) {
        pthread_mutex_lock(&r->mutex);
        bool gone = members_gone(r->nodes[at]->runtime) != NULL;
        pthread_mutex_unlock(&r->mutex);
        if (gone) return;
        nanosleep(&(struct timespec){0, 50000000}, NULL);
    }
    assert_true(r->keyed);
}

/* n65 takes the place of n1 while n1 is down. Then n1 comes back with its old folder and its old cluster file. */
static void test_one_has_a_successor(void **state) {
    struct rig *r = *state;
    struct buffer out = {0};
    struct error e;
    struct node_view v;
    char endpoint[96];
    snprintf(endpoint, sizeof endpoint, "ipc://%s/n65", folder);
    expect(r, &out, "\"leads\": true");
    stop_node(r, 1);
    if (ask(r, DEPLOY_REMOVE, NULL, 1, &out, &e)) fail_msg("%s", e.text);
    if (ask(r, DEPLOY_ADD, endpoint, 65, &out, &e)) fail_msg("%s", e.text);
    start(r, r->path, 65, 4, false);
    expect(r, &out, "\"node\": 65,\n  \"part\": \"voter\",\n  \"up\": true");
    start(r, r->old, 1, 1, false);
    expect_gone(r, 1);
    stop_node(r, 2); /* so that it takes n65 to decide anything */
    if (ask(r, DEPLOY_REMOVE, NULL, 2, &out, &e)) fail_msg("%s", e.text);
    assert_null(strstr(buffer_text(&out), "\"node\": 2,"));
    assert_int_equal(ask(r, DEPLOY_ADD, endpoint, 1, &out, &e), QRT_EINVAL);
    r->nodes[1]->class->view(r->nodes[1]->runtime, 1, &v);
    assert_false(v.up);
    buffer_free(&out);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_one_joins_and_one_leaves, set_up, tear_down),
        slow(cmocka_unit_test_setup_teardown(test_one_has_a_successor, set_up, tear_down)),
        slow(cmocka_unit_test_setup_teardown(test_one_has_a_successor, set_up_keyless, tear_down)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
