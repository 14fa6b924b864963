/* The protocols of this build, in the order of protocol/list.h. The first is the default. */
#include <string.h>

#include "option/concepts.h"
#include "option/synonyms.h"
#include "protocol/protocol.h"
#include "protocol/shard_bugs.h"

#define P(X, name, NAME) extern const struct protocol protocol_##name;
PROTOCOLS(P, )
#undef P

static const struct protocol *const protocols[] = {
#define P(X, name, NAME) &protocol_##name,
    PROTOCOLS(P, )
#undef P
        NULL,
};

const struct protocol *protocol_at(size_t i) {
    return i < sizeof protocols / sizeof *protocols ? protocols[i] : NULL;
}

static const struct protocol_link *added;

void protocol_add(struct protocol_link *link) {
    link->next = added;
    __atomic_store_n(&added, link, __ATOMIC_RELEASE);
}

const struct protocol *protocol_find(const char *name) {
    for (size_t i = 0; protocols[i]; i++)
        if (strcmp(protocols[i]->name, name) == 0) return protocols[i];
    for (const struct protocol_link *l = __atomic_load_n(&added, __ATOMIC_ACQUIRE); l; l = l->next)
        if (strcmp(l->protocol->name, name) == 0) return l->protocol;
    return NULL;
}

const struct protocol *protocol_meant(const char *name) {
    for (size_t i = 0; protocols[i]; i++)
        if (synonym_listed(name, protocols[i]->name) || synonym_listed(name, protocols[i]->synonyms))
            return protocols[i];
    return NULL;
}

/* The class of quorate.textbook that a name means, or NULL. */
static const char *classic_meant(const char *name) {
    static const struct {
        const char *class, *words;
    } classics[] = {
        {"AlternatingBit", "abp"},     {"CausalBroadcast", "vector_clock vector_clocks"},
        {"ChandyLamport", "snapshot"}, {"ORSet", "crdt"},
        {"Pbft", "bft byzantine"},     {"RicartAgrawala", "mutex mutual_exclusion"},
        {"Safra", "termination"},      {"Swim", "membership"},
    };
    for (size_t i = 0; i < sizeof classics / sizeof *classics; i++)
        if (synonym_listed(name, classics[i].class) || synonym_listed(name, classics[i].words))
            return classics[i].class;
    return NULL;
}

const struct protocol *protocol_named(const char *name, struct error *e) {
    const char *known[sizeof protocols / sizeof *protocols];
    size_t count = 0;
    const struct protocol *found = protocol_find(name);
    if (found) return found;
    if (classic_meant(name)) {
        error_set(e, QRT_ENOTFOUND,
                  "there is no protocol '%s' that is built in; it is one of the classics: in Python, give the class "
                  "quorate.textbook.%s instead of the name",
                  name, classic_meant(name));
        return NULL;
    }
    for (; protocols[count]; count++) known[count] = protocols[count]->name;
    const struct protocol *meant = protocol_meant(name);
    const char *advice = meant ? NULL : concept_within(name, GUESS_PROTOCOL);
    if (advice) {
        error_set(e, QRT_ENOTFOUND, "there is no protocol '%s'; %s", name, advice);
        return NULL;
    }
    error_set(e, QRT_ENOTFOUND, "there is no protocol '%s'%s; `quorate protocols` lists them all", name,
              option_hint(meant ? meant->name : name, known, count, ""));
    return NULL;
}

qrt_status protocol_bug(const struct protocol *p, const char *name, uint64_t *bit, struct error *e) {
    const struct bug *bugs = protocol_bugs(p);
    const char *known[64];
    size_t count = 0;
    *bit = 0;
    if (!*name) return QRT_OK;
    if (shard_bug_find(name) && protocol_shards(p)) {
        *bit = UINT64_C(1) << (SHARD_BUGS_FROM + (shard_bug_find(name) - shard_bugs));
        return QRT_OK;
    }
    for (; bugs && bugs[count].name && count < SHARD_BUGS_FROM; count++) {
        known[count] = bugs[count].name;
        if (strcmp(name, bugs[count].name)) continue;
        *bit = UINT64_C(1) << count;
        return QRT_OK;
    }
    return error_set(e, QRT_ENOTFOUND,
                     "%s has no bug '%s' to switch on%s; `quorate bugs` lists them, and also the museum's exhibits, "
                     "which run with `quorate bugs --prove --only NAME`",
                     p->name, name, option_hint(name, known, count, ""));
}
