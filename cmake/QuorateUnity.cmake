# A unity build: the files of a folder are compiled as one, which saves a third of the compiler's time. So a static name
# or a macro must be unique in its folder. CMake's own unity build would skip every file that has options of its own.

option(QUORATE_UNITY "Compile the files of a folder as one; turn it off for clangd" ON)

# quorate_unite(VARIABLE): replaces the core's sources in that list by united/core/src/FOLDER/all.c in the build folder.
function(quorate_unite variable)
  if(NOT QUORATE_UNITY)
    return()
  endif()
  # The files of these folders implement one interface several times, with the same names.
  set(alike "abi|base/os|check|client/roles|store/posix|deploy/live|guest/process|runtime/(live|sim|sim/servers)|\
tools/(bench|campaign|draw|explore(/(liveness|model|report))?|grade|run|shrink|sweep)")
  set(own_options "base/hash(_long)?|cluster/(cluster|reports/measure)")
  set(result "")
  set(folders "")
  foreach(source IN LISTS ${variable})
    if(source MATCHES "/core/src/((${alike})/[^/]*|${own_options})\\.c$")
      list(APPEND result ${source})
    elseif(source MATCHES ".*/core/src/(.*)/([^/]*)$")
      list(APPEND folders ${CMAKE_MATCH_1})
      string(APPEND text_${CMAKE_MATCH_1} "#include \"${CMAKE_MATCH_1}/${CMAKE_MATCH_2}\"\n")
    else()
      list(APPEND result ${source})
    endif()
  endforeach()
  list(REMOVE_DUPLICATES folders)
  foreach(folder IN LISTS folders)
    set(united ${CMAKE_CURRENT_BINARY_DIR}/united/core/src/${folder}/all.c)
    set(text "${text_${folder}}")
    file(CONFIGURE OUTPUT ${united} CONTENT "@text@" @ONLY)
    list(PREPEND result ${united}) # the long jobs start first
  endforeach()
  set(${variable} ${result} PARENT_SCOPE)
endfunction()
