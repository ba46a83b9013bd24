spiraltorch_test(unit_ops unit SOURCES 
  "elementwise.cpp empty.cpp gather.cpp inplace.cpp linear.cpp matrix.cpp reduce.cpp"
  "gradient.cpp rank.cpp rank_golden.cpp rank_plans.cpp" indices.cpp select.cpp "compare.cpp statistics.cpp")
