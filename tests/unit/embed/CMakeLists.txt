spiraltorch_test(unit_embed unit SOURCES
  "distances.cpp evaluation.cpp goal.cpp handling.cpp kernel.cpp schedule.cpp start.cpp"
  "draws.cpp embedding.cpp ranks.cpp"
  "queries.cpp sizes.cpp stability.cpp training.cpp" reference.cpp construction.cpp growth.cpp near_points.cpp relatives.cpp report.cpp threads.cpp
  "tile_forces.cpp tiles.cpp")
# Under the sanitizers these cases take 500 CPU seconds on a core of 2 GHz.
set_tests_properties(unit_embed PROPERTIES TIMEOUT 1500)
