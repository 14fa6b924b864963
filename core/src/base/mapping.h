/* Memory-mapped files that survive a full or failing disk, and truncation by another program.
 *
 * A store into an affected page raises SIGBUS, which normally ends the process. Preallocating the file does not help:
 * copy-on-write file systems (btrfs, ZFS, XFS after a `cp`) need a new block for each page that is rewritten. So SIGBUS
 * is handled while a mapping is open. A page that cannot be stored to is replaced by anonymous memory with the file's
 * content. The process continues, its stores to that page stay in memory, and mapping_failed reports this. Any other
 * SIGBUS goes to the previous handler. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct mapping;

/* The first `size` bytes of the file, to read and write; NULL and errno when there is no memory for it. The caller
 * still owns fd, and must keep it open as long as the mapping. */
struct mapping *mapping_open(int fd, size_t size);
void mapping_close(struct mapping **m); /* NULL inside is allowed */
uint8_t *mapping_bytes(const struct mapping *m);
/* Whether a store did not reach the file. */
bool mapping_failed(const struct mapping *m);
