#include "semantic/candidates.hpp"

#include <algorithm>
#include <cmath>

#include "base/long_call.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::semantic {
namespace {

// Search limits per query. Chosen on the Gene Ontology, like the numbers of candidates.
constexpr std::size_t kVisitedNodes = 1500, kMostLists = 32;
constexpr std::int32_t kSamplesPerList = 16, kMeansRounds = 3;
constexpr std::size_t kRowsAtOnce = 512;

// The k nodes with the highest scores. Up to 2 k are collected between two selections.
class BestNodes {
 public:
  explicit BestNodes(std::size_t k) : k_(k) {}
  void add(std::int32_t v, float score) {
    if (score <= least_) return;
    if (found_.empty()) found_.reserve(2 * k_);
    found_.emplace_back(-score, v);
    if (found_.size() == 2 * k_) select();
  }
  // Returns the nodes, sorted by position.
  [[nodiscard]] std::vector<std::int32_t> take() {
    if (found_.size() > k_) select();
    std::vector<std::int32_t> out;
    for (const auto& [score, v] : std::exchange(found_, {})) out.push_back(v);
    std::ranges::sort(out);
    return out;
  }

 private:
  void select() {
    std::ranges::nth_element(found_, found_.begin() + static_cast<std::ptrdiff_t>(k_ - 1));
    found_.resize(k_);
    least_ = -found_.back().first;
  }
  std::size_t k_;
  float least_ = -HUGE_VALF;
  std::vector<std::pair<float, std::int32_t>> found_;
};

Tensor gathered(const std::vector<Tensor>& parts, std::span<const std::int32_t> rows) {
  Tensor out = Tensor::empty(std::ssize(rows), std::ssize(parts) * parts[0].cols());
  for (float* next = Rows(out)[0].data(); const std::int32_t row : rows) {
    for (const Tensor& part : parts) next = std::ranges::copy(Rows(part)[row], next).out;
  }
  return out;
}

// Calls take(block of rows, their products with `others`) for each block of the rows.
template <class Take>
void each_product(const std::vector<Tensor>& parts, std::span<const std::int32_t> rows,
                  const Tensor& others, Take take) {
  for (std::size_t first = 0; first < rows.size(); first += kRowsAtOnce) {
    check_interrupt();
    const auto some = rows.subspan(first, std::min(kRowsAtOnce, rows.size() - first));
    const Tensor products = ops::matmul(gathered(parts, some), others, false, true);
    take(some, Rows(products));
  }
}

std::vector<std::int32_t> evenly_spaced(std::int64_t first, std::int64_t end, std::int64_t count) {
  std::vector<std::int32_t> out(at(std::min(count, end - first)));
  for (std::int64_t i = 0; i < std::ssize(out); ++i)
    out[at(i)] = static_cast<std::int32_t>(first + i * (end - first) / std::ssize(out));
  return out;
}

}  // namespace

NgramQuery::NgramQuery(SparseVector ngrams) : ngrams_(std::move(ngrams)) {
  ngrams_.emplace_back(UINT32_MAX, 0.0F);
  for (std::uint32_t i = 0, bits = 0; i < ngrams_.size(); ++i) {
    while (bits <= ngrams_[i].first >> kShift) starts_[bits++] = i;
  }
}

// Computes the dot product, with fewer unpredictable branches than a merge of the two lists.
float NgramQuery::dot(const SparseVector& other) const {
  float sum = 0;
  for (const auto& [hash, weight] : other) {
    const auto* own = &ngrams_[starts_[hash >> kShift]];
    while (own->first < hash) ++own;
    sum += own->second * weight * static_cast<float>(own->first == hash);
  }
  return sum;
}

// Spherical k-means (Dhillon & Modha 2001) on a sample, starting from nodes all over the tree.
CandidateIndex::CandidateIndex(const TreeSpace& space, std::vector<Tensor> parts)
    : space_(space), parts_(std::move(parts)) {
  const std::int32_t n = space.tree.size();
  const auto count = static_cast<std::int64_t>(2 * std::sqrt(n));
  const std::vector<std::int32_t> sample = evenly_spaced(1, n, kSamplesPerList * count);
  const LongCall call("cluster nodes", kMeansRounds * std::ssize(sample) + n - 1);
  Lists seeds;
  for (const std::int32_t v : evenly_spaced(1, n, count)) seeds.push_back({v});
  set_lists(seeds, 1);
  for (int round = 0; round < kMeansRounds; ++round)
    set_lists(visitors(parts_, sample, 1), sample.size());
  set_lists(visitors(parts_, evenly_spaced(1, n, n), 1), at(std::int64_t{2} * n / count));
}

