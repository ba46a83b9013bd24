set(inc ${PROJECT_SOURCE_DIR}/include/spiraltorch/rank)
target_sources(spiraltorch
  PRIVATE codec.cpp cpu_layout.cpp cpu_rules.cpp dispatch_rules.cpp explain.cpp gpu_rules.cpp
          names.cpp native_rules.cpp plan.cpp tuning.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${inc}/plan.hpp ${inc}/tuning.hpp)
