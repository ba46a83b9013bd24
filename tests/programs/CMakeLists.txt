# Programs as users write them. Each must print what its first comment says behind "Expected output:".
function(spiraltorch_printing name program source)
  add_test(NAME program.${name} COMMAND ${CMAKE_COMMAND} "-DPROGRAM=$<TARGET_FILE:${program}>;${ARGN}"
    -DSOURCE=${source} -P ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/compare.cmake
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(program.${name} PROPERTIES LABELS program TIMEOUT 300)
endfunction()

function(spiraltorch_program source)
  cmake_path(GET source STEM name)
  add_executable(program_${name} ${source})
  target_link_libraries(program_${name} PRIVATE spiraltorch::spiraltorch)
  target_compile_options(program_${name} PRIVATE ${ARGN})
  spiraltorch_printing(${name} program_${name} ${CMAKE_CURRENT_SOURCE_DIR}/${source})
endfunction()

spiraltorch_program(at_exit.cpp)
if(NOT CMAKE_CXX_FLAGS MATCHES "sanitize=.*undefined")  # which checks objects by their type information
  spiraltorch_program(no_rtti.cpp -fno-rtti)
endif()
spiraltorch_program(null_memory.cpp)
if(SPIRALTORCH_TOOLKIT)
  spiraltorch_program(before_main.cpp)
endif()
spiraltorch_program(warning.cpp)

# The examples, of which docs/cpp.md shows parts.
if(NOT SPIRALTORCH_BUILD_EXAMPLES)
  add_subdirectory(${PROJECT_SOURCE_DIR}/examples/cpp examples)
endif()
function(spiraltorch_example name)
  spiraltorch_printing(example_${name} ${name} ${PROJECT_SOURCE_DIR}/examples/cpp/${name}.cpp ${ARGN})
endfunction()
foreach(example IN ITEMS around ball classifier first hello_session own_parts selection)
  spiraltorch_example(${example})
endforeach()
spiraltorch_example(generate tests/compat/0.8.0/files/layers-counter.safetensors 4 6 7)
if(SPIRALTORCH_TOOLKIT)
  spiraltorch_example(learning)
  spiraltorch_example(links)
  spiraltorch_example(service)
  spiraltorch_example(plugin_host $<TARGET_FILE:plugin>)
endif()

# Objects of a Debug build link without more libraries than a Release build's.
add_test(NAME program.debug_build
  COMMAND bash ${CMAKE_CURRENT_SOURCE_DIR}/debug_build.sh ${PROJECT_SOURCE_DIR})
set_tests_properties(program.debug_build PROPERTIES LABELS long-compilers TIMEOUT 600
  PASS_REGULAR_EXPRESSION "^pass")

# These sources are in no build: tests/python/package/test_cpp_traps.py checks the diagnostics of the first,
# and tests/python/nn/test_nn_open.py and test_nn_papers.py run the others.
set_source_files_properties(traps.cpp open_layers.cpp open_recorded.cpp
  PROPERTIES HEADER_FILE_ONLY ON)
