target_sources(spiraltorch
  PRIVATE dot.cpp graphml.cpp json.cpp newick.cpp notes.cpp pairs.cpp skos.cpp table.cpp
          round_trip.cpp write.cpp)
