"""The bridge to the C library: cffi, conversions of arguments, errors for bad arguments, progress bars."""
