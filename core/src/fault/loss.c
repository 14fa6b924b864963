/* See loss.h. */
#include "fault/loss.h"

#include "base/json.h"
#include "base/memory.h"
#include "base/text.h"

char *loss_words(const json_t *loss) {
    char what[64];
    if (has(loss, "change"))
        text_format(what, sizeof what, "the unsynced %s", text_at(loss, "change"));
    else
        text_format(what, sizeof what, "%lld unsynced byte(s)", whole_at(loss, "bytes"));
    return mem_format("%s lost %s of %s", text_at(loss, "node"), what, text_at(loss, "path"));
}
