#include "option/option_list.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"

static void release(const char *text) {
    free((void *)(uintptr_t)text);
}

static qrt_option *find_listed(const struct option_list *list, const char *name) {
    for (size_t i = 0; i < list->count; i++)
        if (!strcmp(list->at[i].name, name)) return &list->at[i];
    return NULL;
}

void option_list_add(struct option_list *list, const char *name, const char *value) {
    array_push(list, (qrt_option){mem_string(name), mem_string(value)});
}

void option_list_put(struct option_list *list, const char *name, const char *value) {
    qrt_option *found = find_listed(list, name);
    if (!found) return option_list_add(list, name, value);
    const char *before = found->value;
    found->value = mem_string(value);
    release(before);
}

const char *option_list_get(const struct option_list *list, const char *name) {
    const qrt_option *found = find_listed(list, name);
    return found ? found->value : NULL;
}

void option_list_remove(struct option_list *list, size_t index) {
    release(list->at[index].name);
    release(list->at[index].value);
    memmove(&list->at[index], &list->at[index + 1], (--list->count - index) * sizeof *list->at);
}

struct option_list option_list_copy(const struct option_list *from) {
    struct option_list to = {0};
    for (size_t i = 0; i < from->count; i++) option_list_add(&to, from->at[i].name, from->at[i].value);
    return to;
}

void option_list_free(struct option_list *list) {
    while (list->count) option_list_remove(list, list->count - 1);
    array_free(list);
    *list = (struct option_list){0};
}
