spiraltorch_test(unit_sot unit SOURCES
  "hyperbolic.cpp plan.cpp")
