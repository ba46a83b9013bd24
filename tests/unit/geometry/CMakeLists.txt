spiraltorch_test(unit_geometry unit SOURCES "errors.cpp golden.cpp gradient.cpp group_means.cpp interrupt.cpp laws.cpp sampled_dist.cpp"
  dist_matrix.cpp lorentz.cpp lorentz_far.cpp rim.cpp view.cpp wrapped_normal.cpp)
