#include "runtime/live/orders.h"

#include <stdlib.h>

#include "runtime/live/hosting.h"

void order_free(struct order *o) {
    buffer_free(&o->data);
    free(o);
}

void order_give(struct actor *a, struct order *o) {
    struct orders *q = &a->orders;
    os_lock(&q->mutex);
    o->next = NULL;
    if (q->last)
        q->last->next = o;
    else
        q->first = o;
    q->last = o;
    sockets_wake(&a->sockets);
    os_unlock(&q->mutex);
}

void actor_wake(struct actor *a) {
    os_lock(&a->orders.mutex);
    sockets_wake(&a->sockets);
    os_unlock(&a->orders.mutex);
}

void order_wait(struct actor *a, struct order *o) {
    o->waited = true;
    order_give(a, o);
    os_lock(&a->orders.mutex);
    while (!o->done) os_wait(&a->orders.done, &a->orders.mutex);
    os_unlock(&a->orders.mutex);
}

struct order *order_take(struct actor *a) {
    struct orders *q = &a->orders;
    if (a->urged && *a->urged && atomic_exchange(a->urged, false)) a->sockets.pending = true;
    if (!atomic_load(&a->sockets.pending)) return NULL;
    if (a->live->hosting->take) return a->live->hosting->take(a);
    os_lock(&q->mutex);
    struct order *o = q->first;
    if (o) q->first = o->next;
    if (!q->first) {
        q->last = NULL;
        atomic_store(&a->sockets.pending, false);
    }
    os_unlock(&q->mutex);
    return o;
}

void order_end(struct actor *a, struct order *o) {
    if (a->live->hosting->done) a->live->hosting->done(a, o);
    if (!o->waited) {
        order_free(o);
        return;
    }
    os_lock(&a->orders.mutex);
    o->done = true;
    os_wake_all(&a->orders.done);
    os_unlock(&a->orders.mutex);
}
