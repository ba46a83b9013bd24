cmake_minimum_required(VERSION 4.4)
project(spiraltorch VERSION 0.15.0 LANGUAGES CXX
  DESCRIPTION "Machine learning in hyperbolic space, with a toolkit for taxonomies")

set(spiraltorch_all_backends cpu wgpu cuda hip)
set(SPIRALTORCH_BACKENDS "${spiraltorch_all_backends}" CACHE STRING "Back ends to build")
option(SPIRALTORCH_BUILD_TESTS "Build the tests" ${PROJECT_IS_TOP_LEVEL})
option(SPIRALTORCH_BUILD_BENCH "Build the benchmarks" OFF)
option(SPIRALTORCH_BUILD_EXAMPLES "Build the C++ examples" OFF)
option(SPIRALTORCH_BUILD_PYTHON "Build the Python extension" OFF)
option(SPIRALTORCH_INSTALL "Generate install rules" ${PROJECT_IS_TOP_LEVEL})
option(SPIRALTORCH_NATIVE "Kernels for this machine's instruction set alone: quicker to compile" OFF)
option(SPIRALTORCH_TOOLKIT "Build the taxonomy toolkit and the command line beside the training stack" ON)

if(SPIRALTORCH_BUILD_PYTHON AND NOT SPIRALTORCH_TOOLKIT)
  message(FATAL_ERROR "The Python package needs the taxonomy toolkit: SPIRALTORCH_TOOLKIT=OFF is for the C++ "
    "library alone. Set SPIRALTORCH_TOOLKIT=ON or SPIRALTORCH_BUILD_PYTHON=OFF.")
endif()

# The layers that SPIRALTORCH_TOOLKIT=OFF leaves out. tools/check_tree.py keeps the others from including them.
set(spiraltorch_toolkit_layers hierarchy search construct embed view sharded semantic classify serve command)

if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
  set(CMAKE_BUILD_TYPE Release)
endif()

include(cmake/compiler.cmake)
find_package(Threads REQUIRED)
include(cmake/ccache.cmake)
include(cmake/python.cmake)
include(cmake/headers.cmake)
include(cmake/httplib.cmake)
include(cmake/units.cmake)

add_library(spiraltorch)
add_library(spiraltorch::spiraltorch ALIAS spiraltorch)
target_compile_features(spiraltorch PUBLIC cxx_std_23)
set_target_properties(spiraltorch PROPERTIES
  CXX_EXTENSIONS OFF
  POSITION_INDEPENDENT_CODE ON
  # Before 1.0 a minor version may change what programs are linked with.
  VERSION ${PROJECT_VERSION} SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR}
  CXX_VISIBILITY_PRESET hidden
  VISIBILITY_INLINES_HIDDEN ON
  UNITY_BUILD OFF  # cmake/units.cmake joins what may be joined
  VERIFY_INTERFACE_HEADER_SETS ON)
if(NOT BUILD_SHARED_LIBS)
  target_compile_definitions(spiraltorch PUBLIC SPIRALTORCH_STATIC)
endif()
if(NOT SPIRALTORCH_TOOLKIT)
  target_compile_definitions(spiraltorch PUBLIC SPIRALTORCH_NO_TOOLKIT)
endif()
if(SPIRALTORCH_NATIVE)
  include(cmake/native.cmake)
endif()
# Highway is used as headers only: its assertions, on without optimisation, would want its library.
target_compile_definitions(spiraltorch PRIVATE HWY_IS_DEBUG_BUILD=0)
# Errors name the file they come from, not the folder where it was compiled.
target_compile_options(spiraltorch PRIVATE -fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=)
# These are used as headers only: nothing of them is linked or installed.
target_include_directories(spiraltorch SYSTEM PRIVATE ${SPIRALTORCH_HIGHWAY_INCLUDE}
  ${SPIRALTORCH_KISSFFT_INCLUDE} ${SPIRALTORCH_JSON_INCLUDE} ${SPIRALTORCH_XXHASH_INCLUDE} ${SPIRALTORCH_CLI11_INCLUDE})
target_link_libraries(spiraltorch PUBLIC Threads::Threads PRIVATE ${CMAKE_DL_LIBS})
include(cmake/compression.cmake)
add_subdirectory(src)
if(SPIRALTORCH_BUILD_PYTHON)
  add_subdirectory(python)
endif()
if(SPIRALTORCH_BUILD_BENCH)
  add_subdirectory(bench)
elseif(SPIRALTORCH_BUILD_TESTS)
  add_subdirectory(bench EXCLUDE_FROM_ALL)  # on request, and for clang-tidy's compile commands
endif()
if(SPIRALTORCH_BUILD_EXAMPLES)
  add_subdirectory(examples/cpp)
endif()
if(SPIRALTORCH_INSTALL)
  include(cmake/install.cmake)
endif()
if(SPIRALTORCH_BUILD_TESTS)
  find_path(SPIRALTORCH_DOCTEST_INCLUDE doctest/doctest.h)
  if(SPIRALTORCH_DOCTEST_INCLUDE)
    enable_testing()
    add_subdirectory(tests)
  else()
    message(STATUS "No tests: they want doctest (apt install doctest-dev)")
  endif()
endif()
