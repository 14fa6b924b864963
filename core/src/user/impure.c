/* See impure.h. */
#include "user/impure.h"

#include "base/cbor.h"
#include "base/hash.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/unicode.h"

#define IMPURE_KINDS 3
#define IMPURE_SLOTS 61   /* messages count by their type, and timers by their name */
#define IMPURE_TYPED 4096 /* later messages share a slot, as it takes time to find a type */
#define IMPURE_FIRST 16   /* steps of a slot that are all watched */
#define IMPURE_GAP 8      /* after the n-th step, n / 8 steps are left out */

enum { FINDING_NONE, FINDING_WRITTEN, FINDING_READY };

struct impure {
    struct impure_slot { /* threads may lose a count, which only moves the sample */
        uint64_t steps, next;
    } slots[IMPURE_INPUTS][IMPURE_SLOTS];
    uint64_t typed;
    struct impure_finding {
        int state;
        char warning[480], caption[IMPURE_CAPTION_MAX];
    } findings[IMPURE_KINDS], pop;
};

static const struct {
    const char *does, *harm, *python, *lua;
} impurities[IMPURE_KINDS] = {
    [QRT_IMPURE_CLOCK] = {"reads the real clock", "a timeout by that clock does not follow virtual time", "self.now",
                          "self:now()"},
    [QRT_IMPURE_RANDOM] = {"takes random numbers", "the seed does not decide them, so the run may not repeat",
                           "self.random", "self:random()"},
    [QRT_IMPURE_SLEEP] = {"sleeps", "no virtual time passes meanwhile", "self.set_timer()", "self:set_timer()"},
};

struct impure *impure_new(void) {
    return mem_zero(1, sizeof(struct impure));
}

static struct bytes impure_type(struct impure *p, struct bytes message) {
    struct bytes type;
    if (__atomic_load_n(&p->typed, __ATOMIC_RELAXED) >= IMPURE_TYPED) return (struct bytes){0};
    __atomic_fetch_add(&p->typed, 1, __ATOMIC_RELAXED);
    return cbor_type(message, &type) ? type : (struct bytes){0};
}

bool impure_watches(struct impure *p, enum impure_input input, struct bytes data) {
    if (input == IMPURE_MESSAGE) data = impure_type(p, data);
    struct impure_slot *slot = &p->slots[input][data.size ? hash_bytes(data.data, data.size, 0) % IMPURE_SLOTS : 0];
    uint64_t step = __atomic_load_n(&slot->steps, __ATOMIC_RELAXED) + 1;
    __atomic_store_n(&slot->steps, step, __ATOMIC_RELAXED);
    if (step <= __atomic_load_n(&slot->next, __ATOMIC_RELAXED)) return false;
    __atomic_store_n(&slot->next, step < IMPURE_FIRST ? step : step + step / IMPURE_GAP, __ATOMIC_RELAXED);
    return true;
}

static void impure_keep(struct impure_finding *f, const char *warning, const char *caption) {
    int none = FINDING_NONE;
    if (!__atomic_compare_exchange_n(&f->state, &none, FINDING_WRITTEN, false, __ATOMIC_ACQUIRE, __ATOMIC_RELAXED))
        return;
    text_format(f->warning, sizeof f->warning, "%s", warning);
    text_format(f->caption, sizeof f->caption, "%s", caption);
    unicode_clean(f->warning, sizeof f->warning);
    unicode_clean(f->caption, sizeof f->caption);
    __atomic_store_n(&f->state, FINDING_READY, __ATOMIC_RELEASE);
}

void impure_report(struct impure *p, qrt_impurity what, const char *call, const char *place, const char *source,
                   bool lua) {
    struct impure_finding f;
    if (what == QRT_IMPURE_POP) {
        text_format(f.caption, sizeof f.caption, "choose the element with min(), not with %.40s() (%.60s)", call,
                    place);
        impure_keep(&p->pop, "", f.caption);
    }
    if ((unsigned)what >= IMPURE_KINDS) return;
    const char *cure = lua ? impurities[what].lua : impurities[what].python;
    text_format(f.warning, sizeof f.warning, "warning: a handler %s with %.40s(); %s: use %s\n  %.100s%s%.160s",
                impurities[what].does, call, impurities[what].harm, cure, place, *source ? ": " : "", source);
    text_format(f.caption, sizeof f.caption, "warning: a handler calls %.40s() at %.60s; use %s", call, place, cure);
    impure_keep(&p->findings[what], f.warning, f.caption);
}

static bool impure_has(const struct impure *p, size_t what) {
    return p && __atomic_load_n(&p->findings[what].state, __ATOMIC_ACQUIRE) == FINDING_READY;
}

bool impure_may_differ(const struct impure *p) {
    return impure_has(p, QRT_IMPURE_CLOCK) || impure_has(p, QRT_IMPURE_RANDOM);
}

void impure_warn(const struct impure *p, json_t *report) {
    for (size_t i = 0; i < IMPURE_KINDS; i++) {
        if (!impure_has(p, i)) continue;
        if (!json_object_get(report, "warnings")) json_object_set_new(report, "warnings", json_array());
        json_array_append_new(json_object_get(report, "warnings"), json_string(p->findings[i].warning));
    }
}

void impure_caption(const struct impure *p, char out[IMPURE_CAPTION_MAX]) {
    *out = 0;
    for (size_t i = 0; i < IMPURE_KINDS && !*out; i++)
        if (impure_has(p, i)) memcpy(out, p->findings[i].caption, IMPURE_CAPTION_MAX);
}

const char *impure_pop(const struct impure *p) {
    return p && __atomic_load_n(&p->pop.state, __ATOMIC_ACQUIRE) == FINDING_READY ? p->pop.caption : NULL;
}

json_t *impure_part(const struct impure *p) {
    json_t *part = json_array();
    for (size_t i = 0; i < IMPURE_KINDS; i++)
        json_array_append_new(
            part, impure_has(p, i) ? json_pack("[s, s]", p->findings[i].warning, p->findings[i].caption) : json_null());
    return part;
}

void impure_add(struct impure *p, const json_t *part) {
    const char *warning, *caption;
    for (size_t i = 0; p && i < IMPURE_KINDS; i++)
        if (!json_unpack(json_array_get(part, i), "[s, s]", &warning, &caption))
            impure_keep(&p->findings[i], warning, caption);
}
