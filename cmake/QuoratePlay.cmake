# The page of `quorate play`: the core as WebAssembly with its scripts, in one HTML file. The target `play` makes
# play.html in the build folder; QUORATE_PLAY names such a file, to build it into the library. So a plain build needs no
# second compiler.

set(play ${CMAKE_SOURCE_DIR}/bindings/play)
add_custom_target(
  play
  COMMAND ${play}/make-page play-wasm play.html
  WORKING_DIRECTORY ${CMAKE_BINARY_DIR}
  USES_TERMINAL VERBATIM)

if(QUORATE_PLAY)
  add_custom_command(
    OUTPUT play_page.c
    COMMAND ${CMAKE_COMMAND} -DOUT=play_page.c "-DFILES=play=${QUORATE_PLAY}" -P ${embed}
    DEPENDS ${QUORATE_PLAY} ${embed}
    VERBATIM)
  list(APPEND core_sources ${CMAKE_CURRENT_BINARY_DIR}/play_page.c)
  set_source_files_properties(${CMAKE_SOURCE_DIR}/core/src/abi/play.c PROPERTIES COMPILE_DEFINITIONS QRT_HAVE_PLAY=1)
endif()
