# The Lua module quorate.core, with the core inside it. liblua is not linked: the interpreter that loads the module
# has the symbols. Installed where Lua 5.4 looks: the Lua files below share/lua/5.4, the module below lib/lua/5.4
# (plain lib, whatever the library folder is called, because that is what Lua searches). LuaRocks sets other folders.
set(QUORATE_LUA_DIR share/lua/${lua_version} CACHE STRING "Where the Lua files are installed")
set(QUORATE_LUA_CDIR lib/lua/${lua_version} CACHE STRING "Where the Lua module is installed")

file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.c)
if(NOT sources)
  message(STATUS "bindings/lua holds no source: no Lua module")
  return()
endif()

# The wrappers of quorate.h are written by a Lua script.
set(header ${PROJECT_SOURCE_DIR}/core/include/quorate.h)
set(generator ${CMAKE_CURRENT_SOURCE_DIR}/generate.lua)
add_custom_command(
  OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/wrappers.c
  COMMAND ${QUORATE_LUA_PROGRAM} ${generator} ${header} ${CMAKE_CURRENT_BINARY_DIR}/wrappers.c
  DEPENDS ${header} ${generator}
  VERBATIM)

add_library(quorate_lua MODULE ${sources} ${CMAKE_CURRENT_BINARY_DIR}/wrappers.c)
target_include_directories(quorate_lua PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(quorate_lua PRIVATE quorate_objects quorate_warnings)
target_include_directories(quorate_lua SYSTEM PRIVATE ${LUA_INCLUDE_DIRS})
target_link_options(quorate_lua PRIVATE -Wl,--version-script=${CMAKE_CURRENT_SOURCE_DIR}/exports.map)
set_target_properties(
  quorate_lua
  PROPERTIES OUTPUT_NAME core PREFIX "" SUFFIX .so C_VISIBILITY_PRESET hidden
             LINK_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/exports.map
             LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lua/quorate)

install(TARGETS quorate_lua COMPONENT lua LIBRARY DESTINATION ${QUORATE_LUA_CDIR}/quorate)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/lua/quorate COMPONENT lua DESTINATION ${QUORATE_LUA_DIR}
        FILES_MATCHING PATTERN "*.lua")
