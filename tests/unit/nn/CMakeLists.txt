spiraltorch_test(unit_nn unit SOURCES
  "compose.cpp hyperbolic.cpp layers.cpp loading.cpp losses.cpp module.cpp regularise.cpp state_file.cpp \
zspace_projector.cpp"
  "generation.cpp learnable_ball.cpp open.cpp poincare_layers.cpp recorded.cpp spellings.cpp transformer.cpp"
  "graph.cpp images.cpp recurrent.cpp"
  hyperbolic_reference.cpp)
