// Reads the layouts in which a record names a node and its parents or children.
#include <algorithm>
#include <cmath>
#include <utility>

#include "base/index.hpp"
#include "base/json.hpp"
#include "base/shown.hpp"
#include "base/strings.hpp"
#include "hierarchy/read/column_roles.hpp"
#include "hierarchy/read/header.hpp"
#include "hierarchy/read/normalize_nodes.hpp"
#include "hierarchy/read/rows.hpp"
#include "hierarchy/totals.hpp"
#include "io/number.hpp"
#include "io/spellings.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::read {
namespace {

// Returns a cell's text, or "" for a list, an object or a missing value.
std::string_view cell_text(const io::Table& record, std::size_t column) {
  return record[column].kind < io::Cell::Kind::nested ? stripped(record.text(column)) : "";
}

// Stores the hash of a text that is not empty. Returns whether it replaced a different one.
bool replace_hash(std::size_t& stored, std::string_view text) {
  if (text.empty()) return false;
  const std::size_t before = std::exchange(stored, std::hash<std::string_view>()(text));
  return before != 0 && before != stored;
}

}  // namespace

Rows::Rows(const io::Table& table, const TableLayout& layout, std::string_view op)
    : layout_(layout),
      definition_(layout.definition()),
      text_(table.delimiter() != 0),
      builder_(op),
      spelling_{layout.dialect, layout.missing_level, layout.fill_down} {}

void Rows::check_parent_label(const io::Table& record, std::int32_t parent,
                              std::string_view label) {
  const std::string& id = builder_.names()[parent];
  if (holds_name(id)) compare_label(labelled_parents_, record, parent, id, label);
}

bool Rows::compare_label(std::vector<LabelledRow>& rows, const io::Table& record, std::int32_t node,
                         std::string_view id, std::string_view label) {
  if (!holds_name(label)) return false;
  if (const auto language =
          layout_.record_language ? layout_.record_language : layout_.label_language) {
    node = translations_.intern(text(node, '\n', cell_text(record, *language)));
  }
  const auto part = static_cast<std::uint32_t>(file_index.value_or(0));
  rows.resize(std::max(rows.size(), at(node) + 1));
  LabelledRow& first = rows[at(node)];
  if (first.size == 0) {
    first = {labels_.size(), static_cast<std::uint32_t>(label.size()), part};
    labels_ += label;
  }

  const std::string_view before = std::string_view(labels_).substr(first.begin, first.size);
  if (before == label ||
      io::without_case_and_spaces(before) == io::without_case_and_spaces(label)) {
    return false;
  }
  if (layout_.synonyms) return true;
  throw FormatError(
      builder_.op(),
      text(record.where(), ": the id '", shown(id), "' has another label than '", shown(label),
           "' in an earlier ", first.part == part ? "row" : "file",
           ". Give each node its own id, or read one version alone. "
           "To read one node for each id, without labels, pass ",
           pasteable({.no_label = true}), ". To read further labels as synonyms, pass ",
           pasteable({.synonyms = true}), kOtherLayout),
      Errc::invalid_value);
}

void Rows::add_amount(std::int32_t node, const io::Table& record) {
  if (!amount_column) return;
  amounts_.resize(std::max(amounts_.size(), at(node) + 1));
  // Only in levels do several records add to one node. Elsewhere they restate it.
  if (layout_.kind != TableLayout::Kind::levels) amounts_[at(node)] = 0.0;
  amounts_[at(node)] += amount_of(cell_text(record, *amount_column));
}

void Rows::other_width(const io::Table& record) {
  if (width_ == 0) {
    width_ = layout_.titles.empty() ? record.size() : layout_.titles.size();
    if (record.size() == width_) return;
  }
  std::size_t filled = record.size();
  while (filled > width_ && stripped(record.text(filled - 1)).empty()) --filled;
  // Editors trim trailing white space, and with it the tab before a root's empty parent.
  // Spreadsheets omit the commas of trailing empty cells.
  const bool cut = record.delimiter() == '\t' || record.delimiter() == ' ' ||
                   layout_.parents.empty() || (layout_.skip > 0 && layout_.titles.size() > 2);
  if (filled == width_ || (filled < width_ && cut)) return;
  const bool blank = record.size() == 1 && stripped(record.text(0)).empty();
  if (blank) return;
  record.refuse(
      Errc::length_mismatch, spiraltorch::text(filled, " columns"),
      spiraltorch::text(width_,
                        filled > width_ ? " (a name that contains the delimiter must be quoted)"
                                        : " (a root's parent is an empty cell)",
                        layout_.given ? "" : kOtherFormat));
}

