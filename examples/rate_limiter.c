/* A rate limiter that many servers share: 5 requests a second for each caller, also while its nodes are killed.
 *
 *     cc rate_limiter.c $(pkg-config --cflags --libs quorate) -o rate_limiter
 *
 * The nodes are processes: this program, started again with the word "node". */
#include <quorate.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { CALLERS = 64, ALLOWED = 5 };

struct caller {
    char name[16];
    long long second;
    int used; /* in that second */
};

/* ---- the state machine: one array of callers a node ---- */

static uint64_t create(void *context) {
    (void)context;
    return (uint64_t)(uintptr_t)calloc(CALLERS, sizeof(struct caller));
}

static void destroy(void *context, uint64_t machine) {
    (void)context;
    free((void *)(uintptr_t)machine);
}

static struct caller *find(uint64_t machine, const char *name) {
    struct caller *c = (struct caller *)(uintptr_t)machine;
    for (int i = 0; i < CALLERS; i++, c++)
        if (!*c->name || !strcmp(c->name, name)) return c;
    return NULL;
}

/* "shop 17": may the shop call, in second 17? The time comes with the command: no node looks at a clock of its own. */
static void apply(void *context, uint64_t machine, uint64_t index, const uint8_t *command, size_t size,
                  qrt_reply *reply) {
    char text[64], name[16];
    long long second;
    (void)context, (void)index;
    snprintf(text, sizeof text, "%.*s", (int)(size < 63 ? size : 63), (const char *)command);
    struct caller *c = sscanf(text, "%15s %lld", name, &second) == 2 ? find(machine, name) : NULL;
    if (c && (!*c->name || c->second < second)) *c = (struct caller){.second = second};
    if (c) memcpy(c->name, name, strlen(name) + 1);
    const char *answer = c && c->used < ALLOWED ? "yes" : "no";
    if (c) c->used += *answer == 'y';
    qrt_reply_put(reply, (const uint8_t *)answer, strlen(answer));
}

static void query(void *context, uint64_t machine, const uint8_t *command, size_t size, qrt_reply *reply) {
    char name[16], answer[16];
    (void)context;
    snprintf(name, sizeof name, "%.*s", (int)(size < 15 ? size : 15), (const char *)command);
    const struct caller *c = find(machine, name);
    int length = snprintf(answer, sizeof answer, "%d", c ? c->used : 0);
    qrt_reply_put(reply, (const uint8_t *)answer, (size_t)length);
}

static void snapshot(void *context, uint64_t machine, qrt_reply *reply) {
    (void)context;
    qrt_reply_put(reply, (const uint8_t *)(uintptr_t)machine, CALLERS * sizeof(struct caller));
}

static void restore(void *context, uint64_t machine, const uint8_t *data, size_t size, qrt_reply *reply) {
    (void)context;
    if (size == CALLERS * sizeof(struct caller))
        memcpy((void *)(uintptr_t)machine, data, size);
    else
        qrt_reply_raise(reply, "this is no snapshot of a rate limiter");
}

static const qrt_machine limiter = {"limiter 1", NULL, create, destroy, apply, query, snapshot, restore};

/* ---- a server that uses it ---- */

static void must(qrt_status status, const void *handle) {
    if (status == QRT_OK) return;
    fprintf(stderr, "%s: %s\n", qrt_status_name(status), qrt_last_error(handle));
    exit(1);
}

static bool may(qrt_cluster *c, uint16_t client, const char *name, int second) {
    char command[64];
    uint64_t ticket;
    qrt_result result;
    int size = snprintf(command, sizeof command, "%s %d", name, second);
    must(qrt_client_submit_raw(c, client, false, (const uint8_t *)command, (size_t)size, &ticket), c);
    must(qrt_cluster_await_for(c, ticket, 30 * QRT_SECOND, &result), c);
    must(result.status, c);
    return result.size == 3;
}

int main(int argc, char **argv) {
    if (argc == 2 && !strcmp(argv[1], "node")) return qrt_node_machine(&limiter);
    const qrt_option options[] = {{"nodes", "3"}, {"runtime", "live"}, {"transport", "ipc"}};
    const char *const program[] = {argv[0], "node", NULL};
    const qrt_launch launch = {.argv = program};
    qrt_cluster *c = NULL;
    uint16_t client;
    must(qrt_cluster_new_machine(&c, "raft", options, 3, &limiter, &launch), NULL);
    must(qrt_client_new(c, &client), c);
    for (int second = 1; second <= 3; second++) {
        int allowed = 0;
        for (int i = 0; i < 8; i++) {
            if (i == 3) must(qrt_cluster_fault(c, "{\"do\": \"crash\", \"node\": \"leader\"}"), c); /* kill -9 */
            allowed += may(c, client, "shop", second);
        }
        must(qrt_cluster_fault(c, "{\"do\": \"restart\", \"node\": \"all\"}"), c);
        printf("second %d: %d of 8 requests allowed\n", second, allowed);
    }
    qrt_cluster_free(&c);
}
