/* See unjudged.h. */
#include "check/unjudged.h"

#include "base/text.h"

static const struct {
    uint64_t kinds;
    const char *notes, *checker;
} NOTES[] = {{KIND(BROADCAST) | KIND(DELIVER), "note_broadcast() and note_delivery()",
              "reliable-broadcast or another broadcast"},
             {KIND(CRITICAL), "note_enter() and note_leave()", "mutual-exclusion"},
             {KIND(REPLICA), "note_replica()", "convergence"}};

void unjudged_warn(uint64_t kinds, json_t *report) {
    char text[PROPERTY_TEXT_MAX];
    for (size_t i = 0; i < sizeof NOTES / sizeof *NOTES; i++) {
        if (!(kinds & NOTES[i].kinds)) continue;
        if (!json_object_get(report, "warnings")) json_object_set_new(report, "warnings", json_array());
        text_format(text, sizeof text, "warning: no checker checks %s; add %s to judged_by", NOTES[i].notes,
                    NOTES[i].checker);
        json_array_append_new(json_object_get(report, "warnings"), json_string(text));
    }
}
