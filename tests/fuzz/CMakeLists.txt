# Readers against mutated files. `tools/long_checks.sh fuzz` runs them for longer, under the sanitizers.
add_executable(fuzz_readers driver.cpp models.cpp readers.cpp tables.cpp)
target_compile_options(fuzz_readers PRIVATE $<$<CONFIG:Release>:-O1>)
target_link_libraries(fuzz_readers PRIVATE spiraltorch::spiraltorch)
target_compile_definitions(fuzz_readers PRIVATE
  SPIRALTORCH_FORMATS="${PROJECT_SOURCE_DIR}/tests/files/formats")
target_include_directories(fuzz_readers PRIVATE
  ${PROJECT_SOURCE_DIR}/src ${PROJECT_SOURCE_DIR}/tests/support)
add_test(NAME fuzz_readers COMMAND fuzz_readers --runs 20000)
set_tests_properties(fuzz_readers PROPERTIES LABELS fuzz TIMEOUT 600)

# The same entry under libFuzzer, which looks at the coverage: for builds by Clang with
# CMAKE_CXX_FLAGS="-fsanitize=fuzzer-no-link,address,undefined".
if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
  add_executable(libfuzzer_readers EXCLUDE_FROM_ALL models.cpp readers.cpp tables.cpp)
  target_link_libraries(libfuzzer_readers PRIVATE spiraltorch::spiraltorch)
  target_link_options(libfuzzer_readers PRIVATE -fsanitize=fuzzer)
  target_compile_definitions(libfuzzer_readers PRIVATE
    SPIRALTORCH_FORMATS="${PROJECT_SOURCE_DIR}/tests/files/formats")
  target_include_directories(libfuzzer_readers PRIVATE
    ${PROJECT_SOURCE_DIR}/src ${PROJECT_SOURCE_DIR}/tests/support)
endif()
