# Its own build needs autoconf, a shell and make. The definitions below choose its portable C code, and SSE2 on x86-64.
set(headers ${source}/src/libsodium/include)
configure_file(${source}/builds/msvc/version.h ${headers}/sodium/version.h COPYONLY)

file(GLOB_RECURSE files ${source}/src/libsodium/*.c)
list(FILTER files EXCLUDE REGEX "/crypto_(ipcrypt|kdf|kem|kx|secretstream|shorthash|sign|xof)/|/(scryptsalsa208sha256|aes256gcm)/")
if(NOT QUORATE_LIVE) # Only libzmq needs ciphers. Pages need SHA-256 and base64.
  list(FILTER files EXCLUDE REGEX "/crypto_(auth|box|secretbox)/")
endif()
quorate_library(libsodium ${headers} ${files})
target_include_directories(library_libsodium PRIVATE ${headers}/sodium)
target_compile_options(library_libsodium PRIVATE $<$<CONFIG:Release>:-O2> -fno-strict-aliasing -fno-strict-overflow)
target_compile_definitions(
  library_libsodium PUBLIC SODIUM_STATIC PRIVATE CONFIGURED=1 _GNU_SOURCE HAVE_C_VARARRAYS=1 HAVE_INLINE_ASM=1
                                                HAVE_GCC_MEMORY_FENCES=1)
if(CMAKE_SIZEOF_VOID_P EQUAL 8)
  target_compile_definitions(library_libsodium PRIVATE HAVE_TI_MODE=1)
endif()
if(CMAKE_C_BYTE_ORDER STREQUAL LITTLE_ENDIAN)
  target_compile_definitions(library_libsodium PRIVATE NATIVE_LITTLE_ENDIAN=1)
endif()
if(CMAKE_SYSTEM_NAME STREQUAL Linux) # keys in guarded pages
  target_compile_definitions(
    library_libsodium PRIVATE HAVE_PTHREAD=1 HAVE_SYS_MMAN_H=1 HAVE_MMAP=1 HAVE_MLOCK=1 HAVE_MADVISE=1 HAVE_MPROTECT=1
                              HAVE_SYSCONF=1 # else it takes pages for 64 KiB, and aborts in its guarded allocation
                              HAVE_EXPLICIT_BZERO=1 HAVE_GETPID=1 HAVE_SYS_RANDOM_H=1 HAVE_GETRANDOM=1)
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
    target_compile_definitions(library_libsodium PRIVATE HAVE_CPUID=1 HAVE_EMMINTRIN_H=1)
  endif()
elseif(APPLE) # With /dev/urandom, the end of one ZeroMQ context would close the file that another is reading.
  target_compile_definitions(library_libsodium PRIVATE HAVE_PTHREAD=1 HAVE_SAFE_ARC4RANDOM=1)
elseif(WIN32)
  target_link_libraries(library_libsodium PUBLIC advapi32)
endif()
quorate_carry(libsodium ${source}/LICENSE)
