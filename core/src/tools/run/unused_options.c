#include "tools/run/unused_options.h"

#include "base/json.h"
#include "option/option_json.h"

/* True, with the reason, if the option has no effect in any run. False if it has one, or is always at its default. */
static bool is_unused(const struct unused_options *d, const char *option, struct error *why) {
    bool idle = false;
    for (uint64_t i = 0; i < d->runs; i++) {
        struct cluster *c = d->configure(d->context, i);
        enum option_use use = c ? cluster_uses(c, option, why) : OPTION_USUAL;
        cluster_free(c);
        if (use != OPTION_USUAL && text_lists(d->unused, option)) {
            error_set(why, QRT_EOPTION, "option '%s' has no effect in %s", option, d->call);
            return true;
        }
        if (use == OPTION_USED) return false;
        idle = idle || use == OPTION_IDLE;
    }
    return idle;
}

bool unused_options_find(const struct unused_options *d, json_t *given) {
    const char *name;
    json_t *value;
    struct error why;
    json_object_foreach(given, name, value) {
        if (!is_unused(d, name, &why)) continue;
        warning_set("%s", why.text);
        return true;
    }
    return false;
}

/* A user's protocol has the options of every cluster. NULL stands for one that has no others. */
static bool lacks(const struct protocol *p, const char *name, const char *value) {
    struct error e = {0};
    if (!option_find(&cluster_option_table, name)) return !p || !option_find(&p->options, name);
    if (!p || p->user) return false;
    const qrt_option alone[] = {{"check", "false"}, {name, value}};
    cluster_free(cluster_configured(p->name, alone, 2, NULL, &(struct cluster_extras){0}, &e));
    return e.status == QRT_EUNSUPPORTED || e.status == QRT_ENOTFOUND;
}

bool option_is_for_others(const struct protocol *p, const json_t *others, const char *name, const char *value) {
    if (json_array_size(others) < 2 || !lacks(p, name, value)) return false;
    for (size_t i = 0; i < json_array_size(others); i++) {
        const struct protocol *other = protocol_find(text_of(json_array_get(others, i)));
        if (other && !lacks(other, name, value)) return true;
    }
    return false;
}

void option_note_left_out(json_t *notes, const char *protocol, const char *name) {
    char text[192];
    text_format(text, sizeof text, "'%.60s' does not apply to %.60s, which ran without it", name, protocol);
    for (size_t i = 0; i < json_array_size(notes); i++)
        if (!strcmp(text, text_of(json_array_get(notes, i)))) return;
    json_array_append_new(notes, words_value(text));
}
