# Stand-ins for vendors' run-time libraries, opened by tests.
add_compile_options($<$<CONFIG:Release>:-O1>)

function(fake_gpu name)
  add_library(${name} MODULE gpu/blas.cpp gpu/collectives.cpp gpu/compiler.cpp gpu/driver.cpp
    gpu/streams.cpp gpu/threads.cpp)
  set_target_properties(${name} PROPERTIES UNITY_BUILD ${SPIRALTORCH_UNITS})
  target_compile_definitions(${name} PRIVATE ${ARGN})
  target_compile_options(${name} PRIVATE -Wno-maybe-uninitialized)  # getcontext fills what it is given
endfunction()
fake_gpu(fake_cuda)
fake_gpu(fake_cuda12 FAKE_NVRTC=12)
fake_gpu(fake_hip FAKE_HIP)
file(GENERATE OUTPUT rocblas/library/TensileLibrary_lazy_gfx90a.dat CONTENT "")
fake_gpu(fake_hip_no_count FAKE_HIP FAKE_HIP_NO_COUNT)

if(NOT wgpu IN_LIST SPIRALTORCH_BACKENDS)
  return()
endif()
add_library(fake_wgpu_parts OBJECT
  wgpu/adapter.cpp wgpu/compute.cpp wgpu/control.cpp wgpu/execute.cpp wgpu/memory.cpp)
set_target_properties(fake_wgpu_parts PROPERTIES POSITION_INDEPENDENT_CODE ON UNITY_BUILD ${SPIRALTORCH_UNITS})
target_include_directories(fake_wgpu_parts SYSTEM PUBLIC ${SPIRALTORCH_WEBGPU_INCLUDE})
foreach(variant IN ITEMS "" _OLD _NO_EVENTS)
  string(TOLOWER "fake_wgpu${variant}" name)
  add_library(${name} MODULE wgpu/entry.cpp)
  target_link_libraries(${name} PRIVATE fake_wgpu_parts)
  target_compile_definitions(${name} PRIVATE "FAKE_WGPU${variant}")
endforeach()
