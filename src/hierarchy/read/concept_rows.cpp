// Reads the columns of a table that describe concepts into statements.
#include <algorithm>
#include <memory>

#include "base/index.hpp"
#include "base/json.hpp"
#include "base/strings.hpp"
#include "hierarchy/node_iris.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "hierarchy/read/rows.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch::read {
namespace {

bool is_preferred(const ConceptColumn& column) {
  return column.property->role == TextRole::preferred;
}

bool is_language_title(std::string_view title) {
  return io::is_listed("language lang languagecode langcode locale", parse_title(title).word);
}

// The strings of a list in JSON or Arrow.
std::vector<std::string> listed_texts(std::string_view json) {
  std::vector<std::string> out;
  const Json list = json.starts_with('[') ? Json::parse(json) : Json::array();
  for (const Json& item : list) {
    if (item.is_string() && !stripped(item.string()).empty())
      out.emplace_back(stripped(item.string()));
  }
  return out;
}

void add_tagged(Statements& out, std::int32_t node, TextRole role, std::string_view value,
                std::string_view tag) {
  if (!value.empty() && !tag.empty())
    out.add(node, {role, vocabulary::property_of(role).iri, value, tag});
}

// Adds a cell's items as statements. `language` is the language of the node's plain label.
void add_items(Statements& out, std::int32_t node, const ConceptColumn& column,
               const std::vector<std::string>& items, std::string_view language) {
  const vocabulary::Property& property = *column.property;
  const ValueKind kind = property.is_link  ? ValueKind::resource
                         : column.is_typed ? ValueKind::typed
                                           : ValueKind::text;
  const std::string_view tag = column.has_label_language ? language : column.tag;
  for (const std::string& item : items)
    out.add(node, {property.role, property.iri, item, tag, kind});
}

// Whether the nodes are named by words, rather than by ids or codes.
bool are_names_words(const TableLayout& layout) {
  if (layout.kind == TableLayout::Kind::codes) return false;
  return layout.kind == TableLayout::Kind::paths || layout.child >= layout.titles.size() ||
         !parse_title(layout.titles[layout.child]).is_id();
}

// Whether the column of labels only translates the names: "path, prefLabel@fr".
bool is_translation(const TableLayout& layout, const std::vector<ConceptColumn>& columns) {
  const auto is_default = [](const ConceptColumn& column) {
    return is_preferred(column) && (column.tag.empty() || primary_language(column.tag) == "en");
  };
  return layout.chooses_label && are_names_words(layout) &&
         (layout.kind == TableLayout::Kind::paths || std::ranges::none_of(columns, is_default));
}

// Reads prefix declarations above the header, in the style of SKOS Play: "PREFIX, v,
// https://example.org/".
void add_prefixes(const io::TableHead& sample, const TableLayout& layout, NodeNames& names) {
  for (std::size_t r = 0; r + 1 < layout.skip; ++r) {
    if (!io::is_listed("PREFIX @prefix", sample.value(r, 0))) continue;
    const auto out = std::make_shared<Statements>(statements_of(names));
    out->prefixes.emplace(strip(sample.value(r, 1), ":"), sample.value(r, 2));
    names.statements = out;
  }
}

// Adds the texts of the plain columns as statements, so that they stay available when another
// language is chosen. `is_word` tests whether a node's name is such a text.
template <class IsWord>
void add_plain_texts(NodeNames& names, IsWord is_word) {
  const Statements& known = statements_of(names);
  const auto out = std::make_shared<Statements>(known);
  for (std::int32_t node = 0; node < names.size(); ++node) {
    const auto add = [&](TextRole role, std::string_view value) {
      const auto rows = known.rows_of(node);
      const auto is_it = [&](const Statements::Row& row) {
        return row.role == role && known.terms[row.value] == value;
      };
      if (std::ranges::any_of(rows, is_it)) return;
      if (std::ranges::count(rows, role, &Statements::Row::role) == 0) return;
      out->add(node, {role, vocabulary::property_of(role).iri, value});
    };
    if (names.label(node) != names[node] || is_word(names[node]))
      add(TextRole::preferred, names.label(node));
    if (const auto found = names.definitions.find(node); found != names.definitions.end())
      add(TextRole::definition, found->second);
  }
  out->sort();
  names.statements = out;
}

}  // namespace

