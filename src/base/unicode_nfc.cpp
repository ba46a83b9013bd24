#include "base/unicode_nfc.hpp"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <vector>

#include "base/unicode.hpp"

namespace spiraltorch {
namespace {

// The steps of `utf8proc_map`, whose own sort takes quadratic time for a long run of marks.
std::string normalised(std::string_view text) {
  constexpr auto kNfc = static_cast<utf8proc_option_t>(UTF8PROC_STABLE | UTF8PROC_COMPOSE);
  std::vector<utf8proc_int32_t> codes;
  codes.reserve(text.size() + 1);
  for (std::string_view rest = text; !rest.empty(); rest.remove_prefix(utf8_length(rest[0]))) {
    const auto code = first_code_point(rest);
    if (!code) return std::string(text);
    std::array<utf8proc_int32_t, 4> parts{};  // no canonical decomposition is longer
    const auto count = utf8proc_decompose_char(static_cast<utf8proc_int32_t>(*code), parts.data(),
                                               parts.size(), kNfc, nullptr);
    if (count < 0 || count > std::ssize(parts)) return std::string(text);
    codes.insert(codes.end(), parts.begin(), parts.begin() + count);
  }

  // Sort each run of marks by their combining classes.
  const auto class_of = [](utf8proc_int32_t code) {
    return utf8proc_get_property(code)->combining_class;
  };
  for (auto run = codes.begin(); run != codes.end();) {
    const auto end = std::ranges::find(run + 1, codes.end(), 0, class_of);
    if (!std::ranges::is_sorted(run, end, {}, class_of)) {
      std::ranges::stable_sort(run, end, {}, class_of);
    }
    run = end;
  }

  codes.push_back(0);  // room for the terminator of the bytes, which replace the codes
  const auto size = utf8proc_reencode(codes.data(), std::ssize(codes) - 1, kNfc);
  if (size < 0) return std::string(text);
  return {reinterpret_cast<const char*>(codes.data()), static_cast<std::size_t>(size)};
}

// Returns whether NFC keeps a character of the Basic Multilingual Plane, whatever precedes it. Only
// marks and Korean jamo join the character before them.
bool is_kept_by_nfc(std::string_view character, std::uint32_t code) {
  const auto category = utf8proc_category(static_cast<utf8proc_int32_t>(code));
  const bool is_mark = category == UTF8PROC_CATEGORY_MN || category == UTF8PROC_CATEGORY_MC;
  const bool is_jamo = code >= 0x1100 && code < 0x1200;
  return !is_mark && !is_jamo && normalised(character) == character;
}

}  // namespace

bool may_compose(std::string_view text) {
  // Normalising takes far longer than reading a name, so each character is examined only once.
  constexpr unsigned char kFirstLead = 0xCC;  // of U+0300, below which NFC changes nothing
  static std::array<std::atomic<bool>, 0x10000> is_known_kept;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (static_cast<unsigned char>(text[i]) < kFirstLead) continue;
    const auto code = first_code_point(text.substr(i));
    if (!code) return false;
    if (*code >= is_known_kept.size()) return true;
    if (is_known_kept[*code].load(std::memory_order_relaxed)) continue;
    if (!is_kept_by_nfc(text.substr(i, utf8_length(text[i])), *code)) return true;
    is_known_kept[*code].store(true, std::memory_order_relaxed);
  }
  return false;
}

std::string composed(std::string_view text) {
  return may_compose(text) ? normalised(text) : std::string(text);
}

std::uint32_t base_letter(std::uint32_t code) {
  constexpr std::uint32_t kFirstAccented = 0xC0;
  constexpr utf8proc_int32_t kCyrillic = 0x400;
  if (code < kFirstAccented) return code;

  std::array<utf8proc_int32_t, 4> parts{};
  (void)utf8proc_decompose_char(static_cast<utf8proc_int32_t>(code), parts.data(), parts.size(),
                                UTF8PROC_DECOMPOSE, nullptr);
  const auto category = utf8proc_category(parts[0]);
  const bool is_letter = category == UTF8PROC_CATEGORY_LU || category == UTF8PROC_CATEGORY_LL;
  if (!is_letter || parts[0] >= kCyrillic) return code;

  // Letters with a stroke have no decomposition.
  constexpr std::u32string_view kStroked = U"łŁøØđĐı", kUnstroked = U"lLoOdDi";
  const auto letter = static_cast<char32_t>(parts[0]);
  const std::size_t at = kStroked.find(letter);
  return at == std::u32string_view::npos ? letter : kUnstroked[at];
}

}  // namespace spiraltorch
