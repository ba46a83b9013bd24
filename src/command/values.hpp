#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

/// Parsers of option values. An invalid value throws Usage, to which the parser adds the option's
/// name.
namespace spiraltorch::command {

/// Parses an integer, such as "1000", "-5" or "1_000".
[[nodiscard]] std::int64_t whole(const std::string& text);
/// Parses an integer, or returns nullopt for "auto".
[[nodiscard]] std::optional<std::int64_t> whole_or_auto(const std::string& text);
/// Parses a seed from 0 to 2^64 - 1.
[[nodiscard]] std::uint64_t seed(const std::string& text);
/// Parses a thread count from 1 to 1024.
[[nodiscard]] int threads(const std::string& text);
[[nodiscard]] double real(const std::string& text);
[[nodiscard]] std::string word(const std::string& text);
/// Splits a comma-separated list, such as "is_a,part_of".
[[nodiscard]] std::vector<std::string> words(const std::string& text);

/// A checkpoint interval: "20" is every 20 epochs, and "30s" every 30 seconds.
struct Interval {
  std::int64_t epochs = 0;
  double seconds = 0.0;
};
[[nodiscard]] Interval interval(const std::string& text);

/// "id,parent_id" or "0,2": two columns or more, by name or by number from 0.
using Column = std::variant<std::int64_t, std::string>;
[[nodiscard]] std::vector<Column> columns(const std::string& text);

/// Parses one ASCII character. "tab" and "\t" mean a tab, and "space" means a space.
[[nodiscard]] char delimiter(const std::string& text);

}  // namespace spiraltorch::command
