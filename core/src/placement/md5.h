/* MD5 (RFC 1321). Other projects place keys and nodes by it; nothing here trusts it to resist an attacker. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#define MD5_DIGEST_SIZE 16

void md5_of(const void *data, size_t size, uint8_t digest[MD5_DIGEST_SIZE]);
