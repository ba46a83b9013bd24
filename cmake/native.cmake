# Kernels for this machine's widest instruction set alone, as the library itself finds it at run time.
# A machine that has nothing wider than the plain set gets every version.
try_run(ran compiled
  SOURCES ${PROJECT_SOURCE_DIR}/cmake/print_level.cpp
          ${PROJECT_SOURCE_DIR}/src/backend/cpu/simd/machine_level.cpp
  CMAKE_FLAGS -DINCLUDE_DIRECTORIES=${PROJECT_SOURCE_DIR}/src
  RUN_OUTPUT_VARIABLE level)
string(STRIP "${level}" level)
if(NOT compiled OR NOT ran EQUAL 0)
  message(FATAL_ERROR "SPIRALTORCH_NATIVE: the program that names this machine's instruction set "
    "could not be built and run here; a build for another machine needs it OFF")
endif()
set(targets avx512 HWY_AVX3 avx2 HWY_AVX2 sse4 HWY_SSE4)
list(FIND targets ${level} place)
if(place GREATER_EQUAL 0)
  math(EXPR place "${place} + 1")
  list(GET targets ${place} target)
  target_compile_definitions(spiraltorch PRIVATE SPIRALTORCH_SIMD_ONLY=${target})
endif()
message(STATUS "Kernels for this machine alone: ${level}")
