foreach(backend IN LISTS SPIRALTORCH_BACKENDS)
  string(APPEND backend_decls "BackendInfo ${backend}_backend();\n")
  list(APPEND backend_calls "${backend}_backend()")
endforeach()
list(JOIN backend_calls ", " backend_calls)
configure_file(builtin_backends.inc.in builtin_backends.inc @ONLY)
set(inc ${PROJECT_SOURCE_DIR}/include/spiraltorch/runtime)
target_sources(spiraltorch
  PRIVATE buffer.cpp cpu_fallback.cpp empty_operands.cpp hip_runtime.cpp launch_list.cpp library.cpp parallel.cpp
          precision.cpp probe.cpp registry.cpp source_kernels.cpp stream.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${inc}/backend.hpp ${inc}/buffer.hpp ${inc}/kernel.hpp
               ${inc}/layer_detail.hpp ${inc}/op_id.hpp ${inc}/parallel.hpp
               ${inc}/placeholder.hpp ${inc}/precision.hpp ${inc}/probe.hpp
               ${inc}/source_kernel_detail.hpp ${inc}/stream.hpp)
target_include_directories(spiraltorch PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
