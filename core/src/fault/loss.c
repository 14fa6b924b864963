/* See loss.h. */
#include "fault/loss.h"

#include "base/json.h"
#include "base/memory.h"
#include "base/text.h"

char *loss_words(const json_t *loss) {
    char what[64];
    char age[48] = "";
    if (json_object_get(loss, "age"))
        text_format(age, sizeof age, ", %s%.3f s old", has(loss, "change") ? "" : "up to ", real_at(loss, "age"));
    if (has(loss, "change"))
        text_format(what, sizeof what, "the unsynced %s", text_at(loss, "change"));
    else
        text_format(what, sizeof what, "%lld unsynced byte(s)", whole_at(loss, "bytes"));
    return mem_format("%s lost %s of %s%s", text_at(loss, "node"), what, text_at(loss, "path"), age);
}
