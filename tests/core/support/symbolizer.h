/* ThreadSanitizer starts a symbolizer process when it first looks up a function in its suppressions, and again if that
 * process has ended. That adds two pipes to the descriptors of the process, which Quorate did not open. */
#pragma once

#if defined __has_feature
#if __has_feature(thread_sanitizer)
#define SYMBOLIZER_PIPES 2
#endif
#endif
#ifndef SYMBOLIZER_PIPES
#define SYMBOLIZER_PIPES 0
#endif
