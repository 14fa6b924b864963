# The extension quorate._quorate: cffi in API mode over the declarations of quorate.h, with the core inside it, built
# against the stable ABI of Python 3.10, so that one wheel serves every later version.

set(generated ${CMAKE_CURRENT_BINARY_DIR}/_quorate.c)
set(header ${PROJECT_SOURCE_DIR}/core/include/quorate.h)
set(script ${CMAKE_CURRENT_SOURCE_DIR}/build_ffi.py)
set(callbacks ${CMAKE_CURRENT_SOURCE_DIR}/callbacks.cdef)
add_custom_command(
  OUTPUT ${generated}
  COMMAND ${Python_EXECUTABLE} ${script} ${header} ${callbacks} ${generated}
  DEPENDS ${script} ${header} ${callbacks}
  COMMENT "Generating the Python extension from quorate.h"
  VERBATIM)

Python_add_library(_quorate MODULE USE_SABI 3.10 WITH_SOABI ${generated} plain.c)
target_link_libraries(_quorate PRIVATE quorate_objects)
set_source_files_properties(${generated} PROPERTIES COMPILE_OPTIONS -w)
set_source_files_properties(plain.c PROPERTIES COMPILE_OPTIONS -O2) # also in builds that optimise little
target_link_options(_quorate PRIVATE -Wl,--version-script=${CMAKE_CURRENT_SOURCE_DIR}/exports.map)
# The run path lets a tool that mends wheels put bundled libraries beside the package.
set_target_properties(
  _quorate PROPERTIES C_VISIBILITY_PRESET hidden INSTALL_RPATH "$ORIGIN/../quorate.libs"
                      LINK_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/exports.map)
# Installed only where the component is named: its destination is a folder of Python packages, not a prefix.
install(TARGETS _quorate LIBRARY DESTINATION quorate COMPONENT python EXCLUDE_FROM_ALL)
# The node program lies beside the extension, which looks for it there.
if(QUORATE_LIVE)
  set_target_properties(quorate-node PROPERTIES INSTALL_RPATH "$ORIGIN/../quorate.libs")
  install(TARGETS quorate-node RUNTIME DESTINATION quorate COMPONENT python EXCLUDE_FROM_ALL)
endif()
