#include "spiraltorch/ops/select.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <string_view>

#include "base/checks.hpp"
#include "spiraltorch/ops/rank.hpp"

namespace spiraltorch {
namespace {

using Rank = RankResult (*)(const Tensor&, std::int64_t, const RankOptions&);

// Selects from floats by wrapping them, without a copy, in a one-row tensor that is only read.
std::vector<Selected> select(std::string_view op, Rank rank, std::span<const float> numbers,
                             std::int64_t k) {
  check_count(op, "k", k, 0, std::ssize(numbers));
  std::vector<Selected> out;
  if (k == 0) return out;
  const auto row = Tensor::adopt(const_cast<float*>(numbers.data()), 1, std::ssize(numbers), {});
  const RankResult found = rank(row, k, {});
  for (const std::int64_t at : found.indices.data()) {
    if (at < 0) break;
    const auto index = static_cast<std::size_t>(at);
    out.push_back({index, numbers[index]});
  }
  return out;
}

// Selects from doubles by first selecting from their float32 roundings. Rounding can create ties
// but preserves the order, so only the values within the selected range are then sorted in double.
template <class Before>
std::vector<Selected> select(std::string_view op, Rank rank, std::span<const double> numbers,
                             std::int64_t k, Before before) {
  const std::vector<float> rounded(numbers.begin(), numbers.end());
  std::vector<Selected> found = select(op, rank, rounded, k);
  if (found.empty()) return found;
  const auto [least, largest] = std::minmax(found.front().value, found.back().value);
  std::vector<Selected> near;
  std::ptrdiff_t below = 0, taking_part = 0;
  for (std::size_t i = 0; i < numbers.size(); ++i) {
    const double x = rounded[i];
    below += x < least;
    taking_part += !std::isnan(x);
    if (x >= least && x <= largest) near.push_back({i, numbers[i]});
  }
  const auto order = [&](const Selected& a, const Selected& b) {
    return a.value == b.value ? a.index < b.index : before(a.value, b.value);
  };
  const std::ptrdiff_t count = std::ssize(found);
  const bool central = rank == static_cast<Rank>(&midk);
  const auto first = near.begin() + (central ? (taking_part - count) / 2 - below : 0);
  std::nth_element(near.begin(), first, near.end(), order);
  std::partial_sort(first, first + count, near.end(), order);
  return {first, first + count};
}

}  // namespace

std::vector<Selected> topk(std::span<const double> numbers, std::int64_t k) {
  return select("topk", &topk, numbers, k, std::greater<>());
}
std::vector<Selected> midk(std::span<const double> numbers, std::int64_t k) {
  return select("midk", &midk, numbers, k, std::less<>());
}
std::vector<Selected> bottomk(std::span<const double> numbers, std::int64_t k) {
  return select("bottomk", &bottomk, numbers, k, std::less<>());
}
std::vector<Selected> topk(std::span<const float> numbers, std::int64_t k) {
  return select("topk", &topk, numbers, k);
}
std::vector<Selected> midk(std::span<const float> numbers, std::int64_t k) {
  return select("midk", &midk, numbers, k);
}
std::vector<Selected> bottomk(std::span<const float> numbers, std::int64_t k) {
  return select("bottomk", &bottomk, numbers, k);
}

}  // namespace spiraltorch
