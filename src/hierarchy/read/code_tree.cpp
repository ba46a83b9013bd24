#include "hierarchy/read/code_tree.hpp"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "base/index.hpp"
#include "hierarchy/name_table.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::read {
namespace {

using std::string_view;

constexpr string_view kCodeSeparators = ".-_/: ";
constexpr string_view kCodeDigits = "0123456789";
constexpr std::size_t kLongestPadded = 32;
constexpr int kMostPrefixes = 64;  // looked up per code, so that the time is linear

bool is_code_separator(char c) { return kCodeSeparators.find(c) != string_view::npos; }
bool is_code_capital(char c) { return c >= 'A' && c <= 'Z'; }

// Whether a suffix begins with four letters, and so continues a word: "Chapter" is not below "C".
bool begins_word(string_view rest) {
  constexpr std::size_t kLetters = 4;
  const auto is_other = [](char c) { return is_digit(c) || is_code_separator(c); };
  return rest.size() >= kLetters && std::ranges::none_of(rest.substr(0, kLetters), is_other);
}

// Strips trailing zeros and separators: "41000000" becomes "41", and "11-0000" "11".
string_view without_padding(string_view code) {
  return code.substr(0, std::max<std::size_t>(code.find_last_not_of("0.-_/: ") + 1, 1));
}

// Returns the predecessor of a code whose last number ends in 0: "1.19" for "1.20". Returns "" for
// other codes.
std::string predecessor(string_view code, bool keeps_width) {
  const std::size_t last = code.find_last_not_of('0');
  if (last == string_view::npos || last + 1 == code.size() || !is_digit(code[last])) return {};
  std::string out(code.substr(0, last + 1));
  const bool leads = last == 0 || !is_digit(code[last - 1]);
  if (--out.back() == '0' && leads && !keeps_width) out.pop_back();
  return out.append(code.size() - last - 1, '9');
}

class CodeTreeFinder {
 public:
  explicit CodeTreeFinder(const std::vector<std::string>& codes)
      : keys_(codes.begin(), codes.end()), is_direct_(codes.size(), true) {
    out_.parents.assign(codes.size(), CodeTree::kRoot);
  }

  CodeTree run(bool are_codes) {
    trim_keys();
    index_keys();
    out_.is_serial = is_serial();
    if (out_.is_padded) {
      link_padded();
    } else {
      find_ranges();
      link_unpadded();
      // Row numbers have every length from the shortest to the longest, so a gap rules them out.
      const bool skips_a_length = !std::ranges::is_sorted(has_length_);
      if (are_codes && skips_a_length && std::ranges::max(out_.parents) == CodeTree::kRoot) {
        (void)link_prefixes(true);
      }
      link_ranges();
    }
    has_children_.assign(keys_.size(), false);
    for (std::size_t i = 0; i < keys_.size(); ++i) {
      if (out_.parents[i] == CodeTree::kRoot) continue;
      has_children_[at(out_.parents[i])] = true;
      out_.direct += is_direct_[i] ? 1 : 0;
    }
    link_sections();
    for (std::size_t i = 0; i < keys_.size(); ++i) {
      const bool is_root = out_.parents[i] == CodeTree::kRoot;
      if (is_root ? !has_children_[i] : !is_direct_[i]) {
        out_.doubtful.push_back(static_cast<std::int32_t>(i));
      }
    }
    return std::move(out_);
  }

 private:
  struct Range {
    string_view first, last;
    std::size_t code;
  };

  [[nodiscard]] std::int32_t find(string_view key) const {
    const std::int32_t known = index_.find(key);
    return known < 0 ? CodeTree::kRoot : codes_[at(known)];
  }

  // Removes final points, "1.2.", fillers, "113///", and the check digits of CPV, "03100000-2".
  void trim_keys() {
    constexpr std::size_t kCpvDigits = 8;
    out_.is_padded = true;
    for (string_view& key : keys_) {
      if (key.size() > 1 && key.ends_with('.')) key.remove_suffix(1);
      const string_view unfilled = key.substr(0, key.find_last_not_of("/-") + 1);
      if (is_whole(unfilled)) key = unfilled;
      if (key.size() == kCpvDigits + 2 && key.find_first_not_of(kCodeDigits) == kCpvDigits &&
          key[kCpvDigits] == '-') {
        key.remove_suffix(2);
      }
      if (!has_digit(key) || key.find(' ') != string_view::npos) continue;  // Skip footnotes.
      if (pattern_.empty()) pattern_ = key;
      out_.is_padded = out_.is_padded && key.size() == pattern_.size();
    }
    out_.is_padded = out_.is_padded && pattern_.size() > 1 && pattern_.size() <= kLongestPadded &&
                     std::ranges::any_of(keys_, [](string_view k) { return k.ends_with('0'); });
    if (out_.is_padded || std::ranges::any_of(keys_, is_whole)) return;
    for (string_view& key : keys_) {  // "2.0" above "2.1" and "2.1.1"
      if (key.ends_with(".0") && is_whole(key.substr(0, key.size() - 2))) key.remove_suffix(2);
    }
  }

