set(inc ${PROJECT_SOURCE_DIR}/include/spiraltorch/nn)
target_sources(spiraltorch
  PRIVATE axis_operations.cpp constants.cpp matrix_operations.cpp manifold_map.cpp operations.cpp program.cpp recorded_module.cpp replay.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${inc}/manifold_map.hpp ${inc}/recorded_module.hpp)
