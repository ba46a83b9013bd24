spiraltorch_sources(_core
  "hierarchy.cpp hierarchy_edges.cpp"
  "complex_tensor.cpp geometry.cpp optim.cpp rank.cpp rank_plan.cpp
  train_fit.cpp"
  "array_values.cpp arrays.cpp numbers.cpp operands.cpp embed.cpp errors.cpp index_tensor.cpp lorentz.cpp tensor_index.cpp"
  "comparisons.cpp data_attribute.cpp masks.cpp parameter_objects.cpp sampling.cpp tensor_files.cpp tensor_reduce.cpp"
  "dataset_files.cpp nn.cpp nn_layers.cpp tensor.cpp zspace.cpp"
  "device.cpp embed_queries.cpp embed_view.cpp nn_losses.cpp session.cpp tensor_exchange.cpp dlpack.cpp"
  "columnar.cpp command.cpp dataset.cpp nn_collections.cpp progress.cpp runtime.cpp sot.cpp train.cpp"
  "embed_exchange.cpp embed_report.cpp module.cpp optim_schedulers.cpp trace.cpp train_inputs.cpp"
  "nn_copies.cpp train_copies.cpp train_roundtable.cpp"
  "metrics.cpp train_predictions.cpp train_rows.cpp"
  "cells.cpp dataset_table.cpp frames.cpp sequences.cpp table_rows.cpp"
  train_table.cpp "embed_construction.cpp embed_growth.cpp" "hierarchy_queries.cpp node_arguments.cpp"
  "nn_recorded.cpp observer.cpp"
  "creation.cpp dimensions.cpp tensor_writes.cpp" tensor_axes.cpp
  "batches.cpp nn_images.cpp nn_upsampling.cpp" "nn_recurrent.cpp nn_sequences.cpp" "semantic.cpp serve.cpp"
  "embed_predictions.cpp embed_points.cpp point_rows.cpp search.cpp"
  "nn_ball.cpp nn_graph.cpp nn_lorentz.cpp autograd.cpp integer_arrays.cpp sparse.cpp"
  "dist.cpp dist_cost.cpp dist_shards.cpp"
  "classify.cpp classify_inputs.cpp classify_results.cpp"
  barycenter.cpp result_copies.cpp sampled.cpp torch_kernels.cpp torch_launcher.cpp torch_layers.cpp)
target_precompile_headers(_core PRIVATE precompiled.hpp)

# The file says why it has no exceptions.
target_sources(_core PRIVATE interpreter_lock.cpp)
set_source_files_properties(interpreter_lock.cpp TARGET_DIRECTORY _core PROPERTIES
  COMPILE_OPTIONS -fno-exceptions SKIP_PRECOMPILE_HEADERS ON SKIP_UNITY_BUILD_INCLUSION ON)
