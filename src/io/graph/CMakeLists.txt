target_sources(spiraltorch
  PRIVATE arrows.cpp dot.cpp dot_tokens.cpp gexf.cpp graph_table.cpp
          graphml.cpp json_detection.cpp json_graph.cpp json_ld.cpp json_tree.cpp
          json_tree_dialect.cpp mermaid.cpp nested_table.cpp newick.cpp newick_tokens.cpp obo.cpp
          outline.cpp outline_line.cpp paths.cpp paths_dialect.cpp
          rdf.cpp rdf_graph.cpp rdf_selection.cpp rdf_words.cpp rdf_xml.cpp turtle.cpp
          turtle_terms.cpp xml_tree.cpp yaml.cpp)
