#include "embed/query/index_cache.hpp"

#include <utility>

#include "search/tree.hpp"
#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch {
namespace {

IndexCache::Pointer build_index(const EmbeddingTable& table, bool flat) {
  const Tensor here = table.narrow.to({});
  const auto one = [](std::shared_ptr<const search::Tree> tree) {
    return std::make_shared<const search::SegmentedTree>(std::move(tree));
  };
  if (!table.wide.empty()) return one(search::tree_of(table.wide.values(), here.cols(), flat));
  const auto rows = here.host();
  const std::span values(rows.get(), static_cast<std::size_t>(here.size()));
  return one(std::make_shared<const search::Tree>(
      search::build_tree({here.rows(), here.cols(), values, {}, flat})));
}

// A table's rows from `row` on, in double.
std::vector<double> rows_from(const EmbeddingTable& table, std::int64_t row) {
  const std::int64_t first = row * table.narrow.cols();
  const std::vector<double>& wide = table.wide.values();
  if (!wide.empty()) return {wide.begin() + first, wide.end()};
  const Tensor here = table.narrow.to({});
  const auto values = here.host();
  return {values.get() + first, values.get() + here.size()};
}

// Whether a tree has exactly the table's points.
bool has_points(const search::Tree& tree, const EmbeddingTable& table) {
  const Tensor& narrow = table.narrow;
  if (tree.count != narrow.rows() || tree.dim != narrow.cols()) return false;
  const auto rows = narrow.host();
  std::vector<double> point(static_cast<std::size_t>(tree.dim));
  for (std::int64_t i = 0; i < tree.count; ++i) {
    check_interrupt();
    tree.point(i, point.data());
    for (std::int64_t j = 0; j < tree.dim; ++j) {
      const auto at = static_cast<std::size_t>(i * tree.dim + j);
      const double x = table.wide.empty() ? double{rows.get()[at]} : table.wide.values()[at];
      if (point[static_cast<std::size_t>(j)] != x) return false;
    }
  }
  return true;
}

}  // namespace

IndexCache::Pointer IndexCache::get(const EmbeddingTable& table, bool flat) {
  return index_.get([&] { return build_index(table, flat); });
}

IndexCache::Pointer IndexCache::for_queries(std::int64_t queries, const EmbeddingTable& table,
                                            bool flat) {
  if (const Pointer* tree = index_.find()) return *tree;
  const bool is_small = table.narrow.rows() < kNodes;  // if so, only a large batch builds a tree
  if ((is_small ? queries : queries_.fetch_add(queries) + queries) < kPays) return nullptr;
  if (is_building_.exchange(true)) return nullptr;  // other threads scan meanwhile
  try {
    return get(table, flat);
  } catch (...) {
    is_building_.store(false);
    throw;
  }
}

void IndexCache::put(std::shared_ptr<const search::Tree> tree, const EmbeddingTable& table) {
  if (has_points(*tree, table)) {
    (void)index_.get(
        [&] { return std::make_shared<const search::SegmentedTree>(std::move(tree)); });
  }
}

void IndexCache::follow(const IndexCache& former, const EmbeddingTable& table) {
  if (!former.is_there()) return;
  const search::SegmentedTree& trees = **former.index_.find();
  (void)index_.get([&] {
    return std::make_shared<const search::SegmentedTree>(
        search::grown(trees, rows_from(table, trees.count)));
  });
}

}  // namespace spiraltorch
