# The library built along with a stranger's project, which names its folder: -DSPIRALTORCH=FOLDER.
cmake_minimum_required(VERSION 4.4)
project(app LANGUAGES CXX)
option(FETCH "By FetchContent, and not by add_subdirectory" OFF)
if(FETCH)
  include(FetchContent)
  # A project of one's own has GIT_REPOSITORY and GIT_TAG here.
  FetchContent_Declare(spiraltorch SOURCE_DIR ${SPIRALTORCH})
  FetchContent_MakeAvailable(spiraltorch)
else()
  # Where FetchContent builds too: both ways share one build in the tests.
  add_subdirectory(${SPIRALTORCH} _deps/spiraltorch-build)
endif()
add_executable(app ../main.cpp)
target_link_libraries(app PRIVATE spiraltorch::spiraltorch)
