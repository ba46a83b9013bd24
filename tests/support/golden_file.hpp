#pragma once

#include <string>

#include "base/json.hpp"
#include "temporary.hpp"

/// tests/golden/<name>.
inline spiraltorch::Json golden_file(const std::string& name) {
  return spiraltorch::Json::parse(read_text(source_file("tests/golden/" + name)));
}
