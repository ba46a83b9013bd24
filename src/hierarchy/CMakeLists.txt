set(inc ${PROJECT_SOURCE_DIR}/include/spiraltorch/hierarchy)
target_sources(spiraltorch
  PRIVATE ancestors.cpp closure.cpp concept.cpp cycles.cpp diff.cpp hierarchy.cpp hierarchy_builder.cpp name_table.cpp
          node_graph.cpp node_iris.cpp node_lookup.cpp node_matching.cpp node_resolver.cpp option_spellings.cpp packed_hierarchy.cpp
          parts.cpp queries.cpp record_trace.cpp report.cpp similarity.cpp split.cpp statement_diff.cpp
          statements.cpp subtree.cpp totals.cpp word_index.cpp wordnet.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${inc}/../hierarchy.hpp ${inc}/concept.hpp ${inc}/detail.hpp ${inc}/diff.hpp ${inc}/hierarchy.hpp
               ${inc}/read_options.hpp)
add_subdirectory(read)
add_subdirectory(write)
