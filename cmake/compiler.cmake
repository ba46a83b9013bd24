# The language of all targets, and the compilers that have it.
try_compile(spiraltorch_is_compiler_new SOURCES ${CMAKE_CURRENT_LIST_DIR}/compiler_version.cpp NO_CACHE)
if(NOT spiraltorch_is_compiler_new)
  message(FATAL_ERROR "SpiralTorch needs GCC 13 or later, or Clang 22 or later with libc++ or the library of such a "
    "GCC, but ${CMAKE_CXX_COMPILER} (${CMAKE_CXX_COMPILER_VERSION}) is none of these. Install GCC 16, name it in the "
    "variable CXX, and build in a new folder. docs/install.md says where to get it.")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)

# The project has no modules, and CMake's scan for them would turn off unity builds.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)

# spiraltorch_link_runtime(target): links GCC's C++ runtime into a shared library of the Python package, and hides its
# symbols. The package then loads on hosts with an older runtime, and beside libraries that bring their own.
function(spiraltorch_link_runtime target)
  if(CMAKE_SYSTEM_NAME STREQUAL "Linux" AND "stdc++" IN_LIST CMAKE_CXX_IMPLICIT_LINK_LIBRARIES)
    target_link_options(${target} PRIVATE -static-libstdc++ -static-libgcc LINKER:--exclude-libs,ALL)
  endif()
endfunction()
