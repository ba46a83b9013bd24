spiraltorch_test(unit_cpu unit SPLIT rank=rank:* SOURCES
  "allocator.cpp ball.cpp data.cpp layers.cpp level.cpp loss.cpp"
  "elementwise.cpp gather.cpp matmul.cpp norm.cpp reduce.cpp table.cpp" attention.cpp rank.cpp)
add_library(fake_blas MODULE fake_blas.cpp)
spiraltorch_case(unit_cpu.blas unit unit_cpu -sf=*matmul.cpp -tce=*unusable*BLAS*,*interruptions*,*packed*)
set_tests_properties(unit_cpu.blas PROPERTIES ENVIRONMENT "SPIRALTORCH_BLAS=$<TARGET_FILE:fake_blas>")
spiraltorch_case(unit_cpu.blas_missing unit unit_cpu -tc=*unusable*BLAS*)
set_tests_properties(unit_cpu.blas_missing PROPERTIES
  ENVIRONMENT "SPIRALTORCH_BLAS=/nonexistent/libblas.so")
