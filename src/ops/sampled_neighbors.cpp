// Samples the neighbours of a batch of nodes, layer by layer.
#include <algorithm>
#include <numeric>
#include <unordered_map>
#include <vector>

#include "base/index.hpp"
#include "base/word_stream.hpp"
#include "ops/sparse_pattern.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/ops/sparse.hpp"

namespace spiraltorch {
namespace {

using NodeList = std::vector<std::int64_t>;

constexpr const char* kSample = "sample_neighbors";

// Draws `count` distinct numbers below `bound`, by Floyd's method (Bentley & Floyd 1987).
NodeList draw_distinct(std::int64_t count, std::int64_t bound, WordStream& random) {
  NodeList out(at(count));
  std::iota(out.begin(), out.end(), 0);
  for (auto next = out.begin(); next != out.end() && count < bound; ++next) {
    const std::int64_t most = bound - (out.end() - next);
    const auto drawn = static_cast<std::int64_t>(random.below(at(most) + 1));
    *next = std::find(out.begin(), next, drawn) == next ? drawn : most;
  }
  return out;
}

class NeighborSampler {
 public:
  NeighborSampler(const detail::SparsePattern& pattern, Tensor values, NodeList targets,
                  std::uint64_t seed)
      : pattern_(pattern),
        values_(std::move(values)),
        nodes_(std::move(targets)),
        random_(seed, 0, PhiloxDomain::loader) {
    for (std::size_t i = 0; i < nodes_.size(); ++i) numbers_.emplace(nodes_[i], i);
  }

  /// Returns a block with a row for each node so far, and appends the sampled neighbours to the
  /// nodes.
  SparseMatrix next_block(std::int64_t fanout) {
    const std::int64_t count = std::ssize(nodes_);
    Entries block;
    for (std::int64_t row = 0; row < count; ++row) {
      if (row % 4096 == 0) check_interrupt();
      add_row(row, fanout, block);
    }

    const DeviceId device = values_.device();
    Tensor values = ops::index_select(values_, list(block.originals, device));
    if (!block.scales.empty())
      values = values *
               Tensor(values.rows(), 1, std::span<const float>(block.scales), {.device = device});
    return SparseMatrix::from_coo(list(block.rows, {}), list(block.cols, {}), values,
                                  {count, std::ssize(nodes_)});
  }

  [[nodiscard]] IndexTensor nodes() const { return list(nodes_, values_.device()); }

 private:
  struct Entries {
    NodeList rows, cols, originals;
    std::vector<float> scales;
  };

  static IndexTensor list(const NodeList& values, DeviceId device) {
    return IndexTensor::from_values(1, std::ssize(values), values, ElementType::i32, device);
  }

  void add_row(std::int64_t row, std::int64_t fanout, Entries& block) {
    const std::int64_t node = nodes_[at(row)], first = pattern_.entry_at(node, 0);
    const auto columns = pattern_.columns_of(node);
    const auto add = [&](std::int64_t position, double scale) {
      const auto [found, is_new] = numbers_.try_emplace(columns[at(position)], nodes_.size());
      if (is_new) nodes_.push_back(found->first);
      block.rows.push_back(row);
      block.cols.push_back(found->second);
      block.originals.push_back(first + position);
      block.scales.push_back(static_cast<float>(scale));
    };

    const std::int64_t own = pattern_.entry_at(node, node) - first;
    const bool has_loop = own < std::ssize(columns) && columns[at(own)] == node;
    if (has_loop) add(own, 1.0);
    const std::int64_t others = std::ssize(columns) - (has_loop ? 1 : 0);
    const std::int64_t count = fanout < 0 ? others : std::min(fanout, others);
    for (const std::int64_t i : draw_distinct(count, others, random_))
      add(has_loop && i >= own ? i + 1 : i,
          static_cast<double>(others) / static_cast<double>(count));
  }

  const detail::SparsePattern& pattern_;
  Tensor values_;
  NodeList nodes_;
  std::unordered_map<std::int64_t, std::int64_t> numbers_;  // each node's index in `nodes_`
  WordStream random_;
};

}  // namespace

SampledBlocks SparseMatrix::sample_neighbors(const IndexTensor& targets,
                                             const std::vector<std::int64_t>& fanouts,
                                             std::optional<std::uint64_t> seed) const {
  check_same_shape(kSample, "adjacency matrix", shape(), {rows(), rows()});
  require(targets.rows() == 1 || targets.cols() == 1, Errc::shape_mismatch, kSample,
          text("targets: got shape ", to_text(targets.shape()), ", expected one row or column"));
  require(targets.size() > 0, Errc::empty_input, kSample, "targets must not be empty");
  if (const auto [least, most] = targets.bounds(); least < 0 || most >= rows()) {
    fail(Errc::out_of_range, kSample,
         text("targets: got ", least < 0 ? least : most, ", expected nodes in [0, ", rows(), ")"));
  }
  const auto is_valid = [](std::int64_t fanout) { return fanout > 0 || fanout == -1; };
  require(!fanouts.empty() && std::ranges::all_of(fanouts, is_valid), Errc::invalid_value, kSample,
          "fanouts must have a positive number for each layer, or -1 for all neighbours");

  NeighborSampler sampler(*pattern_, values_, targets.data(), detail::seed_or_drawn(seed));
  std::vector<SparseMatrix> blocks;
  for (auto fanout = fanouts.rbegin(); fanout != fanouts.rend(); ++fanout)
    blocks.insert(blocks.begin(), sampler.next_block(*fanout));
  return {sampler.nodes(), std::move(blocks)};
}

}  // namespace spiraltorch
