spiraltorch_test(unit_train unit SOURCES
  "checkpoint.cpp predictions.cpp tables.cpp"
  "default_step.cpp endings.cpp fit.cpp handling.cpp lost_parameters.cpp measures.cpp outputs.cpp roundtable.cpp \
sizes.cpp stats.cpp tapes.cpp trainer.cpp values.cpp"
  "functions.cpp threads.cpp")
spiraltorch_needs_toolkit(tables.cpp)
