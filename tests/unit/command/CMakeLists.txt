spiraltorch_test(unit_command unit SOURCES
  "convert.cpp early.cpp parser.cpp text.cpp")
target_include_directories(unit_command SYSTEM PRIVATE ${SPIRALTORCH_CLI11_INCLUDE})
