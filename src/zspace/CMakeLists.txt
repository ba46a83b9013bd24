set(inc ${PROJECT_SOURCE_DIR}/include/spiraltorch/zspace)
target_sources(spiraltorch
  PRIVATE barycenter.cpp barycenter_view.cpp contributions.cpp deblur.cpp differential_trace.cpp
          explained_outputs.cpp fourier.cpp gpu_barycenter.cpp gpu_quadrature.cpp gradient_sums.cpp
          hypergrad.cpp language_wave_encoder.cpp ngram_encoder.cpp open_topos.cpp
          resonance.cpp resonance_view.cpp scatter.cpp smooth_rows.cpp sparse_kernel.cpp tape_rows.cpp
          tape_step.cpp tensor_biome.cpp
          text_encoder.cpp text_view.cpp seed_padding.cpp token_path.cpp trace_gradient.cpp trace_path.cpp
          transport.cpp transport_cells.cpp transport_plan.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${inc}/barycenter.hpp ${inc}/differential_trace.hpp ${inc}/hypergrad.hpp
               ${inc}/language_wave_encoder.hpp ${inc}/ngram_encoder.hpp ${inc}/open_topos.hpp
               ${inc}/resonance.hpp ${inc}/tensor_biome.hpp ${inc}/text_encoder.hpp)
spiraltorch_apart(barycenter.cpp fourier.cpp resonance_view.cpp scatter.cpp text_view.cpp)
spiraltorch_kernels(soft_sums soft_sums.cpp)
spiraltorch_kernels(zspace_sums density_sums.cpp piece_sums.cpp)
