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
        if (!strcmp(list->all[i].name, name)) return &list->all[i];
    return NULL;
}

void option_list_add(struct option_list *list, const char *name, const char *value) {
    list->all = mem_grow(list->all, &list->capacity, list->count + 1, sizeof *list->all);
    list->all[list->count++] = (qrt_option){mem_string(name), mem_string(value)};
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
    release(list->all[index].name);
    release(list->all[index].value);
    memmove(&list->all[index], &list->all[index + 1], (--list->count - index) * sizeof *list->all);
}

struct option_list option_list_copy(const struct option_list *from) {
    struct option_list to = {0};
    for (size_t i = 0; i < from->count; i++) option_list_add(&to, from->all[i].name, from->all[i].value);
    return to;
}

void option_list_free(struct option_list *list) {
    while (list->count) option_list_remove(list, list->count - 1);
    free(list->all);
    *list = (struct option_list){0};
}
