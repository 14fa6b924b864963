#include "campaign/unused_options.h"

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
