spiraltorch_test(unit_geometry unit SOURCES
  dist_matrix.cpp
  "errors.cpp golden.cpp gradient.cpp group_means.cpp interrupt.cpp laws.cpp lorentz_far.cpp sampled_dist.cpp \
view.cpp wrapped_normal.cpp"
  lorentz.cpp
  rim.cpp)
