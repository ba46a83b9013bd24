set(inc ${PROJECT_SOURCE_DIR}/include/spiraltorch/dist)
target_sources(spiraltorch
  PRIVATE communicator.cpp control.cpp cost.cpp group.cpp launcher.cpp mpi.cpp nccl.cpp rendezvous.cpp
          selection.cpp start.cpp wait.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${inc}/communicator.hpp ${inc}/cost.hpp ${inc}/selection.hpp)
add_subdirectory(mpi)
