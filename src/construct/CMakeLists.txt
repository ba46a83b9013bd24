target_sources(spiraltorch
  PRIVATE cap_index.cpp certificate.cpp constraints.cpp construction.cpp placement.cpp
          scaffold.cpp spanning_tree.cpp)
spiraltorch_kernels(construct kernels.cpp)
