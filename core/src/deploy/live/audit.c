/* See audit.h. */
#include "deploy/live/audit.h"

#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "base/text.h"
#include "base/unicode.h"
#include "cluster/json/values.h"
#include "deploy/digest_text.h"
#include "runtime/live/log.h"

enum { FILE_MAX = 4096 };

/* What happened is before + subject + after. No text has the words of view_diverged, which would fail `health`. */
static const struct {
    const char *before, *after, *advice;
} words[NOTICES] = {
    [NOTICE_REPLAY] = {"the replay of the log has changed ", " (later writes are not checked)",
                       "the code has changed, or is not deterministic; start the old code again, then use `version` "
                       "and migrate()"},
    [NOTICE_RESET] = {"loading a snapshot may have undone writes to ", " (the code has another initial value or name)",
                      "keep the old one, and change it in migrate()"},
    [NOTICE_RESTORE] = {"", " (unless it is a cache)", "save it in snapshot(), and set it in restore()"},
    [NOTICE_OMITTED] = {INVENTORY_OMITS, " (not compared either)",
                        "a restart or a restore loses that data; save it in snapshot(), and set it in restore()"},
    [NOTICE_PEER] = {"it has other values in ", "",
                     "the nodes run different code, the machine is not deterministic, or a query writes there"},
    [NOTICE_FAILURE] = {"its snapshots fail (", ")", "until that is corrected, its log grows, and backups fail"},
    [NOTICE_STALE] = {"a snapshot has kept the old initial value of ", "",
                      "it is part of an object that commands write; set the new value in migrate()"},
    [NOTICE_UNCOMPARED] = {"these fields are not compared: ", "", "the machine has too many; put them into one object"},
};

/* An empty subject withdraws the notice. */
static void set_notice(struct audit *a, enum notice which, const char *subject, bool logs) {
    char text[ERROR_TEXT_MAX] = "";
    if (*subject) text_fit(text, sizeof text, "%s%s%s", words[which].before, subject, words[which].after);
    if (logs && *text && strcmp(text, a->notices[which]))
        log_line(a->live->log, LOG_WARN, deploy_of(a->live)->self, "%s: %s", text, words[which].advice);
    memcpy(a->notices[which], text, sizeof text);
}

static void notify(struct audit *a, enum notice which, const char *subject) {
    set_notice(a, which, subject, true);
}

static void append(struct node_view *v, const char *separator, const char *text) {
    char before[sizeof v->differs];
    memcpy(before, v->differs, sizeof before);
    text_fit(v->differs, sizeof v->differs, "%s%s%s", before, *before ? separator : "", text);
}

/* The status has room for the advice of one notice. Several may be cut off, but not the way to the log. */
void audit_show(const struct audit *a, struct node_view *v) {
    static const char see_log[] = "see its log";
    const char *advice = NULL;
    for (int i = 0; i < NOTICES; i++) {
        if (!*a->notices[i]) continue;
        advice = *v->differs ? see_log : words[i].advice;
        append(v, "; ", a->notices[i]);
    }
    if (advice == see_log) {
        char all[sizeof v->differs];
        memcpy(all, v->differs, sizeof all);
        text_fit(v->differs, sizeof v->differs - strlen(": ") - strlen(see_log), "%s", all);
    }
    if (advice) append(v, ": ", advice);
}

/* ---- the stored digest ---- */

/* A missing or damaged file only means that the replay is not checked. */
void audit_begin(struct audit *a, struct live *l, const char *folder) {
    char *path = mem_format("%s/digest", folder);
    struct buffer text = {0};
    struct error ignored;
    json_t *o = file_read(path, FILE_MAX, &text, &ignored) ? NULL : text_to_json(text.data, text.size, 0, NULL);
    *a = (struct audit){.live = l, .folder = folder, .stored = digest_read(json_object_get(o, DIGESTS_2))};
    if (!strcmp(text_at(o, "machine"), l->config.machine->name))
        a->lasting = digest_read(json_object_get(o, "lasting")).fields;
    a->of_majority = a->stored.index && has(o, "of_majority");
    a->replay = a->stored.index ? REPLAY_AWAITED : REPLAY_SETTLED;
    json_decref(o);
    buffer_free(&text);
    free(path);
}

void audit_store(struct audit *a, const struct digest *d, bool of_majority) {
    char *path = mem_format("%s/digest", a->folder);
    struct buffer text = {0};
    if (of_majority) a->lasting.count = 0;
    print_value(json_pack("{s:o, s:b, s:o, s:o}", DIGESTS_2, digest_write(d, true), "of_majority", of_majority,
                          "machine", words_value(a->live->config.machine->name), "lasting",
                          digest_write(&(struct digest){.fields = a->lasting}, true)),
                0, &text);
    (void)!file_export(path, text.data, text.size);
    a->stored = *d;
    a->of_majority = of_majority;
    buffer_free(&text);
    free(path);
}

/* warned: the differences in FIELD_CUSTOM. */
static void name_restored(struct audit *a, const struct inventory *now, const char *warned) {
    char fields[FIELD_LIST_MAX], fact[FIELD_LIST_MAX + 40], subject[ERROR_TEXT_MAX];
    if (!inventory_differences_of(FIELD_LASTING, now, &a->lasting, &now->lasting, fields))
        text_format(fields, sizeof fields, "%s", warned);
    if (!*fields) return;
    text_format(fact, sizeof fact, "%s %s another value after restore()", fields, strchr(fields, ',') ? "have" : "has");
    text_format(a->restored, sizeof a->restored, "%s, which is harmless for a cache", fact);
    log_line(a->live->log, LOG_WARN, deploy_of(a->live)->self, "%s: if it is data, %s", a->restored,
             words[NOTICE_RESTORE].advice);
    text_format(subject, sizeof subject, "%s, so " INVENTORY_OMITS "data of %s", fact, warned);
    if (*warned) set_notice(a, NOTICE_RESTORE, subject, false);
}

