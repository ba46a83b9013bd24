set(inc ${PROJECT_SOURCE_DIR}/include/spiraltorch/data)
target_sources(spiraltorch
  PRIVATE arrow.cpp arrow_stream.cpp batch_sharding.cpp batches.cpp columns.cpp csv.cpp
          data_loader.cpp file_source.cpp holdout.cpp iterator.cpp jsonl.cpp memory.cpp npy.cpp
          order.cpp parts.cpp records.cpp rounding.cpp row_order.cpp text.cpp text_encoding.cpp tokens.cpp
  PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/include
         FILES ${inc}/data_loader.hpp ${inc}/sample.hpp ${inc}/sources.hpp
               ${inc}/table.hpp ${inc}/table_encoding.hpp ${inc}/tokens.hpp)
spiraltorch_apart(csv.cpp npy.cpp text.cpp)
add_subdirectory(table)
