/* What ffi.h must know about the libffi inside Pyodide, to compile cffi. */
#pragma once

typedef unsigned long ffi_arg;
typedef long ffi_sarg;
typedef enum { FFI_DEFAULT_ABI = 2 } ffi_abi;

#define FFI_CLOSURES 1
#define FFI_TRAMPOLINE_SIZE 4
#define FFI_EXTRA_CIF_FIELDS unsigned nfixedargs
