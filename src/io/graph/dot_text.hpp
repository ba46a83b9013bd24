// Converts DOT labels to plain text.
#pragma once

#include <string>
#include <string_view>

namespace spiraltorch::io {

/// Expands the escapes of a label as Graphviz does: "\n", "\N" for the node's name, and entities
/// such as "&amp;".
[[nodiscard]] std::string dot_label(std::string_view label, std::string_view node);

/// The text of an HTML-like label, with a space between lines and cells.
[[nodiscard]] std::string dot_html_text(std::string_view html);

}  // namespace spiraltorch::io
