#include <algorithm>
#include <cmath>
#include <numbers>
#include <numeric>
#include <utility>

#include "base/checks.hpp"
#include "spiraltorch/sot/plan.hpp"

namespace spiraltorch {
namespace {

// a + b where that is at most n, else n.
std::int64_t sum_up_to(std::int64_t n, std::int64_t a, std::int64_t b) {
  return a > n - b ? n : a + b;
}

// Members of a sequence whose next is the sum of the last `order`, up to n; the first are given.
std::vector<std::int64_t> members_up_to(std::int64_t n, std::vector<std::int64_t> members,
                                        std::ptrdiff_t order) {
  while (members.back() < n) {
    // n itself for one beyond it, which no packing would use.
    members.push_back(
        std::accumulate(members.end() - order, members.end(), std::int64_t{0},
                        [n](std::int64_t a, std::int64_t b) { return sum_up_to(n, a, b); }));
  }
  return members;
}

std::vector<std::int64_t> pack(std::int64_t n, const std::vector<std::int64_t>& members) {
  std::vector<std::int64_t> out;
  for (std::int64_t rest = n; rest > 0; rest -= out.back()) {
    std::int64_t best = 1;
    for (const std::int64_t m : members) {
      if (m > rest) break;
      // The nearest to half of the rest.
      if (std::abs(m - (rest - m)) <= std::abs(best - (rest - best))) best = m;
    }
    out.push_back(best);
  }
  return out;
}

}  // namespace

double golden_angle() noexcept { return std::numbers::pi * (3.0 - std::sqrt(5.0)); }

double golden_ratio() noexcept { return std::numbers::phi; }

std::vector<std::int64_t> fibonacci_pacing(std::int64_t n) {
  check_count("fibonacci_pacing", "length", n, 0);
  std::vector<std::int64_t> out;
  std::int64_t ideal = 1;
  std::int64_t next = 1;
  for (std::int64_t rest = n; rest > 0; rest -= out.back()) {
    out.push_back(std::min(ideal, rest));
    ideal = std::exchange(next, sum_up_to(n, ideal, next));
  }
  return out;
}

std::vector<std::int64_t> pack_tribonacci_chunks(std::int64_t n) {
  check_count("pack_tribonacci_chunks", "length", n, 0);
  return pack(n, members_up_to(n, {1, 2, 4}, 3));
}

std::vector<std::int64_t> pack_tetranacci_chunks(std::int64_t n) {
  check_count("pack_tetranacci_chunks", "length", n, 0);
  return pack(n, members_up_to(n, {1, 2, 4, 8}, 4));
}

}  // namespace spiraltorch
