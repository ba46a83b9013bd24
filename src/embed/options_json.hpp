#pragma once

// An embedding's options as JSON objects, with a member for each row of the table in
// spiraltorch/embed/detail.hpp. An option that is not set is null.

#include "base/json.hpp"
#include "spiraltorch/embed/embedding.hpp"

namespace spiraltorch {

/// All options as they were given.
[[nodiscard]] Json all_options_json(const EmbeddingOptions& options);
/// Returns the options that determine the result of `fit`, as files store them: without device and
/// threads, and with the mode "auto" resolved.
[[nodiscard]] Json options_json(EmbeddingOptions options);
/// The inverse of `options_json`. Throws `JsonError` for an option that is missing or has the wrong
/// type.
[[nodiscard]] EmbeddingOptions parse_options(const Json& json);
/// Returns the mode that a file names. Files may have the word "hogwild" for "pools".
[[nodiscard]] std::string stored_mode(const std::string& word);

}  // namespace spiraltorch
