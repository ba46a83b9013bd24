target_sources(spiraltorch
  PRIVATE cell_name.cpp closure_rows.cpp code_tree.cpp column_roles.cpp column_stats.cpp concept_columns.cpp
          concept_rows.cpp detect_by_names.cpp detect_by_values.cpp
          detect_nodes.cpp evidence.cpp export_parts.cpp file_levels.cpp files.cpp foreign_keys.cpp given_layout.cpp
          graph_rows.cpp header.cpp
          json_records.cpp layout_detector.cpp layout_options.cpp level_records.cpp levels_by_names.cpp
          levels_by_values.cpp multi_table.cpp node_labels.cpp node_rows.cpp
          non_tabular.cpp normalize_nodes.cpp
          omitted_columns.cpp options.cpp pair_rows.cpp path_column.cpp rdf_statements.cpp
          read.cpp reading_checks.cpp reverse.cpp reading_search.cpp refused_tables.cpp rival_layouts.cpp scheme_rows.cpp
          table_layout.cpp table_parts.cpp tree_names.cpp veto.cpp warnings.cpp)
