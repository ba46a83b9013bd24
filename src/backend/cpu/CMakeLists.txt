target_sources(spiraltorch PRIVATE
  affine.cpp
  allocator.cpp
  attention.cpp
  ball.cpp
  ball_coefficients.cpp
  ball_grad.cpp
  ball_grad_sums.cpp
  ball_mean.cpp
  ball_stage.cpp
  bands.cpp
  channels.cpp
  convolution.cpp
  cpu.cpp
  data.cpp
  strided_copy.cpp
  elementwise.cpp
  embed.cpp
  embed_nearest.cpp
  embed_ranks.cpp
  entry_loss.cpp
  gather.cpp
  indices.cpp
  linear.cpp
  lorentz.cpp
  loss.cpp
  matmul.cpp
  metrics.cpp
  mlr.cpp
  norm.cpp
  optim.cpp
  page_cache.cpp
  pair_distances.cpp
  pointwise.cpp
  rank.cpp
  rank_radix.cpp
  rank_range.cpp
  recurrent.cpp
  reduce.cpp
  sampling.cpp
  softmax.cpp
  sparse.cpp
  simd/level.cpp
  simd/machine_level.cpp)
spiraltorch_apart(ball.cpp ball_mean.cpp linear.cpp mlr.cpp optim.cpp pair_distances.cpp
  reduce.cpp)
# Their loops are vectorised from -O3 on.
spiraltorch_apart(convolution.cpp data.cpp elementwise.cpp entry_loss.cpp gather.cpp indices.cpp metrics.cpp pointwise.cpp reduce.cpp strided_copy.cpp)
# Two files whose private names collide stand in different units.
spiraltorch_kernels(points simd/ball.cpp)
spiraltorch_kernels(steps simd/gemm.cpp simd/optim.cpp simd/embed.cpp)
spiraltorch_kernels(attention simd/attention.cpp)
spiraltorch_kernels(channels simd/channels.cpp)
spiraltorch_kernels(recurrent simd/recurrent.cpp)
spiraltorch_kernels(few_rows simd/few_rows.cpp simd/integers.cpp)
spiraltorch_kernels(random simd/random.cpp)
spiraltorch_kernels(ranks simd/embed_ranks.cpp)
spiraltorch_kernels(rows simd/mlr.cpp simd/loss.cpp)
spiraltorch_kernels(row_groups simd/rows.cpp simd/wide_functions.cpp)
spiraltorch_kernels(elements simd/elementwise.cpp simd/reduce.cpp simd/affine.cpp)
spiraltorch_kernels(row_sums simd/row_sums.cpp)
spiraltorch_kernels(selection simd/select.cpp)
spiraltorch_kernels(slopes simd/ball_grad.cpp)
spiraltorch_kernels(hyperboloid simd/lorentz_rows.cpp)
spiraltorch_kernels(pairs simd/pair_distances.cpp)
spiraltorch_kernels(layers simd/row_layers.cpp simd/hyperplane_layers.cpp simd/pooling_layers.cpp)
spiraltorch_kernels(ball_means simd/ball_batch_norm.cpp simd/ball_midpoint.cpp)
spiraltorch_kernels(conv_norm simd/conv_norm_layers.cpp)
spiraltorch_kernels(tables simd/embedding_layers.cpp)
# Ranks and neighbours are those of unfused arithmetic on every machine.
set_source_files_properties(embed_nearest.cpp embed_ranks.cpp TARGET_DIRECTORY spiraltorch PROPERTIES
  COMPILE_OPTIONS -ffp-contract=off SPIRALTORCH_APART ON)
