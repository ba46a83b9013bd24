#include "backend/cpu/embed_nearest.hpp"

#include <algorithm>

#include "backend/cpu/embed_points.hpp"
#include "base/index.hpp"

namespace spiraltorch::cpu {
namespace {

using Neighbours = std::vector<std::pair<double, std::int64_t>>;

// Removes the rows that cannot be among the results, and returns the largest key that can.
double prune(Neighbours& found, const NeighbourScan& scan) {
  if (scan.k == 0 || std::ssize(found) < scan.k) return scan.limit;
  std::nth_element(found.begin(), found.begin() + scan.k - 1, found.end());
  const double bound = std::min(scan.limit, found[at(scan.k - 1)].first * (1 + scan.slack));
  std::erase_if(found, [bound](const auto& one) { return one.first > bound; });
  return bound;
}

template <class T>
Neighbours scan_rows(const KernelOperand& table, const NeighbourScan& scan, std::int64_t begin,
                     std::int64_t end) {
  constexpr std::int64_t kSpare = 64;  // the fewest candidates collected between two prunings
  const std::int64_t dim = table.cols;
  const T* rows = data<const T>(table);
  const double own = square_of(scan.point, dim);
  Neighbours found;
  double bound = scan.limit;
  std::int64_t room = 2 * scan.k + kSpare;
  for (std::int64_t v = begin; v < end; ++v) {
    const double square = square_of(rows + v * dim, dim);
    if (v == scan.skip || (scan.inner && !(square < own))) continue;
    const double key = square_between(scan.point, rows + v * dim, dim) / (1.0 - square);
    if (!(key <= bound)) continue;
    found.emplace_back(key, v);
    if (std::ssize(found) < room) continue;
    bound = prune(found, scan);
    room = 2 * std::ssize(found) + kSpare;
  }
  prune(found, scan);
  return found;
}

std::vector<double> row_in_double(const KernelOperand& table, std::int64_t row) {
  const auto copy = [&](const auto* rows) {
    return std::vector<double>(rows + row * table.cols, rows + (row + 1) * table.cols);
  };
  return table.type == ElementType::f64 ? copy(data<const double>(table))
                                        : copy(data<const float>(table));
}

}  // namespace

Neighbours scan_nearest(const KernelOperand& table, const NeighbourScan& scan) {
  const std::int64_t block = kParallelGrain / table.cols + 1;
  const auto scan_block = table.type == ElementType::f64 ? scan_rows<double> : scan_rows<float>;
  std::vector<Neighbours> parts(at((table.rows + block - 1) / block));
  parallel_blocks(table.rows, block, [&](std::int64_t b, std::int64_t begin, std::int64_t end) {
    parts[at(b)] = scan_block(table, scan, begin, end);
  });
  Neighbours all;
  for (const Neighbours& part : parts) all.insert(all.end(), part.begin(), part.end());
  prune(all, scan);
  std::sort(all.begin(), all.end());
  return all;
}

void embed_nearest(const KernelArgs& args) {
  const KernelOperand& table = args.in[0];
  const std::int64_t k = args.out[0].cols;
  const auto* queries = data<const std::int32_t>(args.in[1]);
  auto* out = data<std::int32_t>(args.out[0]);
  const std::int64_t grain = kParallelGrain / table.size() + 1;
  parallel_for(args.in[1].size(), grain, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t q = begin; q < end; ++q) {
      const std::vector<double> point = row_in_double(table, queries[q]);
      const Neighbours found = scan_nearest(
          table, {.point = point.data(), .k = k, .skip = queries[q], .inner = args.ints[0] != 0});
      for (std::int64_t i = 0; i < k; ++i) {
        out[q * k + i] =
            i < std::ssize(found) ? static_cast<std::int32_t>(found[at(i)].second) : -1;
      }
    }
  });
}

}  // namespace spiraltorch::cpu
