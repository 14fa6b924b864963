/* What bindings need to write run files, and to replay those of a user's code. */
#include <errno.h>

#include "abi/last_error.h"
#include "base/json.h"
#include "base/secret.h"
#include "base/text.h"
#include "tools/run/earlier.h"
#include "tools/run/settings.h"

static _Thread_local struct buffer answer;

static const char *answer_with(const char *text) {
    buffer_clear(&answer);
    buffer_printf(&answer, "%s", text);
    return buffer_text(&answer);
}

QRT_API bool qrt_is_secret(const char *name, const char *value) {
    return name && value && secret_is_likely(name, value);
}

QRT_API const char *qrt_run_secrets(const char *run_json) {
    char note[SETTINGS_NOTE_MAX];
    if (!run_json) return last_error_null("run_json"), NULL;
    settings_say_strings(run_json, note, sizeof note);
    return answer_with(note);
}

QRT_API const char *qrt_run_keep_earlier(const char *path, const char *run_json) {
    char note[SETTINGS_NOTE_MAX];
    if (!path || !run_json) return last_error_null("path and run_json"), NULL;
    if (earlier_run_keep(path, run_json, note, sizeof note)) return answer_with(note);
    last_error_format(QRT_EIO, "%.300s cannot be copied, so it was not replaced: %s", path, strerror(errno));
    return NULL;
}
