spiraltorch_test(unit_search unit SOURCES "exact.cpp files.cpp index.cpp" embedding.cpp recorded_space.cpp)
