/* The messages of scripts, for people. Python and Lua write them as plain data: deterministic CBOR (RFC 8949, section 4.2). */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"

/* Appends ["ping", {"n": 1}], cut after about 100 characters. Bytes that are no plain data are shown as a text. */
void plain_say(struct bytes data, struct buffer *out);
