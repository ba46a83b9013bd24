#include "io/spellings.hpp"

#include <algorithm>
#include <unordered_map>

#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "base/unicode.hpp"
#include "base/unicode_nfc.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {

std::string without_case_and_spaces(std::string_view name) {
  std::string out;
  const bool is_ascii = std::ranges::all_of(name, [](char c) { return (c & 0x80) == 0; });
  if (is_ascii || find_invalid_utf8(name)) {
    out = small_letters(name);
    std::erase(out, ' ');
    return out;
  }
  for (const std::uint32_t code : decode_utf8(composed(name))) {
    if (!is_white_space(code)) append_utf8(out, small_code_point(code));
  }
  return out;
}

std::string describe_spellings(std::string_view one, std::string_view other,
                               std::string_view things) {
  return text("'", shown(one), "' and '", shown(other),
              "' differ only in case, spacing or Unicode form, and are read as different ", things);
}

std::optional<std::string> find_spellings(std::span<const std::string> names,
                                          std::string_view things) {
  std::unordered_map<std::string, const std::string*> known;
  for (const std::string& name : names) {
    if (number_of(name)) continue;  // "1e3" and "1E3" are the same number
    const auto [first, is_new] = known.emplace(without_case_and_spaces(name), &name);
    if (!is_new) return describe_spellings(*first->second, name, things);
  }
  return {};
}

}  // namespace spiraltorch::io