static enum replay check_replay(struct audit *a, const struct own_digests *own, uint64_t saved, bool logs) {
    const struct digest *before = &a->stored, *now = &own->arrived;
    char changed[FIELD_LIST_MAX], lost[FIELD_LIST_MAX];
    bool replayed = now->index != 0; /* else the node has loaded a snapshot of that index */
    if (!now->wide || (replayed && now->log != before->log)) return REPLAY_SETTLED; /* such as after a later snapshot */
    bool named = inventory_differences(&own->at_arrival, &before->fields, &now->fields, changed);
    bool has_lost = inventory_differences_of(FIELD_CUSTOM, &own->at_arrival, &before->fields, &now->fields, lost);
    bool is_exact = a->live->config.machine->make_exact && now->fields.count;
    bool bytes_decide = !is_exact && (has_lost || !fields_are_loose(&before->fields, &now->fields));
    bool unnamed = replayed && bytes_decide && digests_conflict(before, now);
    if (saved && !unnamed) name_restored(a, &own->at_arrival, lost);
    if (!named && !unnamed) return REPLAY_SETTLED;
    set_notice(a, NOTICE_REPLAY, named ? changed : "its data", logs);
    return REPLAY_DIFFERS;
}

void audit_log_replay(struct audit *copy, const struct own_digests *own) {
    check_replay(copy, own, 0, true);
}

/* ---- looking ---- */

/* Logs a guess that changes data. It is no warning, because it is correct for most machines. */
static void note(struct audit *a, char logged[FIELD_LINE_MAX], const char *names, const char *before,
                 const char *after) {
    if (!*names || !strcmp(logged, names)) return;
    memcpy(logged, names, FIELD_LINE_MAX);
    log_line(a->live->log, LOG_NOTE, deploy_of(a->live)->self, "%s%s%s", before, names, after);
}

/* Large machines have no digests, and only a kept snapshot looks at large variables. */
static void look_at_inventory(struct audit *a, const struct own_digests *own) {
    const struct machine_class *machine = a->live->config.machine;
    struct inventory kept;
    char failure[FIELD_LIST_MAX];
    machine->inventory(machine->context, &kept);
    bool digest_knows_more = strlen(own->inventory.omitted) > strlen(kept.omitted);
    notify(a, NOTICE_OMITTED, digest_knows_more ? own->inventory.omitted : kept.omitted);
    note(a, a->loaded, kept.loaded, "has taken these variables from its snapshot: ",
         "; if one holds settings or a memo, fill it when the program starts, and not in a command");
    note(a, a->flags, kept.flags, "these flags are omitted from its snapshot, so loading it resets them: ",
         "; commands set them together with a value that cannot be saved, such as a file; if one is data, keep it in "
         "a field");
    notify(a, NOTICE_RESET, kept.reset);
    notify(a, NOTICE_STALE, kept.stale);
    notify(a, NOTICE_UNCOMPARED, own->inventory.uncompared);
    text_fit(failure, sizeof failure, "%.*s", (int)strcspn(own->failure.text, "\n"), own->failure.text);
    notify(a, NOTICE_FAILURE, failure);
}

static int count_written(const struct field_hashes *lasting) {
    int count = 0;
    for (int i = 0; i < lasting->count; i++) count += lasting->at[i].kind == FIELD_LASTING;
    return count;
}

void audit_look(struct audit *a, const struct own_digests *own, uint64_t applied, uint64_t saved) {
    const struct digest *latest = &own->taken.at[DIGEST_LATEST];
    look_at_inventory(a, own);
    if (a->replay == REPLAY_AWAITED && applied >= a->stored.index)
        a->replay = check_replay(a, own, saved, !own->arrived.index); /* see audit_log_replay */
    if (a->replay == REPLAY_DIFFERS && saved >= a->stored.index) a->replay = REPLAY_SETTLED;
    bool knows_more = latest->index == a->stored.index && count_written(&own->lasting) > count_written(&a->lasting);
    if (a->replay != REPLAY_SETTLED || !latest->wide || (latest->index <= a->stored.index && !knows_more)) return;
    a->lasting = own->lasting;
    audit_store(a, latest, false);
}

void audit_compare(struct audit *a, const struct own_digests *own, const struct digests *peers, uint16_t last) {
    char fields[FIELD_LIST_MAX], subject[FIELD_LIST_MAX + 32] = "";
    bool all_equal = true;
    for (uint16_t i = 1; i <= last && !*subject; i++) {
        uint16_t peer = deploy_of(a->live)->config->nodes[i].node;
        bool compared = digests_compare_fields(&own->taken, &peers[i], &own->inventory, fields);
        if (*fields) text_format(subject, sizeof subject, "%s, compared with n%u", fields, peer);
        if (*fields) a->differs_from = i;
        if (i == a->differs_from && !compared) all_equal = !deploy_is_member(deploy_of(a->live)->config, i);
    }
    if (*subject || all_equal) notify(a, NOTICE_PEER, subject);
}

const char *audit_objection(struct audit *a, const struct own_digests *own, uint64_t saved) {
    if (a->replay != REPLAY_SETTLED) return "the replay of its log has not given the earlier data";
    if (own->failure.status) return own->failure.text;
    for (int i = NOTICE_RESET; i <= NOTICE_PEER; i++)
        if (*a->notices[i]) return a->notices[i];
    text_format(a->unsure, sizeof a->unsure, "it would omit %s, which commands may have written",
                own->inventory.unsure);
    if (*own->inventory.unsure) return a->unsure;
    return saved ? NULL : "it has none yet, so new code can still replay the whole log";
}
