/* The user's code of a handle, and the program that runs it in a live node. See cluster.h. */
#include <stdlib.h>

#include "abi/cluster.h"

struct own_code own_code_of(struct own_script *s, struct own_machine *m) {
    return (struct own_code){s, m, s || m ? mem_copy(&(int){1}, sizeof(int)) : NULL, NULL};
}

struct own_code own_code_new(const qrt_script *script, const qrt_machine *machine, struct error *e) {
    struct own_script *s = script ? own_script_new(script, e) : NULL;
    struct own_code own = own_code_of(s, machine ? own_machine_new(machine, NULL, e) : NULL);
    if (!e->status) return own;
    own_code_release(own);
    return (struct own_code){0};
}

struct own_code own_code_share(struct own_code own) {
    if (own.references) __atomic_add_fetch(own.references, 1, __ATOMIC_RELAXED);
    return own;
}

void own_code_release(struct own_code own) {
    if (!own.references || __atomic_sub_fetch(own.references, 1, __ATOMIC_ACQ_REL)) return;
    own_script_free(own.script);
    own_machine_free(own.machine);
    raised_free(own.raised);
    free(own.references);
}

void own_launch_copy(struct own_launch *l, const char *const *argv, const uint8_t *cargo, size_t size) {
    size_t count = 0;
    if (!argv) return;
    while (argv[count]) count++;
    l->launch.argv = mem_zero(count + 1, sizeof *l->launch.argv);
    for (size_t i = 0; i < count; i++) l->launch.argv[i] = mem_format("%s", argv[i]);
    if (size) buffer_append(&l->cargo, cargo, size);
    l->launch.cargo = bytes_of(l->cargo.data, l->cargo.size);
}

void own_launch_free(struct own_launch *l) {
    for (size_t i = 0; l->launch.argv && l->launch.argv[i]; i++) free(l->launch.argv[i]);
    free(l->launch.argv);
    buffer_free(&l->cargo);
}
