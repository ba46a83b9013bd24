target_sources(spiraltorch
  PRIVATE bounded_step.cpp column_moments.cpp default_step.cpp loss_unit.cpp options.cpp
          prediction_source.cpp rates.cpp standard_layers.cpp standard_step.cpp table_step.cpp)
spiraltorch_kernels(column_loops column_loops.cpp)
