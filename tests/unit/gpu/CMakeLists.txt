# Every operation on a GPU against the CPU. In these runs the GPU is WebGPU's first adapter, which must
# be there; SPIRALTORCH_TEST_CARD=cuda names another, and SPIRALTORCH_LONG_TESTS=1 adds inputs of all sizes.
if(SPIRALTORCH_TEST_WGPU_LIBRARY)
  # These cases compile the most kernels, and cheaper tests cover their operations. The runs at full size have them.
  set(slowest "lorentz: row-wise operations*" "ball: gradients of row-wise*" "elementwise: random operands"
    "*rank: layouts of rows*" "*rank: families by radix")
  # These cases repeat operations of cheaper ones with further variants of their kernels.
  set(variants "ball: row-wise operations" "ball: repeated rows*" "ball: gradients of repeated rows*"
    "lorentz: repeated rows*" "attention: ragged*" "optim: rules on the ball*" "parts: sums*" "parts: softmax*"
    "elementwise: special values" "*rank: many rows" "*rank: the sort of many*" "*rank: repeats give*"
    "linear: the fused steps of*" "matmul: large tiles" "layer norm and its gradients: shapes*" "softmax: shapes")
  # The adapter takes minutes to compile the kernels, so .ci/run and `./test.sh gpu` run this program on it.
  spiraltorch_test(unit_gpu long-ci SPLIT points=ball:*,lorentz:* WITHOUT ${slowest} ${variants} SOURCES
    "attention.cpp elementwise.cpp"
    "ball.cpp ball_tiles.cpp gather.cpp layers.cpp"
    "ball_grad.cpp embed.cpp linear.cpp reduce.cpp"
    "ball_mean.cpp rank_golden.cpp rank_range.cpp row_gradient.cpp softmax.cpp"
    "data.cpp detour.cpp lorentz.cpp search.cpp table.cpp"
    "embed_distances.cpp embed_pools.cpp parts.cpp sampling.cpp survive.cpp"
    "loss.cpp metrics.cpp optim.cpp pointwise.cpp"
    matmul.cpp
    training.cpp
    norm.cpp
    rank.cpp)
  spiraltorch_needs_toolkit(embed.cpp embed_distances.cpp embed_pools.cpp)
  target_include_directories(unit_gpu SYSTEM PRIVATE ${SPIRALTORCH_WEBGPU_INCLUDE})
  set(patience 1500)  # seconds: a slow core needs nine minutes to compile all kernels
  # The golden vectors once more, their inputs on the adapter. (Python's tests do the traces.)
  foreach(layer IN ITEMS geometry zspace)
    add_dependencies(unit_gpu unit_${layer})
    spiraltorch_case(unit_${layer}.wgpu unit unit_${layer} -tc=golden* -tce=*traces*)
  endforeach()
  set(adapter "SPIRALTORCH_WGPU_SOFTWARE=1;SPIRALTORCH_TEST_WGPU=1;SPIRALTORCH_TEST_DEVICE=wgpu;\
SPIRALTORCH_LIB_WGPU_NATIVE=${SPIRALTORCH_TEST_WGPU_LIBRARY}")
  list(JOIN variants "," variants)
  spiraltorch_case(unit_gpu.variants long-ci unit_gpu "-tc=${variants}")
  set_tests_properties(unit_gpu unit_gpu.points unit_gpu.variants unit_geometry.wgpu unit_zspace.wgpu PROPERTIES
    COST 100 TIMEOUT ${patience} ENVIRONMENT "${adapter}")

  # at_full_size(name environment): all cases with all their inputs, in two halves.
  function(at_full_size name environment)
    spiraltorch_case(${name} long-gpu unit_gpu "-tce=ball:*,lorentz:*")
    spiraltorch_case(${name}.points long-gpu unit_gpu "-tc=ball:*,lorentz:*")
    set_tests_properties(${name} ${name}.points PROPERTIES
      TIMEOUT ${patience} ENVIRONMENT "${environment};SPIRALTORCH_LONG_TESTS=1")
  endfunction()
  at_full_size(unit_gpu.full "${adapter}")

  if(cuda IN_LIST SPIRALTORCH_BACKENDS)  # once more, on an emulated NVIDIA GPU
    add_dependencies(unit_gpu fake_cuda)
    set(fake $<TARGET_FILE:fake_cuda>)
    set(emulated "SPIRALTORCH_TEST_WGPU=1;SPIRALTORCH_TEST_CARD=cuda;SPIRALTORCH_LIB_CUDA=${fake};\
FAKE_GPU_SHARED=232448;\
SPIRALTORCH_LIB_NVRTC=${fake};SPIRALTORCH_LIB_CUBLASLT=${fake};\
SPIRALTORCH_CACHE_DIR=${CMAKE_CURRENT_BINARY_DIR}/cache")
    at_full_size(unit_gpu.cuda.full "${emulated}")
    # One case for each family of kernels that CUDA has of its own, and some translated ones.
    spiraltorch_case(unit_gpu.cuda unit unit_gpu "-tc=*native* a warp a row,*native* split rows,\
ball: tiles of rows,embed_pools: short steps*,embed: distances*,embed_ranks: coincident*,\
embed_nearest*,attention*,linear: a block*,parts: a barycenter*,\
sampling*,softmax: rows sum*,ball: gyromidpoint,pointwise: random*,the op table*")
    set_tests_properties(unit_gpu.cuda PROPERTIES COST 90 TIMEOUT ${patience} ENVIRONMENT "${emulated}")
  endif()
else()
  message(STATUS "WebGPU's conformance tests are left out: no library (pip install wgpu==0.33.0)")
endif()
