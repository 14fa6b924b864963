/* See opening.h. A protocol that does not tolerate a lost disk cannot recover lost records: its node halts, and an
 * operator decides. */
#include "node/opening.h"

#include "store/root.h"

bool opening_repairs(const struct protocol *protocol, uint16_t members) {
    return members > 1 && protocol->model && protocol->model->crash_wipes;
}

/* The store says what is damaged. This adds what to do. */
static qrt_status advise(const struct protocol *protocol, uint16_t members, struct error *e) {
    struct error said = *e;
    if (opening_repairs(protocol, members))
        return error_set(
            e, QRT_ECORRUPT,
            "%s; move this directory away, and start the node on an empty directory: it catches up from its peers",
            said.text);
    const char *who = members > 1 ? protocol->name : "a single node";
    const char *why = members > 1 ? "does not tolerate a wiped disk" : "has no peers to fetch it from";
    return error_set(e, QRT_ECORRUPT,
                     "%s; nothing was changed or repaired, because %s %s; restore an undamaged copy of this directory "
                     "only if it is up to date, because an older copy lacks acknowledged writes",
                     said.text, who, why);
}

qrt_status opening_check(struct disk *disk, struct store_identity id, const struct protocol *protocol, uint16_t members,
                         struct error *e) {
    if (opening_repairs(protocol, members)) { /* then only the owner and the format count */
        struct error why = {0};
        qrt_status status = root_read(disk, id, &(struct root){0}, &why);
        disk->class->free(disk);
        return status == QRT_EFOREIGN || status == QRT_ENEWER ? error_set(e, status, "%s", why.text) : QRT_OK;
    }
    struct store *store;
    qrt_status status = store_open_unchanged(&store, disk, id, e);
    store_free(&store);
    return status == QRT_ECORRUPT ? advise(protocol, members, e) : status;
}

qrt_status opening_store(struct store **out, struct disk *disk, struct store_identity id,
                         const struct protocol *protocol, uint16_t members, uint8_t *how, struct error *e) {
    bool repairs = opening_repairs(protocol, members), wiped = false, damaged = false;
    struct error own;
    if (!e) e = &own;
    qrt_status status =
        repairs ? store_open_repaired(out, disk, id, &wiped, &damaged, e) : store_open(out, disk, id, false, &wiped, e);
    *how = damaged ? QRT_START_DAMAGED : wiped ? QRT_START_WIPED : QRT_START_RECOVERED;
    return status == QRT_ECORRUPT ? advise(protocol, members, e) : status;
}
