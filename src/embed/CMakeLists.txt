set(inc ${PROJECT_SOURCE_DIR}/include/spiraltorch/embed)
target_sources(spiraltorch
  PRIVATE ancestors.cpp closure.cpp compare.cpp cycles.cpp embedding.cpp embedding_file.cpp embedding_labels.cpp
          embedding_report.cpp evaluation.cpp export.cpp export_vectors.cpp forest.cpp from_points.cpp goal.cpp hierarchy.cpp
          hierarchy_builder.cpp kept_tree.cpp name_table.cpp node_names.cpp packed_hierarchy.cpp
          places.cpp points.cpp queries.cpp ranks.cpp read_points.cpp report.cpp
          report_text.cpp schedule.cpp searched.cpp split.cpp start.cpp store.cpp training.cpp
          unused_options.cpp wide_points.cpp wordnet.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${inc}/compare.hpp ${inc}/distortion.hpp ${inc}/embedding.hpp ${inc}/growth.hpp ${inc}/hierarchy.hpp
               ${inc}/points.hpp ${inc}/report.hpp ${inc}/sharded.hpp ${inc}/vectors.hpp)
spiraltorch_apart(closure.cpp cycles.cpp export_vectors.cpp kept_tree.cpp name_table.cpp read_points.cpp schedule.cpp
  searched.cpp split.cpp start.cpp wordnet.cpp)
# Distances are those of unfused arithmetic, as the order of neighbours is.
set_source_files_properties(places.cpp TARGET_DIRECTORY spiraltorch PROPERTIES
  COMPILE_OPTIONS -ffp-contract=off SPIRALTORCH_APART ON)
add_subdirectory(grow)
add_subdirectory(distances)
add_subdirectory(guess)
add_subdirectory(read)
add_subdirectory(shards)
add_subdirectory(tiles)
add_subdirectory(view)
add_subdirectory(write)
