set(json_inline inline)
set(json_have_long_long 1)
set(json_have_atomic_builtins 1)
set(json_have_sync_builtins 1)
configure_file(${source}/src/jansson_config.h.in ${source}/src/jansson_config.h @ONLY)

file(GLOB files ${source}/src/*.c)
list(FILTER files EXCLUDE REGEX "/dtoa\\.c$") # without it, numbers are printed as by Debian's jansson
quorate_library(jansson ${source}/src ${files})
target_compile_definitions(library_jansson PRIVATE HAVE_STDINT_H=1 HAVE_SYS_TYPES_H=1)
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL wasm32) # threads, and a random seed for its hash tables
  target_compile_definitions(
    library_jansson PRIVATE HAVE_ATOMIC_BUILTINS=1 HAVE_UNISTD_H=1 HAVE_FCNTL_H=1 HAVE_OPEN=1 HAVE_READ=1 HAVE_CLOSE=1
                            USE_URANDOM=1 USE_WINDOWS_CRYPTOAPI=1)
endif()
quorate_carry(jansson ${source}/LICENSE)
