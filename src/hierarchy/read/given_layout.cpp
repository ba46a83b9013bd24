#include <algorithm>
#include <array>

#include "base/shown.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

// The layout that the options `layout` and `columns` state, and the advice on these options for a
// table whose layout was not detected.
namespace spiraltorch::read {
namespace {

using LayoutKind = TableLayout::Kind;

constexpr std::size_t kAnyNumber = 1000;

std::optional<std::size_t> optional_column(const Columns& columns, std::size_t position) {
  return position < columns.size() ? std::optional(columns[position]) : std::nullopt;
}

TableLayout given_edges(const Evidence& e, const Columns& c) {
  TableLayout out =
      labelled_pair_layout(e, e.options.reverse ? Link{c[1], c[0]} : Link{c[0], c[1]});
  out.weight = e.options.columns.empty() ? std::nullopt : optional_column(c, 2);
  return out;
}

TableLayout given_levels(const Evidence& e, const Columns& c) {
  TableLayout out = level_layout(e.options.reverse ? Columns(c.rbegin(), c.rend()) : c);
  out.fill_down = fills_down(e, out.levels[0].id);
  return out;
}

TableLayout given_stairs(const Evidence&, const Columns& c) {
  TableLayout out = level_layout({c.begin(), c.end() - 1});
  out.label = c.back();
  out.fill_down = true;
  return out;
}

TableLayout given_triples(const Evidence& e, const Columns& c) {
  TableLayout out = given_edges(e, {c[0], c[2]});
  out.relation = c[1];
  choose_relations(e, out);
  return out;
}

TableLayout given_depths(const Evidence&, const Columns& c) {
  return {.kind = LayoutKind::depth, .child = c[1], .label = optional_column(c, 2), .depth = c[0]};
}

TableLayout given_parent_rows(const Evidence&, const Columns& c) {
  return {.kind = LayoutKind::lines, .child = c[0], .parents = {c[1]}};
}

template <LayoutKind kKind>
TableLayout given_nodes(const Evidence&, const Columns& c) {
  return {.kind = kKind, .child = c[0], .label = optional_column(c, 1)};
}

struct NamedLayout {
  std::string_view name;
  std::string_view columns;  ///< for messages
  std::size_t fewest, most;  ///< the number of columns that it takes
  TableLayout (*make)(const Evidence&, const Columns&);
  Rule* detect = nullptr;  ///< detects the columns; without it, the first ones are used
};

// The layout "paths" is handled earlier, by path_column.cpp.
constexpr auto kNamedLayouts = std::to_array<NamedLayout>({
    {"edges", "child, parent and optionally weight", 2, 3, given_edges, match_parent_columns},
    {"levels", "one for each level", 2, kAnyNumber, given_levels, match_level_columns},
    {"codes", "code and optionally label", 1, 2, given_nodes<LayoutKind::codes>, match_codes},
    {"depth", "depth, node and optionally label", 2, 3, given_depths, match_depth_column},
    {"indented", "node and optionally label", 1, 2, given_nodes<LayoutKind::depth>,
     match_indented_cells},
    {"stairs", "one for each level, then the label", 3, kAnyNumber, given_stairs, match_stairs},
    {"children", "the parent's", 1, 1, given_nodes<LayoutKind::children>},
    {"triples", "child, relation and parent", 3, 3, given_triples},
    {"parent_rows", "node and the row number of its parent", 2, 2, given_parent_rows},
});

const NamedLayout& find_named_layout(const Evidence& e, std::string_view name) {
  std::string names;
  for (const NamedLayout& layout : kNamedLayouts) {
    if (layout.name == name) return layout;
    names += text(layout.name, ", ");
  }
  fail(Errc::invalid_value, e.sample.op(),
       text("unknown layout '", shown(name), "': choose one of ", names, "paths"));
}

std::string columns_option(const Evidence& e, const Columns& columns) {
  std::string out;
  for (const std::size_t c : columns) {
    out += text(out.empty() ? "" : ", ", e.title(c).empty() ? text(c) : e.describe(c));
  }
  return text("columns=[", out, "]");
}

}  // namespace

// A name that no column has exactly may be spelled differently: "parent id" finds "Parent_ID".
std::size_t find_given_column(const io::TableHead& sample, const Header& header,
                              const std::variant<std::int64_t, std::string>& column) {
  const auto* name = std::get_if<std::string>(&column);
  if (name != nullptr && !io::has_titles(header.titles, {name, 1})) {
    const std::string word = parse_title(*name).word;
    Columns like;
    for (std::size_t c = 0; c < header.words.size() && !word.empty(); ++c) {
      if (header.words[c].word == word) like.push_back(c);
    }
    if (like.size() == 1) return like[0];
    if (like.size() > 1)
      sample.refuse_file(text("columns: '", shown(*name), "', which two have"), "a number");
  }
  return sample.find_column(header.titles, "columns", column);
}

// Without a layout the columns are child, parent and perhaps a weight; or, where the third holds no
// numbers or there are more, levels.
Match match_given_layout(const Evidence& e) {
  if (e.options.columns.empty() && !e.options.layout) return {};
  Columns columns;
  for (const auto& one : e.options.columns) columns.push_back(find_given_column(e.sample, e, one));
  const bool levels = columns.size() > 3 ||
                      (columns.size() == 3 && e[columns[2]].filled > 0 && !e[columns[2]].numbers);
  const NamedLayout& named =
      find_named_layout(e, e.options.layout.value_or(levels ? "levels" : "edges"));
  if (e.options.reverse && !io::is_listed("edges levels triples", named.name)) {
    e.sample.fail_file(text("reverse has no meaning for the layout '", named.name, "'"));
  }
  if (columns.empty()) {
    if (Match found = named.detect != nullptr ? named.detect(e) : Match()) return found;
    columns = e.usable;
    columns.resize(std::min(columns.size(), named.most));
  }
  Columns sorted = columns;
  std::ranges::sort(sorted);
  if (columns.size() < named.fewest || columns.size() > named.most ||
      std::ranges::adjacent_find(sorted) != sorted.end()) {
    e.sample.refuse_file(text("columns: ", columns.size(), " of them"),
                         text("different ones for the layout '", named.name, "': ", named.columns));
  }
  TableLayout out = named.make(e, columns);
  out.given = true;
  return out;
}

std::string suggest_options(const Evidence& e) {
  std::string out;
  const auto add = [&](std::string_view layout, const Columns& columns, std::string_view where) {
    out += text("layout='", layout, "', ", columns_option(e, columns), " if ", where, "; ");
  };
  if (const Columns chain = find_level_chain(e, false); !chain.empty()) {
    add("levels", chain, "these are levels");
  }
  const auto code = find_code_column(e, false), depth = find_depth_column(e);
  if (code) {
    const auto label = e.find_label(*code);
    add("codes", label ? Columns{*code, *label} : Columns{*code},
        "each code begins with that of its parent");
  }
  const Columns names =
      e.select_columns([&](std::size_t c) { return c != depth && !e[c].numbers; });
  if (depth && !names.empty()) add("depth", {*depth, names[0]}, "each record follows its parent");
  if (e.usable.size() < 2) return out;
  return text(out,
              "columns=(child, parent), by name or number, if two columns are edges (--columns",
              out.empty() ? ")" : ", --layout)");
}

}  // namespace spiraltorch::read
