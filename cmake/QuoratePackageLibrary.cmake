# On Linux, the Python package has the core once, as quorate/libquorate.so with its header. The extension, the node program
# and a wheel's Lua link that file. This defines core_for_bindings, which a binding links in place of the core.

add_library(package_library SHARED)
target_link_libraries(package_library PRIVATE quorate_objects)
target_link_options(package_library PRIVATE -Wl,-Bsymbolic)
if(NOT QUORATE_SANITIZE)
  target_link_options(package_library PRIVATE -Wl,-z,defs)
endif()
quorate_export_only(package_library ${versioned_exports})
# A wheel cannot hold links, so only the symbols have a version. Without a soname, a program that links this file by its
# path finds it again.
set_target_properties(package_library PROPERTIES OUTPUT_NAME quorate NO_SONAME ON LIBRARY_OUTPUT_DIRECTORY package)
install(TARGETS package_library LIBRARY DESTINATION quorate COMPONENT python EXCLUDE_FROM_ALL)
install(FILES core/include/quorate.h DESTINATION quorate/include COMPONENT python EXCLUDE_FROM_ALL)

# As DT_RPATH, which comes before LD_LIBRARY_PATH: that may name the directory of another libquorate.so.
add_library(beside_library INTERFACE)
target_link_directories(beside_library INTERFACE $<TARGET_FILE_DIR:package_library>)
target_link_libraries(beside_library INTERFACE -lquorate -Wl,--disable-new-dtags) # by its name, not by its path in the build
set_target_properties(beside_library PROPERTIES INTERFACE_LINK_DEPENDS $<TARGET_FILE:package_library>)
add_dependencies(beside_library package_library)

# The bindings have their own copies of the few helpers that they use. No memory of these crosses the ABI.
set(helpers memory lookup order hash text unicode status file os/posix os/linux)
list(TRANSFORM helpers REPLACE ".+" "#include \"base/\\0.c\"\n" OUTPUT_VARIABLE includes)
list(TRANSFORM helpers REPLACE ".+" "${CMAKE_CURRENT_BINARY_DIR}/helpers/\\0.c") # without the options of the core's files
foreach(file text IN ZIP_LISTS helpers includes)
  file(CONFIGURE OUTPUT ${file} CONTENT "@text@" @ONLY)
endforeach()
add_library(core_for_bindings STATIC ${helpers})
target_include_directories(core_for_bindings PUBLIC core/src core/include)
target_include_directories(core_for_bindings SYSTEM PUBLIC $<TARGET_PROPERTY:library_xxhash,INTERFACE_INCLUDE_DIRECTORIES>)
target_compile_options(core_for_bindings PRIVATE -O2 -ffunction-sections -fdata-sections)
target_compile_definitions(core_for_bindings PRIVATE QRT_HASH_ONCE)
target_link_libraries(core_for_bindings PUBLIC quorate_flags library_jansson m INTERFACE beside_library)
set_target_properties(core_for_bindings PROPERTIES POSITION_INDEPENDENT_CODE ON C_VISIBILITY_PRESET hidden)

# The library has all of the node program. The program in bin has its own core, because it may be copied to a host alone.
if(with_processes)
  add_library(node_main OBJECT core/program/quorate-node.c)
  target_link_libraries(node_main PRIVATE quorate_objects)
  target_compile_definitions(node_main PRIVATE main=qrt_program_main)
  set_target_properties(node_main PROPERTIES POSITION_INDEPENDENT_CODE ON)
  target_link_libraries(package_library PRIVATE node_main)
  add_executable(package_node core/program/package-node.c)
  target_link_libraries(package_node PRIVATE beside_library quorate_flags)
  set_target_properties(package_node PROPERTIES OUTPUT_NAME quorate-node RUNTIME_OUTPUT_DIRECTORY package INSTALL_RPATH $ORIGIN)
  install(TARGETS package_node RUNTIME DESTINATION quorate COMPONENT python EXCLUDE_FROM_ALL)
endif()
