# Only what compresses, and CRC-32.
set(files adler32.c crc32.c deflate.c trees.c zutil.c)
list(TRANSFORM files PREPEND ${source}/)
quorate_library(zlib ${source} ${files})
quorate_carry(zlib ${source}/LICENSE)
