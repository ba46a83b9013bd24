spiraltorch_test(unit_serve unit SOURCES server.cpp)
