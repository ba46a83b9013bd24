// Helpers that detect the layout of a JSON file from its beginning, and that match keys regardless
// of case and punctuation. The XML readers match attribute names in the same way.
#pragma once

#include <string>
#include <string_view>

#include "base/json.hpp"

namespace spiraltorch::io {

/// Whether a text begins with a list or an object.
[[nodiscard]] bool begins_json(std::string_view head);
/// Parses the first value of a truncated text, closing open brackets. Lists and objects below 100
/// levels are left empty.
[[nodiscard]] Json json_beginning(std::string_view head);

/// Normalises a key: "subCategories" and "sub_categories" become "subcategories".
[[nodiscard]] std::string json_key(std::string_view name);
/// The first member whose normalised key is in a list of words; null if there is none.
[[nodiscard]] const Json* json_member(const Json& object, std::string_view keys);

}  // namespace spiraltorch::io
