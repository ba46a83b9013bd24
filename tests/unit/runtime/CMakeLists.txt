spiraltorch_test(unit_runtime unit SOURCES
  "buffer.cpp interrupt.cpp library.cpp parallel.cpp probe.cpp registry.cpp subnormals.cpp")
target_compile_definitions(unit_runtime PRIVATE
  SPIRALTORCH_FAKE_HIP="$<TARGET_FILE:fake_hip>"
  SPIRALTORCH_FAKE_HIP_NO_COUNT="$<TARGET_FILE:fake_hip_no_count>")
add_dependencies(unit_runtime fake_hip fake_hip_no_count)
foreach(process IN ITEMS "a described HIP device" "a HIP runtime with failing calls"
    "folders are searched and damaged files skipped")
  string(REPLACE " " "_" name ${process})
  spiraltorch_case(unit_runtime.${name} unit unit_runtime -ns "-tc=process: ${process}")
endforeach()
