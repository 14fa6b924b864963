# cmake -DSOURCES=folder -DOUT=file.c -P commit.cmake: writes the commit that results name. It ends with "-dirty" if
# tracked files were changed, and is empty outside of a Git checkout.
set(commit "")
if(EXISTS ${SOURCES}/.git)
  execute_process(
    COMMAND git describe --always --dirty --abbrev=12 --exclude=*
    WORKING_DIRECTORY ${SOURCES}
    OUTPUT_VARIABLE commit
    OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
endif()
file(WRITE ${OUT} "extern const char build_commit[];\nconst char build_commit[] = \"${commit}\";\n")
