/* A declaration only: the page never calls it (left-out.txt). */
#pragma once

unsigned long crc32(unsigned long crc, const unsigned char *data, unsigned size);
