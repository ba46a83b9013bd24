// The options that messages and reports spell out: suggestions for a table that is refused, each
// tried on its first records, and the options that repeat a reading.
#include <algorithm>

#include "base/json.hpp"
#include "base/strings.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "hierarchy/read/normalize_nodes.hpp"
#include "hierarchy/read/rows.hpp"
#include "hierarchy/readers.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::read {
namespace {

using Kind = TableLayout::Kind;

// The shape of the first records under these options; nothing if they fail or are vetoed.
std::optional<Shape> try_options(const Evidence& e, ReadOptions options) try {
  if (!options.header) options.header = e.options.header;
  const Evidence given(e.sample, options);
  const TableLayout layout = given_layout(given, options);
  if (!find_type_fault(given, layout).empty()) return {};
  HierarchyBuilder builder = read_rows(e.sample, e.sample, layout);
  const Shape shape = shape_of(builder);
  if (!find_shape_fault(given, layout, builder.finish()).empty()) return {};
  return shape;
} catch (const Error&) {
  return {};
}

// The option for a link; empty if it does not work.
std::string suggest_link(const Evidence& e, const Link& link) {
  const Header header = e.likely_header();
  const ReadOptions options{.columns = {header.column(link.child), header.column(link.parent)}};
  return try_options(e, options) ? e.columns_option({link.child, link.parent}) : std::string();
}

// Collects the keys whose values are lists of objects, at any depth.
void add_list_keys(const Json& object, std::vector<std::string>& keys) {
  for (const auto& [key, value] : object.items()) {
    if (!value.is_array() || value.empty() || !value.at(0).is_object()) continue;
    if (std::ranges::count(keys, key) == 0) keys.push_back(key);
    for (const Json& item : value) add_list_keys(item, keys);
  }
}

std::string suggest_children(const io::TableHead& sample) try {
  ReadOptions options;
  const std::string_view record = sample.format() == "JSON" ? sample.line(0) : "{}";
  add_list_keys(Json::parse(record), options.children);
  if (options.children.empty()) return {};
  (void)Hierarchy::read_text(record, options);
  return python_arguments(options) + " if these keys hold the children; ";
} catch (const Error&) {
  return {};
} catch (const JsonError&) {
  return {};
}

// The two columns of ids in which the most values of one occur in the other.
Columns find_id_link(const Evidence& e) {
  Columns ids = e.compared(), best;
  std::erase_if(ids, [&](std::size_t c) { return !e.words[c].is_id(); });
  double most = 0.5;
  for (const std::size_t c : ids) {
    for (const std::size_t p : ids) {
      if (e[p].distinct >= e[c].distinct || refers_elsewhere(e, {c, p}) || e.found(p, c) < most) {
        continue;
      }
      most = e.found(p, c);
      best = {c, p};
    }
  }
  return best;
}

// Two columns that share names and both repeat them, as assemblies and their parts do. Such lists
// are grouped by parent, so the column that changes less often comes second.
Columns find_shared_parts(const Evidence& e) {
  Columns columns = e.compared();
  std::erase_if(columns, [&](std::size_t c) {
    return e[c].distinct == e[c].filled || !e.is_filled(c) || e.holds_dates(c) ||
           holds_booleans(e, c) || (e[c].numbers && !e.words[c].is_id());
  });
  const auto changes = [&](std::size_t c) {
    return std::pair(
        e.count_rows([&](std::size_t r) { return r > 0 && e.value(r, c) != e.value(r - 1, c); }),
        e[c].distinct);
  };
  for (const std::size_t one : columns) {
    for (const std::size_t other : columns) {
      if (other <= one || !e.overlap(one, other) || e.has_equal_cells(one, other)) continue;
      const Link link = changes(one) <= changes(other) ? Link{other, one} : Link{one, other};
      if (!suggest_link(e, link).empty()) return {link.child, link.parent};
    }
  }
  return {};
}

bool is_no_id_path(std::string_view value) {
  return !value.starts_with('/') || value.find_first_not_of("/0123456789") != value.npos;
}

// Whether a value extends another by a colon, as "Assets:Cash" does "Assets".
bool has_colon_paths(const Evidence& e, std::size_t column) {
  return e.any_value(column, [&](std::string_view v) {
    const std::size_t colon = v.rfind(':');
    return colon != v.npos && colon > 0 && e.count(column, stripped(v.substr(0, colon))) > 0;
  });
}

// The column of ids that tells records of the same name apart.
std::optional<std::size_t> find_id_of_namesakes(const Evidence& e, std::size_t name) {
  const auto id = std::ranges::find_if(e.usable, [&](std::size_t c) {
    return e.is_key(c) && !e.is_key(name) && e.words[c].is_id();
  });
  return id == e.usable.end() ? std::nullopt : std::optional(*id);
}

// A layout is suggested only if a trial with it links most nodes.
std::string suggest_layouts(const Evidence& e) {
  constexpr int kMost = 3;
  std::string out;
  int count = 0;
  const auto add = [&](const char* layout, const Columns& columns, std::string_view condition,
                       std::optional<std::size_t> label = {}) {
    if (columns.empty() || count == kMost) return;
    ReadOptions options{.layout = layout};
    for (const std::size_t c : columns) options.columns.push_back(e.column(c));
    if (label) options.label = {e.column(*label)};
    if (e.skip > 0 && options.columns[0].index() == 0) options.header = true;
    const std::optional<Shape> shape = try_options(e, options);
    if (!shape || 2 * shape->roots > shape->nodes) return;
    out += text(python_arguments(options), " if ", condition, "; ");
    ++count;
  };

  // The first column of mostly distinct names may label the records.
  const auto is_text = [&](std::size_t c) { return !e[c].numbers && e.is_filled(c); };
  const Columns names = e.select_columns([&](std::size_t c) {
    return is_text(c) && 2 * e[c].distinct > e.rows() && e.any_value(c, has_letter);
  });
  const auto name = names.empty() ? std::nullopt : std::optional(names[0]);

  // Paths, as in "/1/4/" and "Assets:Cash".
  for (const std::size_t c : e.compared()) {
    if (!e.any_value(c, is_no_id_path)) add("paths", {c}, "these are paths of ids", name);
    if (is_text(c) && has_colon_paths(e, c)) add("paths", {c}, "these are paths");
  }

  // Codes, or depths.
  if (const auto code = find_code_column(e, false)) {
    const auto other = std::ranges::find_if(names, [&](std::size_t c) { return c != code; });
    const auto label = e.find_label(*code);
    add("codes", {*code}, "each code begins with that of its parent",
        label || other == names.end() ? label : *other);
  }
  if (const auto depth = find_depth_column(e); depth && name && depth != name) {
    add("depth", {*depth, *name}, "each record follows its parent");
  }

  // Edges between ids, or between assemblies and shared parts.
  const Columns link = find_id_link(e);
  add("edges", link, "the second holds the parents of the first");
  if (const Columns parts = link.empty() ? find_shared_parts(e) : Columns(); !parts.empty()) {
    return text(out, e.columns_option(parts), " if the second holds the parents of the first; ",
                e.columns_option({parts[1], parts[0]}), " for the reverse; ");
  }

  // Levels. If nothing else fits, any column of groups above the names.
  add("levels", find_level_chain(e, false), "these are levels");
  const Columns groups = e.select_columns([&](std::size_t c) {
    return is_text(c) && e[c].distinct > 1 && 2 * e[c].distinct <= e.rows();
  });
  if (out.empty() && name && !groups.empty()) {
    const std::optional<std::size_t> id = find_id_of_namesakes(e, *name);
    add("levels", {groups[0], id.value_or(*name)}, "the first groups the second",
        id ? name : std::nullopt);
  }
  return out;
}

// The name of a layout and its columns, as `given_layout` takes them.
std::pair<const char*, Columns> name_layout(const TableLayout& l) {
  Columns columns;
  for (const TableLayout::Level& level : l.levels) columns.push_back(level.id);

  switch (l.kind) {
    case Kind::levels:
      if (!l.fill_down || !l.label) return {"levels", columns};
      columns.push_back(*l.label);
      return {"stairs", columns};
    case Kind::paths:
      if (!l.prefix.empty()) {
        columns = l.prefix;
        columns.push_back(l.child);
        return {"prefixed_paths", columns};
      }
      if (!columns.empty()) return {"parent_paths", {l.child, columns[0]}};
      return {"paths", l.alias ? Columns{l.child, *l.alias} : Columns{l.child}};
    case Kind::codes:
      return {"codes", {l.child}};
    case Kind::depth:
      if (l.depth) return {"depth", {*l.depth, l.child}};
      return {"indented", {l.child}};
    case Kind::children:
      return {"children", {l.child}};
    case Kind::lines:
      return {"parent_rows", {l.child, l.parents[0]}};
    case Kind::pairs:
      break;
  }

  // Pairs are a closure, triples or plain edges.
  const std::size_t child = l.by_label ? l.alias.value_or(l.label.value_or(l.child)) : l.child;
  if (l.is_closure)
    return {"closure",
            l.depth ? Columns{child, l.parents[0], *l.depth} : Columns{child, l.parents[0]}};
  if (l.relation) return {"triples", {child, *l.relation, l.parents[0]}};
  return {"edges",
          l.weight ? Columns{child, l.parents[0], *l.weight} : Columns{child, l.parents[0]}};
}

}  // namespace

