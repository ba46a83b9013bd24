target_sources(spiraltorch
  PRIVATE answers.cpp edge_file.cpp embedding.cpp files.cpp hierarchy.cpp skeleton.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${PROJECT_SOURCE_DIR}/include/spiraltorch/embed/sharded.hpp)
