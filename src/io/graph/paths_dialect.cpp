#include "io/graph/paths_dialect.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <unordered_map>
#include <unordered_set>

#include "base/small_letters.hpp"
#include "io/delimiter.hpp"
#include "io/number.hpp"
#include "io/split.hpp"
#include "io/word_list.hpp"

namespace spiraltorch::io {
namespace {

constexpr std::size_t kFirstLines = 500;

// Whether a comma is part of a name: true for "Fish, bony", false for "12, Fish".
bool comma_in_text(std::string_view line) {
  const std::size_t first = line.find(',');
  if (number_of(line.substr(0, first))) return false;
  for (std::size_t i = first; i != kNone; i = line.find(',', i + 1)) {
    if (i + 1 == line.size() || line[i + 1] != ' ') return false;
  }
  return true;
}

bool fall_into_cells(const TextLines& lines, char delimiter) {
  std::map<std::size_t, std::size_t> widths;
  bool in_text = delimiter == ',';
  std::size_t split = 0, prefixes = 0;
  for (const std::string_view line : lines) {
    const std::size_t cells = count_cells(line, delimiter, false);
    if (cells == 1) continue;
    ++split;
    // Count prefix declarations above the header separately, since they may have fewer cells.
    ++(is_listed("PREFIX @prefix", line.substr(0, line.find(delimiter))) ? prefixes
                                                                         : widths[cells]);
    in_text = in_text && comma_in_text(line);
  }
  if (delimiter == '\t') return 2 * split >= lines.size();
  return !in_text && std::ranges::any_of(widths, [&](const auto& width) {
    return 10 * width.second >= 9 * (lines.size() - prefixes);
  });
}

// Whether a line ends inside a quoted cell.
bool leaves_cell_open(std::string_view line) {
  const bool quoted = line.find(",\"") != kNone || line.find(";\"") != kNone;
  return quoted && std::count(line.begin(), line.end(), '"') % 2 == 1;
}

using std::string_view;

// The evidence that a separator requires before lines count as paths. The first separator with
// enough evidence is chosen.
enum class PathProof : std::uint8_t {
  itself,   // no evidence, since the separator has few other uses
  arrow,    // lines with more than two names, since pairs would be edges
  cells,    // lines of unequal length, since the separator also delimits cells
  branches  // shared prefixes in most paths, since the separator is common in names
};
struct PathSeparator {
  string_view text;
  PathProof proof;
};
constexpr std::array kPathSeparators{PathSeparator{" > ", PathProof::itself},
                                     PathSeparator{" \xC2\xBB ", PathProof::itself},
                                     PathSeparator{" \xE2\x80\xBA ", PathProof::itself},
                                     PathSeparator{" -> ", PathProof::arrow},
                                     PathSeparator{" => ", PathProof::arrow},
                                     PathSeparator{" \xE2\x86\x92 ", PathProof::arrow},
                                     PathSeparator{";", PathProof::cells},
                                     PathSeparator{"|", PathProof::cells},
                                     PathSeparator{"::", PathProof::branches},
                                     PathSeparator{" / ", PathProof::branches},
                                     PathSeparator{"/", PathProof::branches},
                                     PathSeparator{"\\", PathProof::branches},
                                     PathSeparator{">", PathProof::branches},
                                     PathSeparator{"\xC2\xBB", PathProof::branches},
                                     PathSeparator{"\xE2\x80\xBA", PathProof::branches}};

// The length of a rank prefix such as "g__", "D_5__" or "__"; 0 if there is none.
std::size_t rank_length(string_view name) {
  constexpr std::size_t kMost = 3;
  const std::size_t at = name.find("__");
  return at == kNone || at > kMost || (at > 0 && !is_letter(name[0])) ? 0 : at + 2;
}

bool have_ranks(const TextLines& lines, const PathDialect& dialect) {
  std::size_t ranked = 0;
  TextLines names;
  for (const string_view line : lines) {
    split_path(line, dialect, names);
    const bool all =
        std::ranges::all_of(names, [](string_view name) { return rank_length(name) > 0; });
    ranked += all && !names.empty() ? 1 : 0;
  }
  return 2 * ranked > lines.size();
}

// Strips a classifier's confidence from "Bacteria(100)". A name such as "Alien (1979)" is
// unchanged.
string_view without_share(string_view name) {
  const std::size_t open = name.rfind('(');
  if (open == kNone || open == 0 || name[open - 1] == ' ' || !name.ends_with(')')) return name;
  const string_view share = name.substr(open + 1, name.size() - open - 2);
  const bool digits = !share.empty() && std::ranges::all_of(share, is_digit);
  return digits ? name.substr(0, open) : name;
}

bool have_shares(const TextLines& lines, const PathDialect& dialect) {
  TextLines names;
  return std::ranges::all_of(lines, [&](string_view line) {
    split_path(line, dialect, names);
    return std::ranges::all_of(
        names, [](string_view name) { return without_share(name).size() < name.size(); });
  });
}

// Whether a line begins like a file path or a URL: "/usr/bin", "./a", "C:\a",
// "https://example.org/a".
bool is_absolute(string_view line) {
  const bool drive = line.size() > 2 && is_letter(line[0]) && line[1] == ':' &&
                     (line[2] == '\\' || line[2] == '/');
  return drive || line.starts_with('/') || line.starts_with("./") || line.starts_with("~/") ||
         line.starts_with("\\\\") || line.substr(0, line.find('/') + 2).ends_with("://");
}

// Whether the lines are space-separated pairs of paths: "example.org/a example.org/b".
bool pairs_of_paths(const TextLines& lines, string_view separator) {
  std::unordered_set<string_view> hosts;
  std::size_t pairs = 0;
  const std::size_t width = count_cells(lines[0], ' ', true);
  if (width == 1) return false;
  for (const string_view line : lines) {
    if (count_cells(line, ' ', true) != width) return false;
    hosts.insert(line.substr(0, std::min(line.find(' '), line.find(separator))));
  }
  for (const string_view line : lines) {
    string_view second = trimmed(line.substr(line.find(' ')));
    second = second.substr(0, second.find(' '));
    const string_view host = second.substr(0, second.find(separator));
    const bool has_host = second.size() > host.size() && host.find('.') != kNone;
    const bool known = (has_host || hosts.contains(host)) && !is_absolute(line);
    pairs += known || is_absolute(second) ? 1 : 0;
  }
  return 2 * pairs >= lines.size();
}

// The last word of a title, in lower case.
std::string last_word(string_view title) {
  const auto before = std::find_if_not(title.rbegin(), title.rend(), is_letter);
  return small_letters({before.base(), title.end()});
}

// Whether a title is a usual one for a single column of paths.
bool is_path_title(string_view title) {
  constexpr string_view kWords = "categories name names url urls file files filename location pfad";
  return names_paths(title) || names_category(title) || is_listed(kWords, last_word(title));
}

bool has_path_title(const TextLines& lines, string_view separator) {
  return lines.size() > 1 && lines[0].find(trimmed(separator)) == kNone &&
         is_path_title(lines[0]) &&
         std::none_of(lines.begin() + 1, lines.end(),
                      [&](string_view line) { return line.starts_with(lines[0]); });
}

bool paths_have_ids(const TextLines& lines) {
  std::unordered_set<string_view> ids;
  for (const string_view line : lines) {
    const string_view id = numbered_path(line).id;
    if (id.empty() || !ids.insert(id).second) return false;
  }
  return !lines.empty();
}

// The number of lines that have the separator. A ">" inside an arrow does not count.
std::size_t count_joined(const TextLines& lines, string_view separator) {
  return static_cast<std::size_t>(std::ranges::count_if(lines, [separator](string_view line) {
    const std::size_t at = line.find(separator);
    return at != kNone &&
           (separator != ">" || at == 0 || (line[at - 1] != '-' && line[at - 1] != '='));
  }));
}

// Returns whether the lines are file paths, such as "src/main.c" and "LICENSE". Most last
// components must have a suffix.
bool are_files(const TextLines& lines, const PathDialect& dialect) {
  if (dialect.separator != "/" && dialect.separator != "\\") return false;
  const std::size_t words = count_cells(lines[0], ' ', true);
  if (words > 1 && std::ranges::all_of(lines, [&](string_view line) {
        return count_cells(line, ' ', true) == words;
      })) {
    return false;  // a table: "M src/main.c"
  }
  constexpr std::size_t kLongest = 5;
  const auto files = std::ranges::count_if(lines, [&](string_view line) {
    const string_view suffix = line.substr(std::min(line.rfind('.'), line.size() - 1) + 1);
    return !suffix.empty() && suffix.size() <= kLongest && is_letter(suffix[0]) &&
           std::ranges::all_of(suffix, [](char c) { return is_letter(c) || is_digit(c); });
  });
  return 2 * static_cast<std::size_t>(files) >= lines.size();
}

bool are_paths(const TextLines& lines, const PathDialect& dialect, PathProof proof) {
  const PathShape s = path_shape(lines, dialect);
  if (proof == PathProof::branches) {
    if (s.joined == 0 || pairs_of_paths(lines, dialect.separator)) return false;
    if (std::ranges::all_of(lines, is_absolute) || are_files(lines, dialect)) return true;
    if (s.lines == 1) return s.longest > 2;
  }
  const bool grows = proof == PathProof::itself && s.shared == s.joined;
  if (s.joined == 0 || (2 * s.joined < s.lines && !grows)) return false;
  if (proof == PathProof::arrow) {
    return s.joined == s.lines && s.longest > 2 && s.firsts < s.lasts && 2 * s.again < s.firsts;
  }
  // Lines that begin where others end are edges, except in long folder paths, where names recur.
  if (s.chained() && (proof != PathProof::branches || s.longest == 2)) return false;
  if (proof == PathProof::itself) return true;
  if (s.lines > 1 && s.firsts + s.lasts == 2) return false;  // all lines are equal, such as "N/A"
  // In a table, the first line is a header, so no other line shares its first name.
  if (proof == PathProof::cells && (s.shortest == s.longest || !s.first_shared)) return false;
  return 3 * s.alone <= s.lines && 3 * s.shared >= 2 * s.joined;
}

// Detects colon-separated paths, such as "Assets : Cash" and "Assets:Cash" in charts of accounts.
// Ids and times have colons too, so more evidence is required: some line's parent path must be a
// line itself. If the colons have spaces around them, it is enough that most lines share their
// first name with another line.
std::optional<PathDialect> colon_dialect(const TextLines& lines) {
  const std::unordered_set<string_view> all(lines.begin(), lines.end());
  for (const string_view separator : {" : ", ":"}) {
    const auto has_parent = [&](string_view line) {
      const std::size_t last = line.rfind(separator);
      return last != kNone && all.contains(line.substr(0, last));
    };
    const PathShape shape = path_shape(lines, {.separator = separator});
    if (std::ranges::any_of(lines, has_parent) ||
        (separator.size() > 1 && 2 * shape.shared > shape.lines))
      return PathDialect{.separator = separator, .titled = has_path_title(lines, separator)};
  }
  return {};
}

}  // namespace

TextLines first_lines(std::string_view head) {
  TextLines out;
  while (!head.empty() && out.size() < kFirstLines) {
    const std::string_view line = take_until(head, "\r\n");
    if (!trimmed(line).empty() && !is_ruling(line)) out.push_back(line);
  }
  return out;
}

bool is_remark(std::string_view line, std::string_view joint) noexcept {
  if (!line.starts_with('#')) return false;
  const bool blank = line.size() == 1 || line[1] == ' ' || line[1] == '\t';
  return blank || joint.empty() || line.find(joint) == kNone;
}

TextLines without_remarks(TextLines lines, std::string_view joint) {
  std::erase_if(lines, [joint](std::string_view line) { return is_remark(line, joint); });
  return lines;
}

bool have_cells(const TextLines& lines, std::string_view joint) {
  constexpr std::string_view kDelimiters = "\t,;|";
  if (std::ranges::any_of(lines, leaves_cell_open)) return true;
  return !lines.empty() && std::ranges::any_of(kDelimiters, [&](char d) {
    return joint.find(d) == kNone && fall_into_cells(lines, d);
  });
}

std::vector<string_view> path_separators() {
  std::vector<string_view> out;
  out.reserve(kPathSeparators.size());
  for (const PathSeparator& separator : kPathSeparators) out.push_back(separator.text);
  return out;
}

bool joins_paths_alone(string_view separator) noexcept {
  return std::ranges::any_of(kPathSeparators, [&](const auto& s) {
    return s.text == separator && s.proof == PathProof::itself;
  });
}

bool names_paths(string_view title) {
  constexpr string_view kWords =
      "path paths taxonomy taxon lineage hierarchy breadcrumb breadcrumbs classification";
  return is_listed(kWords, last_word(title));
}

bool names_category(string_view title) {
  return is_listed("category type kategorie categoria", last_word(title));
}

string_view without_quotes(string_view line) noexcept {
  if (line.size() < 2 || line.front() != '"' || line.back() != '"') return line;
  const string_view inner = line.substr(1, line.size() - 2);
  for (std::size_t i = inner.find('"'); i != kNone; i = inner.find('"', i + 2)) {
    if (i + 1 == inner.size() || inner[i + 1] != '"') return line;
  }
  return inner;
}

bool is_path_id(string_view id) noexcept {
  return id.find_first_of(" \t") == kNone &&
         (std::ranges::any_of(id, is_digit) || id.find("://") != kNone);
}

NumberedPath numbered_path(string_view line) noexcept {
  const string_view id = line.substr(0, line.find_first_of(" \t"));
  const string_view behind = trimmed(line.substr(id.size()));
  if (!is_path_id(id) || (!behind.starts_with("- ") && !behind.starts_with(": ")))
    return {{}, line};
  return {id, trimmed(behind.substr(2))};
}

void split_path(string_view path, const PathDialect& dialect, TextLines& names) {
  const string_view separator = trimmed(dialect.separator);
  const bool spaced = separator.size() < dialect.separator.size();
  if (spaced && path.ends_with(separator)) path.remove_suffix(separator.size());
  names.clear();
  std::size_t begin = 0;
  std::size_t from = 0;
  if (separator == "/" && !spaced) {
    const std::size_t scheme = path.find("://");
    if (scheme != kNone && scheme < path.find('/')) from = scheme + 3;
  }
  while (begin <= path.size()) {
    const std::size_t end = std::min(path.find(dialect.separator, from), path.size());
    string_view name = trimmed(path.substr(begin, end - begin));
    if (dialect.shares) name = without_share(name);
    const bool nameless = dialect.ranks && rank_length(name) == name.size();
    if (!name.empty() && !nameless) names.push_back(name);
    begin = from = end + dialect.separator.size();
  }
}

PathShape path_shape(const TextLines& lines, const PathDialect& dialect) {
  std::unordered_map<string_view, std::size_t> begins;
  std::unordered_set<string_view> firsts, lasts, below;
  std::vector<std::pair<string_view, std::size_t>> paths;  // first name and length
  PathShape out;
  TextLines names;
  for (const string_view line : lines) {
    split_path(line, dialect, names);
    if (names.empty()) continue;
    ++out.lines;
    ++begins[names[0]];
    paths.emplace_back(names[0], names.size());
    if (names.size() == 1) continue;
    out.shortest = ++out.joined == 1 ? names.size() : std::min(out.shortest, names.size());
    out.longest = std::max(out.longest, names.size());
    firsts.insert(names[0]);
    lasts.insert(names.back());
    below.insert(names.begin() + 1, names.end());
  }
  for (const auto& [first, length] : paths) {
    const bool others = begins[first] > 1;
    out.alone += length == 1 && !others ? 1 : 0;
    out.shared += length > 1 && others ? 1 : 0;
  }
  out.first_shared = !paths.empty() && begins[paths[0].first] > 1;
  out.firsts = firsts.size();
  out.lasts = lasts.size();
  for (const string_view first : firsts) out.again += below.contains(first) ? 1 : 0;
  return out;
}

std::optional<PathDialect> path_dialect(string_view head) {
  const TextLines all = first_lines(head);
  for (const PathSeparator& candidate : kPathSeparators) {
    TextLines lines = without_remarks(all, candidate.text);
    const std::size_t joined = count_joined(lines, candidate.text);
    const bool few = 2 * joined < lines.size();
    if (joined == 0 || (few && candidate.proof == PathProof::cells)) continue;
    PathDialect dialect{.separator = candidate.text};
    dialect.ranks = candidate.proof == PathProof::cells && have_ranks(lines, dialect);
    if (have_cells(lines, dialect.ranks ? candidate.text : string_view{})) continue;
    for (string_view& line : lines) line = trimmed(without_quotes(trimmed(line)));
    dialect.titled = has_path_title(lines, candidate.text);
    if (dialect.titled) lines.erase(lines.begin());
    dialect.ids = paths_have_ids(lines);
    if (dialect.ids) {
      for (string_view& line : lines) line = numbered_path(line).path;
    }
    dialect.shares = have_shares(lines, dialect);
    if (dialect.ranks || are_paths(lines, dialect, candidate.proof)) return dialect;
  }
  return {};
}

std::optional<PathDialect> declared_path_dialect(string_view head) {
  std::size_t most = 0;
  PathDialect out;
  for (const PathSeparator& candidate : kPathSeparators) {
    TextLines lines = without_remarks(first_lines(head), candidate.text);
    const std::size_t joined = count_joined(lines, candidate.text);
    if (joined <= most) continue;
    most = joined;
    out = {.separator = candidate.text, .titled = has_path_title(lines, candidate.text)};
    if (out.titled) lines.erase(lines.begin());
    out.shares = have_shares(lines, out);
  }
  return most > 0 ? std::optional(out) : colon_dialect(first_lines(head));
}

}  // namespace spiraltorch::io