ReadOptions spell_out(const Evidence& e, const TableLayout& layout) {
  const Header header{.skip = layout.skip, .titles = layout.titles};
  const bool has_titles = layout.skip > 0 || !e.sample.names().empty();
  const auto column = [&](std::size_t c) {
    return has_titles ? header.column(c) : ReadOptions::Column(static_cast<std::int64_t>(c));
  };
  ReadOptions out = e.options;
  const auto [name, columns] = name_layout(layout);
  out.layout = name;
  out.reverse = layout.is_turned;
  out.columns.clear();
  out.level_labels.clear();
  for (const std::size_t c : columns) out.columns.push_back(column(c));
  if (layout.has_children) std::swap(out.columns[0], out.columns[1]);
  for (const TableLayout::Level& level : layout.levels) {
    out.level_labels.push_back(level.label ? std::optional(column(*level.label)) : std::nullopt);
  }
  if (layout.skip > 0) out.header = true;
  if (layout.titles.empty() && layout.kind != Kind::paths) out.header = false;
  if (layout.own_records || layout.among_records) out.id = column(layout.child);
  if (layout.label && out.label.empty() && out.layout != "stairs" && !layout.chooses_label)
    out.label = {column(*layout.label)};
  if (!layout.label && layout.kind == Kind::pairs && e.find_label(layout.child))
    out.no_label = true;
  if (const auto definition = layout.definition()) out.definition = column(*definition);
  return out;
}

