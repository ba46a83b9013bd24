spiraltorch_test(unit_session unit SOURCES
  "shortcuts.cpp spiral_session.cpp")
spiraltorch_needs_toolkit(shortcuts.cpp)
