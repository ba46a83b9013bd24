spiraltorch_test(unit_embed unit SOURCES
  "construction.cpp distances.cpp evaluation.cpp goal.cpp growth.cpp handling.cpp kernel.cpp report.cpp \
schedule.cpp start.cpp threads.cpp"
  "tile_forces.cpp tiles.cpp"
  "draws.cpp embedding.cpp near_points.cpp ranks.cpp"
  "queries.cpp reference.cpp sizes.cpp stability.cpp training.cpp"
  relatives.cpp cap_finder.cpp)
# Under the sanitizers these cases take 500 CPU seconds on a core of 2 GHz.
set_tests_properties(unit_embed PROPERTIES TIMEOUT 1500)
