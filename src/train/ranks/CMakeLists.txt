target_sources(spiraltorch
  PRIVATE buckets.cpp distribution.cpp replica.cpp shares.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${PROJECT_SOURCE_DIR}/include/spiraltorch/train/distribution.hpp)
