/* HOT: functions that every message of a simulated run passes. The linker puts them side by side, so that more of them
 * stay in the processor's cache of instructions. */
#pragma once

#define HOT __attribute__((hot))
