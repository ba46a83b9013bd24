#include "embed/train/distances/directions.hpp"

#include <algorithm>
#include <cmath>
#include <span>

#include "embed/ball.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/philox.hpp"

namespace spiraltorch {
namespace {

constexpr std::uint64_t kDirectionBlocks = std::uint64_t{5}
                                           << 60;  // start.cpp draws from 1 << 63 on
// the budget of pairwise coordinate operations for one set
constexpr double kWork = 3e7;
constexpr std::size_t kRounds = 100;

// Helmert's matrix has these corners as columns: corner i has 1/√(k(k+1)) on the axes k > i, and
// −k/√(k(k+1)) on its own.
void simplex(std::size_t count, std::size_t dim, std::vector<double>& out) {
  for (std::size_t i = 0; i < count; ++i) {
    const std::span corner(out.data() + i * dim, dim);
    for (std::size_t k = std::max<std::size_t>(i, 1); k < count; ++k) {
      const auto axis = static_cast<double>(k);
      corner[k - 1] = (k == i ? -axis : 1.0) / std::sqrt(axis * (axis + 1));
    }
    ball::normalise(corner);
  }
}

// Spreads unit vectors by repulsion that falls with the fifth power of the distance, in shrinking
// steps.
void push_apart(std::size_t count, std::size_t dim, std::vector<double>& all) {
  constexpr double kTouching = 1e-9;
  const double pairs = static_cast<double>(count) * static_cast<double>(count * dim);
  const auto rounds = std::min(kRounds, static_cast<std::size_t>(kWork / pairs));
  std::vector<double> next(all.size()), direction(dim);
  for (std::size_t round = 0; round < rounds; ++round) {
    const double step = 1.0 - static_cast<double>(round) / static_cast<double>(rounds);
    for (std::size_t i = 0; i < count; ++i) {
      check_interrupt();
      const double* x = all.data() + i * dim;
      std::fill(direction.begin(), direction.end(), 0.0);
      double total = 0.0;
      for (std::size_t j = 0; j < count; ++j) {
        if (j == i) continue;
        const double* y = all.data() + j * dim;
        double apart = kTouching;
        for (std::size_t k = 0; k < dim; ++k) apart += (x[k] - y[k]) * (x[k] - y[k]);
        const double push = 1.0 / (apart * apart * apart);
        total += push;
        for (std::size_t k = 0; k < dim; ++k) direction[k] += push * (x[k] - y[k]);
      }
      const std::span row(next.data() + i * dim, dim);
      for (std::size_t k = 0; k < dim; ++k) row[k] = x[k] + step * direction[k] / total;
      ball::normalise(row);
    }
    all.swap(next);
  }
}

}  // namespace

void random_direction(std::uint64_t seed, std::uint64_t number, std::span<double> out) {
  for (std::size_t k = 0; k < out.size(); k += 2) {
    const auto words = philox_block(seed, kDirectionBlocks + number, static_cast<std::uint32_t>(k),
                                    PhiloxDomain::embedding);
    const auto pair = normals_from_words(words[0], words[1]);
    out[k] = pair[0];
    if (k + 1 < out.size()) out[k + 1] = pair[1];
  }
  ball::normalise(out);
}

std::vector<double> spread_directions(std::size_t count, std::size_t dim, std::uint64_t seed) {
  std::vector<double> out(count * dim, 0.0);
  if (count == 1) {
    out[0] = 1.0;
  } else if (count <= dim + 1) {
    simplex(count, dim, out);
  } else {
    for (std::size_t i = 0; i < count; ++i) {
      random_direction(seed, i, std::span(out).subspan(i * dim, dim));
    }
    push_apart(count, dim, out);
  }
  return out;
}

}  // namespace spiraltorch
