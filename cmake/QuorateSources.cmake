# The sources of the core: core_sources.

cmake_path(GET CMAKE_CURRENT_LIST_DIR PARENT_PATH sources)
file(GLOB_RECURSE core_sources CONFIGURE_DEPENDS ${sources}/core/src/*.c)

# Each system has its own files in base/os. Some folders run only on Linux; tests/style/layers.py names them too.
if(CMAKE_SYSTEM_NAME STREQUAL Linux)
  set(others "base/os/(macos|windows)")
else()
  set(others "store/posix/|guest/(ptrace|disk)/|base/os/linux")
  if(EMSCRIPTEN)
    string(APPEND others "|base/os/macos")
  elseif(NOT CMAKE_SYSTEM_NAME STREQUAL Darwin)
    string(APPEND others "|base/os/(macos|posix)")
  endif()
  if(NOT CMAKE_SYSTEM_NAME STREQUAL Windows)
    string(APPEND others "|base/os/windows")
  endif()
endif()
if(NOT EMSCRIPTEN)
  string(APPEND others "|base/os/emscripten")
endif()
list(FILTER core_sources EXCLUDE REGEX "/core/src/(${others})")

# Without processes, the live runtime has threads and the client of standalone nodes. Files named without_linux.c stand
# in for the rest.
if(with_processes)
  list(FILTER core_sources EXCLUDE REGEX "/core/src/(base/os/live/(portable|windows)|.*/without_linux)\\.c$")
elseif(QUORATE_LIVE)
  set(client ${core_sources})
  list(FILTER client INCLUDE REGEX "/core/src/deploy/(cluster|file|keys|roster|live/(client|peers|view|without_linux))\\.c$")
  list(FILTER core_sources EXCLUDE REGEX "/core/src/(deploy|abi/live|tools/bench/live|runtime/live/process)/")
  list(FILTER core_sources EXCLUDE REGEX "/runtime/live/(folder_settings|log_rotation|metrics|net/(auth|epoll|guard|ports))\\.c$")
  list(APPEND core_sources ${client})
  if(WIN32)
    list(FILTER core_sources EXCLUDE REGEX "/base/os/live/(linux|portable|posix)\\.c$")
  else()
    list(FILTER core_sources EXCLUDE REGEX "/base/os/live/(linux|windows)\\.c$")
  endif()
elseif(CMAKE_SYSTEM_NAME STREQUAL Linux)
  list(FILTER core_sources EXCLUDE REGEX "/core/src/.*/live/")
else()
  list(FILTER core_sources EXCLUDE REGEX "/core/src/(.*/live|deploy)/")
endif()

# The view of a run is part of the library: its style and its script, as bytes.
set(viewer ${sources}/core/src/report/view/viewer)
set(drawing ${sources}/core/src/report/view/drawing)
set(unpack ${sources}/core/src/report/view/unpack.js)
set(embed ${CMAKE_CURRENT_LIST_DIR}/embed.cmake)
add_custom_command(
  OUTPUT viewer.c
  COMMAND ${CMAKE_COMMAND} -DOUT=viewer.c
          "-DFILES=style=${drawing}.css,style=${viewer}.css,script=${drawing}.js,script=${viewer}.js,unpack=${unpack}" -P ${embed}
  DEPENDS ${drawing}.css ${drawing}.js ${viewer}.css ${viewer}.js ${unpack} ${embed}
  VERBATIM)
list(APPEND core_sources ${CMAKE_CURRENT_BINARY_DIR}/viewer.c)

# The commit is written again whenever a source or Git's HEAD changes.
execute_process(
  COMMAND git rev-parse --path-format=absolute --git-path logs/HEAD
  WORKING_DIRECTORY ${sources}
  OUTPUT_VARIABLE head_log
  OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
if(NOT EXISTS "${head_log}")
  set(head_log "")
endif()
add_custom_command(
  OUTPUT commit.c
  COMMAND ${CMAKE_COMMAND} -DSOURCES=${sources} -DOUT=commit.c -P ${CMAKE_CURRENT_LIST_DIR}/commit.cmake
  DEPENDS ${core_sources} ${head_log} ${CMAKE_CURRENT_LIST_DIR}/commit.cmake
  VERBATIM)
list(APPEND core_sources ${CMAKE_CURRENT_BINARY_DIR}/commit.c)
