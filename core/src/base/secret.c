/* The names and values that look like passwords. */
#include "base/secret.h"

#include <string.h>

#include "base/text.h"

#define MIXED_WORD_MIN 16

static bool secret_has_word(const char *text, const char *const *words) {
    for (; *text; text++)
        for (const char *const *word = words; *word; word++)
            if (text_begins_caseless(text, *word)) return true;
    return false;
}

/* As in scheme://user:password@host. */
static bool secret_is_in_url(const char *value) {
    const char *scheme_end = strstr(value, "://");
    return scheme_end && strchr(scheme_end, '@');
}

/* Generated keys, tokens and passwords have a long word of both letters and digits. The strings of a protocol seldom do. */
static bool secret_has_mixed_word(const char *value) {
    size_t letters = 0, digits = 0;
    for (; *value; value++) {
        if (text_is_letter(*value))
            letters++;
        else if (text_is_digit(*value))
            digits++;
        else
            letters = digits = 0;
        if (letters && digits && letters + digits >= MIXED_WORD_MIN) return true;
    }
    return false;
}

bool secret_is_likely(const char *name, const char *value) {
    /* "key" and "token" alone are ordinary words of protocols. */
    static const char *const names[] = {"pass",    "pwd",        "secret",      "credential",    "_token", "apikey",
                                        "api_key", "access_key", "private_key", "authorization", NULL};
    static const char *const values[] = {"password=", "private key-----", NULL};
    return secret_has_word(name, names) || secret_has_word(value, values) || secret_is_in_url(value) ||
           secret_has_mixed_word(value);
}