bool Rows::repeats_header(const io::Table& record) const {
  return layout_.skip > 0 && io::repeats_header(record, layout_.titles);
}

bool Rows::is_data(const io::Table& record) {
  if (!layout_.titles.empty() || layout_.kind != TableLayout::Kind::levels) check_width(record);
  const bool is_header = repeats_header(record);
  left_out_.headers += is_header ? 1 : 0;
  return !is_header;
}

std::string_view Rows::label(const io::Table& record) {
  if (!layout_.label) return {};
  if (layout_.more_labels.empty()) return cell_text(record, *layout_.label);
  joined_label_ = cell_text(record, *layout_.label);
  for (const std::size_t column : layout_.more_labels) {
    const std::string_view part = cell_text(record, column);
    if (!part.empty()) joined_label_.append(joined_label_.empty() ? "" : " ").append(part);
  }
  return joined_label_;
}

std::string_view Rows::definition(const io::Table& record) const {
  const bool has_one = definition_ && record[*definition_].kind == io::Cell::Kind::text;
  return has_one ? stripped(record.text(*definition_)) : std::string_view{};
}

void PairRows::take(const io::Table& record) {
  begin_record();
  if (layout_.kind == TableLayout::Kind::children) return family(record);
  check_width(record);
  if (layout_.every_key) check_keys(record);
  if (!layout_.other_children.empty()) note_other_children(record);
  const std::string_view child = names_(record, layout_.child);
  if (child.empty()) {
    if (layout_.every_key) refuse_nameless(record);
    return without_child(record);
  }
  if (child == title_ && repeats_header(record)) {
    ++left_out_.headers;
    return;
  }
  if (layout_.relation && !take_relation(record)) return;
  builder_.names().expect(record.text(layout_.parents[0]));
  const std::int32_t node = builder_.node(child);
  describe(node, record);
  if (layout_.alias) {
    const std::string_view alias = names_(record, *layout_.alias);
    if (!alias.empty()) builder_.names().add_alias(node, alias);
  }
  if (layout_.kind == TableLayout::Kind::lines) return line(record);
  edges(record, node);
}

void PairRows::note_other_children(const io::Table& record) {
  if (holds_name(cell_text(record, layout_.child))) return;
  bool is_displaced = false;
  for (const std::size_t column : layout_.other_children) {
    if (!holds_name(cell_text(record, column))) continue;
    displaced_to_.insert(column);
    is_displaced = true;
  }
  displaced_ += is_displaced ? 1 : 0;
}

std::string PairRows::describe_other_children() const {
  const Header header{.titles = layout_.titles};
  std::vector<std::string> columns;
  columns.reserve(displaced_to_.size());
  for (const std::size_t column : displaced_to_) columns.push_back(header.describe(column));
  return text("in ", join(columns, " or "), " instead of ", header.describe(layout_.child),
              ". To read all rows, merge these columns into one");
}

void PairRows::refuse_nameless(const io::Table& record) const {
  constexpr std::string_view kGot = "an empty name";
  std::string expected = "a child beside its parent";
  if (displaced_ > 0) expected += ". Some children are " + describe_other_children();
  if (!layout_.given) expected += kOtherLayout;
  if (record.missing(layout_.child)) record.refuse(kGot, expected, layout_.child);
  record.refuse(Errc::invalid_value, kGot, expected, layout_.child);
}

// Handles a record without a child. If the parent column comes first, the record may declare a
// parent that has no children. If that parent also has an edge, the record adds nothing.
void PairRows::without_child(const io::Table& record) {
  builder_.trace().source = RecordTrace::Source::implied;
  for (const std::size_t parent : layout_.parents) {
    const std::string_view name = names_(record, parent);
    if (name.empty()) continue;
    if (layout_.refuses_gaps() || parent > layout_.child) {
      refuse_nameless(record);
    }
    builder_.trace().has_gaps = true;
    add_amount(builder_.node(name), record);
    return builder_.root(builder_.node(name));
  }
}