  void index_keys() {
    index_ = {};
    index_.reserve(keys_.size());
    codes_.clear();
    has_length_.clear();
    for (std::size_t i = 0; i < keys_.size(); ++i) {
      check_interrupt();
      if (at(index_.intern(keys_[i])) == codes_.size())
        codes_.push_back(static_cast<std::int32_t>(i));
      has_length_.resize(std::max(has_length_.size(), keys_[i].size() + 1));
      has_length_[keys_[i].size()] = true;
    }
  }

  // Whether the codes are serial numbers, in which 10 follows 9. If a code with a leading zero has
  // children, as "0" and "A01" do, the codes are instead a classification that uses all ten digits.
  [[nodiscard]] bool is_serial() const {
    const auto has = [this](std::size_t n) { return n < has_length_.size() && has_length_[n]; };
    if (!has(1) && has(2) && !has(3) && has(4)) return false;  // two digits a level: "10", "1009"
    std::size_t tens = 0, carried = 0;
    for (const string_view key : keys_) {
      const std::size_t number = key.find_last_not_of(kCodeDigits) + 1;
      const bool below_zero = key.size() >= number + 2 && key[number] == '0';
      if (below_zero && find(key.substr(0, key.size() - 1)) >= 0) return false;
      const std::string before = predecessor(key, out_.is_padded);
      tens += before.empty() ? 0 : 1;
      carried += !before.empty() && find(before) >= 0 ? 1 : 0;
    }
    return 2 * carried > tens;
  }

  // Links each code to its longest prefix among the codes. With `inside`, the prefix may end within
  // a run of digits or capitals: "01.1" for "01.11". Returns whether such parents were found for
  // most codes of the lengths concerned.
  bool link_prefixes(bool inside) {
    std::vector<std::size_t> with(has_length_.size()), without(with);
    for (std::size_t i = 0; i < keys_.size(); ++i) {
      check_interrupt();
      if (!is_range_[i]) ++(link_prefix(i, inside) ? with : without)[keys_[i].size()];
    }
    std::size_t found = 0, missing = 0;
    for (std::size_t length = 0; length < with.size(); ++length) {
      found += with[length];
      missing += with[length] > 0 ? without[length] : 0;
    }
    return found >= missing;
  }

  // Links one code. Returns whether its parent's code ends within a run of digits or capitals.
  bool link_prefix(std::size_t i, bool inside) {
    const string_view key = keys_[i];
    out_.parents[i] = CodeTree::kRoot;
    int tried = 0, segments = 0;
    for (std::size_t length = key.size() - 1; length > 0 && tried < kMostPrefixes; --length) {
      const char last = key[length - 1], next = key[length];
      if (is_code_separator(last)) continue;
      const bool apart = is_code_separator(next);
      const bool in_run = is_digit(last) ? is_digit(next) : !apart && !is_digit(next);
      const bool in_word =
          !apart && !is_digit(last) && (!is_code_capital(last) || begins_word(key.substr(length)));
      segments += apart ? 1 : 0;
      if (!has_length_[length] || in_word || (in_run && !inside)) continue;
      out_.parents[i] = find(key.substr(0, length));
      is_direct_[i] = apart ? segments == 1 : tried == 0;
      if (out_.parents[i] != CodeTree::kRoot) return in_run;
      ++tried;
    }
    return false;
  }

  // Whether the codes, in their order, list each branch without interruption.
  [[nodiscard]] bool is_in_preorder() const {
    std::vector<std::int32_t> open;
    for (std::size_t i = 0; i < keys_.size(); ++i) {
      while (!open.empty() && open.back() != out_.parents[i]) open.pop_back();
      if (open.empty() && out_.parents[i] != CodeTree::kRoot) return false;
      open.push_back(static_cast<std::int32_t>(i));
    }
    return true;
  }

