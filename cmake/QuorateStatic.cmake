# libquorate.a: one object in which only the qrt_ functions are global, so that no name of ours clashes with a
# program's.

if(CMAKE_INTERPROCEDURAL_OPTIMIZATION AND NOT CMAKE_C_COMPILER_ID STREQUAL GNU)
  message(FATAL_ERROR "${CMAKE_C_COMPILER_ID} cannot join objects that it optimises across files: "
                      "configure QUORATE_STATIC with -DQUORATE_LTO=OFF, or build with gcc.")
endif()
if(to_fetch)
  message(FATAL_ERROR "libquorate.a needs the system's libraries: configure QUORATE_STATIC with -DQUORATE_FETCH=NONE.")
endif()
set(joined ${CMAKE_CURRENT_BINARY_DIR}/quorate-joined.o)
add_custom_command(
  OUTPUT ${joined}
  COMMAND ${CMAKE_C_COMPILER} -r -nostdlib $<$<BOOL:${CMAKE_INTERPROCEDURAL_OPTIMIZATION}>:-flinker-output=nolto-rel>
          -o ${joined} $<TARGET_OBJECTS:quorate_objects>
  COMMAND ${CMAKE_OBJCOPY} --wildcard --keep-global-symbol=qrt_* ${joined}
  DEPENDS quorate_objects $<TARGET_OBJECTS:quorate_objects>
  COMMAND_EXPAND_LISTS VERBATIM)

add_library(quorate_static STATIC ${joined})
set_target_properties(quorate_static PROPERTIES OUTPUT_NAME quorate EXPORT_NAME static LINKER_LANGUAGE C)
target_compile_definitions(quorate_static INTERFACE QRT_STATIC)
target_include_directories(quorate_static INTERFACE $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
set(static_requires jansson libsodium zlib)
foreach(library jansson libsodium zlib libzmq)
  target_link_directories(quorate_static INTERFACE ${${library}_LIBRARY_DIRS})
  target_link_libraries(quorate_static INTERFACE ${${library}_LIBRARIES})
endforeach()
target_link_libraries(quorate_static INTERFACE m -pthread)
if(QUORATE_LIVE)
  list(APPEND static_requires libzmq)
endif()
list(JOIN static_requires ", " static_requires)

install(TARGETS quorate_static EXPORT quorate_targets COMPONENT core ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR})
configure_file(cmake/quorate-static.pc.in ${CMAKE_CURRENT_BINARY_DIR}/quorate-static.pc @ONLY)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/quorate-static.pc COMPONENT core
        DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
