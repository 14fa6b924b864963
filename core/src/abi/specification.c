/* A user's specification across the ABI: reads its JSON. See qrt_extension. */
#include <jansson.h>
#include <string.h>

#include "abi/cluster.h"
#include "base/text.h"
#include "fault/time.h"

static const char *const KINDS[CLAIM_KINDS] = {"invariants", "eventually", "sometimes"};

static qrt_status add_claim(struct specification *s, uint8_t kind, const char *name, struct error *e) {
    if (!name || !*name || strlen(name) >= CLAIM_NAME_MAX)
        return error_set(e, QRT_ERANGE, "a name in %s is a text of 1 to %d bytes", KINDS[kind], CLAIM_NAME_MAX - 1);
    for (size_t i = 0; i < s->count; i++)
        if (!strcmp(s->claims[i].name, name))
            return error_set(e, QRT_EINVAL, "two properties are called %s: give each a name of its own", name);
    if (s->count == CLAIMS_MAX)
        return error_set(e, QRT_ERANGE, "a specification has at most %d functions; join some in one", CLAIMS_MAX);
    s->of[kind] |= claim_bit(s->count);
    s->claims[s->count].kind = kind;
    text_format(s->claims[s->count++].name, CLAIM_NAME_MAX, "%s", name);
    return QRT_OK;
}

qrt_status specification_add(struct specification *s, uint8_t kind, const json_t *names, struct error *e) {
    bool empty = !names || json_is_null(names) || (json_is_object(names) && !json_object_size(names)); /* as in Lua */
    if (!empty && !json_is_array(names)) return error_set(e, QRT_ETYPE, "%s are a list of names", KINDS[kind]);
    for (size_t i = 0; i < json_array_size(names); i++)
        if (add_claim(s, kind, json_string_value(json_array_get(names, i)), e)) return e->status;
    return QRT_OK;
}

static qrt_status read_fields(struct specification *s, json_t *root, struct error *e) {
    const json_t *settle = json_object_get(root, "settle"), *deadlock = json_object_get(root, "deadlock");
    const char *name;
    json_t *value;
    if (!json_is_object(root)) return error_set(e, QRT_EPARSE, "a specification is a JSON object");
    json_object_foreach(root, name, value) {
        if (!text_lists("invariants eventually sometimes settle deadlock", name))
            return error_set(e, QRT_EOPTION, "a specification has no field '%.40s'", name);
    }
    for (uint8_t kind = 0; kind < CLAIM_KINDS; kind++)
        if (specification_add(s, kind, json_object_get(root, KINDS[kind]), e)) return e->status;
    if (settle && (!fault_time(settle, &s->settle) || s->settle <= 0 || s->settle > SETTLE_MAX_NS))
        return error_set(e, QRT_ERANGE, "settle is a time above 0 and of at most a day, such as 2 or \"500ms\"");
    if (deadlock && !json_is_boolean(deadlock)) return error_set(e, QRT_ETYPE, "deadlock is true or false");
    s->deadlock = json_is_true(deadlock);
    return QRT_OK;
}

qrt_status specification_read(struct specification *s, const char *text, struct error *e) {
    *s = (struct specification){.settle = SETTLE_DEFAULT_NS};
    if (!text) return QRT_OK;
    json_t *root = text_to_json(text, strlen(text), JSON_REJECT_DUPLICATES, NULL);
    qrt_status status = read_fields(s, root, e);
    json_decref(root);
    return status;
}
