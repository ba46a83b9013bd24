#include "hierarchy/read/path_column.hpp"

#include <algorithm>
#include <unordered_set>

#include "base/shown.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/column_roles.hpp"
#include "hierarchy/read/column_stats.hpp"
#include "hierarchy/read/header.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::read {
namespace {

// Whether another column contains one of this column's values, which makes them children and
// parents.
bool refers_to_column(const io::TableHead& sample, std::size_t column) {
  std::unordered_set<std::string> paths;
  for (std::size_t r = 0; r < sample.rows(); ++r) paths.emplace(sample.value(r, column));
  paths.erase("");
  for (std::size_t r = 0; r < sample.rows(); ++r) {
    for (std::size_t c = 0; c < sample.columns(); ++c) {
      if (c != column && paths.contains(std::string(sample.value(r, c)))) return true;
    }
  }
  return false;
}

// Detects a column of paths by its title, which may be in the first record. Rank prefixes need no
// title, and neither does " > " in a table without a header.
std::optional<io::PathDialect> detect_path_dialect(const io::TableHead& sample, std::size_t column,
                                                   const Header& known, bool stated) {
  std::string lines;
  for (std::size_t r = known.skip; r < sample.rows(); ++r) {
    for (const char c : sample.value(r, column)) lines += c == '\n' || c == '\r' ? ' ' : c;
    lines += '\n';
  }
  auto dialect = io::path_dialect(lines);
  if (dialect && dialect->ranks) return dialect;
  const bool titled = column < known.titles.size();
  const std::string title(titled ? known.titles[column] : lines.substr(0, lines.find('\n')));
  const bool named = stated || io::names_paths(title);
  if (!dialect && named) {
    dialect = io::declared_path_dialect(lines);
    const io::PathShape shape =
        dialect ? io::path_shape(io::first_lines(lines), *dialect) : io::PathShape{};
    if (2 * shape.joined < shape.lines) return {};
  }
  if (!dialect) return {};
  const bool is_titled =
      known.titles.empty() ? !refers_to_column(sample, column) : io::names_category(title);
  const bool clear = is_titled && io::joins_paths_alone(dialect->separator);
  return named || clear ? dialect : std::nullopt;
}

// Whether every path has a record, including the ancestors' paths. The records' ids then identify
// nodes.
bool has_record_per_node(const io::TableHead& sample, std::size_t column, std::size_t first,
                         const io::PathDialect& dialect) {
  std::unordered_set<std::string> paths, parents;
  io::TextLines names;
  for (std::size_t r = first; r < sample.rows(); ++r) {
    io::split_path(sample.value(r, column), dialect, names);
    std::string path;
    for (std::size_t i = 0; i < names.size(); ++i) {
      if (i > 0 && i + 1 == names.size()) parents.insert(path);
      path.append(names[i]) += '\n';
    }
    if (!names.empty() && !paths.insert(path).second) return false;
  }
  return std::all_of(parents.begin(), parents.end(),
                     [&](const std::string& parent) { return paths.contains(parent); });
}

std::optional<std::size_t> find_id_column(const io::TableHead& sample, std::size_t paths,
                                          std::size_t first) {
  const ColumnStats stats(sample, first);
  for (std::size_t c = 0; c < sample.columns(); ++c) {
    const auto lacks_id = [&](std::size_t r) {
      return !io::is_path_id(sample.value(first + r, c));
    };
    if (c != paths && stats.is_key(c) && !stats.any_row(lacks_id)) return c;
  }
  return {};
}

// Whether the first cell is a title, such as "Shop value" above "All > Food": a single name that
// begins no path.
bool begins_with_title(const io::TableHead& sample, std::size_t column,
                       const io::PathDialect& dialect) {
  io::TextLines names;
  for (std::size_t r = 0; r < sample.rows(); ++r) {
    io::split_path(sample.value(r, column), dialect, names);
    if (r == 0 ? names.size() != 1 : names.size() == 1) return false;
    if (r > 0 && !names.empty() && names[0] == sample.value(0, column)) return false;
  }
  return true;
}

}  // namespace

std::unique_ptr<io::GraphTable> open_path_column(const TableOrigin& origin, io::TableHead& sample,
                                                 io::Table& rest, const ReadOptions& options) {
  const bool stated = options.layout == "paths";
  if (!stated && (options.layout || !options.columns.empty() || sample.columns() < 2))
    return nullptr;
  Header header = detect_header(sample, options);
  for (const std::string& title : header.titles) {
    if (!stated && parse_title(title).role == Role::parent) return nullptr;
  }
  Columns given;
  for (const auto& one : options.columns) given.push_back(find_given_column(sample, header, one));
  for (std::size_t c = 0; c < sample.columns(); ++c) {
    if (!given.empty() && c != given[0]) continue;
    const auto dialect = detect_path_dialect(sample, c, header, stated);
    if (!dialect) continue;
    if (header.maybe_header && !dialect->titled && begins_with_title(sample, c, *dialect))
      header = {1, sample.values(0)};
    const bool has_ids = !dialect->ranks && has_record_per_node(sample, c, header.skip, *dialect);
    auto id = has_ids ? find_id_column(sample, c, header.skip) : std::nullopt;
    if (given.size() > 1) id = given[1];
    const auto next = [&sample, &rest, c, id]() -> std::optional<io::PathRecord> {
      const io::Table* record = sample.next_in(rest);
      if (record == nullptr) return {};
      return io::PathRecord{id ? stripped(record->text(*id)) : "", stripped(record->text(c)),
                            record->place().line};
    };
    sample.rewind(header.skip);
    const std::string title =
        text("paths in ", header.title(c).empty() ? "" : "column ", header.describe(c));
    return io::open_path_cells({origin.op, origin.path, nullptr, {.code = origin.code}, title},
                               {*dialect, id.has_value(), next});
  }
  if (stated) sample.fail_file("no column of paths, such as 'Food > Fruit', was found");
  return nullptr;
}

}  // namespace spiraltorch::read
