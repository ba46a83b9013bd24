target_sources(spiraltorch PRIVATE column_moments.cpp options.cpp standard_layers.cpp standard_step.cpp)
spiraltorch_kernels(column_loops column_loops.cpp)
