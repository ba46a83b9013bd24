#include "hierarchy/word_index.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <span>

#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch {
namespace {

constexpr std::size_t kMostTypos = 3;
// Each prefix of a pattern is one bit of a machine word, so longer patterns are truncated.
constexpr std::size_t kLongestPattern = 62;
constexpr std::size_t kLongestSuffix = kLongestPattern + kMostTypos + 1;

bool is_separator(char c) { return (c & 0x80) == 0 && std::isalnum(c) == 0; }

std::uint64_t signature_of(std::string_view text) {
  std::uint64_t out = 0;
  for (std::size_t i = 1; i < text.size(); ++i)
    out |= std::uint64_t{1} << ((text[i - 1] * 11 + text[i]) & 63);
  return out;
}

// The bit-parallel automaton of Wu & Manber (1992), with transpositions. It remembers its state
// after each byte, so that a sorted list is searched like a trie.
class TypoAutomaton {
 public:
  TypoAutomaton(std::string_view wanted, std::size_t typos)
      : length_(std::min(wanted.size(), kLongestPattern)), typos_(typos) {
    for (std::size_t i = 0; i < length_; ++i)
      masks_[static_cast<unsigned char>(wanted[i])] |= std::uint64_t{2} << i;
    for (std::size_t d = 0; d <= typos; ++d) states_[0].prefixes[d] = (std::uint64_t{2} << d) - 1;
  }

  // Returns the best rank of any prefix of a text, and the number of bytes that decide it. The text
  // consists of the first `shared` bytes of the previous text, followed by `tail`.
  [[nodiscard]] std::pair<int, std::size_t> rank(std::size_t shared, std::string_view tail) {
    depth_ = shared;
    for (const char c : tail) {
      read(c);
      if (states_[++depth_].prefixes[typos_] == 0) return {states_[depth_].rank, depth_};
    }
    return {accepted(0), depth_ + 1};
  }

 private:
  struct State {
    // Bit i of prefixes[d] is set if the text so far is within d typos of the first i pattern
    // bytes.
    std::array<std::uint64_t, kMostTypos + 1> prefixes{};
    std::uint64_t mask = 0;  // the mask of the last byte read
    int rank = kInsideWord;
  };

  // Returns the best rank so far if a word ends here. `more` is 0 if the text ends too, else 1.
  [[nodiscard]] int accepted(int more) const {
    const State& now = states_[depth_];
    for (int d = 0; at(d) <= typos_; ++d) {
      if (now.prefixes[at(d)] >> length_ != 0)
        return std::min(now.rank, more + (d == 0 ? kSameText : 2 * d + 1));
    }
    return now.rank;
  }

  void read(char c) {
    const State &now = states_[depth_], &before = states_[std::max<std::size_t>(depth_, 1) - 1];
    State& next = states_[depth_ + 1];
    next.rank = now.rank;
    if (now.prefixes[typos_] >> length_ != 0) {
      if (length_ == kLongestPattern) next.rank = accepted(0);
      if (is_separator(c)) next.rank = std::min(next.rank, accepted(1));
      if (now.prefixes[0] >> length_ != 0) next.rank = std::min(next.rank, kWordStart);
    }
    next.mask = masks_[static_cast<unsigned char>(c)];
    next.prefixes[0] = now.prefixes[0] << 1 & next.mask;
    for (std::size_t d = 1; d <= typos_; ++d) {
      const std::uint64_t fewer = now.prefixes[d - 1];
      const std::uint64_t edited = fewer | (fewer | next.prefixes[d - 1]) << 1;
      const std::uint64_t swapped = before.prefixes[d - 1] << 2 & next.mask << 1 & now.mask;
      next.prefixes[d] = ((now.prefixes[d] << 1 & next.mask) | edited | swapped) &
                         ((std::uint64_t{2} << length_) - 1);
    }
  }

  std::size_t length_, typos_, depth_ = 0;
  std::array<std::uint64_t, 256> masks_{};  // for each byte value, its positions in the pattern
  std::array<State, kLongestSuffix + 1> states_{};
};

}  // namespace

WordIndex::WordIndex(std::vector<Entry> entries) : entries_(std::move(entries)) {
  std::ranges::stable_sort(entries_, {}, [](auto& e) { return std::pair(e.length, e.node); });
  std::vector<std::pair<std::string_view, Suffix>> all;
  for (std::int32_t i = 0; i < std::ssize(entries_); ++i) {
    check_interrupt();
    const std::string_view text = entries_[at(i)].text;
    signatures_.push_back(signature_of(text));
    for (std::size_t start = 0; start < text.size(); ++start) {
      if (start == 0 || text[start - 1] == ' ')
        all.emplace_back(text.substr(start, kLongestSuffix), Suffix{i, start == 0});
    }
  }
  std::ranges::sort(all, {}, [](const auto& suffix) { return suffix.first; });
  for (std::string_view last; const auto& [letters, suffix] : all) {
    const auto shared = std::ranges::mismatch(last, letters).in1 - last.begin();
    suffixes_.push_back(suffix);
    shared_.push_back(static_cast<std::uint8_t>(shared));
    tails_ += letters.substr(at(shared));
    tail_starts_.push_back(tails_.size());
    last = letters;
  }
}

void WordIndex::add_word_starts(std::string_view wanted, bool with_typos, Bounds& out) const {
  const std::size_t size = with_typos ? wanted.size() : 0;
  const std::size_t typos = size < 3 ? 0 : size < 6 ? 1 : size < 12 ? 2 : 3;  // as in near_names
  TypoAutomaton automaton(wanted, typos);
  for (std::size_t i = 0; i < suffixes_.size();) {
    const auto [rank, deciding] =
        automaton.rank(shared_[i], {&tails_[tail_starts_[i]], &tails_[tail_starts_[i + 1]]});
    const std::size_t first = i++;
    while (i < shared_.size() && shared_[i] >= deciding) ++i;
    if (rank == kInsideWord) continue;
    for (const auto& [entry, is_whole] : std::span(suffixes_).subspan(first, i - first))
      out.emplace_back(is_whole ? rank : std::max(rank, kWordStart), entry);
  }
}

void WordIndex::add_substrings(std::string_view wanted, Bounds& out) const {
  const std::uint64_t signature = signature_of(wanted);
  for (std::int32_t i = 0; i < std::ssize(entries_); ++i) {
    if ((signatures_[at(i)] & signature) != signature) continue;
    const std::string& text = entries_[at(i)].text;
    for (auto found = text.find(wanted, 1); found != text.npos;
         found = text.find(wanted, found + 1)) {
      out.emplace_back(is_separator(text[found - 1]) ? kWordStart : kInsideWord, i);
    }
  }
}

}  // namespace spiraltorch
