# Sets QUORATE_ZIG to the compiler in the package ziglang of Python_EXECUTABLE.

if(NOT EXISTS "${QUORATE_ZIG}")
  execute_process(
    COMMAND ${Python_EXECUTABLE} -X utf8 -c "import pathlib, ziglang; print(pathlib.Path(ziglang.__file__).parent.as_posix())"
    OUTPUT_VARIABLE zig_folder OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  if(NOT zig_folder)
    message(FATAL_ERROR "This build needs the compiler zig, and the Python '${Python_EXECUTABLE}' has no package ziglang. "
                        "Run `pip install ziglang zopfli` there, or name another one with -DPython_EXECUTABLE=...")
  endif()
  set(QUORATE_ZIG ${zig_folder}/zig)
  if(CMAKE_HOST_WIN32)
    string(APPEND QUORATE_ZIG .exe)
  endif()
endif()