// Splits long lists, since many equal vectors would otherwise make the search quadratic.
void CandidateIndex::set_lists(const Lists& lists, std::size_t longest) {
  lists_.clear();
  for (const std::vector<std::int32_t>& list : lists) {
    for (std::size_t i = 0; i < list.size(); ++i) {
      if (i % longest == 0) lists_.emplace_back();
      lists_.back().push_back(list[i]);
    }
  }
  const std::int64_t cols = parts_[0].cols();
  centroids_ = Tensor::zeros(std::ssize(lists_), std::ssize(parts_) * cols, kOnHost);
  parallel_for(std::ssize(lists_), 8, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) {
      for (std::size_t p = 0; p < parts_.size(); ++p) {
        const std::span<float> sum = Rows(centroids_)[i].subspan(p * at(cols), at(cols));
        for (const std::int32_t v : lists_[at(i)]) add_scaled(sum, Rows(parts_[p])[v]);
      }
    }
  });
  normalize_rows(centroids_);
}

CandidateIndex::Lists CandidateIndex::visitors(const std::vector<Tensor>& parts,
                                               std::span<const std::int32_t> rows,
                                               std::size_t nodes) const {
  Lists out(lists_.size());
  each_product(parts, rows, centroids_, [&](std::span<const std::int32_t> some, Rows products) {
    for (std::int64_t i = 0; i < std::ssize(some); ++i) {
      std::size_t visited = 0;
      for (const std::int32_t list : best_positions(products[i], std::min(nodes, kMostLists))) {
        if (visited >= nodes) break;
        out[at(list)].push_back(some[at(i)]);
        visited += lists_[at(list)].size();
      }
    }
    LongCall::step(std::ssize(some));
  });
  return out;
}

// Searches list by list, so that one matrix product serves all the queries that visit a list.
std::vector<std::vector<std::int32_t>> CandidateIndex::search(
    const std::vector<Tensor>& parts, const std::vector<SparseVector>& ngrams, Counts counts,
    std::span<const std::int32_t> hidden) const {
  const std::int64_t n = std::ssize(ngrams);
  const LongCall call("find candidates", 2 * n + std::ssize(lists_));
  const auto is_hidden = [&](std::int64_t query, std::int32_t v) {
    return !hidden.empty() && space_.tree.in_subtree(hidden[at(query)], v);
  };
  const Lists queries = visitors(parts, evenly_spaced(0, n, n), kVisitedNodes);
  std::vector<BestNodes> best(at(n), BestNodes(counts.by_vector));
  for (std::size_t list = 0; list < lists_.size(); ++list, LongCall::step()) {
    if (queries[list].empty()) continue;
    const std::vector<std::int32_t>& nodes = lists_[list];
    each_product(parts, queries[list], gathered(parts_, nodes), [&](auto some, Rows products) {
      parallel_for(std::ssize(some), 32, [&](std::int64_t begin, std::int64_t end) {
        for (std::int64_t i = begin; i < end; ++i) {
          const std::int32_t query = some[at(i)];
          for (std::size_t j = 0; j < nodes.size(); ++j) {
            if (!is_hidden(query, nodes[j])) best[at(query)].add(nodes[j], products[i][j]);
          }
        }
      });
    });
  }
  Lists out(at(n));
  LongCall* const progress = LongCall::current();
  parallel_for(n, 64, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) {
      BestNodes spelt_alike(counts.by_ngrams);
      for (const auto& [v, product] : space_.index.rare_products(ngrams[at(i)])) {
        if (!is_hidden(i, v)) spelt_alike.add(v, product);
      }
      std::ranges::set_union(best[at(i)].take(), spelt_alike.take(),
                             std::back_inserter(out[at(i)]));
    }
    progress->advance(end - begin);
  });
  return out;
}

}  // namespace spiraltorch::semantic
