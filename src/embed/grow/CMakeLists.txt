target_sources(spiraltorch
  PRIVATE cap_finder.cpp extend.cpp fixed_points.cpp growing_table.cpp insertion.cpp node_placer.cpp
          with_node.cpp)
