set(inc ${PROJECT_SOURCE_DIR}/include/spiraltorch/train)
target_sources(spiraltorch
  PRIVATE advice.cpp batch.cpp checkpoint.cpp checkpoint_json.cpp epoch_source.cpp evaluate.cpp fit.cpp
          outputs.cpp dense_steps.cpp progress.cpp roundtable.cpp stats.cpp step.cpp trainer.cpp
          update.cpp lost_parameters.cpp pending_gradient.cpp model_encoding.cpp rollback.cpp
          direction.cpp repeated_epochs.cpp sample_weights.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${inc}/distribution.hpp ${inc}/epoch_source.hpp ${inc}/fit.hpp ${inc}/metric.hpp
               ${inc}/roundtable.hpp ${inc}/stats.hpp ${inc}/trainer.hpp)

# What a trained module says, and how good that is.
target_sources(spiraltorch
  PRIVATE class_metrics.cpp confusion.cpp label_metrics.cpp learning_curve.cpp
          metric_inputs.cpp metrics.cpp number_metrics.cpp predict.cpp prediction.cpp scores.cpp unread_batches.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${inc}/confusion.hpp ${inc}/learning_curve.hpp ${inc}/metrics.hpp ${inc}/prediction.hpp ${inc}/scores.hpp)

# From a table to a model and predictions.
target_sources(spiraltorch
  PRIVATE fit_table.cpp random_stream.cpp table_loss.cpp table_model.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${inc}/fit_table.hpp ${inc}/table_model.hpp)

# Predictions from texts.
target_sources(spiraltorch
  PRIVATE text_model.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include FILES ${inc}/text_model.hpp)
add_subdirectory(default_step)
add_subdirectory(ranks)
