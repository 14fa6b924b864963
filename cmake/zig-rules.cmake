# zig's tools are subcommands of one program.
set(CMAKE_C_ARCHIVE_CREATE "<CMAKE_AR> ar qcs <TARGET> <OBJECTS>")
set(CMAKE_C_ARCHIVE_APPEND "<CMAKE_AR> ar qs <TARGET> <OBJECTS>")
set(CMAKE_C_ARCHIVE_FINISH "")
if(APPLE) # zig crashes when it links a bundle; Python loads a dynamic library as well
  set(CMAKE_SHARED_MODULE_CREATE_C_FLAGS -dynamiclib)
endif()
