#include "runtime/live/orders.h"

#include <stdlib.h>

#include "runtime/live/hosting.h"

void order_free(struct order *o) {
    buffer_free(&o->data);
    free(o);
}

void order_give(struct actor *a, struct order *o) {
    struct orders *q = &a->orders;
    pthread_mutex_lock(&q->mutex);
    o->next = NULL;
    if (q->last)
        q->last->next = o;
    else
        q->first = o;
    q->last = o;
    sockets_wake(&a->sockets);
    pthread_mutex_unlock(&q->mutex);
}

void actor_wake(struct actor *a) {
    pthread_mutex_lock(&a->orders.mutex);
    sockets_wake(&a->sockets);
    pthread_mutex_unlock(&a->orders.mutex);
}

void order_wait(struct actor *a, struct order *o) {
    o->waited = true;
    order_give(a, o);
    pthread_mutex_lock(&a->orders.mutex);
    while (!o->done) pthread_cond_wait(&a->orders.done, &a->orders.mutex);
    pthread_mutex_unlock(&a->orders.mutex);
}

struct order *order_take(struct actor *a) {
    struct orders *q = &a->orders;
    if (!atomic_load(&a->sockets.pending)) return NULL;
    if (a->live->hosting->take) return a->live->hosting->take(a);
    pthread_mutex_lock(&q->mutex);
    struct order *o = q->first;
    if (o) q->first = o->next;
    if (!q->first) {
        q->last = NULL;
        atomic_store(&a->sockets.pending, false);
    }
    pthread_mutex_unlock(&q->mutex);
    return o;
}

void order_end(struct actor *a, struct order *o) {
    if (a->live->hosting->done) a->live->hosting->done(a, o);
    if (!o->waited) {
        order_free(o);
        return;
    }
    pthread_mutex_lock(&a->orders.mutex);
    o->done = true;
    pthread_cond_broadcast(&a->orders.done);
    pthread_mutex_unlock(&a->orders.mutex);
}
