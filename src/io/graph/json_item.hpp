// A JSON object flattened to its scalar values.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "io/graph/json_detection.hpp"
#include "io/json_tokenizer.hpp"

namespace spiraltorch::io {

/// The strings, numbers and booleans of one object, by their key paths: "id", "data/id",
/// "meta/synonyms//val".
class JsonItem {
 public:
  struct Value {
    std::string way;
    std::string text;
    bool number = false;
  };

  /// Reads the object or list that has just begun, to its end.
  void read(JsonTokenizer& json);

  /// The value of the first present key of a space-separated list. The object's own keys take
  /// precedence over those in "data", "attributes", "metadata" and "properties".
  [[nodiscard]] const Value* find(std::string_view keys) const;
  /// The text of `find(keys)`, or an empty one.
  [[nodiscard]] std::string_view text(std::string_view keys) const;
  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  [[nodiscard]] const Value& operator[](std::size_t i) const noexcept { return values_[i]; }

 private:
  std::vector<Value> values_;  // a reused buffer
  std::size_t size_ = 0;
};

}  // namespace spiraltorch::io
