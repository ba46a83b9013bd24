cmake_minimum_required(VERSION 4.4)
project(hyperbolic_classifier LANGUAGES CXX)

find_package(spiraltorch 0.1 REQUIRED)
add_executable(hyperbolic_classifier main.cpp)
target_link_libraries(hyperbolic_classifier PRIVATE spiraltorch::spiraltorch)
