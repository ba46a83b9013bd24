# CUDA and HIP on emulated GPUs. Each case has a GPU in a state of its own, and so a process.
spiraltorch_test(unit_rtc unit SOURCES "errors.cpp kernel_cache.cpp translate.cpp" "products.cpp sharing.cpp")
target_compile_definitions(unit_rtc PRIVATE
  SPIRALTORCH_FAKE_CUDA="$<TARGET_FILE:fake_cuda>" SPIRALTORCH_FAKE_HIP="$<TARGET_FILE:fake_hip>")
add_dependencies(unit_rtc fake_cuda fake_hip)
foreach(process IN ITEMS
    "no driver" "no compiler" "no device" "a driver that does not start" "two devices"
    "a GPU that the compiler does not know" "a GPU newer than the compiler"
    "a driver that does not name the architecture" "memory runs out" "a kernel that does not compile"
    "a call that fails once" "a GPU that is full when it is opened"
    "a thread that cannot use the GPU" "a kernel that cannot be loaded" "a lost device"
    "a child of one that looked for GPUs" "a forked child"
    "native kernels are turned off"
    "a second process compiles nothing" "another driver compiles anew"
    "a damaged file is compiled anew" "a folder that cannot be written"
    "products by the vendor" "products without the vendor" "a product that fails"
    "memory of another library")
  string(REPLACE " " "_" name ${process})
  foreach(vendor IN ITEMS cuda hip)
    spiraltorch_case(unit_rtc.${name}.${vendor} unit unit_rtc -ns "-tc=process: ${process}")
    set_tests_properties(unit_rtc.${name}.${vendor} PROPERTIES ENVIRONMENT FAKE_GPU_VENDOR=${vendor})
  endforeach()
endforeach()

# Whole training steps against the CPU's. Without this environment the program takes a real GPU.
spiraltorch_test(unit_dense unit SOURCES dense_steps.cpp)
add_dependencies(unit_dense fake_cuda)
spiraltorch_case(unit_dense.refused unit unit_dense -ns "-tc=process: *")
set(fake $<TARGET_FILE:fake_cuda>)
set_tests_properties(unit_dense unit_dense.refused PROPERTIES ENVIRONMENT "FAKE_GPU_UNITS=5;\
SPIRALTORCH_LIB_CUDA=${fake};SPIRALTORCH_LIB_NVRTC=${fake};SPIRALTORCH_LIB_CUBLASLT=${fake};\
SPIRALTORCH_CACHE_DIR=${CMAKE_CURRENT_BINARY_DIR}/cache")
