// Bindings shared by the classes that are saved to a file and loaded.
#pragma once

#include <string>

#include "arrays.hpp"

/// Wraps a method whose first argument is a path. It takes any path-like object, and runs without
/// the interpreter's lock.
template <class Out, class T, class... Arguments>
auto on_file(Out (T::*method)(const std::string&, Arguments...) const) {
  return [method](const T& self, GivenPath path, Arguments... arguments) {
    const std::string file = path_of(path);
    const Unlock unlock;
    return (self.*method)(file, arguments...);
  };
}

/// Wraps a static function whose first argument is a path, like the overload above.
template <class Out, class... Arguments>
auto on_file(Out (*function)(const std::string&, Arguments...)) {
  return [function](GivenPath path, Arguments... arguments) {
    const std::string file = path_of(path);
    const Unlock unlock;
    return function(file, arguments...);
  };
}
