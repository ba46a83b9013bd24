// The candidate options for a table whose layout was not detected.
#include <algorithm>

#include "base/json.hpp"
#include "hierarchy/read/reading_search.hpp"
#include "hierarchy/read/rows.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::read {
namespace {

// Collects the keys whose values are lists of objects, at any depth.
void add_list_keys(const Json& object, std::vector<std::string>& keys) {
  for (const auto& [key, value] : object.items()) {
    if (!value.is_array() || value.empty() || !value.at(0).is_object()) continue;
    if (std::ranges::count(keys, key) == 0) keys.push_back(key);
    for (const Json& item : value) add_list_keys(item, keys);
  }
}

void offer_children(ReadingSearch& search) try {
  const io::TableHead& sample = search.e.sample;
  ReadOptions options;
  if (sample.format() == "JSON") add_list_keys(Json::parse(sample.line(0)), options.children);
  if (!options.children.empty()) search.offer(options, "", " if these keys hold the children; ");
} catch (const JsonError&) {
  return;  // a line of JSON need not be a whole record
}

bool is_no_id_path(std::string_view value) {
  return !value.starts_with('/') || value.find_first_not_of("/0123456789") != value.npos;
}

bool has_indents(const Evidence& e, std::size_t column) {
  const auto is_indented = [&](std::size_t r) {
    return indent_of(e.sample.untrimmed(e.record(r), column)) > 0;
  };
  return 3 * e.count_rows(is_indented) > e.rows() && !is_indented(0);
}

// The columns of mostly distinct names. The first may label the records.
Columns find_names(const Evidence& e) {
  return e.select_columns([&](std::size_t c) {
    return e.is_filled(c) && 2 * e[c].distinct > e.rows() && e.any_value(c, has_letter);
  });
}

void offer_layout(ReadingSearch& search, const char* layout, const Columns& columns,
                  std::string_view condition, std::optional<std::size_t> label = {}) {
  constexpr std::size_t kMost = 3;
  const Evidence& e = search.e;
  if (columns.empty() || search.advice.size() >= kMost) return;
  ReadOptions options{.layout = layout};
  for (const std::size_t c : columns) options.columns.push_back(e.column(c));
  if (label) options.label = {e.column(*label)};
  if (options.columns[0].index() == 0) options.header = e.skip > 0;
  // Without titles, this layout would continue the paths into all further columns.
  if (options.layout == "levels" && e.titles.empty() && columns.size() > 2) options.layout.reset();
  search.offer(options, "", text(" if ", condition, "; "));
}

// Suggests the pairs of columns that share names. The one with fewer of them holds the parents, but
// two columns of ids may both repeat, like assemblies and their parts.
void offer_links(ReadingSearch& search) {
  const Evidence& e = search.e;
  Columns columns = e.compared();
  if (!contains(columns, 0)) columns.push_back(0);  // ids from 1 to n may resemble a row index
  for (const std::size_t child : columns) {
    const Columns parents = find_parent_columns(e, child);
    ReadOptions all{.columns = {e.column(child)}};
    for (const std::size_t c : parents) all.parents.push_back(e.column(c));
    if (parents.size() > 1 && search.offer(all, "", " if all these hold parents; ")) return;
    for (const std::size_t parent : columns) {
      const bool are_ids = e.words[child].is_id() && e.words[parent].is_id();
      const bool are_groups = !e[parent].numbers && e[parent].distinct < e[child].distinct;
      if (!(are_ids || are_groups) || e[parent].distinct == e[parent].filled ||
          !e.overlap(child, parent) ||
          (refers_elsewhere(e, {child, parent}) && !contains(parents, parent))) {
        continue;
      }
      offer_layout(search, "edges", {child, parent}, "the second holds the parents of the first");
    }
  }
}

// Suggests columns such as "make_id, make_name, model_id, model_name" as levels.
bool offer_labelled_levels(ReadingSearch& search) {
  const Evidence& e = search.e;
  ReadOptions options{.layout = "levels"};
  for (const std::size_t c : e.compared()) {
    const auto label =
        e.words[c].is_id() && !e.words[c].stem.empty() ? e.find_label(c) : std::nullopt;
    if (!label || e.words[*label].stem != e.words[c].stem) continue;
    options.columns.push_back(e.column(c));
    options.level_labels.emplace_back(e.column(*label));
  }
  return options.columns.size() > 1 && search.offer(options, "", " if these are levels; ");
}

}  // namespace

