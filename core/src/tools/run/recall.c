/* See recall.h. */
#include "tools/run/recall.h"

#include <stdlib.h>

#include "base/text.h"
#include "tools/run/code.h"
#include "tools/run/settings.h"

#define SINCE "changed since this run was saved"

static void recall_warn(json_t *decision, const char *list, struct buffer *text) {
    json_array_append_new(json_object_get(decision, list), words_value(buffer_text(text)));
    buffer_free(text);
}

/* Rules 2 and 3. */
static void decide_settings(json_t *run, const json_t *found, const struct code_entry *changed, json_t *decision) {
    const json_t *saved = json_object_get(run, "code"), *now = json_object_get(found, "code");
    json_t *paths = settings_differing(saved, now), *restored = json_object_get(decision, "restore"),
           *left = json_array(), *path;
    struct buffer text = {0};
    size_t i;
    json_array_foreach(paths, i, path) {
        bool restores = !changed && has(json_object_get(found, "restorable"), text_of(path));
        json_array_append(restores ? restored : left, path);
    }
    if (json_array_size(restored)) {
        buffer_printf(&text, "settings have " SINCE ", and the replay uses the saved values: ");
        settings_say_changes(saved, now, restored, &text);
        recall_warn(decision, "if_restored", &text);
    }
    if (json_array_size(left)) {
        buffer_printf(&text, "%s %s " SINCE ", and the replay uses the present values: ",
                      changed ? changed->words : "settings", changed ? "has" : "have");
        settings_say_changes(saved, now, left, &text);
        recall_warn(decision, "warnings", &text);
        put_bool(run, "other_settings", true);
    }
    json_array_foreach(left, i, path) { /* rule 5 */
        json_object_set(json_object_get(saved, "settings"), text_of(path),
                        json_object_get(json_object_get(now, "settings"), text_of(path)));
    }
    json_decref(paths);
    json_decref(left);
}

/* A property is called as its function, without a class, and perhaps with hyphens for underscores. */
static bool names_property(const json_t *place, const char *property) {
    const char *name = text_at(place, has(place, "as") ? "as" : "name");
    if (!strchr(property, '.') && strrchr(name, '.')) name = strrchr(name, '.') + 1;
    while (*name && (*name == *property || (*name == '_' && *property == '-'))) name++, property++;
    return !*name && !*property;
}

/* Rule 4. */
static void drop_replaced(json_t *run, const char *entry, const json_t *given) {
    json_t *violated = json_object_get(run, "violated"), *place;
    size_t i;
    json_array_foreach(json_object_get(json_object_get(run, "code"), entry), i, place) {
        if (!has(given, has(place, "kind") ? text_at(place, "kind") : entry)) continue;
        for (size_t k = json_array_size(violated); k > 0; k--)
            if (names_property(place, text_of(json_array_get(violated, k - 1)))) json_array_remove(violated, k - 1);
    }
}

json_t *recall_decide(json_t *run, const json_t *found) {
    const json_t *given = json_object_get(found, "given");
    const struct code_entry *changed = code_changed(json_object_get(run, "code"), json_object_get(found, "code"));
    json_t *decision = json_pack("{s:[], s:[], s:[]}", "warnings", "restore", "if_restored");
    bool retraced = changed && changed->traced;
    if (retraced && !has(given, changed->name)) {
        struct buffer text = {0};
        buffer_printf(&text, "%s has " SINCE ": the replay may differ", changed->words);
        recall_warn(decision, "warnings", &text);
    }
    if (retraced || json_object_size(given) > has(given, "properties")) {
        if (has(run, "hash")) put_text(run, "former_hash", text_at(run, "hash"));
        put_text(run, "hash", "0");
    }
    if (has(given, "settle")) json_object_set(run, "settle", json_object_get(given, "settle"));
    decide_settings(run, found, changed, decision);
    if (changed || has(run, "other_settings") || has(given, "settle"))
        put_bool(run, "same_code", false);
    else if (has(run, "code"))
        put_bool(run, "same_code", code_has_hashes(json_object_get(run, "code")));
    drop_replaced(run, "properties", given);
    drop_replaced(run, "specification", given);
    code_update(json_object_get(run, "code"), json_object_get(found, "code"));
    char *text = text_of_json(run, JSON_COMPACT);
    put_text(decision, "run", text);
    free(text);
    return decision;
}
