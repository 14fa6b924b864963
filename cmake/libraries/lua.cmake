# The library. Its interpreter, lua.c, is compiled in bindings/lua.
file(GLOB files ${source}/src/*.c)
list(FILTER files EXCLUDE REGEX "/luac?\\.c$")
set(CMAKE_C_VISIBILITY_PRESET default) # for the C modules that a script loads
quorate_library(lua ${source}/src ${files})
target_compile_options(library_lua PRIVATE -O2) # as its authors build it
set_target_properties(library_lua PROPERTIES INTERPRETER_SOURCE ${source}/src/lua.c)
target_compile_definitions(library_lua PUBLIC LUA_COMPAT_5_3)
target_compile_definitions(library_lua PRIVATE "LUA_USER_H=\"${CMAKE_CURRENT_LIST_DIR}/lua_seed.h\"")
if(NOT WIN32)
  target_compile_definitions(library_lua PUBLIC LUA_USE_POSIX LUA_USE_DLOPEN)
  target_link_libraries(library_lua PUBLIC m ${CMAKE_DL_LIBS})
endif()
quorate_carry(lua ${source}/doc/readme.html)
