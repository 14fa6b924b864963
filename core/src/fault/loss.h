/* What a power cut took from one file, in words. The verdict and the merged log share them. */
#pragma once

#include <jansson.h>

char *loss_words(const json_t *loss); /* "n0 lost 5 unsynced bytes of f". The caller frees it */
