/* CHECK(fact): an assertion that stays on in release. It is for our own bugs only; bytes from a peer, a disk, a file or
 * a script are validated and rejected with an error instead. */
#pragma once

_Noreturn void check_failed(const char *fact, const char *file, int line) __attribute__((cold));

#define CHECK(fact) (__builtin_expect(!(fact), 0) ? check_failed(#fact, __FILE__, __LINE__) : (void)0)
