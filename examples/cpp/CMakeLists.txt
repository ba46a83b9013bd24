# A part of the library's build, or a project of its own upon the installed library. The programs read tables
# by their way from the repository's folder: run them there.
cmake_minimum_required(VERSION 4.4)
project(examples LANGUAGES CXX)
if(PROJECT_IS_TOP_LEVEL)
  find_package(spiraltorch 0.1 REQUIRED OPTIONAL_COMPONENTS toolkit)
  set(SPIRALTORCH_TOOLKIT ${spiraltorch_toolkit_FOUND})
endif()

if(SPIRALTORCH_BUILD_TESTS)  # the library does the computing, and the tests wait for the compiler
  add_compile_options($<$<CONFIG:Release>:-O0>)
endif()

set(sources around.cpp ball.cpp classifier.cpp first.cpp generate.cpp hello_session.cpp own_parts.cpp selection.cpp
  table.cpp)
if(SPIRALTORCH_TOOLKIT)
  list(APPEND sources learning.cpp links.cpp service.cpp)
endif()
foreach(source IN LISTS sources)
  cmake_path(GET source STEM example)
  add_executable(${example} ${source})
  target_link_libraries(${example} PRIVATE spiraltorch::spiraltorch)
endforeach()

if(NOT SPIRALTORCH_TOOLKIT)  # the plugin embeds a hierarchy
  return()
endif()
add_library(plugin MODULE plugin.cpp)
set_target_properties(plugin PROPERTIES PREFIX "")
target_link_libraries(plugin PRIVATE spiraltorch::spiraltorch)
add_executable(plugin_host plugin_host.cpp)
target_compile_features(plugin_host PRIVATE cxx_std_23)
target_link_libraries(plugin_host PRIVATE ${CMAKE_DL_LIBS})
