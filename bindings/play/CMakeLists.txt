# The page of `quorate play`, as the file PAGE. The target `play` of the main build configures this project with
# cmake/zig.cmake.
cmake_minimum_required(VERSION 4.4)
project(quorate_play LANGUAGES NONE)

set(root ${CMAKE_CURRENT_SOURCE_DIR}/../..)
list(APPEND CMAKE_MODULE_PATH ${root}/cmake)
set(CMAKE_BUILD_TYPE MinSizeRel)
set(CMAKE_C_FLAGS "-fno-sanitize=undefined -g0") # not the CFLAGS of the environment, which are meant for this machine
set(CMAKE_EXE_LINKER_FLAGS "")
set(CMAKE_C_FLAGS_MINSIZEREL "-Oz -flto -UNDEBUG -DQRT_HASH_ONCE")
include(QuorateCompiler)
include(QuorateFetch)
quorate_fetch(jansson)
quorate_fetch(xxhash)
include(QuorateSources) # core_sources

# Only the simulator, its protocols and checkers: no code for campaigns or live clusters.
list(FILTER core_sources EXCLUDE REGEX "/core/src/((.*/)?live|deploy|tools)/")
list(FILTER core_sources EXCLUDE REGEX "/client/rpc/|/sim/rpc\\.c$|/runtime/nemesis\\.c$") # named workloads
list(FILTER core_sources EXCLUDE REGEX "/workloads/(answers|bank|causal|counters|logs|programs|sequential|sets)\\.c$") # their checkers
list(FILTER core_sources EXCLUDE REGEX "/core/src/((cluster/)?guest/|runtime/sim/servers/|abi/program\\.c$)") # programs and servers
list(FILTER core_sources EXCLUDE REGEX "/memory_budget\\.c$") # the page limits the events of a run itself
list(FILTER core_sources EXCLUDE REGEX "/view/page\\.c$") # it writes pages
list(FILTER core_sources EXCLUDE REGEX "/md5\\.c$") # the page's rings have Quorate's own hash
list(FILTER core_sources EXCLUDE REGEX "/steps/(list|log)\\.c$|/sim/scenes/|/(returned|specified|user_script)\\.c$") # only for the protocols of users
# The linker would drop these.
list(FILTER core_sources EXCLUDE REGEX "/core/src/report/(plot|text)/|/base/(csv|toml)\\.c$")
list(FILTER core_sources EXCLUDE REGEX "/abi/(bench|campaign|deploy|detect|explore|history|placement|replay|report|sweep|tell|trace)\\.c$")
list(FILTER core_sources EXCLUDE REGEX "/history/(cells|columns|events|initials|lines|moment|order|pairs|parse|parse_ours|print_.*|table|whole)\\.c$")
list(FILTER core_sources EXCLUDE REGEX "/view/(anomaly|cause|diagram|history|layout.*|other|standstill|story|tell)\\.c$")
include(QuorateUnity)
quorate_unite(core_sources)

# Everything is compiled to be as small as possible, except the code that most events pass through.
set(hot ${core_sources})
list(FILTER hot INCLUDE REGEX "/core/src/(base|node/(keys|audit)|record/trace|runtime/sim|protocol/(shared|raft))/|/core/src/(node|protocol)/[^/]*$")
list(FILTER hot EXCLUDE REGEX "/sim/(aim|by_hand|call_log|capture|class|crash_bound|fault|in_model|matcher|order|repair)\\.c$")
set_source_files_properties(${hot} PROPERTIES COMPILE_OPTIONS -Os)

add_library(core STATIC ${core_sources})
target_include_directories(core PUBLIC wasi ${root}/core/src ${root}/core/include)
target_compile_options(core PUBLIC -ffunction-sections -fdata-sections -w)
target_link_libraries(core PUBLIC quorate_flags library_jansson library_xxhash)

# What the page calls.
set(calls cluster_new cluster_play)
list(TRANSFORM calls PREPEND "-Wl,--export=qrt_")

add_executable(play wasi/os.c)
set_target_properties(play PROPERTIES SUFFIX .wasm)
target_link_libraries(play PRIVATE core)
target_link_options(
  play PRIVATE -mexec-model=reactor -Wl,--strip-all -Wl,-z,stack-size=1048576 ${calls} -Wl,--export=malloc -Wl,--export=free
               -Wl,--import-symbols) # pack.py allows only those of wasi/left-out.txt

include(QuoratePageLicences)
set(licences Quorate=${root}/LICENSE)
foreach(name IN LISTS page_libraries)
  list(TRANSFORM licences_${name} PREPEND ${name}=)
  list(APPEND licences ${licences_${name}})
endforeach()

file(GLOB parts CONFIGURE_DEPENDS page/* ${root}/core/src/report/view/*.js ${root}/core/src/report/view/*.css)
add_custom_command(
  OUTPUT ${PAGE}
  COMMAND ${Python_EXECUTABLE} -B -X utf8 ${CMAKE_CURRENT_SOURCE_DIR}/pack.py $<TARGET_FILE:play> ${PAGE} ${licences}
  DEPENDS play pack.py unpad.py wasi/left-out.txt ${parts}
  COMMENT "Packing the page"
  VERBATIM)
add_custom_target(page ALL DEPENDS ${PAGE})
