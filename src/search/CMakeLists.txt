set(inc ${PROJECT_SOURCE_DIR}/include/spiraltorch/search)
target_sources(spiraltorch
  PRIVATE build.cpp segmented_tree.cpp index.cpp names.cpp query.cpp sharded.cpp space.cpp tree_file.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${inc}/index.hpp ${inc}/points.hpp ${inc}/sharded.hpp)
spiraltorch_kernels(search walk.cpp)
# Neighbours are those of unfused arithmetic on every machine: what bounds them has to agree.
set_source_files_properties(build.cpp index.cpp query.cpp sharded.cpp space.cpp TARGET_DIRECTORY spiraltorch PROPERTIES
  COMPILE_OPTIONS -ffp-contract=off SPIRALTORCH_APART ON)
