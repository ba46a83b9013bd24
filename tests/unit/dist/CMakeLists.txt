# The cases hold for any number of ranks. SPIRALTORCH_TEST_BACKEND=nccl runs them on a real GPU.
spiraltorch_test(unit_dist unit SOURCES "collectives.cpp embeddings.cpp selection.cpp training.cpp")
spiraltorch_needs_toolkit(embeddings.cpp)
set(ranks ${PROJECT_SOURCE_DIR}/tools/ranks.py)
foreach(mpi IN ITEMS openmpi mpich)
  find_program(SPIRALTORCH_RUN_${mpi} mpirun.${mpi})
  if(TARGET spiraltorch_${mpi} AND SPIRALTORCH_RUN_${mpi})
    add_dependencies(unit_dist spiraltorch_${mpi})
    spiraltorch_case(unit_dist.${mpi} unit ${ranks} ${mpi} 2 $<TARGET_FILE:unit_dist>)
    if(mpi STREQUAL "mpich")
      set_tests_properties(unit_dist.mpich PROPERTIES LABELS long-ranks)
    endif()
    string(TOUPPER ${mpi} name)
    # MPI keeps memory to its end, and Open MPI takes its own locks in two orders. UCX's hooks for
    # memory crash beside those of the thread sanitizer.
    set_tests_properties(unit_dist.${mpi} PROPERTIES PROCESSORS 2 ENVIRONMENT
      "SPIRALTORCH_LIB_SPIRALTORCH_${name}=$<TARGET_FILE:spiraltorch_${mpi}>;ASAN_OPTIONS=detect_leaks=0;\
TSAN_OPTIONS=detect_deadlocks=0;UCX_MEM_EVENTS=no")
  endif()
endforeach()

function(on_fake_gpus backend vendor count)
  if(NOT vendor IN_LIST SPIRALTORCH_BACKENDS)
    return()
  endif()
  add_dependencies(unit_dist fake_${vendor})
  spiraltorch_case(unit_dist.${backend} unit ${ranks} plain ${count} $<TARGET_FILE:unit_dist>)
  list(TRANSFORM ARGN REPLACE "(.+)" "SPIRALTORCH_LIB_\\1=$<TARGET_FILE:fake_${vendor}>")
  set_tests_properties(unit_dist.${backend} PROPERTIES PROCESSORS 2 ENVIRONMENT "${ARGN};\
SPIRALTORCH_TEST_BACKEND=${backend};FAKE_GPU_DEVICES=${count};FAKE_GPU_UNITS=2;\
SPIRALTORCH_CACHE_DIR=${CMAKE_CURRENT_BINARY_DIR}/cache")
endfunction()
on_fake_gpus(nccl cuda 2 CUDA NVRTC CUBLASLT NCCL)
on_fake_gpus(rccl hip 2 AMDHIP64 HIPRTC ROCBLAS RCCL)
if(TEST unit_dist.rccl)  # the code of NCCL, with other names of functions
  set_tests_properties(unit_dist.rccl PROPERTIES LABELS long-ranks)
endif()
