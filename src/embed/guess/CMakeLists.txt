target_sources(spiraltorch
  PRIVATE guess_text.cpp own_answers.cpp questions.cpp relatives.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${PROJECT_SOURCE_DIR}/include/spiraltorch/embed/guess.hpp)
