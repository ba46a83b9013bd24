spiraltorch_test(unit_search unit SOURCES
  "embedding.cpp recorded_space.cpp"
  "exact.cpp files.cpp index.cpp")