void find_concept_columns(const ReadOptions& options, TableLayout& layout) {
  layout.concept_columns.clear();
  layout.label_language.reset();
  layout.definition_language.reset();
  layout.language = options.language.value_or("");
  const auto language = std::ranges::find_if(layout.titles, is_language_title);
  if (language != layout.titles.end())
    layout.record_language = at(language - layout.titles.begin());
  if (layout.is_verbatim || layout.kind == TableLayout::Kind::children) return;

  const bool is_as_written = std::ranges::count(layout.titles, "parent") > 0;
  std::vector<ConceptColumn> found;
  bool is_thesaurus = false;
  for (std::size_t c = 0; c < layout.titles.size(); ++c) {
    if (layout.titles[c] == kLabelLanguage) layout.label_language = c;
    if (layout.titles[c] == kDefinitionLanguage) layout.definition_language = c;
    auto column = parse_concept_title(layout.titles[c]);
    if (!column) continue;
    column->column = c;
    column->is_as_written = is_as_written;
    is_thesaurus = is_thesaurus || (!column->is_common_word && !column->has_label_language);
    const bool is_label = is_preferred(*column) && (c == layout.label || c == layout.child) &&
                          layout.more_labels.empty();
    if (is_preferred(*column) && options.no_label) continue;
    if (is_label || !layout.uses(c)) found.push_back(std::move(*column));
    if (is_label && c == layout.label && options.label.empty() && !found.back().is_plain_label)
      layout.chooses_label = true;
  }
  std::erase_if(
      found, [&](const ConceptColumn& column) { return column.is_common_word && !is_thesaurus; });
  if (is_translation(layout, found)) layout.label.reset();
  layout.concept_columns = std::move(found);
}

void Rows::take_statements(std::int32_t node, const io::Table& record) {
  const auto cell = [&record](std::optional<std::size_t> column) {
    return column && record[*column].kind < io::Cell::Kind::nested ? stripped(record.text(*column))
                                                                   : "";
  };
  const std::string_view language = cell(layout_.label_language);
  add_tagged(statements_, node, TextRole::preferred, label(record), language);
  add_tagged(statements_, node, TextRole::definition, definition(record),
             cell(layout_.definition_language));

  for (const ConceptColumn& column : layout_.concept_columns) {
    if (is_preferred(column)) (void)statements_.terms.intern(column.tag);  // in column order
    const bool is_list = record[column.column].kind == io::Cell::Kind::nested;
    add_items(statements_, node, column,
              is_list ? listed_texts(record.text(column.column))
                      : split_items(cell(column.column), column),
              language);
  }
}

void add_node_cells(const std::map<std::int32_t, NodeCells>& cells, NodeNames& names) {
  if (cells.empty()) return;
  const auto out = std::make_shared<Statements>(statements_of(names));
  for (const auto& [node, own] : cells) {
    check_interrupt();
    const auto cell = [&own = own](std::string_view key) {
      const auto found = own.find(key);
      return found == own.end() ? std::string_view() : found->second;
    };
    add_tagged(*out, node, TextRole::preferred, names.label(node), cell(kLabelLanguage));
    add_tagged(*out, node, TextRole::definition, cell("definition"), cell(kDefinitionLanguage));
    if (!cell("definition").empty()) names.definitions.emplace(node, cell("definition"));
    for (const auto& [key, value] : own) {
      if (auto column = parse_concept_title(key); column && key != "definition") {
        column->is_as_written = true;
        add_items(*out, node, *column, split_items(value, *column), cell(kLabelLanguage));
      }
    }
  }
  out->sort();
  names.statements = out;
  add_plain_texts(names, [](const std::string&) { return false; });
  show_statements(names, "", true);
}

void Rows::finish_statements(const std::vector<std::int32_t>& ids) {
  if (statements_.rows.empty()) return;
  for (Statements::Row& row : statements_.rows)
    row.node = ids.empty() ? row.node : ids[at(row.node)];
  statements_.traits = statements_of(builder_.names()).traits;
  statements_.sort();
  builder_.names().statements = std::make_shared<const Statements>(std::move(statements_));
}

void show_table_texts(const io::TableHead& sample, const TableLayout& layout, NodeNames& names) {
  if (layout.alias && (*layout.alias >= layout.titles.size() ||
                       parse_title(layout.titles[*layout.alias]).kind != NameKind::label)) {
    set_trait(names, &Statements::Traits::aliases_are_ids);
  }
  if (!layout.language.empty() && !layout.has_statements())
    sample.fail_file("language has no meaning for a table without a column such as 'prefLabel@de'");
  if (!layout.language.empty()) check_language(sample, names, layout.language);
  add_prefixes(sample, layout, names);
  if (statements_of(names).rows.empty()) return;
  const bool are_words = are_names_words(layout) && !layout.label && !layout.parent_label;
  add_plain_texts(names, [&](const std::string& name) {
    return are_words && !is_absolute_iri(name) && !(layout.chooses_label && has_digit(name));
  });
  show_statements(names, layout.language, !layout.chooses_label && layout.language.empty());
}

}  // namespace spiraltorch::read
