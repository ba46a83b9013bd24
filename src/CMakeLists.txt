# Private headers are included as "<layer>/<file>.hpp" from here.
target_include_directories(spiraltorch PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_precompile_headers(spiraltorch PRIVATE precompiled.hpp)
# GCC ignores the precompiled header in a unit that differs in this setting. -O2 and -O3 set it, and it has no effect at -O1.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|AMD64)$")
  target_compile_options(spiraltorch PRIVATE -munroll-only-small-loops)
endif()
foreach(layer IN ITEMS system base io hierarchy rank runtime tensor ops dist geometry zspace sot data nn optim train search construct embed view sharded semantic classify serve session command)
  if(SPIRALTORCH_TOOLKIT OR NOT layer IN_LIST spiraltorch_toolkit_layers)
    add_subdirectory(${layer})
  endif()
endforeach()
if(NOT SPIRALTORCH_BACKENDS STREQUAL "cpu")
  add_subdirectory(backend/gpu)
endif()
foreach(backend IN LISTS SPIRALTORCH_BACKENDS)
  if(NOT backend MATCHES "^(cuda|hip)$")
    add_subdirectory(backend/${backend})
  endif()
endforeach()
if(cuda IN_LIST SPIRALTORCH_BACKENDS OR hip IN_LIST SPIRALTORCH_BACKENDS)
  add_subdirectory(backend/rtc)  # both
endif()
spiraltorch_units()

# These layers include no tensors or operations, so they need not compile again when those change.
get_target_property(independent spiraltorch SOURCES)
list(FILTER independent INCLUDE REGEX "/src/(units/)?(system|base|io|hierarchy)[/_.]")
set_source_files_properties(${independent} TARGET_DIRECTORY spiraltorch PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
