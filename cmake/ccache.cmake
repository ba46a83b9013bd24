# ccache where it is installed, unless another launcher is chosen or the library is part of another project.
option(SPIRALTORCH_CCACHE "Compile through ccache where it is installed" ${PROJECT_IS_TOP_LEVEL})
if(NOT SPIRALTORCH_CCACHE OR CMAKE_CXX_COMPILER_LAUNCHER)
  return()
endif()
find_program(SPIRALTORCH_CCACHE_PROGRAM ccache)
if(NOT SPIRALTORCH_CCACHE_PROGRAM)
  return()
endif()
# Without this sloppiness it caches nothing that uses a precompiled header. The depend mode saves
# preprocessing a source that is not in the cache.
set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_DEPEND=1
  CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime ${SPIRALTORCH_CCACHE_PROGRAM})
if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
  add_compile_options("SHELL:-Xclang -fno-pch-timestamp")
endif()
