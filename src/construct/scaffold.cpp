#include "construct/scaffold.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <span>

#include "base/index.hpp"
#include "base/large_lists.hpp"
#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch::construct {
namespace {

constexpr std::size_t kLargestFamily = 32;
// the least ratio of a subtree's level (log cap size) to its required log cap size
constexpr double kLeastRate = 0.75;
// a parent adds kParentStep / `power_` to the required log cap size
constexpr double kParentStep = 0.6;
constexpr int kFewestIndexed = 8;  // the fewest rows below a row that justify an index node
// the largest cap size at which an anchor acts like a point
constexpr double kLargestHanging = 0.05;

using Nodes = std::vector<std::int32_t>;

// Returns each node's children, sorted by id. `parent` has −1 for the root.
NodeRows children_of(const Nodes& parent) {
  NodeRows out{large_list<std::int64_t>(parent.size() + 2),
               large_list<std::int32_t>(parent.size())};
  for (const std::int32_t p : parent) out.offsets[at(p + 2)] += p < 0 ? 0 : 1;
  std::partial_sum(out.offsets.begin(), out.offsets.end(), out.offsets.begin());
  for (std::int32_t node = 0; node < std::ssize(parent); ++node) {
    const std::int32_t p = parent[at(node)];
    if (p >= 0) out.ids[at(out.offsets[at(p + 1)]++)] = node;
  }
  out.offsets.pop_back();
  return out;
}

// Builds the scaffold by node. The hierarchy's nodes come first, followed by extra nodes.
class ScaffoldBuilder {
 public:
  ScaffoldBuilder(const SpanningTree& tree, std::int64_t dim, double rim)
      : tree_(tree),
        power_(static_cast<double>(std::clamp<std::int64_t>(dim - 1, 1, 5))),
        most_hanging_need_((std::log(kLargestHanging / 2) + rim / 2) / hanging_rate(dim)) {
    const std::size_t room = at(tree.size() + tree.size() / 16 + 1);
    reserve_large(parent_, room);
    reserve_large(facts_, room);
    parent_ = tree.parent();
    facts_.resize(parent_.size());
    root_ = tree.order().front();
    if (std::ranges::count(parent_, -1) > 1) {
      root_ = add_extra();
      std::replace(parent_.begin(), parent_.end() - 1, -1, root_);
    }
    mark_core();
    const NodeRows children = children_of(parent_);
    std::for_each(tree.order().rbegin(), tree.order().rend(),
                  [&](std::int32_t node) { visit(node, children); });
    if (root_ == tree.size()) visit(root_, children);
  }

  // Writes the rows. An inner row of the spatial index gets a contiguous range with all rows below
  // it, down to the next inner rows.
  void lay_out(Scaffold& out) {
    NodeRows children = children_of(parent_);
    reserve_large(out.rows, parent_.size());
    reserve_large(out.need, parent_.size());
    const auto add_row = [&](std::int32_t node, std::int32_t parent) {
      out.rows.push_back({node, parent, 0, 0, facts_[at(node)].in_core});
      out.need.push_back(facts_[at(node)].need);
    };
    const auto add_family = [&](std::int32_t row) {
      const std::int32_t node = out.rows[at(row)].node;
      const std::span family(children.ids.data() + children.begin(node), at(children.size(node)));
      std::ranges::sort(family, NeedsMore{facts_});
      for (const std::int32_t child : family) add_row(child, row);
    };

    // Add the rows, range by range from the root down.
    add_row(root_, -1);
    for (Nodes waiting{0}; !waiting.empty();) {
      check_interrupt();
      const std::int32_t top = waiting.back();
      waiting.pop_back();
      const auto first = static_cast<std::int32_t>(out.size());
      add_family(top);
      for (std::int32_t row = first; row < out.size(); ++row) {
        facts_[at(out.rows[at(row)].node)].indexes ? waiting.push_back(row) : add_family(row);
      }
      out.rows[at(top)].first = first;
      out.rows[at(top)].count = static_cast<std::uint16_t>(out.size() - first);
    }

    // Mark the rows that are not nodes of the hierarchy.
    for (Scaffold::Row& row : out.rows) {
      if (row.node < tree_.size()) continue;
      row.node = facts_[at(row.node)].is_anchor ? Scaffold::kAnchor : Scaffold::kExtra;
    }
  }

 private:
  struct Facts {
    float need = 0;
    std::uint8_t unindexed = 0;  // descendant rows that no lower index node covers
    bool indexes = false;
    bool in_core = false;
    bool is_anchor = false;
  };
  struct NeedsMore {
    const std::vector<Facts>& facts;
    bool operator()(std::int32_t a, std::int32_t b) const {
      const float x = facts[at(a)].need, y = facts[at(b)].need;
      return x != y ? x > y : a < b;
    }
  };

