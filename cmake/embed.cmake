# Writes files as arrays of a C file: cmake -DOUT=viewer.c -DFILES=style=a.css,script=a.js,script=b.js -P embed.cmake
# Files of one name are joined.
cmake_minimum_required(VERSION 4.4)
set(text "#include <stddef.h>\n")
string(REPLACE "," ";" FILES "${FILES}")
set(names "")
foreach(entry IN LISTS FILES)
  string(REGEX MATCH "^([^=]+)=(.*)$" _ "${entry}")
  list(APPEND names ${CMAKE_MATCH_1})
  string(APPEND parts_${CMAKE_MATCH_1} "#embed \"${CMAKE_MATCH_2}\" suffix(,)\n")
endforeach()
list(REMOVE_DUPLICATES names)
foreach(name IN LISTS names)
  string(APPEND text "extern const unsigned char view_${name}[];\nextern const size_t view_${name}_size;\n"
                     "const unsigned char view_${name}[] = {\n${parts_${name}}};\n"
                     "const size_t view_${name}_size = sizeof view_${name};\n")
endforeach()
file(WRITE "${OUT}" "${text}")
