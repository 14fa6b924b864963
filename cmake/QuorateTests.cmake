# One cmocka executable for each tests/core/test_*.c. They link the objects, so they see the internal headers and
# what the library hides. Labels go by name: test_live* run on the ZeroMQ runtime (ctest -L live), test_determinism*
# also on other machines (ctest -L determinism).

file(GLOB test_sources CONFIGURE_DEPENDS tests/core/test_*.c)
file(GLOB test_support CONFIGURE_DEPENDS tests/core/support/*.c)
if(NOT QUORATE_LIVE)
  list(FILTER test_sources EXCLUDE REGEX "/test_(live[^/]*|thread\\.c)$")
  list(FILTER test_support EXCLUDE REGEX "/live_[^/]*$")
endif()

# The core and the tests' own helpers, once, for all test programs.
add_library(quorate_test_objects STATIC $<TARGET_OBJECTS:quorate_objects> ${test_support})
target_link_libraries(quorate_test_objects PUBLIC quorate_flags quorate_dependencies PRIVATE quorate_warnings)
target_include_directories(
  quorate_test_objects PUBLIC core/src core/include tests/core)
target_link_libraries(quorate_test_objects PUBLIC library_cmocka)
target_compile_definitions(quorate_test_objects PUBLIC QUORATE_SOURCE_DIR="${CMAKE_CURRENT_SOURCE_DIR}")
if(QUORATE_LIVE)
  target_compile_definitions(quorate_test_objects PUBLIC QRT_HAVE_LIVE=1 $<$<BOOL:${with_processes}>:QRT_HAVE_PROCESSES=1>)
endif()
set_target_properties(quorate_test_objects PROPERTIES LINKER_LANGUAGE C)

# For tests that link the core themselves. The folder of the objects also keeps those of removed sources.
file(GENERATE OUTPUT core-objects.txt CONTENT "$<JOIN:$<TARGET_OBJECTS:quorate_objects>,\n>\n")

# Each test program links the core again. gold does that in half the time, but warns of clang's sanitizers.
if(CMAKE_BUILD_TYPE STREQUAL Dev AND on_linux AND NOT CMAKE_CROSSCOMPILING AND NOT QUORATE_SANITIZE)
  include(CheckLinkerFlag)
  check_linker_flag(C -fuse-ld=gold QUORATE_HAVE_GOLD)
  target_link_options(quorate_test_objects INTERFACE $<$<BOOL:${QUORATE_HAVE_GOLD}>:-fuse-ld=gold>)
endif()

foreach(source IN LISTS test_sources)
  get_filename_component(name ${source} NAME_WE)
  add_executable(${name} ${source})
  target_link_libraries(${name} PRIVATE quorate_test_objects quorate_warnings)
  if(NOT name MATCHES "oracle$|^test_wire$") # only these do much work themselves
    target_compile_options(${name} PRIVATE $<$<CONFIG:Dev>:-O0>)
  endif()
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
  add_test(NAME ${name} COMMAND ${name} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set(label core)
  if(name MATCHES "^test_live")
    set(label live)
  elseif(name MATCHES "^test_determinism")
    set(label core determinism)
  endif()
  # ends a test that hangs; no busy machine takes this long
  set_tests_properties(${name} PROPERTIES LABELS "${label}" TIMEOUT 3600)
  if(name MATCHES "^test_(live_hostile|live|shrinker|live_deploy|live_load|explore)$")
    set_tests_properties(${name} PROPERTIES COST 1) # the longest tests start first, so that none runs alone at the end
  endif()
endforeach()

# One test for each tests/lua/test_*.lua (ctest -L lua): the Lua files from the source, the module from the build.
if(QUORATE_LUA)
  file(GLOB lua_tests CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} tests/lua/test_*.lua)
  foreach(file IN LISTS lua_tests)
    add_test(
      NAME ${file}
      COMMAND env "LUA_PATH=lua/?.lua;lua/?/init.lua;tests/lua/?.lua;;" "LUA_CPATH=${CMAKE_BINARY_DIR}/lua/?.so;;"
              ${QUORATE_LUA_PROGRAM} ${file}
      WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
    set_tests_properties(${file} PROPERTIES LABELS lua TIMEOUT 3600)
  endforeach()
endif()
