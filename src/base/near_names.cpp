#include "base/near_names.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <limits>
#include <optional>

#include "base/small_letters.hpp"

namespace spiraltorch {
namespace {

constexpr std::size_t kMostSlips = 3;
constexpr int kFar = std::numeric_limits<int>::max() / 2;
constexpr std::size_t kLongestShown = 80;  // bytes of a name in a message

// Normalises a character, so that case and the choice of word separator are ignored.
char folded(char c) { return c == ' ' || c == '-' ? '_' : small_letter(c); }

// Whether a word may end before this character.
bool parts_words(char c) {
  const bool letter = c >= 'a' && c <= 'z';
  const bool digit = c >= '0' && c <= '9';
  return !letter && !digit && static_cast<unsigned char>(c) < 0x80;
}

// Measures how much other names differ from a given name. Each byte counts as one character.
class Comparison {
 public:
  explicit Comparison(std::string_view name) : name_(name.size(), ' ') {
    std::transform(name.begin(), name.end(), name_.begin(), folded);
    slips_ = name.size() < 3 ? 0 : name.size() < 6 ? 1 : name.size() < 12 ? 2 : kMostSlips;
  }

  // Returns twice the edit distance, plus 1 for a prefix match or 2 for a match of an inner word.
  // Returns nothing if the names differ too much.
  [[nodiscard]] std::optional<int> unlikeness(std::string_view other) const {
    const int slips = by_slips(other);
    if (slips < kFar) return slips;
    if (name_.size() >= 3 && has_word(other)) return 2 * static_cast<int>(slips_) + 2;
    return {};
  }

 private:
  // Row i of the banded edit-distance table: columns i − slips_ … i + slips_, with a sentinel at
  // each end.
  using Row = std::array<int, 2 * kMostSlips + 3>;

  // Scores the edits (insertion, deletion, substitution, transposition) that turn the name into
  // `other`, or into a prefix of it that ends a word. Only `slips_` cells on each side of the
  // diagonal are computed.
  [[nodiscard]] int by_slips(std::string_view other) const {
    const auto reach = static_cast<std::ptrdiff_t>(slips_);
    const auto rows = std::ssize(name_), columns = std::ssize(other);
    if (columns + reach < rows) return kFar;
    std::array<Row, 3> table;  // the last three rows
    for (Row& row : table) row.fill(kFar);
    for (std::ptrdiff_t b = 0; b <= reach; ++b) table[0][at_cell(reach + b)] = static_cast<int>(b);
    for (std::ptrdiff_t i = 1; i <= rows; ++i) {
      const auto row = [&](std::ptrdiff_t k) -> Row& {
        return table[static_cast<std::size_t>(k % 3)];
      };
      if (fill(other, i, row(i), row(i + 2), row(i + 1)) > static_cast<int>(slips_)) return kFar;
    }
    const Row& end = table[static_cast<std::size_t>(rows % 3)];
    int best = kFar;
    for (std::ptrdiff_t b = 0; b <= 2 * reach; ++b) {
      const std::ptrdiff_t j = rows + b - reach;
      const int slips = end[at_cell(b)];
      if (j < 1 || j > columns || slips > static_cast<int>(slips_)) continue;
      if (j == columns) best = std::min(best, 2 * slips);
      if (j < columns && parts_words(at(other, j))) best = std::min(best, 2 * slips + 1);
    }
    return best;
  }

  // Computes row i from the two previous rows, and returns its minimum.
  int fill(std::string_view other, std::ptrdiff_t i, Row& now, const Row& last,
           const Row& before) const {
    const auto reach = static_cast<std::ptrdiff_t>(slips_);
    int least = kFar;
    for (std::ptrdiff_t b = 0; b <= 2 * reach; ++b) {
      const std::ptrdiff_t j = i + b - reach;
      int& cell = now[at_cell(b)];
      cell = kFar;
      if (j < 0 || j > std::ssize(other)) continue;
      cell = last[at_cell(b + 1)] + 1;
      if (j > 0) {
        const int change = at(name_, i - 1) == at(other, j - 1) ? 0 : 1;
        cell = std::min({cell, now[at_cell(b - 1)] + 1, last[at_cell(b)] + change});
      }
      if (i > 1 && j > 1 && at(name_, i - 1) == at(other, j - 2) &&
          at(name_, i - 2) == at(other, j - 1)) {
        cell = std::min(cell, before[at_cell(b)] + 1);
      }
      least = std::min(least, cell);
    }
    return least;
  }

