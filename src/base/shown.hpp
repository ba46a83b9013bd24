// Escaping and shortening users' text for messages and terminals.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace spiraltorch {

/// Escapes control characters other than the tab, and invalid UTF-8, as \xNN, so that the text
/// cannot control a terminal.
[[nodiscard]] std::string printable(std::string_view text);

/// Like `printable`, but preserves line breaks.
[[nodiscard]] std::string printable_lines(std::string_view text);

/// The printable form of about the first 80 bytes, cut at a character boundary, for messages.
[[nodiscard]] std::string shown(std::string_view text);

/// The first eight of several names: "'a.csv', 'b.csv' …".
[[nodiscard]] std::string shown_names(const std::vector<std::string>& names);

}  // namespace spiraltorch
