set(inc ${PROJECT_SOURCE_DIR}/include/spiraltorch/geometry)
target_sources(spiraltorch
  PRIVATE detail.cpp euclidean.cpp functions.cpp gradient.cpp group_means.cpp layers.cpp lorentz.cpp
          operands.cpp poincare_ball.cpp sampled_dist.cpp view.cpp wrapped_normal.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${inc}/group_means.hpp ${inc}/lorentz.hpp ${inc}/manifold.hpp
               ${inc}/detail.hpp ${inc}/poincare_ball.hpp ${inc}/sampled_dist.hpp
               ${inc}/wrapped_normal.hpp)
spiraltorch_apart(sampled_dist.cpp)  # it computes, and the folder's unit is barely optimised
