#include "hierarchy/read/json_records.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "base/json.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/column_roles.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::read {
namespace {

using Names = std::vector<std::string>;

bool names_a_parent(const Names& names) { return std::ranges::any_of(names, is_parent_title); }

bool has_parent_key(const Json& record) {
  return record.is_object() &&
         std::ranges::any_of(record.items(), is_parent_title, &JsonMember::name);
}

// Collects a cell's strings and numbers, also from lists. pandas writes ids as floats if some are
// missing.
void add_texts(const Json& cell, Names& to) {
  if (cell.is_array()) {
    for (const Json& one : cell) add_texts(one, to);
  } else if (!cell.is_null()) {
    const std::string text = cell.is_string() ? cell.string() : cell.dump();
    const std::string_view whole = whole_part(text);
    to.push_back(whole.empty() ? text : std::string(whole));
  }
}

// Whether the parents match the row labels better than any column.
bool parents_match_index(const Json& records, const Names& rows) {
  std::map<std::string, Names> columns;
  Names parents;
  for (const Json& record : records) {
    for (const JsonMember& cell : record.items()) {
      add_texts(cell.value, is_parent_title(cell.name) ? parents : columns[cell.name]);
    }
  }
  const auto known = [&](const Names& names) {
    const std::unordered_set<std::string_view> ids(names.begin(), names.end());
    return std::ranges::count_if(parents,
                                 [&](const std::string& parent) { return ids.contains(parent); });
  };
  const auto in_rows = known(rows);
  return in_rows > 0 && std::ranges::all_of(columns, [&](const auto& column) {
           return known(column.second) < in_rows;
         });
}

// Adds the row labels as a column of ids: {"a": {"name": "A", "parent": null}, "b": {"name": "B",
// "parent": "a"}}.
std::optional<Json> add_index_column(const Json& records, const Names& rows) {
  if (!parents_match_index(records, rows)) {
    return records.empty() || records.at(0).size() < 2 ? std::nullopt : std::optional(records);
  }
  Json out = Json::array();
  for (std::size_t r = 0; r < rows.size(); ++r) {
    Json record = Json::object();
    record.set("id", rows[r]);
    for (const JsonMember& cell : records.at(r).items()) {
      if (cell.name != "id") record.set(cell.name, cell.value);
    }
    out.push_back(std::move(record));
  }
  return out;
}

// {"child": {"0": "dog"}, "parent": {"0": "mammal"}}, or with lists in place of the objects.
std::optional<Json> unpack_columns(const Names& names, const std::vector<Json>& columns) {
  const std::size_t rows = columns[0].size();
  const bool lists = columns[0].is_array();
  for (const Json& column : columns) {
    if (column.size() != rows || column.is_array() != lists) return {};
    if (!lists && !column.is_object()) return {};
  }
  Json out = Json::array();
  Names row_names;
  for (std::size_t r = 0; r < rows; ++r) {
    Json record = Json::object();
    if (!lists) row_names.push_back(columns[0].items()[r].name);
    for (std::size_t c = 0; c < names.size(); ++c) {
      const Json* cell = lists ? &columns[c].at(r) : &columns[c].items()[r].value;
      const std::string& row = lists ? names[c] : columns[0].items()[r].name;
      if (!lists && columns[c].items()[r].name != row) cell = columns[c].find(row);
      if (cell == nullptr) return {};
      record.set(names[c], *cell);
    }
    out.push_back(std::move(record));
  }
  return lists ? (names.size() < 2 ? std::nullopt : std::optional(out))
               : add_index_column(out, row_names);
}

// {"columns": ["child", "parent"], "index": [0], "data": [["dog", "mammal"]]}.
std::optional<Json> unpack_split(const Json& columns, const Json* index, const Json& rows) {
  Names names;
  for (const Json& name : columns) {
    if (!name.is_string()) return {};
    names.push_back(name.string());
  }
  if (!names_a_parent(names)) return {};
  Json out = Json::array();
  for (const Json& row : rows) {
    if (!row.is_array() || row.size() != names.size()) return {};
    Json record = Json::object();
    for (std::size_t c = 0; c < names.size(); ++c) record.set(names[c], row.at(c));
    out.push_back(std::move(record));
  }
  Names row_names;
  if (index != nullptr) add_texts(*index, row_names);
  return row_names.size() == out.size() ? add_index_column(out, row_names) : std::optional(out);
}

// Converts an object's members to records. `whole` says that it has no other members.
std::optional<Json> unpack_members(const Names& names, const std::vector<Json>& values,
                                   bool whole) {
  const auto value = [&](std::string_view name) -> const Json* {
    const auto found = std::find(names.begin(), names.end(), name);
    return found == names.end() ? nullptr
                                : &values[static_cast<std::size_t>(found - names.begin())];
  };
  const Json *columns = value("columns"), *data = value("data");
  if (columns != nullptr && data != nullptr && columns->is_array() && data->is_array()) {
    return unpack_split(*columns, value("index"), *data);
  }
  if (names_a_parent(names)) {
    if (auto records = unpack_columns(names, values)) return records;
  }
  // {"0": {"child": "dog", "parent": "mammal"}}.
  const auto has_code = [](const Json& row) { return row.contains("code"); };
  const bool rows =
      std::ranges::all_of(values, has_parent_key) || std::ranges::all_of(values, has_code);
  if (rows && whole) return add_index_column(Json(values), names);
  const Json* found = nullptr;
  for (const Json& list : values) {
    if (!list.is_array() || std::none_of(list.begin(), list.end(), has_parent_key)) continue;
    if (found != nullptr) return {};
    found = &list;
  }
  return found == nullptr ? std::nullopt : std::optional(*found);
}

// {"dog": "mammal", "mammal": "animal"}.
std::optional<Json> unpack_parent_map(const io::TableHead& sample) {
  const Names& names = sample.names();
  if (names.size() < 2 || names_a_parent(names)) return {};
  Json out = Json::array();
  std::unordered_set<std::string_view> seen(names.begin(), names.end());
  bool linked = false;  // a parent is a child too, or has several
  for (std::size_t c = 0; c < names.size(); ++c) {
    const std::string_view parent = sample.value(0, c);
    if (sample.nested(0, c)) return {};
    linked = linked || !seen.insert(parent).second;
    out.push_back({{"child", names[c]}, {"parent", parent}});
  }
  return linked ? std::optional(out) : std::nullopt;
}

std::optional<Json> find_records(const io::TableHead& sample) {
  if (sample.rows() != 1 || sample.names().empty()) return {};
  Names names;
  std::vector<Json> values;
  for (std::size_t c = 0; c < sample.names().size(); ++c) {
    if (c >= sample.width(0) || !sample.nested(0, c)) continue;
    if (sample.names()[c] == "children" || sample.names()[c] == "nodes") return {};
    names.push_back(sample.names()[c]);
    values.push_back(Json::parse(sample.value(0, c)));
  }
  if (names.empty()) return unpack_parent_map(sample);
  return unpack_members(names, values, names.size() == sample.names().size());
}

/// A list of JSON objects as a table, with their keys as columns.
class ObjectTable final : public io::Table {
 public:
  ObjectTable(const TableOrigin& origin, Json objects) : objects_(std::move(objects)) {
    op_ = origin.op;
    path_ = origin.path;
    code_ = origin.code;
  }

