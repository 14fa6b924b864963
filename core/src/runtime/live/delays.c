#include "runtime/live/delays.h"

#include "base/check.h"
#include "runtime/live/clients.h"

void delays_init(struct delays *d, uint16_t nodes) {
    d->nodes = nodes;
    heap_init(&d->due);
}

void delays_free(struct delays *d) {
    for (size_t i = 0; i < d->slots.count; i++) blob_unref(&d->slots.at[i].message);
    array_free(&d->slots);
    array_free(&d->links);
    array_free(&d->trips);
    heap_free(&d->due);
}

/* The cluster's own clients have the last ids. Their links come first, so that the table stays small. */
static size_t client_row(uint16_t id) {
    return (size_t)(id - QRT_CLIENT - 1 + CLIENTS_OWN_MAX) % CLIENTS_MAX;
}

struct link *delays_link(struct delays *d, uint16_t own, uint16_t other) {
    size_t at = other;
    if (other > QRT_CLIENT)
        at = d->nodes + 1 + client_row(other);
    else if (own > QRT_CLIENT)
        at = client_row(own) * d->nodes + other;
    array_reach(&d->links, at + 1);
    return &d->links.at[at];
}

bool delays_add(struct delays *d, const struct parcel *p, int64_t due, bool in_order) {
    if (d->bytes + p->size > LIVE_DELAYED_BYTES) return false;
    size_t slot = d->free ? d->free - 1 : array_push(&d->slots, (struct delayed){});
    CHECK(slot <= HEAP_SLOT_MAX);
    d->free = d->slots.at[slot].next_free;
    d->slots.at[slot] = (struct delayed){parcel_keep(p), 0, in_order};
    d->bytes += p->size;
    heap_push(&d->due, due, (uint32_t)slot);
    return true;
}

/* The two ends learn at different times that a fault has ended, so the receiver keeps the link's order itself. */
bool delays_hold(struct delays *d, const struct parcel *p, const struct slip *slip, int64_t now) {
    struct link *k = delays_link(d, p->head.to, p->head.from);
    struct trip trip = slip ? slip->trip : (struct trip){.left = now, .size = p->size, .in_order = true};
    trip.from = p->head.from, trip.to = p->head.to, trip.floor = 0;
    trip.first = d->due.sequence, trip.end = trip.first + 1;
    trip.time = slip ? slip->due : now;
    if (trip.in_order && k->sequence && trip.time < now) trip.time = now;
    if (trip.in_order && trip.time < k->last) trip.time = k->last;
    if (!delays_add(d, p, trip.time, trip.in_order)) return false;
    if (trip.in_order) k->last = k->slowed = trip.time;
    k->sequence += trip.in_order;
    if (trip.size) trips_add(&d->trips, &trip, now);
    if (slip && slip->easings < d->trips.easings) d->trips.easings = slip->easings; /* so that it is hastened */
    return true;
}

struct delayed delays_take(struct delays *d) {
    uint32_t slot = heap_slot(heap_pop(&d->due));
    struct delayed taken = d->slots.at[slot];
    struct parcel p = parcel_kept(taken.message);
    d->slots.at[slot] = (struct delayed){.next_free = d->free};
    d->free = slot + 1;
    d->bytes -= p.size;
    if (taken.in_order) delays_link(d, p.head.to, p.head.from)->sequence--;
    return taken;
}

bool delays_have_older(const struct delays *d, int64_t time) {
    for (size_t i = 0; i < d->slots.count; i++)
        if (d->slots.at[i].message && parcel_kept(d->slots.at[i].message).head.sent <= time) return true;
    return false;
}
