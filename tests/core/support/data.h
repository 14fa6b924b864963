/* Finds the published test vectors, which are in a folder outside the repository. Tests that read them skip with a
 * message if the folder is absent. */
#pragma once

/* The path of a file under $QUORATE_DATA, valid until the next call. NULL, with a line on stderr, if it is missing. */
const char *data_path(const char *relative);
