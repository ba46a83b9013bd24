#include <algorithm>
#include <cstdint>
#include <tuple>
#include <utility>
#include <vector>

#include "base/index.hpp"
#include "base/shown.hpp"
#include "base/unicode_nfc.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/write/formats.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

// Checks whether a format can hold a hierarchy: a table must read back equal, and the tree formats
// need a forest. Each check returns the obstacle as text for an error message.
namespace spiraltorch::write {
namespace {

// The sorted edges, with nodes mapped through `ids` unless it is empty.
std::vector<std::tuple<std::int32_t, std::int32_t, double>> sorted_edges(
    const Hierarchy& h, const std::vector<std::int32_t>& ids, bool with_weights) {
  std::vector<std::tuple<std::int32_t, std::int32_t, double>> out;
  out.reserve(h.edges().size());
  const auto id = [&](std::int32_t node) { return ids.empty() ? node : ids[at(node)]; };
  for (const Edge& e : h.edges()) {
    check_interrupt();
    out.emplace_back(id(e.child), id(e.parent), with_weights ? e.weight : 1.0);
  }
  std::sort(out.begin(), out.end());
  return out;
}

}  // namespace

std::optional<std::string> find_table_fault(const Hierarchy& h, std::string_view table, bool labels,
                                            bool is_guarded) {
  try {
    const Hierarchy back = Hierarchy::read_text(table, {.guard_formulas = is_guarded});
    std::vector<std::int32_t> ids;  // each node's id in the hierarchy that was read back
    bool same = back.len() == h.len();
    for (std::int32_t i = 0; std::cmp_less(i, h.len()); ++i) {
      check_interrupt();
      const std::string& name = h.nodes()[at(i)];
      ids.push_back(back.contains(name) ? back.index(name) : -1);
      const bool is_preserved = ids.back() >= 0 && back.nodes()[at(ids.back())] == name;
      if (!is_preserved && (!read::whole_part(name).empty() || may_compose(name))) {
        return text("name: got '", shown(name),
                    "', which would be read as another, expected a name like 'n", name, "'");
      }
      same = same && is_preserved && (!labels || back.label(ids.back()) == h.label(i));
    }
    if (same && sorted_edges(h, ids, labels) == sorted_edges(back, {}, labels)) return {};
  } catch (const Error&) {  // reported below
  }
  return "some names would be read as a header or make the table look like another format: rename "
         "them, or write another format, such as json";
}

std::optional<std::string> find_forest_fault(const Hierarchy& h) {
  const auto name = [&h](std::int32_t node) { return text("'", shown(h.nodes()[at(node)]), "'"); };
  const NodeRows parents = rows_of_parents(h);
  for (std::int32_t i = 0; std::cmp_less(i, h.len()); ++i) {
    check_interrupt();
    if (parents.size(i) < 2) continue;
    return text(name(i), " with the parents ", name(parents.row(i)[0]), " and ",
                name(parents.row(i)[1]));
  }
  std::vector<bool> placed(h.nodes().size(), false);
  for (const std::int32_t node : placed_order(h, parents)) {
    check_interrupt();
    placed[at(node)] = true;
  }
  for (std::int32_t i = 0; std::cmp_less(i, h.len()); ++i) {
    check_interrupt();
    if (!placed[at(i)]) return text("a cycle above ", name(i));
  }
  return {};
}

}  // namespace spiraltorch::write
