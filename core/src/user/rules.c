/* See rules.h. */
#include "user/rules.h"

#include <string.h>

#include "base/unicode.h"
#include "option/option.h"
#include "user/names.h"

#define EDITS_MAX 2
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

void rule_say_misspelt(const char *class, const char *name, const char *rules, struct buffer *out) {
    char rule[NAME_TEXT_MAX], meant[NAME_TEXT_MAX] = "";
    size_t least = EDITS_MAX + 1;
    for (size_t length; *rules; rules += length + (rules[length] == ' ')) {
        length = strcspn(rules, " ");
        text_format(rule, sizeof rule, "%.*s", (int)length, rules);
        size_t edits = option_edits(name, rule);
        if (edits >= least) continue;
        least = edits;
        memcpy(meant, rule, sizeof meant);
    }
    if (*meant)
        buffer_printf(out,
                      "%s has %s, which overrides nothing and is never used, so it changes no rule; did you mean "
                      "'%s'? If not, rename it",
                      class, name, meant);
}
