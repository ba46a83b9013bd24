target_sources(spiraltorch
  PRIVATE construction.cpp paths.cpp refinement.cpp training.cpp)
