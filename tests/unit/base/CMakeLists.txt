spiraltorch_test(unit_base unit SOURCES
  "atomic_file.cpp columns.cpp device.cpp error.cpp json.cpp near_names.cpp no_fork.cpp philox.cpp process_limits.cpp safetensors.cpp scopes.cpp svg.cpp"
  "text.cpp word_stream.cpp")
