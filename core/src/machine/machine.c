/* The registry of the built-in machines. */
#include "machine/machine.h"

#include <stdlib.h>
#include <string.h>

#include "machine/machines.h"

static const struct machine_class *const MACHINES[] = {&machine_kv, &machine_register, &machine_counter, &machine_lock};

const struct machine_class *machine_at(size_t i) {
    return i < sizeof MACHINES / sizeof *MACHINES ? MACHINES[i] : NULL;
}

/* How long the name is without its version. */
static size_t version_of(const char *name, uint64_t *version) {
    const char *space = strrchr(name, ' ');
    char *end = NULL;
    *version = space && space[1] >= '0' && space[1] <= '9' ? strtoull(space + 1, &end, 10) : 0;
    return end && !*end ? (size_t)(space - name) : strlen(name);
}

bool machine_succeeds(const char *name, const char *earlier) {
    uint64_t is, was;
    size_t size = version_of(name, &is);
    return version_of(earlier, &was) == size && !strncmp(name, earlier, size) && is > was;
}

const struct machine_class *machine_find(const char *name) {
    for (size_t i = 0; machine_at(i); i++)
        if (strcmp(machine_at(i)->name, name) == 0) return machine_at(i);
    return NULL;
}
