// Rules for tables with a column of paths: "Pets > Dogs", "d__Bacteria; p__Firmicutes", "/1/2/".
// A path leads to the record's own node, or to its parent.
#include <algorithm>
#include <unordered_set>

#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "hierarchy/read/normalize_nodes.hpp"
#include "hierarchy/readers.hpp"

namespace spiraltorch::read {
namespace {

std::string column_as_lines(const Evidence& e, std::size_t column) {
  std::string lines;
  for (std::size_t r = 0; r < e.rows(); ++r) {
    for (const char c : e.cell(r, column)) lines += c == '\n' || c == '\r' ? ' ' : c;
    lines += '\n';
  }
  return lines;
}

// Detects a column of paths by its title, which may be in the first record. No title is needed for
// paths with rank prefixes ("d__Bacteria"), or for paths with " > " in a table without a header.
std::optional<io::PathDialect> detect_path_dialect(const Evidence& e, std::size_t column,
                                                   bool stated) {
  const std::string lines = column_as_lines(e, column);
  auto dialect = io::path_dialect(lines);
  if (dialect && dialect->ranks) return dialect;
  const bool titled = column < e.titles.size();
  const std::string title(titled ? e.titles[column] : lines.substr(0, lines.find('\n')));
  const bool named = stated || io::names_paths(title);
  if (!dialect && named) {
    dialect = io::declared_path_dialect(lines);
    const io::PathShape shape =
        dialect ? io::path_shape(io::first_lines(lines), *dialect) : io::PathShape{};
    if (2 * shape.joined < shape.lines) return {};
  }
  if (!dialect) return {};
  // Paths that recur in another column are the names of children and parents.
  const bool recur =
      e.any_column([&](std::size_t c) { return c != column && e.overlap(c, column); });
  const bool is_titled = e.titles.empty() ? !recur : io::names_category(title);
  const bool clear = is_titled && io::joins_paths_alone(dialect->separator);
  return named || clear ? dialect : std::nullopt;
}

// Whether every path has a record, including the ancestors' paths. The records' ids then identify
// nodes.
bool has_record_per_node(const ColumnStats& stats, std::size_t column,
                         const io::PathDialect& dialect) {
  std::unordered_set<std::string> paths, parents;
  io::TextLines names;
  for (std::size_t r = 0; r < stats.rows(); ++r) {
    io::split_path(stats.cell(r, column), dialect, names);
    std::string path;
    for (std::size_t i = 0; i < names.size(); ++i) {
      if (i > 0 && i + 1 == names.size()) parents.insert(path);
      path.append(names[i]) += '\n';
    }
    if (!names.empty() && !paths.insert(path).second) return false;
  }
  return std::ranges::all_of(parents,
                             [&](const std::string& parent) { return paths.contains(parent); });
}

// Finds the ids of the paths. A column such as "size" holds none, even if its numbers all differ.
std::optional<std::size_t> find_id_column(const Evidence& e, const ColumnStats& stats,
                                          std::size_t paths) {
  for (std::size_t c = 0; c < e.sample.columns(); ++c) {
    const auto lacks_id = [&](std::size_t r) { return !io::is_path_id(stats.cell(r, c)); };
    const bool is_amount = e.words[c].is_attribute && !e.words[c].is_id();
    if (c != paths && !is_amount && stats.is_key(c) && !stats.any_row(lacks_id)) return c;
  }
  return {};
}

// Whether the first cell is a title, such as "Shop value" above "All > Food": a single name with
// which no path begins.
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

// Whether at least 90% of the multi-step paths consist of another record's path and name.
bool leads_to_parents(const Evidence& e, const Link& link, const io::PathDialect& dialect) {
  std::unordered_set<std::string> records;
  std::vector<std::string> paths;
  io::TextLines names;
  for (std::size_t r = 0; r < e.rows(); ++r) {
    io::split_path(e.value(r, link.parent), dialect, names);
    std::string path;
    for (const std::string_view name : names) path.append(name) += '\n';
    if (names.size() > 1) paths.push_back(path);
    records.insert(path.append(e.value(r, link.child)) + '\n');
  }
  const auto known = std::ranges::count_if(paths, [&](auto& p) { return records.contains(p); });
  return known > 0 && 10 * known >= 9 * std::ssize(paths);
}

Match find_paths(const Evidence& e, const Columns& given, bool stated) {
  const io::TableHead& sample = e.sample;
  for (std::size_t c = 0; c < sample.columns(); ++c) {
    if (!given.empty() && c != given[0]) continue;
    const auto dialect = detect_path_dialect(e, c, stated);
    if (!dialect) continue;
    TableLayout out{.kind = TableLayout::Kind::paths, .child = c, .dialect = *dialect};
    if (e.maybe_header && !dialect->titled && begins_with_title(sample, c, *dialect)) {
      use_first_record_as_header(e, out);
    }
    const ColumnStats data(sample, std::max(out.skip, e.skip));
    if (!dialect->ranks && has_record_per_node(data, c, *dialect)) {
      out.alias = find_id_column(e, data, c);
    }
    if (given.size() > 1) out.alias = given[1];
    if (!e.any_value(c, has_letter)) out.label = e.find_label(c);  // a path of ids
    return out;
  }
  return {};
}

bool is_joined(std::string_view path) { return path.find(" > ") != path.npos; }

// Whether only the last word of a title says "path", and the cells may be names of files.
bool is_qualified(const Evidence& e, const TableLayout& paths) {
  return !e.title(paths.child).empty() && !io::names_paths(e.words[paths.child].word) &&
         !paths.dialect.ranks && !io::joins_paths_alone(paths.dialect.separator);
}

// Whether most paths begin or end with a cell that the other layout reads.
bool repeats_cells(const Evidence& e, const TableLayout& paths, const TableLayout& other) {
  const Columns read = e.select_columns([&](std::size_t c) { return other.uses(c); });
  io::TextLines steps;
  return 2 * e.count_rows([&](std::size_t r) {
    io::split_path(e.cell(r, paths.child), paths.dialect, steps);
    return !steps.empty() && std::ranges::any_of(read, [&](std::size_t c) {
      return e.cell(r, c) == steps.front() || e.cell(r, c) == steps.back();
    });
  }) > e.rows();
}

// Whether a column has a title such as "name", "id" or "product", and no sign of paths.
bool has_nodes(const Evidence& e, std::size_t column) {
  if (io::names_paths(e.title(column)) || e.any_value(column, is_joined)) return false;
  const ColumnTitle& title = e.words[column];
  const bool is_bare_name = title.kind != NameKind::plain && title.stem.empty();
  return is_bare_name || title.is_leaf || e.states(column, Role::child);
}

// Takes the only column with " > " for the parents' paths, and the first column for the nodes. A
// title such as "path" has precedence.
Match match_joined_column(const Evidence& e) {
  const Columns joined = e.select_columns([&](std::size_t c) { return e.any_value(c, is_joined); });
  if (joined.size() != 1 || joined[0] == e.usable[0]) return {};

  // A few such cells may only be remarks, or names such as "Size > 50". They count in the second
  // column, if the first one is titled as the nodes or has more distinct values.
  const std::size_t paths =
      e.count_rows([&](std::size_t r) { return is_joined(e.value(r, joined[0])); });
  const bool follows_nodes =
      joined[0] == e.usable[1] &&
      (has_nodes(e, e.usable[0]) || e[e.usable[0]].distinct > e[joined[0]].distinct);
  if (!follows_nodes && 2 * paths <= e.rows()) return {};
  const auto is_rival = [&](std::size_t c) {
    return c != joined[0] && io::names_paths(c == e.usable[0] ? e.title(c) : e.words[c].word);
  };
  return e.any_column(is_rival) ? Match() : given_parent_paths(e, {joined[0], e.usable[0]});
}

}  // namespace

TableLayout given_paths(const Evidence& e, const Columns& given) {
  if (Match found = find_paths(e, given, true)) return *found;
  if (!given.empty()) {  // Most paths in the given column may be roots, without a separator.
    const auto dialect = io::declared_path_dialect(column_as_lines(e, given[0]));
    if (dialect) {
      return {.kind = TableLayout::Kind::paths,
              .child = given[0],
              .alias = given.size() > 1 ? std::optional(given[1]) : std::nullopt,
              .dialect = *dialect};
    }
  }
  e.sample.fail_file("no column of paths, such as 'Food > Fruit', was found");
}

io::PathDialect dialect_of_part(const Evidence& e, const TableLayout& whole) {
  const std::string lines = column_as_lines(e, whole.child);
  auto own = io::declared_path_dialect(lines);
  if (!own || lines.find(stripped(whole.dialect.separator)) != std::string::npos)
    return whole.dialect;
  own->titled = false;
  const auto extends_another = [&](std::string_view path) {
    const std::size_t end = path.rfind(own->separator);
    return end != path.npos && e.count(whole.child, stripped(path.substr(0, end))) > 0;
  };
  const io::PathShape shape = io::path_shape(io::first_lines(lines), *own);
  return 2 * shape.joined >= shape.lines || e.any_value(whole.child, extends_another)
             ? *own
             : whole.dialect;
}

TableLayout given_prefixed_paths(const Evidence& e, const Columns& given) {
  const std::string lines = column_as_lines(e, given.back());
  TableLayout out{.kind = TableLayout::Kind::paths, .child = given.back()};
  out.dialect = io::declared_path_dialect(lines).value_or(io::PathDialect{" > "});
  out.dialect.titled = false;
  out.prefix.assign(given.begin(), given.end() - 1);
  return out;
}

TableLayout given_parent_paths(const Evidence& e, const Columns& given) {
  const std::string lines = column_as_lines(e, given[0]);
  return {.kind = TableLayout::Kind::paths,
          .child = given[0],
          .label = e.words[given[1]].is_id() ? e.find_label(given[1]) : std::nullopt,
          .levels = {{given[1]}},
          .dialect = io::declared_path_dialect(lines).value_or(io::PathDialect{" > "})};
}

Match match_parent_paths(const Evidence& e) {
  if (e.options.reverse) return {};
  Columns columns = e.compared();
  std::erase_if(columns, [&e](std::size_t p) {
    return std::ranges::any_of(e.parents, [p](auto c) { return c != p; });
  });
  for (const std::size_t p : columns) {
    const auto dialect = io::declared_path_dialect(column_as_lines(e, p));
    // Without a title of paths, "a|b" and "a;b" list two parents.
    const bool has_lists = dialect && (dialect->separator == "|" || dialect->separator == ";");
    if (!dialect || e.holds_dates(p) || (has_lists && !io::names_paths(e.title(p)))) continue;
    for (const std::size_t c : e.compared()) {
      if (c == p || e[c].filled < e.rows() || !leads_to_parents(e, {c, p}, *dialect)) continue;
      if (e.maybe_header && !dialect->titled && resembles_header(e.sample)) {
        refuse_first_line(e.sample, e.value(0, c), e.value(0, p));
      }
      return given_parent_paths(e, {p, c});
    }
  }
  if (!e.options.layout) return {};

  // Titles suffice if the layout is given, since the parents need no records then. But a qualified
  // title, such as "image_path", may mean other paths than those of the hierarchy.
  const auto paths = std::ranges::find_if(columns, [&e](std::size_t p) {
    return io::names_paths(e.title(p)) &&
           (io::names_paths(e.words[p].word) || e.any_value(p, is_joined));
  });
  if (paths == columns.end() || !has_nodes(e, e.usable[0])) return match_joined_column(e);
  return given_parent_paths(e, {*paths, e.usable[0]});
}

Match match_node_table(const Evidence& e) {
  std::size_t c = 0;
  const auto takes = [&](std::string_view title) {
    if (e.title(c) != title) return false;
    ++c;
    return true;
  };
  if (!takes("id") || e.options.reverse) return {};
  TableLayout out{.kind = TableLayout::Kind::levels, .id = 0, .is_verbatim = true};
  if (takes("label")) out.label = 1;
  while (takes(text("level_", out.levels.size() + 1))) out.levels.push_back({c - 1});
  if (out.levels.size() > 1 && takes("depth") && takes("is_leaf")) return out;
  if (!out.levels.empty() || !takes("path") || c < e.titles.size()) return {};
  out.kind = TableLayout::Kind::paths;
  out.child = c - 1;
  out.dialect = {" > "};
  if (!e.any_value(out.child, is_joined)) return {};
  return has_record_per_node(e, out.child, out.dialect) ? out : Match();
}

Match match_paths(const Evidence& e) {
  if ((e.sample.columns() < 2 && e.titles.empty()) ||
      std::ranges::any_of(e.titles, is_parent_title))
    return {};
  Match paths = find_paths(e, {}, false);
  if (!paths || !is_qualified(e, *paths)) return paths;

  // A title such as "image_path" counts last, unless the paths repeat what the other columns say.
  TableView view = e.view;
  view.hidden.push_back(paths->child);
  Match other = layout_if_any(e.sample, e.options, view);
  if (other) other->titles = e.titles;
  if (!other || repeats_cells(e, *paths, *other)) return paths;
  if (!other->by_values && !other->by_position) return other;
  apply_roles(e, e.options, *paths);
  refuse_detected(
      e,
      text("the table is ambiguous: ", e.describe(paths->child),
           " holds paths, and the other columns may hold another hierarchy"),
      {{"read the paths", spell_out(e, *paths)}, {"read the other columns", spell_out(e, *other)}});
}

}  // namespace spiraltorch::read
