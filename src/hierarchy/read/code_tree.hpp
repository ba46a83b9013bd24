#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

/// Finds the hierarchy in the codes of a classification: "K01" is below "K", "app.net" below "app",
/// "41100000" below "41000000", and "311" below "31-33".
namespace spiraltorch::read {

struct CodeTree {
  static constexpr std::int32_t kRoot = -1;
  std::vector<std::int32_t> parents{};  ///< each code's parent
  std::size_t direct = 0;               ///< codes whose parent is on the level just above
  /// Codes that skip a level, or have neither a parent nor children.
  std::vector<std::int32_t> doubtful{};
  bool is_serial = false;  ///< whether the codes count up like row numbers: 9, 10, 11
  bool is_padded = false;  ///< whether the codes have one width, and end in zeros
  /// A code such as 1.10 that only may be below one such as 1.1, and whether it was put there.
  std::string cut_code{}, cut_parent{};
  bool is_cut = false;
};

/// Infers the tree of distinct `codes`, given in file order. `are_codes` states that they are
/// classification codes, so groups that count past 9 are not taken for serial numbers: "101",
/// "101009", "101010".
[[nodiscard]] CodeTree find_code_tree(const std::vector<std::string>& codes, bool are_codes);

}  // namespace spiraltorch::read
