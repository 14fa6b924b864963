/* See call.h. */
#include "guest/server/call.h"

/* The second shell has a pipe as its input, which it also opens for writing, so that its read waits. Python's client
 * asks for the status. */
const char CALL_SCRIPT[] = "#!/bin/sh\n"
                           ": | /bin/sh -ec '\n"
                           "exec 9<>/proc/$$/fd/0\n"
                           "read -r relay <" CALL_RELAY "\n"
                           "set -f; IFS=\"\t\n\"; set -- $*\n"
                           "printf \"%s\\n\" \"call $$ $*\" >/proc/$relay/fd/8\n"
                           "IFS=\" \" read -r status text <&9\n"
                           "case $text in usage:*) printf \"%s\\n\" $text; exit; esac\n"
                           "[ -z \"$QUORATE_FAULT_STATUS\" ] || echo $status\n"
                           "[ -z \"$text\" ] || printf \"quorate-fault: %s\\n\" \"$text\" >&2\n"
                           "[ $status = 0 ]' quorate-fault \"$@\"\n";

const char CALL_RELAY_SCRIPT[] =
    "exec 8>&1 9<&0\n"
    "(trap '' PIPE; while read -r id text; do printf '%s\\n' \"$text\" >/proc/$id/fd/9; done) <&9 2>/dev/null &\n"
    "echo $! >" CALL_RELAY "; exec 8>&- 9<&-\n"
    "PATH=$PATH:/usr/local/bin\n";
