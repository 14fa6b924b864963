#include "runtime/vitals.h"

#define WORN_NS 500000000 /* added to a sync on a disk that is about to fail */

/* A fault takes its share of what is free. */
static void add(struct vitals *v, enum metric m, int64_t taken) {
    if (v->of[m] >= 0) v->of[m] += (int64_t)((__int128)(SAMPLE_WHOLE - v->of[m]) * taken / FAULT_WHOLE);
}

void vitals_strain(struct vitals *v, const struct faults *f, uint16_t node, int64_t now) {
    add(v, METRIC_PROCESSOR, faults_strain(f, FAULT_HOG, node, now));
    add(v, METRIC_MEMORY, faults_strain(f, FAULT_LEAK, node, now));
}

int64_t vitals_wear(const struct faults *f, uint16_t node, int64_t now) {
    return faults_strain(f, FAULT_WEAR, node, now) * (WORN_NS / FAULT_WHOLE) + faults_disk_slowness(f, node);
}