  bool next() override {
    if (at_ == objects_.size()) return false;
    const Json& object = objects_.at(at_++);
    record_ = object.dump();
    if (!object.is_object()) refuse(describe(object), "an object");
    cells_.assign(cells_.size(), kAbsent);
    for (const JsonMember& member : object.items()) put(member.name, member.value);
    return true;
  }
  [[nodiscard]] std::string_view format() const noexcept override { return "JSON"; }
  [[nodiscard]] io::Place place() const noexcept override { return {1, 0}; }
  [[nodiscard]] std::string_view record() const noexcept override { return record_; }

 private:
  static std::string describe(const Json& value) {
    if (value.is_null()) return "null";
    return value.is_array() ? "a list" : spiraltorch::text("a ", value.type_name());
  }
  void put(const std::string& name, const Json& value) {
    using Kind = io::Cell::Kind;
    const auto [place, is_new] = columns_.emplace(name, names_.size());
    if (is_new) names_.push_back(name);
    cells_.resize(names_.size(), kAbsent);
    texts_.resize(names_.size());
    texts_[place->second] = value.is_string() ? value.string() : value.dump();
    const Kind kind = value.is_string()    ? Kind::text
                      : value.is_number()  ? Kind::number
                      : value.is_boolean() ? Kind::truth
                      : value.is_null()    ? Kind::null
                                           : Kind::nested;
    cells_[place->second] = {texts_[place->second], kind, value.is_string()};
  }

  Json objects_;
  std::size_t at_ = 0;
  std::unordered_map<std::string, std::size_t> columns_;
  std::deque<std::string> texts_;  // the cells' storage
  std::string record_;
};

}  // namespace

std::unique_ptr<io::Table> open_json_records(const TableOrigin& origin,
                                             const io::TableHead& sample) {
  std::optional<Json> records = find_records(sample);
  while (records && records->size() == 1) {  // its only record may hold a table again
    ObjectTable outer(origin, *records);
    auto inner = find_records(io::TableHead(origin.op, origin.path, origin.code, outer));
    if (!inner) break;
    records = std::move(inner);
  }
  return records ? std::make_unique<ObjectTable>(origin, std::move(*records)) : nullptr;
}

}  // namespace spiraltorch::read