  std::int32_t add_extra() {
    parent_.push_back(-1);
    facts_.emplace_back();
    return static_cast<std::int32_t>(parent_.size() - 1);
  }

  void mark_core() {
    Nodes above;
    for (const std::int32_t join : tree_.joins()) {
      tree_.ancestors(join, above);
      above.push_back(join);
      for (const std::int32_t node : above) facts_[at(node)].in_core = true;
    }
  }

  void visit(std::int32_t node, const NodeRows& children) {
    const std::span<const std::int32_t> own = children.row(node);
    if (own.empty()) return;
    check_interrupt();
    family_.assign(own.begin(), own.end());
    if (!tree_.joins().empty()) add_anchor(node);
    adopt(node, family_);
  }

  // Decides whether the node is in the core. If it is, its children outside the core are attached
  // to an anchor.
  void add_anchor(std::int32_t node) {
    const auto is_core = [&](std::int32_t n) { return facts_[at(n)].in_core; };
    const auto first = std::stable_partition(family_.begin(), family_.end(), is_core);
    facts_[at(node)].in_core = is_core(node) || parent_[at(node)] < 0 || first != family_.begin() ||
                               need_of(family_) > most_hanging_need_;
    if (!is_core(node) || first == family_.end()) return;
    Nodes hanging(first, family_.end());
    family_.erase(first, family_.end());
    family_.push_back(add_extra());
    adopt(family_.back(), hanging);
    Facts& anchor = facts_[at(family_.back())];
    anchor = {.need = anchor.need, .indexes = true, .in_core = true, .is_anchor = true};
  }

  // Returns the log cap size that a parent requires. The children's caps add up like volumes in
  // `power_` dimensions, and the parent's cap is larger by a fixed factor.
  [[nodiscard]] float need_of(const Nodes& family) const {
    const float most = facts_[at(std::ranges::min(family, NeedsMore{facts_}))].need;
    double sum = 0;
    for (const std::int32_t n : family) sum += std::exp(power_ * (facts_[at(n)].need - most));
    return most + static_cast<float>((std::log(sum) + kParentStep) / power_);
  }

  // Attaches the children to the node. If there are too many, the smallest are grouped under extra
  // nodes first, as in a Huffman code.
  void adopt(std::int32_t node, Nodes& family) {
    const NeedsMore order{facts_};
    if (family.size() > kLargestFamily) std::ranges::make_heap(family, order);
    while (family.size() > kLargestFamily) {
      check_interrupt();
      Nodes group(std::min(kLargestFamily, family.size() - kLargestFamily + 1));
      for (std::int32_t& member : group) {
        std::ranges::pop_heap(family, order);
        member = family.back();
        family.pop_back();
      }
      family.push_back(add_extra());
      adopt(family.back(), group);
      std::ranges::push_heap(family, order);
    }
    Facts& own = facts_[at(node)];
    int unindexed = 0;
    for (const std::int32_t child : family) {
      parent_[at(child)] = node;
      unindexed += 1 + facts_[at(child)].unindexed;
      own.in_core = own.in_core || facts_[at(child)].in_core;
    }
    own.need = need_of(family);
    own.indexes = unindexed >= kFewestIndexed;
    own.unindexed = static_cast<std::uint8_t>(own.indexes ? 0 : unindexed);
  }

  const SpanningTree& tree_;
  double power_;
  double most_hanging_need_;
  std::int32_t root_ = 0;
  Nodes parent_, family_;
  std::vector<Facts> facts_;
};

}  // namespace

Scaffold::Scaffold(const SpanningTree& tree, std::int64_t dim, double rim) {
  ScaffoldBuilder(tree, dim, rim).lay_out(*this);
}

double Levels::of_root() const { return std::log(top * std::sinh(rim / 2)); }

double Levels::norm(double level) const {
  const double inverse = std::exp(level) / std::sinh(rim / 2);
  return 1 / std::sqrt(1 + inverse * inverse);
}

// A small subtree's level is at least `kLeastRate` times its required log cap size (`need`), but at
// most the level of its largest sibling. One deep branch thus leaves enough room for the others.
std::vector<float> Levels::assign(const Scaffold& scaffold) const {
  std::vector<float> level = large_list(scaffold.rows.size(), static_cast<float>(of_root()));
  double most = 0;
  for (std::size_t row = 1; row < level.size(); ++row) {
    const std::int32_t parent = scaffold.rows[row].parent;
    const double rate = level[at(parent)] / scaffold.need[at(parent)];
    if (parent != scaffold.rows[row - 1].parent) most = scaffold.need[row] * rate;
    level[row] =
        static_cast<float>(std::min(most, scaffold.need[row] * std::max(rate, kLeastRate)));
  }
  return level;
}

}  // namespace spiraltorch::construct