void PairRows::check_keys(const io::Table& record) const {
  for (const std::size_t column :
       {layout_.child, layout_.parents[0], layout_.weight.value_or(layout_.child)}) {
    if (record[column].kind != io::Cell::Kind::absent) continue;
    record.refuse(
        spiraltorch::text("a record without the key '", shown(record.names()[column]), "'"),
        "it in every record");
  }
}

void PairRows::edges(const io::Table& record, std::int32_t child) {
  double weight = layout_.weight ? this->weight(record) : 1.0;
  if (layout_.is_closure && (!layout_.depth || depth_of(cell_text(record, *layout_.depth)) != 1U))
    weight = kIndirectWeight;
  bool root = true;
  const auto add = [&](std::string_view name, std::size_t column) {
    if (name.empty()) return;
    root = false;
    const std::int32_t parent = builder_.node(name);
    if (layout_.parent_label && column == layout_.parents[0]) {
      const std::string_view label = cell_text(record, *layout_.parent_label);
      set_label(parent, label);
      check_parent_label(record, parent, label);
    }
    if (inverse_) {
      builder_.edge(parent, child, weight);
    } else {
      builder_.edge(child, parent, weight);
    }
  };
  for (const std::size_t column : layout_.parents) {
    if (record[column].kind == io::Cell::Kind::truth && record.text(column) == "false") {
      continue;  // Odoo writes false for "no parent"
    }
    if (record[column].kind == io::Cell::Kind::nested && !record.text(column).empty()) {
      for (const std::string& name : listed(record, column)) add(name, column);
    } else {
      add(names_(record, column), column);
    }
  }
  if (root) builder_.root(child);
}

// Returns the names in a JSON cell: "parents": ["a", "b"], or "parent": {"id": "a"}.
std::vector<std::string> PairRows::listed(const io::Table& record, std::size_t column) {
  std::vector<std::string> out;
  const auto add = [&](const Json& value) {
    const Json* item = &value;
    for (const std::string_view key : {"id", "_id", "@id", "uri", "key", "name"}) {
      if (item->is_object() && value.contains(key)) item = value.find(key);
    }
    if (item->is_string()) {
      out.push_back(item->string());
    } else if (item->is_number_integer()) {
      out.push_back(item->dump());
    } else if (!item->is_null()) {
      record.refuse(spiraltorch::text("a list or an object with ", shown(item->dump())),
                    "strings or integers", column);
    }
  };
  const Json parents = Json::parse(record.text(column));
  // [7, "All"]: Odoo writes an id with its label.
  const bool labelled = parents.is_array() && parents.size() == 2 &&
                        parents.at(0).is_number_integer() && parents.at(1).is_string();
  if (labelled || !parents.is_array()) {
    add(labelled ? parents.at(0) : parents);
  } else {
    for (const Json& parent : parents) add(parent);
  }
  return out;
}

void PairRows::family(const io::Table& record) {
  const std::string_view name = names_(record, layout_.given ? layout_.child : 0);
  const bool is_header = repeats_header(record);
  left_out_.headers += is_header ? 1 : 0;
  if (name.empty() || is_header) return;
  const std::int32_t parent = builder_.node(name);
  describe(parent, record);
  for (std::size_t c = layout_.given ? layout_.child + 1 : 1; c < record.size(); ++c) {
    if (c == layout_.label || c == definition_ || std::ranges::count(layout_.more_labels, c) > 0)
      continue;
    const std::string_view child = names_(record, c);
    if (!child.empty()) builder_.edge(builder_.node(child), parent);
  }
}

void PairRows::line(const io::Table& record) {
  const std::int32_t child = builder_.names().find(names_(record, layout_.child));
  const std::string_view value = names_(record, layout_.parents[0]);
  lines_.push_back(child);
  const std::int64_t parent = io::integer_of<std::int64_t>(value).value_or(-2);
  if (parent < -1 || parent + 1 >= std::ssize(lines_)) {
    record.refuse(spiraltorch::text("'", shown(value), "'"),
                  "the number of an earlier record, counted from 0, or -1", layout_.parents[0]);
  }
  if (parent < 0) return builder_.root(child);
  builder_.edge(child, lines_[static_cast<std::size_t>(parent)]);
}

