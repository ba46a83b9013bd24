set(inc ${PROJECT_SOURCE_DIR}/include/spiraltorch/sot)
target_sources(spiraltorch
  PRIVATE packing.cpp plan.cpp tensors.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${inc}/plan.hpp)
