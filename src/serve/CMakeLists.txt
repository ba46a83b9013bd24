target_sources(spiraltorch
  PRIVATE access.cpp api.cpp metrics.cpp model.cpp reconciliation.cpp route.cpp server.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${PROJECT_SOURCE_DIR}/include/spiraltorch/serve/server.hpp)

if(WIN32)
  target_link_libraries(spiraltorch PRIVATE ws2_32)
endif()
if(NOT spiraltorch_has_server)
  target_sources(spiraltorch PRIVATE http_missing.cpp)
  return()
endif()

# cpp-httplib is compiled here alone, and its macros and system headers reach no other source.
target_sources(spiraltorch PRIVATE http.cpp)
set_source_files_properties(http.cpp TARGET_DIRECTORY spiraltorch PROPERTIES
  COMPILE_OPTIONS "-isystem${SPIRALTORCH_HTTPLIB_INCLUDE};$<$<CONFIG:Release>:-O2>"
  SPIRALTORCH_APART ON SKIP_PRECOMPILE_HEADERS ON)
