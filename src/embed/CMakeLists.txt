set(inc ${PROJECT_SOURCE_DIR}/include/spiraltorch/embed)
target_sources(spiraltorch
  PRIVATE embedding.cpp embedding_labels.cpp goal.cpp method.cpp options_json.cpp points.cpp
          stored_hierarchy.cpp unused_options.cpp wide_points.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${inc}/compare.hpp ${inc}/detail.hpp ${inc}/construction.hpp ${inc}/distortion.hpp ${inc}/embedding.hpp ${inc}/growth.hpp ${inc}/guess.hpp
               ${inc}/points.hpp ${inc}/report.hpp ${inc}/vectors.hpp)
add_subdirectory(evaluate)
add_subdirectory(files)
add_subdirectory(grow)
add_subdirectory(query)
add_subdirectory(train)
