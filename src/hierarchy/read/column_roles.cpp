#include "hierarchy/read/column_roles.hpp"

#include <algorithm>
#include <charconv>

#include "base/small_letters.hpp"
#include "base/strings.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/concept_columns.hpp"
#include "hierarchy/read/word_lists.hpp"
#include "io/word_list.hpp"

namespace spiraltorch::read {
namespace {

using Words = std::vector<std::string>;
using std::string_view;
using namespace word_lists;

using io::is_listed;

// Each letter of U+00C0 to U+017F without its accent, in lower case.
constexpr string_view kUnaccented =
    "aaaaaaaceeeeiiiidnooooo ouuuuytsaaaaaaaceeeeiiiidnooooo ouuuuyty"
    "aaaaaaccccccccddddeeeeeeeeeegggggggghhhhiiiiiiiiiiiijjkkklllllll"
    "lllnnnnnnnnnoooooooorrrrrrssssssssttttttuuuuuuuuuuuuwwyyyzzzzzzs";

bool is_upper(char c) { return c >= 'A' && c <= 'Z'; }
bool is_lower(char c) { return c >= 'a' && c <= 'z'; }
bool is_letter(char c) {
  return is_upper(c) || is_lower(c) || static_cast<unsigned char>(c) >= 0x80;
}

// Splits a title into lower-case words: "parentID" and "Parent_ID" into "parent" and "id", "level2"
// into "level" and "2".
Words split_words(string_view name) {
  Words out(1);
  const auto at = [&](std::size_t i) { return i < name.size() ? name[i] : ' '; };
  for (std::size_t i = 0; i < name.size(); ++i) {
    const char c = name[i];
    if (!is_letter(c) && !is_digit(c)) {
      if (!out.back().empty()) out.emplace_back();
      continue;
    }

    // A word also begins at a capital after a small letter or before one, and around digits.
    const char before = i == 0 ? ' ' : name[i - 1];
    const bool hump =
        is_upper(c) && (is_lower(before) || (is_upper(before) && is_lower(at(i + 1))));
    const bool number = is_digit(c) != is_digit(before);
    if ((hump || number) && !out.back().empty()) out.emplace_back();

    // Append the letter in lower case, and without its accent.
    const auto next = static_cast<unsigned char>(at(i + 1));
    const std::size_t page = static_cast<unsigned char>(c) - std::size_t{0xC3};
    if (page < 3 && next >= 0x80 && next < 0xC0) {
      out.back().push_back(kUnaccented[64 * page + next - 0x80]);
      ++i;
    } else if (c == '\xD0' && next >= 0x90 && next < 0xB0) {  // Cyrillic capitals
      out.back() += next < 0xA0 ? '\xD0' : '\xD1';
      out.back() += static_cast<char>(next < 0xA0 ? next + 0x20 : next - 0x20);
      ++i;
    } else {
      out.back().push_back(small_letter(c));
    }
  }
  if (out.back().empty()) out.pop_back();
  return out;
}

// Returns a word's rank in a scheme of levels: "subsection" is below "section", and "main category"
// is above "category".
std::optional<int> level_rank(string_view word, char scheme) {
  if (scheme == 'w') {
    if (word == "region") return 15;
    if (word == "subregion") return 17;
    scheme = 'g';
  }
  for (const Level& level : kLevels) {
    if (level.word == word && level.scheme == scheme) return level.rank;
  }
  constexpr int kStep = 5;
  constexpr std::pair<string_view, int> kPrefixes[]{
      {"sub", kStep},    {"main", -kStep}, {"top", -kStep},     {"super", -kStep},
      {"major", -kStep}, {"minor", kStep}, {"broad", kStep + 1}};
  for (const auto& [prefix, step] : kPrefixes) {
    if (!word.starts_with(prefix)) continue;
    const auto rank = level_rank(word.substr(prefix.size()), scheme);
    return rank ? std::optional(*rank + step) : rank;
  }
  return word.ends_with('s') ? level_rank(word.substr(0, word.size() - 1), scheme) : std::nullopt;
}

bool is_level(string_view word) {
  return std::ranges::any_of(kSchemes,
                             [&](char scheme) { return level_rank(word, scheme).has_value(); });
}

Role find_edge_end(string_view word) {
  if (is_listed(kFirstEnds, word)) return Role::child;
  return is_listed(kSecondEnds, word) ? Role::parent : Role::none;
}

bool is_entity(string_view word) {
  return word.starts_with("parent") || is_listed(kParents, word) || is_listed(kChildren, word) ||
         is_listed(kThings, word) || is_level(word) || find_edge_end(word) != Role::none;
}

// Removes a word such as "id" or "name" from a title, also from "parentid", and returns its kind.
NameKind extract_kind(Words& words) {
  if (words.empty()) return NameKind::plain;
  const auto kind_of = [](string_view word) {
    if (is_listed(kIds, word)) return NameKind::id;
    return is_listed(kLabels, word) ? NameKind::label : NameKind::plain;
  };
  std::string& last = words.back();
  if (const NameKind kind = kind_of(last); kind != NameKind::plain) {
    words.pop_back();
    return kind;
  }
  for (const string_view end :
       {"id", "name", "label", "code", "key", "no", "title", "编号", "编码", "代码", "コード"}) {
    if (!last.ends_with(end) || !is_entity(string_view(last).substr(0, last.size() - end.size()))) {
      continue;
    }
    last.erase(last.size() - end.size());
    return kind_of(end);
  }
  return NameKind::plain;
}

// A title's words without a language or a remark in parentheses: "name_en" and "Name (EN)" become
// "name".
Words without_qualifier(string_view name) {
  Words words = split_words(name), first = split_words(name.substr(0, name.find(" (")));
  const auto is_label = [](const std::string& word) { return is_listed(kLabels, word); };
  if (words.size() > 1 && is_listed(kLanguages, words.back()) &&
      is_label(words[words.size() - 2])) {
    words.pop_back();
  }
  return first.size() > 1 && is_label(first.back()) && name.find(',') != string_view::npos ? first
                                                                                           : words;
}

// Removes the word that names a role from a title, and returns the role.
Role extract_role(Words& words) {
  for (std::size_t i = 0; i < words.size(); ++i) {
    const bool parent = is_listed(kParents, words[i]);
    if (parent || is_listed(kChildren, words[i])) {
      words.erase(words.begin() + static_cast<std::ptrdiff_t>(i));
      return parent ? Role::parent : Role::child;
    }
    if (words[i].starts_with("parent") &&
        !is_listed("parenting parental parenthood", words[i])) {  // "parenttaxid"
      words[i].erase(0, string_view("parent").size());
      return Role::parent;
    }
  }
  return Role::none;
}

// Whether the words are a phrase that means "parent", optionally followed by a noun: "reports to",
// "belongs to unit", "upper unit". After "reports to", the noun need not be a known one: "reports
// to senior post".
bool names_parent(const Words& words) {
  if (words.size() > 1 && is_listed(kAbove, words[0]) && is_entity(words.back())) return true;
  // The minimum length of a phrase that a noun may follow. It excludes "is a".
  constexpr std::size_t kPhrase = 4;
  std::string phrase;
  for (std::size_t i = 0; i < words.size(); ++i) {
    phrase += words[i];
    if (!is_listed(kParentNames, phrase)) continue;
    const std::string rest =
        join({words.begin() + static_cast<std::ptrdiff_t>(i) + 1, words.end()}, "");
    const bool is_kind =
        is_entity(rest) || (phrase.starts_with("report") && !is_listed(kAbout, words.back()));
    if (rest.empty() || (i > 0 && phrase.size() >= kPhrase && is_kind)) return true;
  }
  return false;
}

void find_level(const Words& words, ColumnTitle& out) {
  const auto number =
      std::ranges::find_if(words, [](const std::string& word) { return is_digit(word[0]); });
  if (number != words.end() && number->size() < 4 && words.size() > 1) {
    Words rest(words.begin(), number);
    rest.insert(rest.end(), number + 1, words.end());
    const std::string counted = join(rest, "");
    if (!is_listed(kCounted, counted)) return;
    std::from_chars(number->data(), number->data() + number->size(), out.number.emplace());
    out.stem = counted;
    out.role = Role::level;
  } else if (is_level(out.stem) && !(out.is_id() && out.stem == "order")) {
    out.role = Role::level;
    out.is_leaf = is_listed("product item employee mitarbeiter produkt artikel", out.stem);
    out.is_plural =
        out.stem.ends_with('s') && is_level(string_view(out.stem).substr(0, out.stem.size() - 1));
  }
}

// Moves the word for id or label to the end of "code_level_1", "level_name_2" and "label_section".
void put_kind_last(Words& words) {
  const auto kind = std::ranges::find_if(words, [](const std::string& word) {
    return is_listed("code name label title desc description", word) || word == "id";
  });
  if (kind == words.end() || kind + 1 == words.end() || words == Words{"id", words.back()}) return;
  if (is_listed(kIds, words.back()) || is_listed(kLabels, words.back())) return;
  const bool is_numbered = is_digit(words.back()[0]) && words.back().size() < 3;
  if (is_numbered || (words.size() == 2 && is_level(words.back())))
    std::rotate(kind, kind + 1, words.end());
}

// Parses the title of a column that describes a concept, which is never a parent or a level.
// Returns false for other titles.
bool read_concept_title(string_view name, ColumnTitle& out) {
  const auto column = parse_concept_title(name);
  const bool is_tag = name == kLabelLanguage || name == kDefinitionLanguage;
  if (!is_tag && (!column || column->is_common_word)) return false;
  const TextRole role = is_tag ? TextRole::other : column->property->role;
  if (role == TextRole::preferred) out.kind = NameKind::label;
  if (role == TextRole::notation) out.kind = NameKind::id;
  out.is_unrelated = out.kind == NameKind::plain;
  out.known = true;
  return true;
}

// Strips the wrapper of a title that Jira exports as "Custom field (Title)".
string_view without_custom_field(string_view name) {
  constexpr string_view kCustom = "Custom field (";
  if (!name.starts_with(kCustom) || !name.ends_with(')')) return name;
  return name.substr(kCustom.size(), name.size() - kCustom.size() - 1);
}

}  // namespace

ColumnTitle parse_title(string_view name) {
  name = without_custom_field(name);

  // Split the title into words. The titles of a thesaurus have rules of their own.
  ColumnTitle out;
  out.word = join(split_words(name), "");
  if (read_concept_title(name, out)) return out;
  Words words = without_qualifier(name);
  if (words.empty()) return out;

  // Set the traits that any single word of the title implies.
  const auto any_in = [&words](string_view list) {
    return std::ranges::any_of(words,
                               [list](const std::string& word) { return is_listed(list, word); });
  };
  out.is_leader = any_in(kLeaders);
  out.is_pedigree = any_in(kOfTwo);
  out.is_unrelated =
      (any_in(kAside) || is_listed(kAside, out.word)) && !is_listed(kParentNames, out.word);
  out.is_generic = any_in(kGeneral) || (words.size() > 1 && is_listed(kPrepositions, words.back()));

  // The whole title may state the role.
  if (is_listed(kParentNames, out.word)) {
    out.role = Role::parent;
    out.is_dependency = is_listed(kNeeds, out.word);
    out.is_container = is_listed(kHolders, out.word);
  } else if (is_listed(kRelations, out.word)) {
    out.role = Role::relation;
  } else if (is_listed(kWeights, out.word)) {
    out.role = Role::weight;
  } else {
    // Remove the word for the kind of name that the column holds, such as "id".
    out.is_kind_first = words.size() > 1 && is_listed(kLeadingKinds, words[0]);
    if (out.is_kind_first) std::rotate(words.begin(), words.begin() + 1, words.end());
    if (!out.is_kind_first) put_kind_last(words);
    out.kind = extract_kind(words);
    out.is_pedigree = out.is_pedigree || any_in(kOfTwo);  // "fatherid"
    out.is_thing = !any_in(kPersons) && (any_in(kLed) || std::ranges::any_of(words, is_level));
    out.is_attribute = any_in(kAbout);
    out.stem = join(words, "");
    out.is_container = is_listed(kHolders, out.stem);

    // The remaining words give the role, or a level.
    const bool dates = is_listed(kEndsOfIds, out.stem) && !out.is_id();
    out.role = dates ? Role::none : find_edge_end(out.stem);
    out.is_edge_end = out.role != Role::none;
    if (names_parent(words)) {
      out.role = Role::parent;
    } else if (!out.is_edge_end && !words.empty()) {
      out.role = out.is_attribute && words.size() > 1 ? Role::none : extract_role(words);
      out.stem = join(words, "");
      if (out.role == Role::none && is_listed(kChildNames, out.stem)) out.role = Role::child;
      if (out.role == Role::none && !words.empty()) find_level(words, out);
    }
  }

  out.known = out.role != Role::none || out.is_unrelated ||
              (out.kind != NameKind::plain && (out.stem.empty() || is_entity(out.stem)));
  return out;
}

bool means_children(string_view name) {
  const ColumnTitle word = parse_title(name);
  return word.word == "children" || word.word == "narrower" || word.word == "nt" ||
         (word.role == Role::child && word.word.ends_with('s'));
}

bool lists_children(string_view name) {
  const std::string word = parse_title(name).word;
  return word == "children" || word == "narrower" || word.starts_with("skosnarrower");
}

std::vector<std::vector<int>> level_ranks(const std::vector<ColumnTitle>& levels) {
  std::vector<std::vector<int>> out;
  const auto add = [&](auto&& rank_of) {
    std::vector<int> ranks;
    for (const ColumnTitle& level : levels) {
      if (const std::optional<int> rank = rank_of(level)) ranks.push_back(*rank);
    }
    if (ranks.size() == levels.size()) out.push_back(std::move(ranks));
  };
  add([](const ColumnTitle& level) { return level.number; });
  for (const char scheme : kSchemes) {
    add([&](const ColumnTitle& level) { return level_rank(level.stem, scheme); });
  }
  return out;
}

Relation parse_relation(string_view value) {
  // Take the local name of an IRI such as <http://www.w3.org/2004/02/skos/core#broader>.
  while (!value.empty() && (value.back() == '>' || value.back() == '/')) value.remove_suffix(1);
  const std::size_t cut = value.find_last_of("#/:");
  const std::string word =
      join(split_words(cut == string_view::npos ? value : value.substr(cut + 1)), "");
  for (const RelationWords& known : kRelationWords) {
    if (!word.empty() && is_listed(known.words, word)) return {known.rank, known.inverse};
  }
  return {};
}

bool is_same_relation(string_view relation, string_view given) {
  if (relation == given) return true;
  const std::string word = parse_title(given).word;
  return !word.empty() && word == parse_title(relation).word;
}

bool is_missing_value(string_view text) noexcept {
  constexpr std::size_t kLongest = 6, kGuid = 36;
  if (text.size() == kGuid) return text.find_first_not_of("0-") == string_view::npos;
  return !text.empty() && text.size() <= kLongest && text.find(' ') == string_view::npos &&
         is_listed(
             "NULL null Null NaN nan NAN \\N <NA> #N/A None none NONE N/A n/a nil Nil NIL "
             "(null) (NULL) [NULL] [null] <null> <NULL> (none) (None) <none> <None>",
             text);
}

bool is_no_parent_word(string_view text) {
  static constexpr string_view kNone =
      "no not none nobody without null nil unassigned vacant blank empty unknown undefined root "
      "top missing tbd tba open external ohne kein keine keiner sans aucun sin ninguno senza "
      "nessuno brak нет 无";
  const auto plain = [](char c) { return is_letter(c) || is_digit(c); };
  if (text.empty() || !plain(text.front()) || !plain(text.back())) return true;
  const Words words = split_words(text);
  return text.find_first_not_of('0') == string_view::npos ||
         std::ranges::any_of(words, [](const std::string& word) { return is_listed(kNone, word); });
}

bool means_total(string_view name) {
  constexpr std::size_t kLongest = 40;
  return name.size() <= kLongest &&
         is_listed(
             "total totals grandtotal totalgeneral totale totaal sum summe gesamt gesamtsumme "
             "gesamtergebnis insgesamt suma razem итого всего 合计 总计 合計 ergebnis",
             join(split_words(name), ""));
}

bool has_letter(string_view text) noexcept { return std::ranges::any_of(text, is_letter); }

bool has_letter_or_digit(string_view text) noexcept {
  while (!text.empty()) {
    const bool dash = text.starts_with("\xE2\x80\x93") || text.starts_with("\xE2\x80\x94") ||
                      text.starts_with("\xE2\x88\x92");  // en dash, em dash, minus sign
    if (!dash && (is_letter(text[0]) || is_digit(text[0]))) return true;
    text.remove_prefix(dash ? 3 : 1);
  }
  return false;
}

}  // namespace spiraltorch::read
