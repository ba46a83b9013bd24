#include <algorithm>
#include <array>
#include <cmath>
#include <span>
#include <utility>

#include "base/checks.hpp"
#include "base/index.hpp"
#include "base/large_lists.hpp"
#include "base/long_call.hpp"
#include "hierarchy/ancestors.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

// The random domain is shared with training, whose substreams are epoch numbers. No epoch has this
// number.
constexpr std::uint32_t kSubstream = 0xFFFFFFFFU;

// Yields all pairs in random order, by a lazy Fisher-Yates shuffle. Finding a pair's nodes takes
// five random memory reads, so each read is done for a whole batch, to overlap the latencies.
class ShuffledPairs {
 public:
  struct Pair {
    std::int32_t number, child, ancestor;
  };

  ShuffledPairs(const AncestorLists& ancestors, std::uint64_t seed)
      : ancestors_(ancestors), seed_(seed), moved_(large_list(ancestors.ids.size(), 0)) {
    const auto nodes = static_cast<std::int32_t>(ancestors.offsets.size() - 1);
    reserve_large(children_, moved_.size() / kEvery + 2);
    for (std::int32_t node = 0; node < nodes; ++node) {
      while (std::ssize(children_) * kEvery < ancestors.begin(node + 1)) children_.push_back(node);
    }
    children_.push_back(nodes - 1);
  }

  // Returns the next batch, which is empty at the end.
  std::span<const Pair> next() {
    const auto batch = std::span(batch_).first(std::min(batch_.size(), moved_.size() - done_));
    std::size_t i = done_;
    for (Pair& pair : batch) {
      const auto words = philox_block(seed_, i, kSubstream, PhiloxDomain::split);
      const std::uint64_t word = std::uint64_t{words[1]} << 32 | words[0];
      pair.number = static_cast<std::int32_t>(i + word % (moved_.size() - i));
      __builtin_prefetch(&moved_[at(pair.number)]);
      ++i;
    }
    for (Pair& pair : batch) {
      const std::int32_t front = static_cast<std::int32_t>(done_) + moved_[done_];
      pair.number += std::exchange(moved_[at(pair.number)], front - pair.number);
      __builtin_prefetch(&children_[at(pair.number / kEvery)]);
      ++done_;
    }
    const std::int64_t* offsets = ancestors_.offsets.data();
    for (Pair& pair : batch) {
      pair.ancestor = ancestors_.ids[at(pair.number)];
      pair.child = children_[at(pair.number / kEvery)];
      __builtin_prefetch(offsets + pair.child + 1);
    }
    for (Pair& pair : batch) {
      const std::int64_t* end = offsets + children_[at(pair.number / kEvery) + 1] + 1;
      const std::int64_t* after = std::upper_bound(offsets + pair.child + 1, end, pair.number);
      pair.child = static_cast<std::int32_t>(after - offsets - 1);
    }
    return batch;
  }

 private:
  static constexpr std::int32_t kEvery = 32;

  const AncestorLists& ancestors_;
  std::uint64_t seed_;
  std::vector<std::int32_t> moved_;     // position i holds the pair i + moved_[i]
  std::vector<std::int32_t> children_;  // the child of every kEvery-th pair, then the last node
  std::array<Pair, 256> batch_{};
  std::size_t done_ = 0;
};

// Marks the pairs that are direct edges of the hierarchy, which stay in the training set.
std::vector<bool> own_edges(const Hierarchy& h, const AncestorLists& ancestors) {
  std::vector<bool> out(ancestors.ids.size(), false);
  for (const Edge& e : h.edges()) {
    check_interrupt();
    const auto row = ancestors.row(e.child);
    const auto found = std::lower_bound(row.begin(), row.end(), e.parent);
    out[static_cast<std::size_t>(ancestors.begin(e.child) + (found - row.begin()))] = true;
  }
  return out;
}

