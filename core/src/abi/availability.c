/* Availability across the ABI. */
#include "tools/availability/availability.h"

#include "abi/cluster.h"

struct qrt_availability {
    struct handle handle;
    struct availability *availability;
    struct own_code own;
};

static void availability_end(struct handle *h) {
    qrt_availability *a = (qrt_availability *)h;
    availability_free(a->availability);
    own_code_release(a->own);
}

static qrt_status make_availability(qrt_availability **out, const qrt_script *script, const qrt_machine *machine,
                                    const char *spec_json) {
    struct error e = {0};
    if (!out || !spec_json) return last_error_null("out and spec_json");
    *out = NULL;
    struct own_code own = own_code_new(script, machine, &e);
    struct availability *a = e.status ? NULL
                                      : availability_new(bytes_text(spec_json), own_script_protocol(own.script),
                                                         own_machine_class(own.machine), &e);
    if (!a) {
        own_code_release(own);
        return last_error_set(&e);
    }
    *out = handle_new(sizeof **out, HANDLE_AVAILABILITY, availability_end);
    (*out)->availability = a;
    (*out)->own = own;
    return QRT_OK;
}

QRT_API qrt_status qrt_availability_new(qrt_availability **out, const char *spec_json) {
    return make_availability(out, NULL, NULL, spec_json);
}

QRT_API qrt_status qrt_availability_new_script(qrt_availability **out, const qrt_script *script,
                                               const char *spec_json) {
    return make_availability(out, script, NULL, spec_json);
}

QRT_API qrt_status qrt_availability_new_machine(qrt_availability **out, const qrt_machine *machine,
                                                const char *spec_json) {
    return make_availability(out, NULL, machine, spec_json);
}

QRT_API void qrt_availability_free(qrt_availability **a) {
    if (a && *a && handle_free(&(*a)->handle, HANDLE_AVAILABILITY)) *a = NULL;
}

QRT_API qrt_status qrt_availability_run(qrt_availability *a, uint64_t *done, uint64_t *total) {
    ENTER(a);
    return handle_leave(&a->handle,
                        availability_run(a->availability, a->handle.slice_ns, done, total, &a->handle.error));
}

QRT_API const char *qrt_availability_report(qrt_availability *a) {
    ENTER_OR_NULL(a);
    return handle_text(&a->handle, availability_report(a->availability));
}

QRT_API qrt_status qrt_availability_episode(qrt_availability *a, uint64_t row, qrt_cluster **out) {
    if (!out) return handle_null(a, "out");
    *out = NULL;
    ENTER(a);
    struct cluster *c = availability_episode(a->availability, row, &a->handle.error);
    if (c) *out = abi_cluster_wrap(c, own_code_share(a->own));
    return handle_leave(&a->handle, c ? QRT_OK : a->handle.error.status);
}
