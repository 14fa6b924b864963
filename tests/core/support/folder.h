/* A folder for one test, on a real disk and not in memory; cmocka's set-up and tear-down. */
#pragma once

extern char folder[64]; /* its path */

int folder_make(void **state);
int folder_remove(void **state);
