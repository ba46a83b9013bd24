#pragma once

// Files with one text on each line, as a table.

#include <memory>
#include <string>

#include "io/bytes.hpp"
#include "io/table.hpp"

namespace spiraltorch::io {

/// Whether a text begins as fastText's training files do.
[[nodiscard]] bool has_fasttext_labels(std::string_view head);

/// Has the column "text". With `fasttext`, words that begin with "__label__" go to a column "label"
/// instead, as a list if there are several.
[[nodiscard]] std::unique_ptr<Table> open_text_lines(const char* op, const std::string& path,
                                                     std::unique_ptr<ByteSource> text,
                                                     bool fasttext);

}  // namespace spiraltorch::io
