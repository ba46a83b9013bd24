target_sources(spiraltorch
  PRIVATE index_cache.cpp nearest.cpp point_table.cpp queries.cpp relative_queries.cpp relatives.cpp
  search_index.cpp
)
# Distances are those of unfused arithmetic, as the order of neighbours is.
set_source_files_properties(point_table.cpp TARGET_DIRECTORY spiraltorch PROPERTIES
  COMPILE_OPTIONS -ffp-contract=off SPIRALTORCH_APART ON)
