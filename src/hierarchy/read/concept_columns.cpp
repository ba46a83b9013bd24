#include "hierarchy/read/concept_columns.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "base/small_letters.hpp"
#include "hierarchy/node_iris.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/word_lists.hpp"
#include "io/word_list.hpp"

namespace spiraltorch::read {
namespace {

constexpr auto kOtherTitles = std::to_array<std::pair<std::string_view, TextRole>>({
    {"preferredlabel preferredterm", TextRole::preferred},
    {"altlabels alternativelabel alternativelabels synonyms", TextRole::alternative},
    {"hiddenlabels", TextRole::hidden},
    {"relatedsynonyms", TextRole::related},
});

// Normalizes a property's title: "skos:altLabel" and "Alt label" become "altlabel".
std::string property_word(std::string_view title) {
  std::string out =
      small_letters(title.starts_with("skos:") ? title.substr(title.find(':') + 1) : title);
  std::erase_if(out, [](char c) { return c == ' ' || c == '_' || c == '-'; });
  return out;
}

const vocabulary::Property* find_property(std::string_view title, bool is_tagged) {
  if (title == vocabulary::kSchemeColumn.title) return &vocabulary::kSchemeColumn;
  const std::string word = property_word(title);
  for (const vocabulary::Property& property : vocabulary::kProperties) {
    if (property_word(property.title) == word) return &property;
  }
  for (const auto& [words, role] : kOtherTitles) {
    if (io::is_listed(words, word)) return &vocabulary::property_of(role);
  }
  const bool is_label = is_tagged && io::is_listed("label name term title", word);
  return is_label ? &vocabulary::property_of(TextRole::preferred) : nullptr;
}

// Removes the language or the datatype from a title: "@fr", "_fr", " (fr)" or "^^<IRI>".
void take_title_tag(std::string_view& title, ConceptColumn& out) {
  if (const std::size_t mark = title.find("^^<"); mark != title.npos && title.ends_with('>')) {
    out.tag = title.substr(mark + 3, title.size() - mark - 4);
    out.is_typed = true;
    title = title.substr(0, mark);
    return;
  }
  const std::size_t mark =
      title.find('@') != title.npos ? title.find('@') : title.find_last_of("_(");
  if (mark == title.npos) return;
  std::string tag(title.substr(mark + 1, title.find(')', mark) - mark - 1));
  std::ranges::replace(tag, '_', '-');
  const bool is_tag = title[mark] == '@' ? vocabulary::is_language_tag(tag)
                                         : tag.size() == 2 && io::is_listed(word_lists::kLanguages,
                                                                            small_letters(tag));
  if (!is_tag) return;
  out.tag = std::move(tag);
  title = stripped(title.substr(0, mark));
}

// Whether a comma or a semicolon follows an IRI, and ends its line or precedes another IRI.
bool ends_iri(std::string_view item, std::string_view rest) {
  if ((rest[0] != ',' && rest[0] != ';') || !is_absolute_iri(stripped(item))) {
    return false;
  }
  const std::string_view next = stripped(rest.substr(1, rest.find_first_of("\n|") - 1));
  const bool is_in_query = item.find('?') != item.npos && next.data() == rest.data() + 1;
  return next.empty() ||
         (!is_in_query && is_absolute_iri(next.substr(0, next.find_first_of(",; "))));
}

}  // namespace

std::optional<ConceptColumn> parse_concept_title(std::string_view title) {
  constexpr std::string_view kSeparator = "(separator=\"";  // as xls2rdf writes it
  ConceptColumn out;
  const std::size_t option = title.find(kSeparator);
  const bool has_separator = option != title.npos && option + kSeparator.size() < title.size();
  if (has_separator) out.separator = title[option + kSeparator.size()];
  title = stripped(title.substr(0, option));

  const bool is_tagged = title.find('@') != title.npos;
  take_title_tag(title, out);
  out.is_plain_label = !is_tagged && !out.tag.empty() && property_word(title) == "label";
  out.property = find_property(title, is_tagged || out.is_plain_label);
  if (out.property == nullptr) return {};

  const std::string word = property_word(title);
  const bool is_bare = out.tag.empty() && !title.starts_with("skos:");
  out.has_label_language = is_bare && word.ends_with("synonyms");
  out.is_common_word = !is_tagged && !title.starts_with("skos:") &&
                       io::is_listed("note example related definition", word);
  const bool is_single =
      out.property->role == TextRole::preferred || (is_bare && word == "definition");
  if (is_single && !has_separator) out.separator = 0;
  return out;
}

bool is_concept_key(std::string_view key) {
  if (key == kLabelLanguage || key == kDefinitionLanguage || key == "definition") return true;
  const auto column = parse_concept_title(key);
  return column && !column->is_common_word;
}

std::vector<std::string> split_items(std::string_view cell, const ConceptColumn& column) {
  const bool by_lines = column.separator != 0 &&
                        (column.property->role < TextRole::definition || column.property->is_link);
  // Commas and semicolons separate links, except in a cell without white space that `write` made.
  const bool by_marks = column.property->is_link &&
                        (!column.is_as_written || cell.find_first_of(" \r\n") != cell.npos);
  std::vector<std::string> out(1);
  for (std::size_t i = 0; i < cell.size(); ++i) {
    if (column.separator != 0 && cell[i] == '\\' &&
        cell.substr(i + 1).starts_with(column.separator)) {
      out.back() += cell[++i];
    } else if (cell[i] == column.separator || (by_lines && cell[i] == '\n') ||
               (by_marks && ends_iri(out.back(), cell.substr(i)))) {
      out.emplace_back();
    } else {
      out.back() += cell[i];
    }
  }
  for (std::string& item : out) item = std::string(stripped(item));
  std::erase(out, "");
  return out;
}

}  // namespace spiraltorch::read
