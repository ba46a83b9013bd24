target_sources(spiraltorch
  PRIVATE answers.cpp edge_file.cpp edge_layout.cpp embedding.cpp files.cpp folder.cpp hierarchy.cpp
          skeleton.cpp)