  static char at(std::string_view name, std::ptrdiff_t i) {
    return folded(name[static_cast<std::size_t>(i)]);
  }
  static std::size_t at_cell(std::ptrdiff_t b) { return static_cast<std::size_t>(b + 1); }

  [[nodiscard]] bool has_word(std::string_view other) const {
    for (std::size_t i = 1; i + name_.size() <= other.size(); ++i) {
      if (!parts_words(folded(other[i - 1]))) continue;
      const std::size_t end = i + name_.size();
      if (end < other.size() && !parts_words(folded(other[end]))) continue;
      const std::string_view word = other.substr(i, name_.size());
      if (std::equal(word.begin(), word.end(), name_.begin(),
                     [](char a, char b) { return folded(a) == b; })) {
        return true;
      }
    }
    return false;
  }

  std::string name_;
  std::size_t slips_;
};

struct Candidate {
  int unlikeness;
  std::size_t length, position;
  auto operator<=>(const Candidate&) const = default;  // NOLINT(modernize-use-nullptr)
};

template <class Names>
std::vector<std::string> nearest_of(std::string_view name, const Names& names, std::size_t most) {
  if (name.empty()) return {};
  const Comparison comparison(name);
  std::vector<Candidate> found;
  for (std::size_t i = 0; i < names.size(); ++i) {
    const std::string_view other = names[i];
    if (const auto unlike = comparison.unlikeness(other))
      found.push_back({*unlike, other.size(), i});
  }
  const std::size_t count = std::min(most, found.size());
  std::partial_sort(found.begin(), found.begin() + static_cast<std::ptrdiff_t>(count), found.end());
  std::vector<std::string> out;
  for (std::size_t i = 0; i < count; ++i) {
    // Suggest only the names that are about as close as the best one.
    if (found[i].unlikeness / 2 == found[0].unlikeness / 2)
      out.emplace_back(names[found[i].position]);
  }
  return out;
}

constexpr std::size_t kMany = 5000;  // searching this many names takes noticeable time

std::int64_t now() {
  return std::chrono::steady_clock::now().time_since_epoch() / std::chrono::microseconds(1);
}

std::string question(const std::vector<std::string>& names) {
  std::string out;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (names[i].size() > kLongestShown) return {};
    out += i == 0 ? "; did you mean '" : i + 1 == names.size() ? " or '" : ", '";
    out += names[i] + "'";
  }
  return out.empty() ? out : out + "?";
}

}  // namespace

std::vector<std::string> near_names(std::string_view name, std::span<const std::string> names,
                                    std::size_t most) {
  return nearest_of(name, names, most);
}

std::vector<int> name_unlikeness(std::string_view name, std::span<const std::string> names) {
  const Comparison comparison(name);
  std::vector<int> out;
  out.reserve(names.size());
  for (const std::string& other : names) out.push_back(comparison.unlikeness(other).value_or(-1));
  return out;
}

std::string did_you_mean(std::string_view name, std::span<const std::string> names) {
  static std::atomic<std::int64_t> resting_until{0};
  if (name.size() > kLongestShown + kMostSlips) return {};  // matches too long to show
  if (names.size() < kMany) return question(nearest_of(name, names, 3));
  const std::int64_t began = now();
  if (began < resting_until) return {};
  std::string out = question(nearest_of(name, names, 3));
  const std::int64_t ended = now();
  resting_until = ended + 20 * (ended - began);
  return out;
}

std::string did_you_mean(std::string_view name, std::initializer_list<std::string_view> names) {
  return question(nearest_of(name, std::span(names.begin(), names.size()), 3));
}

}  // namespace spiraltorch
