#include "hierarchy/totals.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/index.hpp"
#include "io/number.hpp"

namespace spiraltorch {
namespace {

constexpr double kRoundingOfTotals = 1e-3;  // relative, since reports print rounded amounts

bool is_sum(double amount, double sum) {
  return std::abs(amount - sum) < kRoundingOfTotals * std::abs(sum);
}

// The names of the group that "DE Total" or "Total DE" would summarise.
std::array<std::string_view, 2> group_names(std::string_view label) {
  return {label.substr(0, label.rfind(' ')), label.substr(label.find(' ') + 1)};
}

struct RowGroup {
  std::size_t parent = 0, depth = 0;
  std::size_t last = 0;  // the last of its descendants, or itself
  double sum = 0.0;      // of its leaves
  bool has_children = false, is_candidate = false, is_closed = false;
};

// Describes each node's subtree without the candidates. The last entry is the whole table.
std::vector<RowGroup> row_groups(const HierarchyBuilder& builder,
                                 const std::vector<double>& amounts,
                                 const std::vector<std::int32_t>& candidates) {
  const std::size_t count = amounts.size();
  std::vector<RowGroup> out(count + 1, {.parent = count});
  for (const Edge& e : builder.edges()) {
    out[at(e.child)].parent = at(e.parent);
    out[at(e.parent)].has_children = out[count].has_children = true;
  }
  for (const std::int32_t node : candidates) {
    out[at(node)].is_candidate = !out[at(node)].has_children;
  }
  for (std::size_t i = 0; i < count; ++i) {
    out[i].depth = out[out[i].parent].depth + 1;
  }
  for (std::size_t i = count; i-- > 0;) {
    RowGroup &own = out[i], &above = out[own.parent];
    own.last = std::max(own.last, i);
    if (!own.is_candidate) {
      above.sum += own.has_children ? own.sum : amounts[i];
      above.last = std::max(above.last, own.last);
    }
  }
  return out;
}

}  // namespace

std::vector<std::int32_t> confirmed_totals(const HierarchyBuilder& builder,
                                           std::vector<double> amounts,
                                           std::vector<std::int32_t> candidates) {
  const NodeNames& names = builder.names();
  amounts.resize(at(names.size()));
  std::vector<RowGroup> groups = row_groups(builder, amounts, candidates);

  // Find the group that each candidate would summarise.
  std::map<std::pair<std::size_t, std::string_view>, std::size_t> siblings;
  for (std::int32_t i = 0; at(i) < amounts.size(); ++i) {
    siblings[{groups[at(i)].parent, names.label(i)}] = at(i);
  }
  const auto group_of = [&](std::int32_t node) -> RowGroup& {
    const std::string_view label = names.label(node);
    const std::size_t parent = groups[at(node)].parent;
    for (const auto name : group_names(label)) {
      const auto found = siblings.find({parent, name});
      if (found != siblings.end() && !groups[found->second].is_candidate) {
        return groups[found->second];
      }
    }
    return groups[parent];
  };

  // Find the levels at which some group does not end with a candidate.
  for (const std::int32_t node : candidates) {
    group_of(node).is_closed |= groups[at(node)].is_candidate && at(node) > group_of(node).last;
  }
  std::set<std::pair<std::size_t, bool>> open_levels;
  for (const RowGroup& group : groups) {
    if (!group.is_closed && !group.is_candidate) {
      open_levels.emplace(group.depth, group.has_children);
    }
  }

  std::erase_if(candidates, [&](std::int32_t node) {
    const RowGroup& group = group_of(node);
    const bool closes =
        at(node) > group.last && !open_levels.contains({group.depth, group.has_children});
    return !is_sum(amounts[at(node)], group.sum) && !closes;
  });
  return candidates;
}

std::vector<std::int32_t> confirmed_root_totals(const HierarchyBuilder& builder,
                                                std::vector<double> amounts,
                                                std::vector<std::int32_t> candidates) {
  const NodeNames& names = builder.names();
  amounts.resize(at(names.size()));
  std::vector<double> others = amounts;
  std::vector<bool> is_root(amounts.size(), true), is_leaf(is_root);
  std::map<std::string_view, double> below;  // the sum of each parent's children
  for (const Edge& e : builder.edges()) {
    is_root[at(e.child)] = is_leaf[at(e.parent)] = false;
    below[names[e.parent]] += amounts[at(e.child)];
  }
  for (const std::int32_t node : candidates) {
    others[at(node)] = is_leaf[at(node)] ? 0.0 : amounts[at(node)];
  }

  // A sum of the table needs two terms, since a column of flags has one value in many rows.
  std::vector<double> sums;
  for (const auto& is_term : {std::vector<bool>(amounts.size(), true), is_root, is_leaf}) {
    double sum = 0.0;
    std::size_t terms = 0;
    for (std::size_t i = 0; i < others.size(); ++i) {
      sum += is_term[i] ? others[i] : 0.0;
      terms += is_term[i] && others[i] != 0.0 ? 1 : 0;
    }
    if (terms > 1) {
      sums.push_back(sum);
    }
  }

  std::erase_if(candidates, [&](std::int32_t node) {
    const auto matches = [&](double sum) { return is_sum(amounts[at(node)], sum); };
    for (const std::string_view group : group_names(names[node])) {
      if (const auto found = below.find(group); found != below.end()) {
        return !matches(found->second);
      }
    }
    return std::ranges::none_of(sums, matches);
  });
  return candidates;
}

double amount_of(std::string_view cell) {
  if (const auto number = io::number_of(cell)) {
    return *number;
  }
  std::string digits(cell);
  std::erase_if(digits, [](char c) { return (c < '0' || c > '9') && c != '.' && c != '-'; });
  return io::number_of(digits).value_or(0.0);
}

}  // namespace spiraltorch
