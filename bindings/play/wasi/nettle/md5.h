/* Declarations only. The page places slots on a ring with Quorate's own hash, and never calls MD5 (left-out.txt). */
#pragma once

#include <stddef.h>
#include <stdint.h>

#define MD5_DIGEST_SIZE 16

struct md5_ctx {
    int unused;
};

void md5_init(struct md5_ctx *context);
void md5_update(struct md5_ctx *context, size_t size, const uint8_t *data);
void md5_digest(struct md5_ctx *context, uint8_t *digest);
