set(inc ${PROJECT_SOURCE_DIR}/include/spiraltorch/tensor)
target_sources(spiraltorch
  PRIVATE arrays.cpp autograd.cpp complex_tensor.cpp copy_on_write.cpp deferred_checks.cpp exchange.cpp files.cpp
          gradient_parts.cpp host_copy.cpp index_tensor.cpp leaf_gradients.cpp mark.cpp mask.cpp
          recent_passes.cpp readout.cpp recorded_space.cpp repr.cpp row_gradient.cpp saved_foreign_memory.cpp
          deferred_copy.cpp origins.cpp region.cpp sizes.cpp tensor.cpp value_checks.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${inc}/autograd.hpp ${inc}/complex_tensor.hpp ${inc}/detail.hpp ${inc}/exchange.hpp ${inc}/files.hpp
               ${inc}/index_tensor.hpp ${inc}/mark.hpp ${inc}/mask.hpp
               ${inc}/dimensions.hpp ${inc}/joint_backward.hpp ${inc}/origins.hpp ${inc}/region.hpp ${inc}/sizes.hpp
               ${inc}/samples.hpp ${inc}/recorded_space.hpp ${inc}/recording.hpp ${inc}/row_gradient.hpp ${inc}/tensor.hpp)
# Conversions between types and the loops over masks need the vectoriser, which this folder's unit lacks.
spiraltorch_apart(arrays.cpp mask.cpp)
