/* The command quorate-fault, by which a test injects faults. It is a script on the test's disk.
 *
 *   quorate-fault --"call PID WORDS"--> the task's standard output --> simulator
 *   its own pipe  <--"STATUS TEXT"-- a loop of the task's shell <--"PID STATUS TEXT"-- the task's standard input
 *
 * Each side opens the other's pipe through /proc. So a caller needs no inherited descriptor or variable, and calls may
 * overlap. Tabs separate the words. STATUS is a qrt_status; with 0, TEXT is a warning, the help, or empty. */
#pragma once

#define CALL_COMMAND "/usr/local/bin/quorate-fault"
#define CALL_RELAY "/usr/local/lib/quorate-fault.pid" /* of that loop */

extern const char CALL_SCRIPT[];       /* the content of CALL_COMMAND */
extern const char CALL_RELAY_SCRIPT[]; /* starts the loop */
