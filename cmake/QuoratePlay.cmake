# The page of `quorate play`: the core as WebAssembly with its scripts, in one HTML file. bindings/play is a project of its
# own, because it has another compiler.
#
# The target `play` makes play.html in the build folder. QUORATE_PLAY builds a page into the library: this one (ON), or
# the file that it names. With QUORATE_PLAY_LATER the library reads play.html when it needs it, so nobody waits for it.

set(page ${CMAKE_BINARY_DIR}/play.html)
if(NOT Python_EXECUTABLE)
  find_package(Python 3.14 QUIET COMPONENTS Interpreter)
endif()
add_custom_target(
  play
  COMMAND ${CMAKE_COMMAND} -S ${CMAKE_SOURCE_DIR}/bindings/play -B play -G ${CMAKE_GENERATOR} --log-level=WARNING
          --toolchain ${CMAKE_CURRENT_LIST_DIR}/zig.cmake -DQUORATE_TARGET=wasm -DCMAKE_MAKE_PROGRAM=${CMAKE_MAKE_PROGRAM}
          -DPython_EXECUTABLE=${Python_EXECUTABLE} -DQUORATE_SOURCES=${archives} -DPAGE=${page}
  COMMAND ${CMAKE_COMMAND} --build play
  BYPRODUCTS ${page}
  WORKING_DIRECTORY ${CMAKE_BINARY_DIR}
  USES_TERMINAL VERBATIM)

set(play_source ${CMAKE_SOURCE_DIR}/core/src/abi/play.c)
if(QUORATE_PLAY)
  if(NOT QUORATE_PLAY MATCHES "^(ON|TRUE|1)$")
    set(page ${QUORATE_PLAY})
  endif()
  add_custom_command(
    OUTPUT play_page.c
    COMMAND ${CMAKE_COMMAND} -DOUT=play_page.c "-DFILES=play=${page}" -P ${embed}
    DEPENDS ${page} ${embed}
    VERBATIM)
  set(page_source ${CMAKE_CURRENT_BINARY_DIR}/play_page.c)
  list(APPEND core_sources ${page_source})
  set_source_files_properties(${play_source} PROPERTIES COMPILE_DEFINITIONS QRT_HAVE_PLAY=1)
elseif(QUORATE_PLAY_LATER)
  set_source_files_properties(${play_source} PROPERTIES COMPILE_DEFINITIONS "QRT_PLAY_FILE=\"${page}\"")
endif()

# A build for Windows contains parts of zig too, and the C library of MinGW.
if(for_wheel AND (QUORATE_PLAY OR WIN32))
  include(QuoratePageLicences)
  foreach(name IN LISTS page_libraries)
    quorate_carry(${name} ${licences_${name}})
  endforeach()
  if(WIN32)
    quorate_carry(mingw-w64 ${libc}/mingw/COPYING)
  endif()
endif()