double PairRows::weight(const io::Table& record) {
  const std::size_t column = *layout_.weight;
  const std::string_view cell = stripped(record.missing(column) ? "" : record.text(column));
  auto value = io::number_of(cell);
  if (!value && record.delimiter() != ',') value = io::number_of(cell, ',');
  if (value && std::isfinite(*value) && *value > 0) return *value;
  if (cell.empty() && cell_text(record, layout_.parents[0]).empty()) return 1.0;
  if (!layout_.refuses_gaps()) {
    builder_.trace().has_gaps = true;
    left_out_.weights += cell.empty() ? 0 : 1;
    return 1.0;
  }
  if (value && !std::isfinite(*value)) {
    record.refuse(Errc::non_finite, spiraltorch::text("weight ", *value), "a finite one", column);
  }
  if (value) {
    record.refuse(Errc::invalid_value, spiraltorch::text("weight ", *value), "> 0", column);
  }
  record.refuse(spiraltorch::text("weight '", shown(cell), "'"), "a number", column);
}

// Whether edges of the record's relation are read.
bool PairRows::take_relation(const io::Table& record) {
  const std::string_view name = names_(record, *layout_.relation);
  if (name != relation_) {
    const Relation relation = parse_relation(name);
    relation_ = name;
    const auto means = [name](const std::string& given) { return is_same_relation(name, given); };
    is_selected_ =
        layout_.given_relations.empty()
            ? layout_.relations == 0 || relation.rank == layout_.relations
            : std::any_of(layout_.given_relations.begin(), layout_.given_relations.end(), means);
    inverse_ = relation.inverse && !layout_.direction_stated;
  }
  left_out_.relations += is_selected_ ? 0 : 1;
  return is_selected_;
}

void PairRows::describe(std::int32_t node, const io::Table& record) {
  if (layout_.label) set_label(node, label(record));
  if (!definition(record).empty()) builder_.names().definitions.emplace(node, definition(record));
  if (layout_.has_statements()) take_statements(node, record);
  if (layout_.label) check_label(record, node, builder_.names()[node], label(record));
  add_amount(node, record);
  if (layout_.has_statements()) check_texts(node, record);
}

// Checks that the records of one concept agree. A record for a further parent repeats all of its
// texts, so an edit must be made in every copy.
void PairRows::check_texts(std::int32_t node, const io::Table& record) {
  const std::string& name = builder_.names()[node];
  if (layout_.label_language && !label(record).empty() &&
      cell_text(record, *layout_.label_language).empty())
    untagged_.push_back(name);

  std::string texts = text(label(record), '\n', definition(record));
  for (const ConceptColumn& column : layout_.concept_columns)
    texts.append("\n").append(stripped(record.text(column.column)));
  if (stripped(texts).empty() || layout_.record_language || layout_.synonyms) return;

  hashes_.resize(at(builder_.names().size()));
  RecordHashes& before = hashes_[at(node)];
  const bool has_other_parent = replace_hash(before.parent, cell_text(record, layout_.parents[0]));
  const bool has_other_texts = replace_hash(before.texts, texts);
  if (!has_other_parent || !has_other_texts) return;
  throw FormatError(builder_.op(),
                    text(record.where(), ": the rows of the id '", shown(name),
                         "' disagree. Give each concept its own id, and the same texts in all its "
                         "rows. To merge them, pass ",
                         pasteable({.synonyms = true})),
                    Errc::invalid_value);
}

HierarchyBuilder PairRows::finish() {
  if (displaced_ > 0) {
    const std::string cause = text(displaced_, displaced_ == 1 ? " child is " : " children are ",
                                   describe_other_children());
    if (!layout_.given)
      throw FormatError(builder_.op(), text(cause, kOtherLayout), Errc::invalid_value);
    builder_.add_warning("some rows were not read: ", cause);
  }
  if (!untagged_.empty()) {
    builder_.add_warning("the labels of ", shown_names(untagged_), " have no language: fill in '",
                         kLabelLanguage, "'");
  }
  builder_.trace().amounts = std::move(amounts_);
  finish_statements();
  return std::move(builder_);
}

void PairRows::set_label(std::int32_t node, std::string_view label) {
  if (!label.empty()) builder_.names().set_label(node, label);
}

}  // namespace spiraltorch::read
