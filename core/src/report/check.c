/* Verdicts: of a run, of one property, of a history. */
#include <jansson.h>
#include <string.h>

#include "report/report.h"
#include "report/words.h"

void write_property(struct sheet *s, const json_t *r) {
    const char *text = text_at(r, "text");
    sheet_line(s, "%s: %s (%s)", text_at(r, "name"), text_at(r, "verdict"), *text ? text : text_at(r, "says"));
}

void write_history(struct sheet *s, const json_t *r) {
    const char *level = text_at(r, "isolation"), *evidence = text_at(r, "evidence"), *verdict = text_at(r, "verdict");
    bool empty = *evidence && !whole_at(r, "judged") && !strcmp(verdict, "ok");
    sheet_line(s, "%s: %s (%lld %s, judged in %s)%s%s", *level ? level : "linearizability",
               empty ? "nothing to judge" : verdict, whole_at(r, "operations"), *level ? "transactions" : "operations",
               seconds_words(real_at(r, "seconds")).text, *evidence ? "; evidence: " : "", evidence);
    sheet_line(s, "%s", text_at(r, "explanation"));
    if (*text_at(r, "unread")) sheet_line(s, "columns that were not read: %s", text_at(r, "unread"));
}

static void write_properties(struct sheet *s, const json_t *properties) {
    size_t i;
    json_t *p;
    sheet_table(s, 3);
    json_array_foreach(properties, i, p) {
        sheet_cell(s, "%s", text_at(p, "name"));
        sheet_cell(s, "%s", text_at(p, "verdict"));
        sheet_cell(s, "%s", text_at(p, "says"));
    }
    sheet_table_end(s, false);
    json_array_foreach(properties, i, p) if (has(p, "text"))
        sheet_line(s, "%s: %s", text_at(p, "name"), text_at(p, "text"));
}

static void write_figures(struct sheet *s, const json_t *r) {
    const json_t *same = json_object_get(r, "consistency"), *t = json_object_get(r, "transactions");
    const json_t *h = json_object_get(r, "history");
    if (json_is_number(json_object_get(same, "share")))
        sheet_line(s, "the nodes' %s agreed %.4g %% of the time", text_at(same, "of"), 100 * real_at(same, "share"));
    if (json_object_size(t))
        sheet_line(s,
                   "%lld transactions: %lld committed, %lld aborted; votes that wait for a decision: %lld; "
                   "times that a participant was blocked: %lld",
                   whole_at(t, "begun"), whole_at(t, "committed"), whole_at(t, "aborted"), whole_at(t, "undecided"),
                   whole_at(t, "times_blocked"));
    const json_t *w = json_object_get(r, "writes");
    if (json_object_size(w))
        sheet_line(s, "%lld acknowledged writes: %lld discarded by merge=last, %lld lost with all their disks",
                   whole_at(w, "acknowledged"), whole_at(w, "discarded"), whole_at(w, "lost"));
    if (whole_at(w, "differing"))
        sheet_line(s, "not converged yet; keys whose replicas differ: %lld; hints: %lld", whole_at(w, "differing"),
                   whole_at(w, "hints"));
    if (has(h, "operations"))
        sheet_line(s, "%lld client operations: %lld ok, %lld failed, %lld unknown", whole_at(h, "operations"),
                   whole_at(h, "ok"), whole_at(h, "failed"), whole_at(h, "unknown"));
}

void write_check(struct sheet *s, const json_t *r) {
    const char *hash = text_at(r, "hash");
    struct words time = seconds_words(real_at(r, "time"));
    size_t i;
    json_t *note;
    write_properties(s, json_object_get(r, "properties"));
    json_array_foreach(json_object_get(r, "notes"), i, note) sheet_line(s, "%s", text_of(note));
    sheet_line(s, "%s", text_at(json_object_get(r, "availability"), "text"));
    write_figures(s, r);
    if (hash[strspn(hash, "0")])
        sheet_line(s, "%lld events in %s, trace hash %s", whole_at(r, "events"), time.text, hash);
    else
        sheet_line(s, "%lld events in %s; no trace was recorded", whole_at(r, "events"), time.text);
}
