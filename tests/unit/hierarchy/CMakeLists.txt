spiraltorch_test(unit_hierarchy unit SOURCES
  "arrow.cpp reading.cpp split.cpp wordnet.cpp"
  "concept.cpp csv.cpp queries.cpp"
  "cycles.cpp hierarchy.cpp hostile.cpp shapes.cpp write.cpp")