  // Cuts the codes inside their numbers too, unless only the separators explain the order of the
  // rows ("1.10" after "1.2" is not below "1.1"), or a code would have children of both kinds.
  void link_unpadded() {
    (void)link_prefixes(false);
    if (out_.is_serial) return;

    const bool is_ordered = is_in_preorder() && std::ranges::max(out_.parents) != CodeTree::kRoot;
    const bool is_cut = link_prefixes(true);
    std::vector<int> kinds(keys_.size());
    for (std::size_t i = 0; i < keys_.size(); ++i) {
      const std::int32_t parent = out_.parents[i];
      if (parent < 0 || !is_digit(keys_[at(parent)].back())) continue;
      const char next = keys_[i][keys_[at(parent)].size()];
      kinds[at(parent)] |= is_digit(next)                                         ? 1
                           : is_code_separator(next) && is_digit(keys_[i].back()) ? 2
                                                                                  : 0;
    }
    if (!is_cut || (is_ordered && (!is_in_preorder() || std::ranges::count(kinds, 3) > 0)) ||
        !may_cut_numbers()) {
      (void)link_prefixes(false);
    }
  }

  // Whether codes with points may be cut inside their numbers. They must have fixed places, which
  // a leading zero or letter proves: "01.11" is below "01.1". Notes a cut that lacks this proof.
  bool may_cut_numbers() {
    std::set<std::size_t> places;  // of the first point
    bool has_proof = false;
    for (const string_view key : keys_) {
      if (!key.contains('.') || key.contains(' ')) continue;
      places.insert(key.find('.'));
      has_proof = has_proof || key[0] == '0' || !is_digit(key[0]);
    }
    for (std::size_t i = 0; i < keys_.size() && !places.empty() && !has_proof; ++i) {
      const string_view parent = out_.parents[i] < 0 ? "" : keys_[at(out_.parents[i])];
      if (parent.empty() || !is_digit(parent.back()) || !is_digit(keys_[i][parent.size()]))
        continue;
      if (places.size() == 1 && !parent.contains('.')) continue;
      out_.cut_code = keys_[i];
      out_.cut_parent = parent;
      out_.is_cut = places.size() == 1 && *places.begin() > 1;
      return out_.is_cut;
    }
    return true;
  }

  // The length of the top level's codes. One digit is no level if most two-digit codes lack a
  // one-digit parent: "30000000" is then division 30, a sibling of 14 and 31.
  [[nodiscard]] std::size_t find_top_length() const {
    for (std::size_t length = 1; length < pattern_.size(); ++length) {
      std::size_t codes = 0, orphans = 0;
      for (const string_view key : keys_) {
        codes += key.size() <= length ? 1 : 0;
        orphans +=
            key.size() == length + 1 && find(without_padding(key.substr(0, length))) < 0 ? 1 : 0;
      }
      if (codes > 0 && orphans <= 2 * codes) return length;
    }
    return pattern_.size();
  }

  // Links padded codes whose levels end every `step` digits, counted from the right. Returns the
  // share of the codes below the top whose parent is on the level just above.
  double link_by_steps(std::size_t top, std::size_t step) {
    std::vector<std::size_t> ends;
    for (std::size_t end = pattern_.size(), digits = 0; end >= top; --end) {
      if (!is_code_separator(pattern_[end - 1]) && digits++ % step == 0)
        ends.insert(ends.begin(), end);
    }

    std::size_t lower = 0, direct = 0;
    for (std::size_t i = 0; i < keys_.size(); ++i) {
      check_interrupt();
      out_.parents[i] = CodeTree::kRoot;
      const auto own = std::ranges::lower_bound(ends, keys_[i].size());
      bool has_tenth = false;
      is_direct_[i] = true;
      for (auto end = own; end != ends.begin() && out_.parents[i] < 0;) {
        // A code such as 1510 that follows 1509 is only a sibling of 1511.
        const string_view prefix = keys_[i].substr(0, *--end);
        if (step == 1 && prefix.ends_with('1') &&
            find(text(prefix.substr(0, *end - 1), "09")) >= 0) {
          has_tenth = true;
          continue;
        }
        out_.parents[i] = find(without_padding(prefix));
        is_direct_[i] = is_direct_[i] && out_.parents[i] >= 0;
      }
      lower += own != ends.begin() ? 1 : 0;
      direct += out_.parents[i] >= 0 && is_direct_[i] && !has_tenth ? 1 : 0;
    }
    return static_cast<double>(direct) / static_cast<double>(std::max<std::size_t>(lower, 1));
  }

