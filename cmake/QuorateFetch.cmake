# Builds a library from its authors' sources, to be linked statically. packaging/sources.py has versions and hashes, and
# libraries/NAME.cmake says how to compile one.

set(QUORATE_SOURCES "$ENV{QUORATE_SOURCES}" CACHE PATH "A folder of source archives; missing ones are downloaded into it")
set(archives ${CMAKE_BINARY_DIR}/sources)
if(QUORATE_SOURCES)
  set(archives ${QUORATE_SOURCES})
endif()

# quorate_carry(NAME FILE...): the wheel contains code of NAME, so it gets these files of its licence.
function(quorate_carry name)
  if(DEFINED SKBUILD_METADATA_DIR)
    install(FILES ${ARGN} DESTINATION ${SKBUILD_METADATA_DIR}/licenses/carried/${name} COMPONENT python)
  endif()
endfunction()

# quorate_unpack(NAME VARIABLE): sets VARIABLE to the folder of its sources, and `patches` to those that they have got.
function(quorate_unpack name variable)
  set(here ${CMAKE_CURRENT_FUNCTION_LIST_DIR})
  set(source ${CMAKE_BINARY_DIR}/sources/${name})
  find_package(Python 3.14 QUIET REQUIRED COMPONENTS Interpreter)
  file(GLOB patches CONFIGURE_DEPENDS ${here}/../packaging/patches/${name}/*.patch)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${here}/../packaging/sources.py ${patches})
  execute_process(
    COMMAND ${Python_EXECUTABLE} ${here}/../packaging/sources.py ${archives} ${name} ${source}
    RESULT_VARIABLE failed ERROR_VARIABLE reason)
  if(failed)
    message(FATAL_ERROR "${reason}")
  endif()
  set(${variable} ${source} PARENT_SCOPE)
  set(patches ${patches} PARENT_SCOPE)
endfunction()

# quorate_fetch(NAME): defines the target library_NAME.
function(quorate_fetch name)
  message(STATUS "Building ${name} from its sources")
  quorate_unpack(${name} source)
  set(here ${CMAKE_CURRENT_FUNCTION_LIST_DIR})
  set(CMAKE_C_EXTENSIONS ON)
  set(CMAKE_C_VISIBILITY_PRESET hidden)
  set(CMAKE_POSITION_INDEPENDENT_CODE ON)
  set(CMAKE_INTERPROCEDURAL_OPTIMIZATION OFF)
  include(${here}/libraries/${name}.cmake)
endfunction()

# quorate_library(NAME HEADERS SOURCE...): for libraries/NAME.cmake. The warnings in their code are not ours to fix.
function(quorate_library name headers)
  add_library(library_${name} STATIC EXCLUDE_FROM_ALL ${ARGN})
  target_include_directories(library_${name} SYSTEM PUBLIC ${headers})
  target_compile_options(library_${name} PRIVATE -w -ffp-contract=off)
endfunction()
