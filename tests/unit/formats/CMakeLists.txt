spiraltorch_test(unit_formats unit SOURCES
  "arrows.cpp newick.cpp outline.cpp paths.cpp"
  "dot.cpp graph_rows.cpp"
  "gexf.cpp graphml.cpp json_tree.cpp xml_tree.cpp"
  json_graph.cpp
  "layouts.cpp turtle.cpp"
  "obo.cpp rdf_xml.cpp")
