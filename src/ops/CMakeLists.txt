set(inc ${PROJECT_SOURCE_DIR}/include/spiraltorch/ops)
target_sources(spiraltorch
  PRIVATE attention.cpp compare.cpp complex.cpp elementwise.cpp equality.cpp gather.cpp inplace.cpp linear.cpp loss.cpp matrix.cpp methods.cpp norm.cpp rank.cpp
          rank_plans.cpp rank_range.cpp rank_tune.cpp reduce.cpp select.cpp statistics.cpp
          filtered_ranks.cpp kv_cache.cpp kv_cache_state.cpp positions.cpp sampled.cpp sampling.cpp
          cached_uploads.cpp creation.cpp dimensions.cpp epilogue.cpp random.cpp
          batch_norm.cpp images.cpp grouped_convolution.cpp recurrence.cpp
          along_axes.cpp axes.cpp broadcast.cpp indexing.cpp join.cpp matmul.cpp selection.cpp
          custom.cpp edge_split.cpp indices.cpp negative_edges.cpp sampled_neighbors.cpp sparse_composed.cpp sparse_matrix.cpp sparse_ops.cpp sparse_pattern.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${inc}/attention.hpp ${inc}/compare.hpp ${inc}/elementwise.hpp ${inc}/gather.hpp ${inc}/loss.hpp ${inc}/matrix.hpp ${inc}/rank.hpp
               ${inc}/rank_into.hpp ${inc}/reduce.hpp ${inc}/sampled.hpp ${inc}/select.hpp ${inc}/statistics.hpp
               ${inc}/creation.hpp ${inc}/custom.hpp ${inc}/edge_split.hpp ${inc}/indices.hpp ${inc}/kv_cache.hpp ${inc}/sampling.hpp ${inc}/sparse.hpp
               ${inc}/axes.hpp ${inc}/indexing.hpp)
spiraltorch_apart(equality.cpp filtered_ranks.cpp sampled.cpp selection.cpp)  # they compute, and the folder's unit is barely optimised
# A square root that sets errno is not vectorised. GCC would remark on how it passed complex numbers before version 4.4.
set_source_files_properties(complex.cpp TARGET_DIRECTORY spiraltorch PROPERTIES
  COMPILE_OPTIONS "-fno-math-errno;-Wno-psabi" SKIP_PRECOMPILE_HEADERS ON SPIRALTORCH_APART ON)
