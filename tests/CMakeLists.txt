# Every operation is compared with the CPU's on a WebGPU adapter, a software one too, if the library
# is known; PyPI's wgpu has it.
find_file(SPIRALTORCH_TEST_WGPU_LIBRARY libwgpu_native-release.so
  HINTS ${spiraltorch_wgpu_package}/resources NO_DEFAULT_PATH
  DOC "libwgpu_native for the conformance tests; OFF: build none")

# One program a folder: tests/unit/<layer> is unit_<layer>, with one file a header. Unit tests may
# include private headers of their layer.
#
# These programs leave the computing to the library, and compile in half the time at -O0, also under
# sanitizers. The others compute references of their own and have -O1. A precompiled header serves one level.
set(unoptimised_tests base command data formats hierarchy nn ops optim session sot tensor train view)
list(TRANSFORM unoptimised_tests PREPEND unit_)
foreach(level IN ITEMS 0 1)
  set(main test_main_O${level})
  add_library(${main} OBJECT support/main.cpp)
  target_link_libraries(${main} PUBLIC spiraltorch::spiraltorch)
  target_include_directories(${main} SYSTEM PUBLIC ${SPIRALTORCH_DOCTEST_INCLUDE})
  target_compile_options(${main} PUBLIC $<$<OR:$<CONFIG:Release>,$<EQUAL:${level},0>>:-O${level}>)
  target_compile_definitions(${main} PUBLIC
    DOCTEST_CONFIG_SUPER_FAST_ASSERTS DOCTEST_CONFIG_NO_TRY_CATCH_IN_ASSERTS)
  target_precompile_headers(${main} PRIVATE support/precompiled.hpp)
endforeach()

# spiraltorch_test(name label [SPLIT part=pattern...] [WITHOUT pattern...] SOURCES sources...): a long program runs
# as several tests, the cases of each pattern and all others. The cases of WITHOUT are left to a long check.
function(spiraltorch_test name label)
  cmake_parse_arguments(PARSE_ARGV 2 test "" "" "SPLIT;WITHOUT;SOURCES")
  set(main test_main_O1)
  if(name IN_LIST unoptimised_tests)
    set(main test_main_O0)
  endif()
  add_executable(${name})
  spiraltorch_sources(${name} ${test_SOURCES})
  target_link_libraries(${name} PRIVATE ${main})
  target_include_directories(${name} PRIVATE
    ${PROJECT_SOURCE_DIR}/src ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/support)
  target_include_directories(${name} SYSTEM PRIVATE ${SPIRALTORCH_HIGHWAY_INCLUDE})
  target_compile_definitions(${name} PRIVATE SPIRALTORCH_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
  target_precompile_headers(${name} REUSE_FROM ${main})
  set(patterns ${test_WITHOUT})
  list(JOIN patterns "," without)
  list(TRANSFORM without REPLACE ".+" "-tce=\\0")
  foreach(part IN LISTS test_SPLIT)
    string(REGEX MATCH "^([^=]+)=(.+)$" matched ${part})
    spiraltorch_case(${name}.${CMAKE_MATCH_1} ${label} ${name} "-tc=${CMAKE_MATCH_2}" ${without})
    list(APPEND patterns ${CMAKE_MATCH_2})
  endforeach()
  if(patterns)
    list(JOIN patterns "," patterns)
    spiraltorch_case(${name} ${label} ${name} "-tce=${patterns}")
  else()
    spiraltorch_case(${name} ${label} ${name})
  endif()
endfunction()

# spiraltorch_case(test label program arguments...): one run of a test program. doctest is content with
# a filter that no case fits; this is not. The label long-PART moves it from test.sh to that part of
# tools/long_checks.sh.
function(spiraltorch_case test label program)
  add_test(NAME ${test} COMMAND ${program} ${ARGN})
  set_tests_properties(${test} PROPERTIES LABELS ${label} TIMEOUT 600
    FAIL_REGULAR_EXPRESSION "test cases: +0 ")
endfunction()

# spiraltorch_needs_toolkit(files...): test sources of this folder that SPIRALTORCH_TOOLKIT=OFF leaves out.
function(spiraltorch_needs_toolkit)
  if(NOT SPIRALTORCH_TOOLKIT)
    set_source_files_properties(${ARGN} PROPERTIES HEADER_FILE_ONLY ON)
  endif()
endfunction()

add_subdirectory(fakes)
if(SPIRALTORCH_TOOLKIT)
  add_subdirectory(fuzz)
endif()
add_subdirectory(unit)
add_subdirectory(programs)
add_subdirectory(consumer)