void offer_node_layouts(ReadingSearch& search) {
  const Evidence& e = search.e;
  const Columns names = find_names(e);
  const auto name = names.empty() ? std::nullopt : std::optional(names[0]);
  for (const std::size_t c : e.compared()) {
    const auto child =
        std::ranges::find_if(names, [&](auto n) { return n != c && e.overlap(c, n); });
    const bool has_paths = !e.map_extensions(c).empty();
    if (!e.any_value(c, is_no_id_path)) {
      offer_layout(search, "paths", {c}, "these are paths of ids", name);
    } else if (has_paths && child != names.end()) {
      offer_layout(search, "parent_paths", {c, *child}, "each path leads to the parent");
    } else if (has_paths) {
      offer_layout(search, "paths", {c}, "these are paths");
    } else if (has_indents(e, c)) {
      offer_layout(search, "indented", {c}, "the indents are depths");
    } else if (name && name != c && (c == find_depth_column(e) || counts_like_depths(e, c))) {
      offer_layout(search, "depth", {c, *name}, "each record follows its parent");
    } else if (name && e.value(0, c) == "-1") {
      offer_layout(search, "parent_rows", {*name, c}, "the numbers are the rows of the parents");
    }
  }
}

void offer_columns_in_order(ReadingSearch& search) {
  const Evidence& e = search.e;
  const auto is_word = [](std::string_view v) { return has_letter(v) && !has_digit(v); };
  Columns levels = e.compared();
  std::erase_if(levels, [&](std::size_t c) {
    return e.words[c].known || e.words[c].has("description") || !e.any_value(c, is_word);
  });

  // Attributes follow the levels. They repeat a few values, and so divide no level.
  const auto is_attribute = [&](std::size_t c, std::size_t before) {
    return e[c].distinct <= e[before].distinct && 2 * e[c].distinct <= e[c].filled;
  };
  while (levels.size() > 2 && is_attribute(levels.back(), levels.end()[-2])) levels.pop_back();
  if (levels.size() < 3 || 2 * e[levels[0]].distinct > e.rows()) return;
  offer_layout(search, "levels", levels, "these are levels, from the top down");
}

void offer_layouts(ReadingSearch& search) {
  const Evidence& e = search.e;
  offer_children(search);
  const bool has_labelled_levels = offer_labelled_levels(search);
  offer_node_layouts(search);
  const Columns names = find_names(e);
  if (const auto code = find_code_column(e, false)) {
    const auto other = std::ranges::find_if(names, [&](std::size_t c) { return c != code; });
    const auto label = e.find_label(*code);
    offer_layout(search, "codes", {*code}, "each code begins with that of its parent",
                 label || other == names.end() ? label : *other);
  }

  offer_links(search);
  if (has_labelled_levels) return;

  // Try levels. If nothing else fits, try any column of groups above the names, or namesakes' ids.
  offer_columns_in_order(search);
  Columns filled = e.compared();
  std::erase_if(filled, [&](std::size_t c) {
    return !e.is_filled(c) || e[c].distinct < 2 || e.words[c].is_attribute || e.holds_dates(c) ||
           (e[c].numbers && !contains(e.levels, c));
  });
  const Columns chain = find_level_chain(e, filled);
  if (chain.size() > 2 || (chain.size() == 2 && contains(e.levels, chain[1])))
    offer_layout(search, "levels", chain, "these are levels");
  const Columns groups = e.select_columns([&](std::size_t c) {
    return !e[c].numbers && e.is_filled(c) && e[c].distinct > 1 && 2 * e[c].distinct <= e.rows();
  });
  if (!search.advice.empty() || names.empty() || groups.empty()) return;
  const Columns ids = e.select_columns(
      [&](std::size_t c) { return e.words[c].is_id() && e.is_key(c) && !e.is_key(names[0]); });
  offer_layout(search, "levels", {groups[0], ids.empty() ? names[0] : ids[0]},
               "the first groups the second", ids.empty() ? std::nullopt : std::optional(names[0]));
}

}  // namespace spiraltorch::read
