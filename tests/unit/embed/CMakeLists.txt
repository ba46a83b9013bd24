spiraltorch_test(unit_embed unit SOURCES
  "cycles.cpp distances.cpp evaluation.cpp goal.cpp handling.cpp negatives.cpp hierarchy.cpp hostile.cpp kernel.cpp schedule.cpp shapes.cpp start.cpp"
  "arrow.cpp draws.cpp embedding.cpp ranks.cpp reading.cpp split.cpp wordnet.cpp"
  "csv.cpp pool_step.cpp pools.cpp queries.cpp sizes.cpp stability.cpp training.cpp" answers.cpp growth.cpp near_points.cpp relatives.cpp report.cpp threads.cpp
  "tile_forces.cpp tiles.cpp" view.cpp write.cpp)
# Under the sanitizers these cases take 500 CPU seconds on a core of 2 GHz.
set_tests_properties(unit_embed PROPERTIES TIMEOUT 1500)
