/* See verdicts.h. */
#include "check/verdicts.h"

#include <string.h>

#include "base/os/os.h"
#include "base/text.h"
#include "base/unicode.h"

static int weight(const struct property *p) {
    if (p->verdict == VERDICT_OK) return p->evidence.judged > 0;
    return p->verdict == VERDICT_UNKNOWN ? 2 : 3;
}

static bool replaces(const struct property *p, const struct property *old) {
    if (p->judge == old->judge) return true;
    return weight(p) == weight(old) ? p->judge < old->judge : weight(p) > weight(old);
}

void verdicts_put(struct verdicts *v, const struct property *p) {
    struct property *old = verdicts_find(v, p->name);
    if (old && !replaces(p, old)) return;
    if (old && old->judge == p->judge) {
        *old = *p;
        return;
    }
    if (old) memmove(old, old + 1, (size_t)(v->at + --v->count - old) * sizeof *p);
    size_t at = array_push(v, *p);
    for (; at && v->at[at - 1].judge > p->judge; at--) v->at[at] = v->at[at - 1];
    v->at[at] = *p;
}

void verdicts_drop(struct verdicts *v, enum judged_by judge) {
    size_t kept = 0;
    for (size_t i = 0; i < v->count; i++)
        if (v->at[i].judge != judge) v->at[kept++] = v->at[i];
    v->count = kept;
}

struct property *verdicts_find(const struct verdicts *v, const char *name) {
    for (size_t i = 0; i < v->count; i++)
        if (!strcmp(v->at[i].name, name)) return &v->at[i];
    return NULL;
}

bool verdicts_violate(const struct verdicts *v, const char *name) {
    const struct property *p = verdicts_find(v, name);
    return p && p->verdict == VERDICT_VIOLATED;
}

const struct property *verdicts_first(const struct verdicts *v) {
    const struct property *first = NULL;
    VERDICTS_EACH(p, v) {
        if (p->verdict == VERDICT_VIOLATED && (!first || p->time < first->time)) first = p;
    }
    return first;
}

enum verdict verdicts_worst(const struct verdicts *v) {
    enum verdict worst = VERDICT_OK;
    VERDICTS_EACH(p, v) {
        if (worst != VERDICT_VIOLATED && p->verdict != VERDICT_OK) worst = p->verdict;
    }
    return worst;
}

void verdicts_copy(struct verdicts *to, const struct verdicts *from) {
    array_copy(to, from);
}

void verdicts_free(struct verdicts *v) {
    array_free(v);
    *v = (struct verdicts){0};
}

void property_set(struct property *p, enum verdict verdict, const char *text) {
    p->verdict = verdict;
    p->terms.count = 0;
    text_fit(p->text, sizeof p->text, "%s", text);
}

const char *property_kept_name(const char *name) {
    static os_mutex lock = OS_MUTEX_INIT;
    static struct kept_name {
        struct kept_name *next;
        char name[];
    } *names;
    os_lock(&lock);
    struct kept_name *k = names;
    while (k && strcmp(k->name, name)) k = k->next;
    if (!k) {
        k = mem_alloc(sizeof *k + strlen(name) + 1);
        strcpy(k->name, name);
        k->next = names;
        names = k;
    }
    os_unlock(&lock);
    return k->name;
}
