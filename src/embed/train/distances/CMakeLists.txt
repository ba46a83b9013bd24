target_sources(spiraltorch
  PRIVATE construction.cpp paths.cpp training.cpp)
