target_sources(spiraltorch
  PRIVATE cap_index.cpp constraints.cpp construction.cpp placement.cpp
          spanning_tree.cpp)
spiraltorch_kernels(construct kernels.cpp)
