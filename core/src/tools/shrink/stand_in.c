/* See stand_in.h. */
#include "tools/shrink/stand_in.h"

static char no_state;

static void *create_nothing(void *) {
    return &no_state;
}

static void destroy_nothing(void *) {}

static void *clone_nothing(const void *) {
    return &no_state;
}

static uint64_t hash_nothing(const void *) {
    return 0;
}

static qrt_status apply_nothing(void *, uint64_t, struct bytes, struct buffer *, struct error *) {
    return QRT_OK;
}

static qrt_status answer_nothing(const void *, struct bytes, struct buffer *, struct error *) {
    return QRT_OK;
}

static qrt_status save_nothing(const void *, struct buffer *, struct error *) {
    return QRT_OK;
}

static qrt_status restore_nothing(void *, struct bytes, struct error *) {
    return QRT_OK;
}

const struct machine_class stand_in = {.name = "stand-in",
                                       .summary = "in place of the user's state machine",
                                       .create = create_nothing,
                                       .destroy = destroy_nothing,
                                       .clone = clone_nothing,
                                       .fingerprint = hash_nothing,
                                       .apply = apply_nothing,
                                       .query = answer_nothing,
                                       .snapshot = save_nothing,
                                       .restore = restore_nothing};
