# Toolchain: clang as the Python package ziglang has it, with the C libraries of other systems.
#   -DQUORATE_TARGET=wasm | windows | macos   -DPython_EXECUTABLE=a Python that has ziglang

list(APPEND CMAKE_TRY_COMPILE_PLATFORM_VARIABLES QUORATE_TARGET QUORATE_ZIG)
include(${CMAKE_CURRENT_LIST_DIR}/QuorateZig.cmake)

if(QUORATE_TARGET STREQUAL wasm)
  set(system Generic wasm32 wasm32-wasi)
elseif(QUORATE_TARGET STREQUAL windows)
  set(system Windows AMD64 x86_64-windows-gnu)
elseif(QUORATE_TARGET STREQUAL macos)
  set(system Darwin arm64 aarch64-macos.11.0)
else()
  message(FATAL_ERROR "QUORATE_TARGET is wasm, windows or macos, not '${QUORATE_TARGET}'")
endif()
list(POP_FRONT system name processor triple)
if(NOT name STREQUAL CMAKE_HOST_SYSTEM_NAME) # naming the system makes it a cross build
  set(CMAKE_SYSTEM_NAME ${name})
  set(CMAKE_SYSTEM_PROCESSOR ${processor})
endif()

set(CMAKE_C_COMPILER ${QUORATE_ZIG} cc -target ${triple})
set(CMAKE_CXX_COMPILER ${QUORATE_ZIG} c++ -target ${triple})
# Without the flag, zig's unoptimised builds trap on undefined behaviour, and link another runtime.
set(CMAKE_C_FLAGS_INIT -fno-sanitize=undefined)
set(CMAKE_CXX_FLAGS_INIT -fno-sanitize=undefined)
# The first link builds zig's C library, once for each set of flags. So CMake's trials link nothing.
set(CMAKE_TRY_COMPILE_TARGET_TYPE STATIC_LIBRARY)
set(CMAKE_C_COMPILER_ID_FLAGS_ALWAYS -c)
set(CMAKE_CXX_COMPILER_ID_FLAGS_ALWAYS -c)
set(CMAKE_LINK_DEPENDS_USE_LINKER OFF)
set(CMAKE_AR ${QUORATE_ZIG} CACHE FILEPATH "")
set(CMAKE_INSTALL_NAME_TOOL /bin/false CACHE FILEPATH "") # a change after the link would break the signature
set(CMAKE_RC_COMPILER ${QUORATE_ZIG})
set(CMAKE_USER_MAKE_RULES_OVERRIDE ${CMAKE_CURRENT_LIST_DIR}/zig-rules.cmake)
