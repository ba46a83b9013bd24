target_sources(spiraltorch
  PRIVATE extend.cpp ground.cpp precision.cpp range_index.cpp rows.cpp spot.cpp spot_cost.cpp spot_parents.cpp
          spot_slope.cpp with_node.cpp)
