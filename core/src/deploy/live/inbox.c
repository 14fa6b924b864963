/* Control messages on their way from the node's thread to the main thread.
 *
 * Each lane has its own limit, and a tick serves only the messages that are already waiting. So clients cannot keep the
 * node from hearing its peers. A peer's message or a poll that finds its lane full is dropped, because the next one
 * follows soon.
 *
 * The lanes hold 256 requests, 256 messages of peers, and 4,096 polls. */
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "deploy/live/join.h"
#include "runtime/live/net/guard.h"

#define POLL_SIZE_MAX 128
#define POLL_BATCH_NS INT64_C(10000000) /* polls that follow each other faster wait for the next tick */

void request_free(struct request *r) {
    buffer_free(&r->text);
    buffer_free(&r->bytes);
    free(r);
}

enum lane inbox_lane(uint16_t node, struct bytes text) {
    const size_t size = strlen(DEPLOY_POLL);
    if (node) return LANE_PEERS;
    bool poll = text.size >= size && text.size <= POLL_SIZE_MAX && !memcmp(text.data, DEPLOY_POLL, size);
    return poll ? LANE_POLLS : LANE_QUESTIONS;
}

bool inbox_add(struct live *l, struct request *r) {
    struct deploy *h = deploy_of(l);
    enum lane lane = inbox_lane(r->node, bytes_of(r->text.data, r->text.size));
    struct request_queue *q = &h->lanes[lane];
    pthread_mutex_lock(&h->mutex);
    bool taken = q->count < table_limit(l->net.tables, lane == LANE_POLLS ? GUARD_DESCRIPTORS : DEPLOY_WAITING_MAX);
    if (taken) {
        *(q->last ? &q->last->next : &q->first) = r;
        q->last = r;
        q->count++;
    }
    pthread_mutex_unlock(&h->mutex);
    if (!taken) {
        request_free(r);
        net_limit_met(&l->net, LIMIT_CONTROL);
    }
    if (lane != LANE_POLLS || live_now(l) - h->polled > POLL_BATCH_NS) eventfd_write(h->wake, 1);
    if (lane == LANE_POLLS) h->polled = live_now(l);
    return taken;
}

static struct request *lane_take(struct deploy *h, enum lane lane) {
    pthread_mutex_lock(&h->mutex);
    struct request *first = h->lanes[lane].first;
    h->lanes[lane] = (struct request_queue){0};
    pthread_mutex_unlock(&h->mutex);
    return first;
}

static void requests_free(struct request *r) {
    while (r) {
        struct request *next = r->next;
        request_free(r);
        r = next;
    }
}

static bool same_text(const struct request *a, const struct request *b) {
    return bytes_equal(bytes_of(a->text.data, a->text.size), bytes_of(b->text.data, b->text.size));
}

/* Equal polls share one answer. */
static void serve_clients(struct live *l, enum lane lane) {
    struct request *first = lane_take(deploy_of(l), lane);
    char *answer = NULL;
    for (struct request *r = first, *before = NULL; r; before = r, r = r->next) {
        if (lane != LANE_POLLS || !before || !same_text(r, before) || r->role != before->role) {
            free(answer);
            answer = control_answer(l, r);
        }
        if (answer) control_reply(l, r, answer);
        buffer_free(&r->bytes);
    }
    free(answer);
    requests_free(first);
}

void inbox_serve(struct live *l) {
    struct request *first = lane_take(deploy_of(l), LANE_PEERS);
    for (struct request *r = first; r; r = r->next) join_hear(l, r);
    requests_free(first);
    serve_clients(l, LANE_QUESTIONS);
    serve_clients(l, LANE_POLLS);
}

void inbox_free(struct deploy *h) {
    for (enum lane lane = 0; lane < LANES; lane++) requests_free(lane_take(h, lane));
}
