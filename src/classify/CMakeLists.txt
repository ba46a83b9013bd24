set(inc ${PROJECT_SOURCE_DIR}/include/spiraltorch/classify)
target_sources(spiraltorch
  PRIVATE answers.cpp calibration.cpp checkpoint.cpp classifier.cpp corpus.cpp dense.cpp encoder.cpp
          intake.cpp label_checks.cpp label_file.cpp labels.cpp model_file.cpp sentences.cpp
          rehearsal.cpp removed_classes.cpp report.cpp
          scorer.cpp step.cpp synthetic.cpp table_reader.cpp texts.cpp training.cpp words.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${inc}/../classify.hpp ${inc}/classifier.hpp ${inc}/options.hpp ${inc}/report.hpp ${inc}/texts.hpp)
spiraltorch_kernels(classify kernels.cpp)
