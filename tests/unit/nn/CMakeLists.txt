spiraltorch_test(unit_nn unit SOURCES 
  "compose.cpp hyperbolic.cpp layers.cpp loading.cpp losses.cpp module.cpp regularise.cpp state_file.cpp zspace_projector.cpp"
  graph.cpp hyperbolic_reference.cpp learnable_ball.cpp poincare_layers.cpp recorded.cpp "generation.cpp open.cpp spellings.cpp transformer.cpp")
