# One header: see base/hash.h.
add_library(library_xxhash INTERFACE)
target_include_directories(library_xxhash SYSTEM INTERFACE ${source})
quorate_carry(xxhash ${source}/LICENSE)
