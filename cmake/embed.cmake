# Writes files as arrays of a C file: cmake -DOUT=viewer.c -DFILES=style=a.css,script=a.js,script=b.js -P embed.cmake
# Files of one name are joined.
set(text "#include <stddef.h>\n")
string(REPLACE "," ";" FILES "${FILES}")
set(names "")
foreach(entry IN LISTS FILES)
  string(REGEX MATCH "^([^=]+)=(.*)$" _ "${entry}")
  list(APPEND names ${CMAKE_MATCH_1})
  file(READ "${CMAKE_MATCH_2}" bytes HEX)
  string(APPEND hex_${CMAKE_MATCH_1} "${bytes}")
endforeach()
list(REMOVE_DUPLICATES names)
foreach(name IN LISTS names)
  string(REGEX REPLACE "(..)" "0x\\1," bytes "${hex_${name}}")
  string(REGEX REPLACE "((0x..,)(0x..,)(0x..,)(0x..,)(0x..,)(0x..,)(0x..,)(0x..,))" "\\1\n" bytes "${bytes}")
  string(APPEND text "extern const unsigned char view_${name}[];\nextern const size_t view_${name}_size;\n"
                     "const unsigned char view_${name}[] = {\n${bytes}};\n"
                     "const size_t view_${name}_size = sizeof view_${name};\n")
endforeach()
file(WRITE "${OUT}" "${text}")
