set(inc ${PROJECT_SOURCE_DIR}/include/spiraltorch/sharded)
target_sources(spiraltorch
  PRIVATE embedding.cpp files.cpp folder.cpp hierarchy.cpp name_directory.cpp
          queries.cpp skeleton.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${inc}/sharded.hpp)