void refuse_table(const Evidence& e, const std::string& reason) {
  e.sample.fail_file(text("no hierarchy was found in ", e.describe_columns(), reason, ". Pass ",
                          suggest_options(e)));
}

void refuse_links(const Evidence& e, const Link& one, const Link& other) {
  std::vector<std::string> options{suggest_link(e, one), suggest_link(e, other)};
  if (std::erase(options, "") == 2) refuse_table(e, "");
  e.refuse_ambiguous(text(e.describe(one.parent), " as parents of ", e.describe(one.child), ", or ",
                          e.describe(other.parent), " as parents of ", e.describe(other.child)),
                     join(options, " or ") + " (--columns)");
}

void refuse_link(const Evidence& e, const Link& link, const char* other) {
  const std::string option = suggest_link(e, link);
  if (option.empty()) refuse_table(e, "");
  e.refuse_ambiguous(
      text(e.describe(link.parent), " as parents of ", e.describe(link.child), ", or as ", other),
      option + " for the first");
}

std::string suggest_options(const Evidence& e) {
  ReadOptions options = e.options;
  if (e.likely_header().skip > e.skip) options.header = true;
  std::string out = suggest_children(e.sample) + suggest_layouts({e.sample, options});
  if (e.usable.size() < 2) return out;
  return text(out,
              "columns=(child, parent), by name or number, if two columns are edges (--columns",
              out.empty() ? ")" : ", --layout)");
}

ReadOptions repeating_options(const Evidence& e, const TableLayout& layout) {
  // Given columns are read strictly, so odd weights and records without a child need a trial.
  const bool is_lenient =
      layout.kind == Kind::pairs && (layout.weight || e[layout.child].filled < e.rows());
  ReadOptions named = e.options;  // for roles that no option names, such as a second parent
  if (layout.kind == Kind::pairs && named.columns.empty()) named.layout = "edges";
  for (const ReadOptions& options : {spell_out(e, layout), named}) {
    if (layout.is_turned && options.columns.empty()) continue;  // it would be detected again
    try {
      if (detect_header(e.sample, options).skip != layout.skip) continue;
      const TableLayout again =
          layout.is_turned ? detect_reversed_layout({e.sample, options}) : given_layout(e, options);
      if (!have_same_roles(again, layout)) continue;
      if (is_lenient) (void)read_rows(e.sample, e.sample, again);
      return options;
    } catch (const Error&) {
      continue;
    }
  }
  return e.options;
}

}  // namespace spiraltorch::read
