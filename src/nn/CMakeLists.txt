set(inc ${PROJECT_SOURCE_DIR}/include/spiraltorch/nn)
target_sources(spiraltorch
  PRIVATE activation.cpp doubtful.cpp embedding.cpp entry_loss.cpp epilogue.cpp hyperbolic.cpp
          hyperbolic_loss.cpp init.cpp learnable_ball.cpp linear.cpp loss.cpp loss_parts.cpp module.cpp
          modes.cpp parameter.cpp regularise.cpp curvatures.cpp
          sequence.cpp sequential.cpp state_file.cpp transformer.cpp zspace_projector.cpp
          entailment_cones.cpp graph.cpp graph_hyperbolic.cpp hyperplanes.cpp learnable_lorentz.cpp lorentz.cpp
          description.cpp layer_types.cpp open.cpp other_settings.cpp preprocessing.cpp row_wise.cpp
          coordinates.cpp loss_reduction.cpp loss_rows.cpp model_lock.cpp vectors.cpp
          batch_norm.cpp hyperbolic_head.cpp image_settings.cpp image_shapes.cpp images.cpp layer_settings.cpp
          conv1d.cpp conv_transpose.cpp recurrent.cpp sequence_settings.cpp sliding.cpp upsample.cpp
          running_statistics.cpp state_facts.cpp state_names.cpp stated_scores.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${inc}/activation.hpp ${inc}/detail.hpp ${inc}/embedding.hpp ${inc}/hyperbolic.hpp
               ${inc}/hyperbolic_loss.hpp ${inc}/learnable_ball.hpp ${inc}/linear.hpp
               ${inc}/loss.hpp ${inc}/module.hpp ${inc}/module_list.hpp ${inc}/parameter.hpp
               ${inc}/poincare_batch_norm.hpp ${inc}/poincare_fc.hpp ${inc}/regularise.hpp
               ${inc}/sequence.hpp ${inc}/sequential.hpp ${inc}/skip_init.hpp
               ${inc}/open.hpp ${inc}/transformer.hpp ${inc}/vectors.hpp ${inc}/zspace_projector.hpp
               ${inc}/entailment_cones.hpp ${inc}/graph.hpp ${inc}/learnable_lorentz.hpp ${inc}/lorentz.hpp
               ${inc}/batch_norm.hpp ${inc}/hyperbolic_head.hpp ${inc}/images.hpp
               ${inc}/conv1d.hpp ${inc}/recurrent.hpp ${inc}/upsampling.hpp)
add_subdirectory(recorded)