  // Takes one digit for each level if nearly all codes then have a direct parent, and otherwise the
  // better of one and two digits.
  void link_padded() {
    constexpr double kNearlyAll = 0.98;  // CPV and SOC reach this share, and UNSPSC does not
    for (string_view& key : keys_) key = without_padding(key);
    index_keys();
    const std::size_t top = find_top_length();
    const double by_one = link_by_steps(top, 1);
    if (by_one < kNearlyAll && link_by_steps(top, 2) <= by_one) (void)link_by_steps(top, 1);
  }

  // "31-33" and "A00-B99" are ranges, unless a hyphen elsewhere joins a parent and a number: "2-1".
  void find_ranges() {
    is_range_.assign(keys_.size(), false);
    for (std::size_t i = 0; i < keys_.size(); ++i) {
      const string_view key = keys_[i];
      const std::size_t dash = std::min(key.find('-'), key.find("\u2013"));
      if (dash == string_view::npos || key.find(' ') != string_view::npos) continue;
      const string_view first = key.substr(0, dash), last = key.substr(key.size() - dash);
      const std::size_t width = key[dash] == '-' ? 1 : string_view("\u2013").size();
      const bool is_child = find(first) >= 0 && at(find(first)) < i && is_whole(first);
      if (key.size() != 2 * dash + width || first > last || !has_digit(first) || is_child) {
        return ranges_.clear();
      }
      ranges_.push_back({first, last, i});
    }
    for (const Range& range : ranges_) is_range_[range.code] = true;
  }

  // Puts each range, and each code without a parent, below the narrowest range that contains it.
  void link_ranges() {
    if (ranges_.empty()) return;
    for (std::size_t i = 0; i < keys_.size(); ++i) {
      if (!is_range_[i] && out_.parents[i] < 0) ranges_.push_back({keys_[i], keys_[i], i});
    }
    std::ranges::stable_sort(ranges_, [](const Range& a, const Range& b) {
      return a.first != b.first ? a.first < b.first : a.last > b.last;
    });
    std::vector<Range> open;
    for (const Range& one : ranges_) {
      while (!open.empty() && one.last.substr(0, open.back().last.size()) > open.back().last) {
        open.pop_back();
      }
      if (!open.empty() && one.first.size() >= open.back().first.size()) {
        out_.parents[one.code] = static_cast<std::int32_t>(open.back().code);
        is_direct_[one.code] = true;
      }
      if (is_range_[one.code]) open.push_back(one);
    }
  }

  // Links divisions to section letters, which NACE and ISIC list before them: A, 01, 02, B, 05.
  void link_sections() {
    constexpr std::size_t kLongestSection = 5;  // "XVIII"
    const auto is_section = [this](string_view key) {
      return !has_children_[at(find(key))] && key.size() <= kLongestSection &&
             std::ranges::all_of(key, is_code_capital);
    };
    // The only word in capitals is rather a title, such as "WBS".
    const bool has_several = std::ranges::count_if(keys_, is_section) > 1;
    std::int32_t section = CodeTree::kRoot;
    bool after_letter = false;
    for (std::size_t i = 0; i < keys_.size(); ++i) {
      const bool is_letter = is_section(keys_[i]) && (has_several || keys_[i].size() == 1);
      if (is_letter) section = after_letter ? CodeTree::kRoot : static_cast<std::int32_t>(i);
      after_letter = is_letter;
      if (section < 0 || out_.parents[i] >= 0 || !is_digit(keys_[i][0])) continue;
      out_.parents[i] = section;
      is_direct_[i] = has_children_[at(section)] = true;
    }
  }

  std::vector<string_view> keys_;  // for each code, the prefix that its children share
  string_view pattern_;  // the first code, which shows the width and separators of padded ones
  NameTable index_;
  std::vector<std::int32_t> codes_;  // for each key in the index, the first code that has it
  std::vector<bool> has_length_, is_direct_, is_range_, has_children_;
  std::vector<Range> ranges_;
  CodeTree out_;
};

}  // namespace

CodeTree find_code_tree(const std::vector<std::string>& codes, bool are_codes) {
  return CodeTreeFinder(codes).run(are_codes);
}

}  // namespace spiraltorch::read
