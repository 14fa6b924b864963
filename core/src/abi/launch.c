/* How a live cluster starts a node's program that runs the user's code: copies of the user's arguments and cargo. */
#include <stdlib.h>

#include "abi/cluster.h"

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
