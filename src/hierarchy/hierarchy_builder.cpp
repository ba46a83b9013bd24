#include "hierarchy/hierarchy_builder.hpp"

#include <cmath>
#include <limits>

#include "base/index.hpp"
#include "base/large_lists.hpp"
#include "base/shown.hpp"
#include "base/unicode.hpp"
#include "base/unicode_nfc.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

constexpr std::size_t kFewestEdgeSlots = 16;

std::size_t hash_of(std::int32_t child, std::int32_t parent) noexcept {
  const auto key = static_cast<std::uint64_t>(static_cast<std::uint32_t>(child)) << 32 |
                   static_cast<std::uint32_t>(parent);
  const std::uint64_t mixed = (key ^ (key >> 32)) * 0x9E3779B97F4A7C15U;
  return static_cast<std::size_t>((mixed ^ (key * 0xD6E8FEB86659FD93U)) >> 20);
}

}  // namespace

std::int32_t NodeNames::intern_alias(std::int32_t node, std::string_view name) {
  const std::int32_t known = others_.find(name);
  if (known < 0) {
    meant_.push_back(node);
    return others_.add(name);
  }
  std::int32_t& meant = meant_[static_cast<std::size_t>(known)];
  if (meant != node) meant = kSeveral;
  return known;
}

void NodeNames::set_label(std::int32_t node, std::string_view label) {
  const auto position = static_cast<std::size_t>(node);
  if (position >= labels_.size()) labels_.resize(position + 1, -1);
  const std::int32_t id = intern_alias(node, label);
  if (labels_[position] < 0) labels_[position] = id;
  if (labels_[position] != id) synonyms_.emplace_back(id, node);
}

void NodeNames::replace_label(std::int32_t node, std::string_view label) {
  if (label == this->label(node)) return;
  if (at(node) < labels_.size() && labels_[at(node)] >= 0)
    synonyms_.emplace_back(std::exchange(labels_[at(node)], -1), node);
  set_label(node, label);
}

const std::string& NodeNames::label(std::int32_t node) const {
  return at(node) < labels_.size() && labels_[at(node)] >= 0 ? others_[labels_[at(node)]]
                                                             : (*this)[node];
}

bool NodeNames::has_id(std::int32_t node) const {
  return at(node) < has_id_.size() ? has_id_[at(node)] : is_spelled_as_id(node);
}

void NodeNames::set_has_id(std::int32_t node, bool is_id) {
  while (has_id_.size() <= at(node))
    has_id_.push_back(is_spelled_as_id(static_cast<std::int32_t>(has_id_.size())));
  has_id_[at(node)] = is_id;
}

// A name is an id unless a reader derived it from the label, as in "Men/Shoes", "Shoes'" and "Shoes
// (3)". Stored files rely on this exact rule.
bool NodeNames::is_spelled_as_id(std::int32_t node) const {
  const std::string_view name = (*this)[node], own = label(node);
  const std::size_t position = name.rfind(own);
  if (position == std::string_view::npos || (position > 0 && name[position - 1] != '/'))
    return true;
  const std::string_view rest = name.substr(position + own.size());
  return !rest.empty() && rest != "'" && !rest.starts_with(" (");
}

std::int32_t NodeNames::find_id(std::string_view name) const {
  const std::int32_t node = find(name);
  return node < 0 && may_compose(name) ? find(composed(name)) : node;
}

std::int32_t NodeNames::find_any(std::string_view name) const {
  if (const std::int32_t node = find(name); node >= 0) return node;
  if (const std::int32_t other = others_.find(name); other >= 0) return meant(other);
  if (!may_compose(name)) return kUnknown;
  const std::string whole = composed(name);
  return whole == name ? kUnknown : find_any(whole);
}

std::size_t EdgeTable::probe(const std::vector<Edge>& edges, std::int32_t child,
                             std::int32_t parent) const noexcept {
  const std::size_t mask = slots_.size() - 1;
  std::size_t i = hash_of(child, parent) & mask;
  while (slots_[i] != 0) {
    const Edge& e = edges[slots_[i] - 1];
    if (e.child == child && e.parent == parent) break;
    i = (i + 1) & mask;
  }
  return i;
}

std::int64_t EdgeTable::find(const std::vector<Edge>& edges, std::int32_t child,
                             std::int32_t parent) const noexcept {
  const auto node = static_cast<std::size_t>(child);
  if (node >= first_.size() || first_[node] == 0) return -1;
  if (edges[first_[node] - 1].parent == parent) return std::int64_t{first_[node]} - 1;
  return slots_.empty() ? -1 : std::int64_t{slots_[probe(edges, child, parent)]} - 1;
}

