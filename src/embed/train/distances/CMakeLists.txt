target_sources(spiraltorch
  PRIVATE construction.cpp paths.cpp spectral.cpp training.cpp)
