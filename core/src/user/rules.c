/* See rules.h. */
#include "user/rules.h"

#include <string.h>

#include "base/unicode.h"
#include "user/names.h"

#define OWN "own "

uint64_t rule_mark_name(const char *rule, bool differs) {
    char name[NAME_TEXT_MAX];
    text_fit(name, sizeof name, differs ? "%s differs" : OWN "%s", rule);
    return name_number(name);
}

void rule_say_mark(const qrt_event *mark, char *out, size_t size) {
    char name[NAME_TEXT_MAX];
    name_text(mark->link, name);
    text_format(out, size, strncmp(name, OWN, strlen(OWN)) ? "departs from the paper: %s" : "runs its %s", name);
}
