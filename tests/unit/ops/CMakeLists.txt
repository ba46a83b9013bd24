spiraltorch_test(unit_ops unit SOURCES
  "compare.cpp elementwise.cpp empty.cpp gather.cpp inplace.cpp linear.cpp matrix.cpp reduce.cpp statistics.cpp"
  "gradient.cpp indices.cpp rank.cpp rank_golden.cpp rank_plans.cpp"
  "axes.cpp creation.cpp select.cpp")
