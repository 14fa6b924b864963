/* Finds the published test vectors, which are in a folder outside the repository. Tests that read them skip with a
 * message if the folder is absent. */
#pragma once

/* The path of a file under $QUORATE_DATA, else under ../shared/data beside the source folder or one of the working
 * folder's parents; NULL, with a line on stderr, if the file does not exist. Valid until the next call. */
const char *data_path(const char *relative);
