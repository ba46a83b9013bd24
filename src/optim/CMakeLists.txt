set(inc ${PROJECT_SOURCE_DIR}/include/spiraltorch/optim)
target_sources(spiraltorch
  PRIVATE clip.cpp given_parameters.cpp hyperboloid.cpp optimizer.cpp scheduler.cpp step.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${inc}/clip.hpp ${inc}/detail.hpp ${inc}/optimizer.hpp ${inc}/scheduler.hpp)
