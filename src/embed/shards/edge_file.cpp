#include "embed/shards/edge_file.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <limits>

#include "base/shown.hpp"
#include "embed/read/cell_name.hpp"
#include "embed/read/several.hpp"
#include "embed/read/words.hpp"
#include "spiraltorch/base/text.hpp"
#include "system/file.hpp"

namespace spiraltorch::distributed {
namespace {

constexpr const char* kRead = "read";
using Titles = std::vector<std::string>;
using Ends = std::array<std::size_t, 2>;  // the columns of child and parent

// Of a table at its first record; none where that is an edge.
Titles titles_of(const io::Table& table, const ShardOptions& options) {
  if (!table.names().empty()) return table.names();
  Titles first;
  for (std::size_t i = 0; i < table.size(); ++i) first.emplace_back(read::stripped(table.text(i)));
  const bool by_name =
      std::ranges::any_of(options.columns, [](const auto& c) { return c.index() == 1; });
  if (options.header || by_name) return options.header.value_or(true) ? first : Titles();
  std::size_t known = 0, parents = 0;
  for (const std::string& title : first) {
    const read::ColumnWord word = read::understand(title);
    if (!word.known || (std::ranges::any_of(title, read::is_digit) && !word.loose)) continue;
    ++known;
    parents += word.word.find("parent") != std::string::npos ? 1U : 0U;
  }
  if (known >= 2 && parents > 0) return first;
  if (known == 0) return {};
  table.refuse("a record that may be a header or an edge", "the option header to say which");
}

Ends ends_by_titles(const io::Table& table, const Titles& titles) {
  std::vector<std::size_t> parents, children, others;
  for (std::size_t i = 0; i < titles.size(); ++i) {
    const read::ColumnWord word = read::understand(titles[i]);
    const read::Role role = word.loose ? read::Role::none : word.role;
    (role == read::Role::parent  ? parents
     : role == read::Role::child ? children
                                 : others)
        .push_back(i);
  }
  if (children.empty()) children = others;
  if (parents.size() == 1 && children.size() == 1) return {children.front(), parents.front()};
  table.refuse("the columns " + shown_names(titles), "the option columns to name child and parent");
}

// Keys of JSON appear as records bring them: a root may lack that of its parent.
constexpr std::size_t kNotYet = std::numeric_limits<std::size_t>::max();

Ends ends_by_columns(const Titles& titles, const std::vector<ArrowEdgeColumn>& columns) {
  Ends out{};
  for (std::size_t i = 0; i < out.size(); ++i) {
    if (const auto* number = std::get_if<std::int64_t>(&columns[i])) {
      out[i] = at(*number);
    } else {
      const auto found = std::ranges::find(titles, std::get<std::string>(columns[i]));
      out[i] = found == titles.end() ? kNotYet : at(found - titles.begin());
    }
  }
  return out;
}

void check_columns(const std::vector<ArrowEdgeColumn>& columns) {
  const auto is_negative = [](const auto& c) { return c.index() == 0 && std::get<0>(c) < 0; };
  if (columns.empty() || (columns.size() == 2 && columns[0] != columns[1] &&
                          std::ranges::none_of(columns, is_negative)))
    return;
  fail(Errc::invalid_value, kRead,
       text("columns: got ", columns.size(),
            ", expected two different names or numbers >= 0: child and parent"));
}

// Editors cut the tab before a root's empty parent.
void check_width(const io::Table& table, Ends ends, std::size_t& width) {
  if (!table.names().empty()) return;
  const bool may_be_cut = table.delimiter() == '\t' || table.delimiter() == ' ';
  if (may_be_cut && table.size() == ends[1] && ends[0] < ends[1]) return;
  if (width == 0) width = std::max({table.size(), ends[0] + 1, ends[1] + 1});
  if (table.size() == width || (may_be_cut && table.size() < width && table.size() > ends[1]))
    return;
  table.refuse(Errc::length_mismatch, text(table.size(), " columns"), text(width));
}

std::int32_t node_in(NameTable& names, const io::Table& table, std::string_view name) {
  if (const std::int32_t known = names.find(name); known >= 0) return known;
  if (name.empty()) table.refuse("no name", "a child beside its parent");
  if (name.find('\0') != std::string_view::npos) table.refuse("a NUL", "names without one");
  if (names.size() == std::numeric_limits<std::int32_t>::max()) table.refuse("2^31 nodes", "fewer");
  return names.add(name);
}

}  // namespace

EdgeFile::EdgeFile(const std::string& path, const ShardOptions& options) {
  check_columns(options.columns);
  if (const auto facts = system::facts_of(path); facts && facts->is_regular && facts->size == 0)
    return;
  io::TableOptions how =
      read::table_options(kRead, {.delimiter = options.delimiter, .encoding = options.encoding});
  how.graphs = false;
  const auto table = io::open_table(kRead, path, how);
  if (!table->next()) return;
  const Titles titles = titles_of(*table, options);
  is_by_default = options.columns.empty() && titles.empty();
  Ends ends = is_by_default             ? Ends{0, 1}
              : options.columns.empty() ? ends_by_titles(*table, titles)
                                        : ends_by_columns(titles, options.columns);
  has_other_columns = ends != Ends{0, 1};
  const auto check_found = [&](std::size_t column) {
    if (column == kNotYet)
      table->refuse("the columns " + shown_names(titles), "those of the option columns");
  };
  const bool has_keys = !table->names().empty();
  check_found(has_keys ? ends[0] : std::max(ends[0], ends[1]));
  read::CellNames name_in;
  std::size_t width = is_by_default ? 2 : 0;
  for (bool has_more = has_keys || titles.empty() || table->next(); has_more;
       has_more = table->next()) {
    if (ends[1] == kNotYet) ends = ends_by_columns(table->names(), options.columns);
    check_width(*table, ends, width);
    const std::int32_t child = node_in(names, *table, name_in(*table, ends[0]));
    const std::string_view above = name_in(*table, ends[1]);
    const std::int32_t parent = above.empty() ? child : node_in(names, *table, above);
    if (parent != child) edges.push_back({child, parent});
  }
  check_found(ends[1]);
}

// Names that begin with a dot or an underscore are what Spark and its like leave beside the parts.
std::vector<std::string> files_in(const std::vector<std::string>& paths) {
  std::vector<std::string> out;
  for (const std::string& path : paths) {
    std::error_code error;
    const std::ptrdiff_t before = std::ssize(out);
    if (!std::filesystem::is_directory(system::path_of(path), error)) {
      out.push_back(path);
      continue;
    }
    for (std::filesystem::directory_iterator it(system::path_of(path), error), end;
         !error && it != end; it.increment(error)) {
      const std::string name = system::text_of(it->path().filename());
      if (!name.starts_with('.') && !name.starts_with('_') && !name.starts_with("README")) {
        out.push_back(system::text_of(it->path()));
      }
    }
    if (error)
      fail(Errc::io, kRead,
           text("folder: got '", path, "' (", error.message(), "), expected one to read"));
    std::sort(out.begin() + before, out.end());
  }
  require(!out.empty(), Errc::empty_input, kRead, "files: got none, expected one or more");
  return out;
}

}  // namespace spiraltorch::distributed
