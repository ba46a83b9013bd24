spiraltorch_test(unit_semantic unit SOURCES index.cpp)