// Marks the pairs that contain a root or a leaf, which stay in the training set.
std::vector<bool> outer_pairs(const AncestorLists& ancestors) {
  const auto nodes = static_cast<std::int32_t>(ancestors.offsets.size() - 1);
  std::vector<bool> leaf(at(nodes), true);
  for (const std::int32_t ancestor : ancestors.ids) leaf[at(ancestor)] = false;
  std::vector<bool> out;
  out.reserve(ancestors.ids.size());
  for (std::int32_t node = 0; node < nodes; ++node) {
    check_interrupt();
    for (const std::int32_t ancestor : ancestors.row(node)) {
      out.push_back(leaf[at(node)] || ancestors.size(ancestor) == 0);
    }
  }
  return out;
}

// Selects the held-out pairs, in random order. A pair is taken if both its nodes keep another pair,
// and it is not marked to stay in the training set.
std::vector<bool> held_out(const AncestorLists& ancestors, std::int64_t wanted, std::uint64_t seed,
                           const std::vector<bool>& stay) {
  const auto nodes = static_cast<std::int32_t>(ancestors.offsets.size() - 1);
  const std::size_t pairs = ancestors.ids.size();
  auto degree = large_list(at(nodes), 0);
  for (std::int32_t node = 0; node < nodes; ++node) {
    degree[at(node)] += static_cast<std::int32_t>(ancestors.size(node));
  }
  for (const std::int32_t ancestor : ancestors.ids) ++degree[at(ancestor)];
  ShuffledPairs shuffled(ancestors, seed);
  std::vector<bool> out(pairs, false);
  LongCall splitting("split", wanted);
  for (auto batch = shuffled.next(); !batch.empty() && wanted > 0; batch = shuffled.next()) {
    check_interrupt();
    for (const auto& pair : batch) {
      __builtin_prefetch(&degree[at(pair.child)]);
      __builtin_prefetch(&degree[at(pair.ancestor)]);
    }
    for (const auto& pair : batch) {
      std::int32_t& low = degree[at(pair.child)];
      std::int32_t& high = degree[at(pair.ancestor)];
      if (wanted == 0 || low < 2 || high < 2 || (!stay.empty() && stay[at(pair.number)])) continue;
      --low;
      --high;
      --wanted;
      splitting.advance();
      out[at(pair.number)] = true;
    }
  }
  return out;
}

}  // namespace

HierarchySplit Hierarchy::split(double test, std::uint64_t seed, SplitPairs pairs) const {
  check_finite("split", "test", test);
  if (test <= 0 || test >= 1) {
    fail(Errc::invalid_value, "split",
         text("test: got ", test, ", expected more than 0, less than 1"));
  }
  const AncestorLists ancestors = ancestors_of("split", *this);
  std::vector<bool> stay;
  if (pairs == SplitPairs::inferred) stay = own_edges(*this, ancestors);
  if (pairs == SplitPairs::inner) stay = outer_pairs(ancestors);
  const auto free = static_cast<double>(std::ssize(ancestors.ids) - std::ranges::count(stay, true));
  const auto wanted = std::max<std::int64_t>(1, std::llround(test * free));
  const std::vector<bool> held = held_out(ancestors, wanted, seed, stay);
  HierarchySplit out{Hierarchy{}, Hierarchy{}};
  const auto tests = static_cast<std::size_t>(std::ranges::count(held, true));
  reserve_large(out.test.edges_, tests);
  reserve_large(out.train.edges_, held.size() - tests);
  for (std::int32_t node = 0; std::cmp_less(node, len()); ++node) {
    check_interrupt();
    for (std::int64_t i = ancestors.begin(node); i < ancestors.begin(node + 1); ++i) {
      const auto pair = static_cast<std::size_t>(i);
      Hierarchy& side = held[pair] ? out.test : out.train;
      side.edges_.push_back({node, ancestors.ids[pair], 1.0});
    }
  }
  require(!out.test.edges_.empty(), Errc::invalid_value, "split",
          "no closure edge can be held out: both of its nodes must have another edge, and `pairs` "
          "must allow it");
  for (Hierarchy* side : {&out.train, &out.test}) {
    side->names_ = names_;
    side->report_.nodes = len();
    side->report_.edges = std::ssize(side->edges_);
  }
  return out;
}

}  // namespace spiraltorch