void EdgeTable::add_last(const std::vector<Edge>& edges) {
  const auto last = static_cast<std::uint32_t>(edges.size());
  const auto child = static_cast<std::size_t>(edges.back().child);
  if (child >= first_.size()) first_.resize(child + 1, 0);
  if (first_[child] == 0) {
    first_[child] = last;
    return;
  }
  const auto place = [&](std::uint32_t i) {
    slots_[probe(edges, edges[i - 1].child, edges[i - 1].parent)] = i;
  };
  if (++more_ > slots_.size() / 4 * 3) {
    const auto old = std::exchange(slots_, {});
    slots_.assign(std::max(kFewestEdgeSlots, 2 * old.size()), 0);
    for (const std::uint32_t i : old) {
      if (i != 0) place(i);
    }
  }
  place(last);
}

void HierarchyBuilder::reserve(std::size_t nodes, std::size_t edges) {
  names_->reserve(nodes);
  reserve_large(out_.edges_, edges);
}

std::int32_t HierarchyBuilder::node(std::string_view name) {
  check_interrupt();
  const std::int32_t known = names_->find(name);
  if (known >= 0) return known;
  if (const auto bad = find_invalid_utf8(name)) {
    fail(Errc::invalid_value, op_,
         text("name of node ", names_->size(), ": got invalid UTF-8 at byte ", *bad,
              ", expected UTF-8 text"));
  }
  if (!trusted_ && name.find('\0') != std::string_view::npos) {
    fail(Errc::invalid_value, op_,
         text("name of node ", names_->size(), ": got '", shown(name),
              "', expected one without NULs"));
  }
  if (names_->size() == std::numeric_limits<std::int32_t>::max()) {
    fail(Errc::invalid_value, op_, text("a hierarchy can have at most ", names_->size(), " nodes"));
  }
  return names_->add(name);
}

void HierarchyBuilder::edge(std::string_view child, std::string_view parent, double weight,
                            std::string_view where, std::int64_t number) {
  if (child.empty()) {
    fail(Errc::invalid_value, op_,
         text(where, " ", number, ": got an empty name, expected a child"));
  }
  if (!std::isfinite(weight)) {
    fail(Errc::non_finite, op_,
         text(where, " ", number, ": got weight ", weight, ", expected a finite one"));
  }
  if (!(weight > 0)) {
    fail(Errc::invalid_value, op_,
         text(where, " ", number, ": got weight ", weight, ", expected > 0"));
  }
  const std::int32_t c = node(child);
  if (parent.empty()) return root(c);
  edge(c, node(parent), weight);
}

void HierarchyBuilder::edge(std::int32_t child, std::int32_t parent, double weight) {
  if (child == parent) return distinct_edge(child, parent, weight);
  const std::int64_t found = seen_.find(out_.edges_, child, parent);
  if (found >= 0) {
    ++out_.report_.duplicate_edges;
    if (!has_weights) return;
    double& sum = out_.edges_[static_cast<std::size_t>(found)].weight;
    sum += weight;
    if (std::isfinite(sum)) return;
    fail(Errc::non_finite, op_,
         text("weight of the edge '", shown(names()[child]), "' -> '", shown(names()[parent]),
              "': got a sum beyond double, expected a finite one"));
  }
  distinct_edge(child, parent, weight);
  seen_.add_last(out_.edges_);
}

void HierarchyBuilder::distinct_edge(std::int32_t child, std::int32_t parent, double weight) {
  if (child == parent) {
    ++out_.report_.self_edges;
    return trace_.add_root(child);
  }
  if (out_.edges_.size() == std::numeric_limits<std::uint32_t>::max()) {
    fail(Errc::invalid_value, op_,
         text("a hierarchy can have at most ", out_.edges_.size(), " edges"));
  }
  grow_large(out_.edges_);
  out_.edges_.push_back({child, parent, weight});
  trace_.add_edge();
}

void HierarchyBuilder::add_skipped(std::string_view reason, std::int64_t count) {
  if (count <= 0) return;
  for (auto& [known, sum] : out_.report_.skipped) {
    if (known != reason) continue;
    sum += count;
    return;
  }
  out_.report_.skipped.emplace_back(reason, count);
}

Hierarchy HierarchyBuilder::finish() {
  require(!out_.edges_.empty() || !roots_.empty(), Errc::empty_input, op_,
          "no edges: a hierarchy needs at least one edge between two nodes");
  out_.names_ = std::move(names_);
  out_.report_.nodes = out_.len();
  out_.report_.edges = std::ssize(out_.edges_);
  return std::move(out_);
}

}  // namespace spiraltorch
