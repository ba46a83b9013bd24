spiraltorch_test(unit_data unit
  SOURCES "arrow.cpp data_loader.cpp files.cpp holdout.cpp numbers.cpp prefetch.cpp weights.cpp"
  "table.cpp table_cells.cpp table_encoding.cpp")
