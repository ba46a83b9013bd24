set(inc ${PROJECT_SOURCE_DIR}/include/spiraltorch/base)
target_sources(spiraltorch
  PRIVATE atomic_file.cpp base64.cpp cache_folder.cpp checks.cpp checksum.cpp columns.cpp device.cpp
          error.cpp interrupt.cpp json.cpp json_value.cpp near_names.cpp no_fork.cpp
          one_thread.cpp partial_files.cpp philox.cpp process_limits.cpp process_number.cpp progress.cpp
          safetensors_read.cpp safetensors_reader.cpp safetensors_write.cpp shape.cpp shown.cpp stream_path.cpp
          subnormals.cpp svg.cpp text.cpp unfinished.cpp unicode.cpp unicode_nfc.cpp verified_files.cpp version.cpp warning.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${inc}/../spiraltorch.hpp ${inc}/api.hpp ${inc}/arrow_abi.hpp ${inc}/columnar.hpp ${inc}/device.hpp ${inc}/device_caps.hpp ${inc}/error.hpp ${inc}/file_not_found.hpp ${inc}/format_error.hpp ${inc}/interrupt.hpp ${inc}/index_cursor.hpp ${inc}/kept.hpp ${inc}/limits.hpp ${inc}/list.hpp
               ${inc}/escape_xml.hpp ${inc}/progress_line.hpp ${inc}/one_thread.hpp ${inc}/option_word.hpp
               ${inc}/philox.hpp ${inc}/print.hpp ${inc}/progress.hpp ${inc}/result_table.hpp ${inc}/shape.hpp ${inc}/shared.hpp ${inc}/text.hpp ${inc}/version.hpp
               ${inc}/warning.hpp)
# The headers tell the project's version as macros.
file(STRINGS ${inc}/version.hpp numbers REGEX "^#define SPIRALTORCH_VERSION_")
string(REGEX REPLACE "[^0-9;]" "" numbers "${numbers}")
list(JOIN numbers "." version_of_headers)
if(NOT version_of_headers STREQUAL PROJECT_VERSION)
  message(FATAL_ERROR "${inc}/version.hpp has version ${version_of_headers}, the project ${PROJECT_VERSION}")
endif()
# The random numbers promise the same bits on every platform.
set_source_files_properties(philox.cpp TARGET_DIRECTORY spiraltorch PROPERTIES
  COMPILE_OPTIONS -ffp-contract=off SPIRALTORCH_APART ON)
