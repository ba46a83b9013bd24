// The positions of tokens, and rotations by them (Su et al. 2021).
#include <cmath>
#include <numeric>

#include "base/checks.hpp"
#include "ops/attention_parts.hpp"
#include "ops/cached_uploads.hpp"
#include "ops/kv_cache_state.hpp"
#include "ops/launch.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch::detail {
namespace {

Tensor rotate_halves(const Tensor& x, const Tensor& cos, const Tensor& sin, std::int64_t cols) {
  return ops::run_new(OpId::rotate_halves, x.shape(), x.device(),
                      {operand_of(x), operand_of(cos), operand_of(sin)}, {}, {cols});
}

// The angles are float32 products, as in the code that trained the published models.
KVCacheState::Angles angles_of(const std::vector<std::int64_t>& positions, Rotation rotation,
                               DeviceId device) {
  std::vector<double> rates;
  for (std::int64_t i = 0; i < rotation.head_dim; i += 2) {
    const double power = static_cast<double>(i) / static_cast<double>(rotation.head_dim);
    rates.push_back(std::pow(rotation.base, -power));
  }
  const std::vector<double> times(positions.begin(), positions.end());
  const Tensor angles = constant_tensor({std::ssize(times), 1}, times, device) *
                        constant_tensor({1, std::ssize(rates)}, rates, device);
  return {rotation.base, angles.cos(), angles.sin()};
}

}  // namespace

std::vector<std::int64_t> token_positions(std::string_view op, std::int64_t rows) {
  const Sequences sequences = Sequences::current(op, rows);
  KVCacheState* cache = KVCacheState::current();
  const auto* cached = cache != nullptr ? &cache->first_positions(op, sequences) : nullptr;
  const auto& offsets = sequences.offsets();
  std::vector<std::int64_t> positions(static_cast<std::size_t>(rows));
  for (std::size_t s = 1; s < offsets.size(); ++s) {
    const std::int64_t first = cached != nullptr ? (*cached)[s - 1] : 0;
    std::iota(positions.begin() + offsets[s - 1], positions.begin() + offsets[s], first);
  }
  return positions;
}

void check_rotation(std::string_view op, Rotation rotation) {
  check_positive(op, "the base of rotary positions", rotation.base);
  if (rotation.head_dim < 2 || rotation.head_dim % 2 != 0) {
    fail(Errc::invalid_value, op,
         text("a head has ", rotation.head_dim,
              " columns, but rotary positions need an even number of at least 2"));
  }
}

Tensor rotated(std::string_view op, const Tensor& x, std::int64_t cols, Rotation rotation) {
  // The layers of a cached step share their angles.
  const std::vector<std::int64_t> positions = token_positions(op, x.rows());
  KVCacheState* cache = KVCacheState::current();
  KVCacheState::Angles own;
  KVCacheState::Angles& angles = cache != nullptr ? cache->angles : own;
  if (angles.base != rotation.base || 2 * angles.cos.cols() != rotation.head_dim ||
      angles.cos.device() != x.device()) {
    angles = angles_of(positions, rotation, x.device());
  }

  const auto backward = [cols](const BackwardContext& c) {
    return ops::Gradients{rotate_halves(c.gradient, c.saved[0], -c.saved[1], cols)};
  };
  return record(rotate_halves(x, angles.cos, angles.sin, cols), "rotary_positions", {x},
                {angles.cos, angles.sin}, backward);
}

}  // namespace spiraltorch::detail
