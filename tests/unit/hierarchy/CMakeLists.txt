spiraltorch_test(unit_hierarchy unit SOURCES
  "cycles.cpp hierarchy.cpp hostile.cpp shapes.cpp" "arrow.cpp reading.cpp split.cpp wordnet.cpp" csv.cpp write.cpp
  "concept.cpp queries.cpp")
