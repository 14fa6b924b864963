# The language, the build type and the flags that every part shares.

include(CheckLanguage)
check_language(C)
if(NOT CMAKE_C_COMPILER)
  message(FATAL_ERROR "There is no C compiler here. On Debian: apt install gcc libc6-dev. On macOS: xcode-select --install")
endif()

# Release keeps the assertions, so it must not define NDEBUG. A wheel is stripped, so it needs no line numbers.
if(for_wheel)
  set(CMAKE_C_FLAGS_RELEASE "-O3 -pipe" CACHE STRING "Flags for Release builds")
else()
  set(CMAKE_C_FLAGS_RELEASE "-O3 -g1" CACHE STRING "Flags for Release builds")
endif()
set(CMAKE_C_FLAGS_RELWITHDEBINFO "-O2 -g" CACHE STRING "Flags for RelWithDebInfo builds")
# Dev compiles fast and runs fast enough for tests. For a debugger, use RelWithDebInfo or Debug.
set(CMAKE_C_FLAGS_DEV "-O1 -g1 -pipe -DQRT_HASH_ONCE" CACHE STRING "Flags for Dev builds")
enable_language(C)
if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
  set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "Build type" FORCE)
endif()

if(CMAKE_C_COMPILER_ID STREQUAL GNU AND CMAKE_C_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "Quorate needs GCC 16 or newer, this is ${CMAKE_C_COMPILER_VERSION}: name another compiler in CC")
endif()
set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

# A trace must not depend on the compiler: no contraction into fused operations, and square root is the processor's
# instruction (it needs no errno). Our functions cannot be interposed at load time either, and call libc directly.
add_library(quorate_flags INTERFACE)
target_compile_definitions(quorate_flags INTERFACE _GNU_SOURCE)
target_compile_options(quorate_flags INTERFACE -ffp-contract=off -fno-math-errno)
if(CMAKE_SYSTEM_NAME STREQUAL Linux)
  target_compile_options(quorate_flags INTERFACE -fno-semantic-interposition -fno-plt)
  target_link_options(quorate_flags INTERFACE -Wl,--as-needed)
  # dlclose() must not unmap the code of threads and signal handlers that may still run.
  foreach(kind SHARED MODULE)
    string(APPEND CMAKE_${kind}_LINKER_FLAGS " -Wl,-z,nodelete")
  endforeach()
elseif(APPLE)
  target_compile_options(quorate_flags INTERFACE -Werror=unguarded-availability-new)
endif()

# quorate_export_only(TARGET MAP): a module exports what the map names. Only on Linux could two copies of the core meet.
function(quorate_export_only target map)
  if(CMAKE_SYSTEM_NAME STREQUAL Linux)
    target_link_options(${target} PRIVATE -Wl,--version-script=${map})
    set_property(TARGET ${target} APPEND PROPERTY LINK_DEPENDS ${map})
  endif()
endfunction()

add_library(quorate_warnings INTERFACE)
if(QUORATE_WERROR OR NOT for_wheel) # pip shows no warnings, and looking for them takes time
  target_compile_options(quorate_warnings INTERFACE -Wall -Wextra -Wconversion -Wshadow -Wswitch-enum -Wno-missing-field-initializers)
endif()
if(CMAKE_C_COMPILER_ID MATCHES Clang) # in C, the constants of an enum are plain numbers
  target_compile_options(quorate_warnings INTERFACE -Wno-enum-float-conversion -Wno-enum-enum-conversion
                                                    -Wno-enum-compare-conditional)
endif()
if(QUORATE_WERROR)
  target_compile_options(quorate_warnings INTERFACE -Werror)
endif()

if(QUORATE_FUZZ)
  if(NOT CMAKE_C_COMPILER_ID MATCHES Clang)
    message(FATAL_ERROR "The fuzz targets need clang: CC=clang-22 cmake -DQUORATE_FUZZ=ON ...")
  endif()
  if(NOT QUORATE_SANITIZE)
    set(QUORATE_SANITIZE "address,undefined")
  endif()
  target_compile_options(quorate_flags INTERFACE -fsanitize=fuzzer-no-link)
endif()
if(QUORATE_SANITIZE)
  set(sanitize -fsanitize=${QUORATE_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  target_compile_options(quorate_flags INTERFACE ${sanitize})
  target_link_options(quorate_flags INTERFACE ${sanitize})
endif()

# The hot path crosses many files, so Release optimises across them; other builds link faster without. zig cannot
# do it for every system.
if(QUORATE_LTO AND CMAKE_BUILD_TYPE STREQUAL Release AND NOT QUORATE_SANITIZE AND NOT QUORATE_TARGET)
  include(CheckIPOSupported)
  check_ipo_supported(RESULT lto_works LANGUAGES C)
  set(CMAKE_INTERPROCEDURAL_OPTIMIZATION ${lto_works})
  if(NOT lto_works)
    message(STATUS "This compiler cannot optimise across files here; going on without")
  endif()
endif()
