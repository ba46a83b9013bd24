#include "hierarchy/read/json_records.hpp"

#include <algorithm>
#include <map>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include "base/index.hpp"
#include "base/json.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/column_roles.hpp"
#include "io/formats.hpp"
#include "io/json.hpp"

namespace spiraltorch::read {
namespace {

using Names = std::vector<std::string>;

bool names_a_parent(const Names& names) { return std::ranges::any_of(names, is_parent_title); }

bool has_parent_key(const Json& record) {
  return record.is_object() &&
         std::ranges::any_of(record.items(), is_parent_title, &JsonMember::name);
}

bool has_parent_records(const Json& list) {
  return list.is_array() && std::any_of(list.begin(), list.end(), has_parent_key);
}

bool has_only_objects(const Json& list) {
  return list.is_array() && list.size() > 1 && std::ranges::all_of(list, &Json::is_object);
}

// Whether several lists hold records of one kind, so that none of them is the whole table.
bool are_alike(const std::vector<Json>& lists) {
  const auto keys = [](const Json& list) {
    Names out;
    if (!list.is_array() || list.empty() || !list.at(0).is_object()) return out;
    for (const JsonMember& cell : list.at(0).items()) out.push_back(cell.name);
    return out;
  };
  return lists.size() > 1 &&
         std::ranges::all_of(lists, [&](const Json& list) { return keys(list) == keys(lists[0]); });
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
    return !records.empty() && records.at(0).size() < 2 ? std::nullopt : std::optional(records);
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

// Unpacks {"child": {"0": "dog"}, "parent": {"0": "mammal"}}. The columns may also be lists.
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

// Unpacks {"columns": ["child", "parent"], "index": [0], "data": [["dog", "mammal"]]}.
std::optional<Json> unpack_split(const Json& columns, const Json* index, const Json& rows) {
  Names names;
  for (const Json& name : columns) {
    if (!name.is_string()) return {};
    names.push_back(name.string());
  }
  if (!rows.empty() && !names_a_parent(names)) return {};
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

// Converts an object's members to records. `whole` is true if it has no other members.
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
  // Unpack one object per row: {"0": {"child": "dog", "parent": "mammal"}}.
  const auto has_code = [](const Json& row) { return row.contains("code"); };
  const bool rows =
      std::ranges::all_of(values, has_parent_key) || std::ranges::all_of(values, has_code);
  return rows && whole ? add_index_column(Json(values), names) : std::nullopt;
}

// Unpacks a map from child to parent: {"dog": "mammal", "mammal": "animal"}.
std::optional<Json> unpack_parent_map(const io::TableHead& sample) {
  const Names& names = sample.names();
  // The keys of a record are titles, and those of a map are names.
  const auto titles =
      std::ranges::count_if(names, [](auto& name) { return parse_title(name).known; });
  if (names.size() < 2 || names_a_parent(names) || 2 * titles >= std::ssize(names)) return {};
  Json out = Json::array();
  std::unordered_set<std::string_view> seen(names.begin(), names.end());
  bool linked = false;  // whether some parent is also a child, or has several children
  for (std::size_t c = 0; c < names.size(); ++c) {
    const std::string_view parent = sample.value(0, c);
    if (sample.nested(0, c)) return {};
    linked =
        linked || seen.contains(parent.substr(0, parent.find(','))) || !seen.insert(parent).second;
    out.push_back({{"child", names[c]}, {"parent", parent}});
  }
  return linked ? std::optional(out) : std::nullopt;
}

// The records, as the text of a list of objects. An item of a list is no map of parents.
std::optional<std::string> find_records(const io::TableHead& sample, bool is_item) {
  if (sample.rows() != 1 || sample.names().empty()) return {};
  bool is_record = false;  // the object names its own parent
  Names names, texts;
  std::vector<Json> values;
  for (std::size_t c = 0; c < sample.names().size(); ++c) {
    is_record = is_record || (!sample.nested(0, c) && is_parent_title(sample.names()[c]));
    if (c >= sample.width(0) || !sample.nested(0, c)) continue;
    if (sample.names()[c] == "children" || sample.names()[c] == "nodes") return {};
    names.push_back(sample.names()[c]);
    values.push_back(Json::parse(texts.emplace_back(sample.value(0, c))));
  }
  if (names.empty() && (is_item || io::suffix_of(sample.path()) == ".jsonl")) return {};
  const std::optional<Json> records =
      names.empty() ? unpack_parent_map(sample)
                    : unpack_members(names, values, names.size() == sample.names().size());
  if (records) return records->dump();

  // In {"data": [...]}, take the only list that names parents, or else the only list of several
  // objects. Its original text is used, to keep the spelling of numbers.
  const bool has_one_list =
      sample.names().size() == 1 && values.size() == 1 && values[0].is_array();
  if (has_one_list && values[0].size() == 1 && values[0].at(0).is_object())
    return std::move(texts[0]);
  for (const auto is_table : {has_parent_records, has_only_objects}) {
    if (std::ranges::count_if(values, is_table) != 1) continue;
    if (is_table == has_only_objects && (is_record || are_alike(values))) break;
    return std::move(texts[at(std::ranges::find_if(values, is_table) - values.begin())]);
  }
  return {};
}

}  // namespace

std::unique_ptr<io::Table> open_json_records(const TableOrigin& origin, const io::TableHead& sample,
                                             bool is_item) {
  const std::optional<std::string> records = find_records(sample, is_item);
  if (!records) return nullptr;
  const auto open = [&]() -> std::unique_ptr<io::Table> {
    return std::make_unique<io::JsonTable>(origin.op, origin.path,
                                           std::make_unique<io::OwnedBytes>(*records),
                                           io::TableOptions{.code = origin.code});
  };

  // The inner table's only record may itself hold a table.
  const auto outer = open();
  auto inner =
      open_json_records(origin, io::TableHead(origin.op, origin.path, origin.code, *outer), true);
  return inner && !outer->next() ? std::move(inner) : open();
}

}  // namespace spiraltorch::read
