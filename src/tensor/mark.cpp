#include "spiraltorch/tensor/mark.hpp"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <span>
#include <utility>

#include "spiraltorch/runtime/buffer.hpp"
#include "spiraltorch/tensor/detail.hpp"

namespace spiraltorch::detail {
namespace {

// Returns whether a row lies outside its space by more than the rounding of half precision.
bool is_outside(const RecordedSpace& space, std::span<const float> row) {
  constexpr double kTolerance = 0.02;
  double squares = 0.0;
  for (const double value : row) squares -= space.curvature * value * value;
  if (!space.is_lorentz) return squares > 1.0 + kTolerance;
  const double time = -space.curvature * row[0] * row[0];
  return std::abs(2.0 * time - squares - 1.0) > kTolerance * time;
}

// Checks only some rows, because selecting a batch from a large tensor also reads its mark.
bool has_contradicting_row(const Tensor& x, const Mark& mark) {
  constexpr std::int64_t kMostRows = 64, kValuesChecked = 1024;
  const bool are_points =
      mark.content == Content::points || mark.content == Content::computed_points;
  if (x.size() == 0 || !are_points) return false;
  const std::int64_t width = x.cols();
  const std::int64_t count =
      std::clamp(kValuesChecked / width, std::int64_t{1}, std::min(x.rows(), kMostRows));
  const auto* values = static_cast<const float*>(host_view(*x.buffer()));
  for (std::int64_t i = 0; i < count; ++i) {
    const float* row = values + (2 * i + 1) * x.rows() / (2 * count) * x.cols();
    if (is_outside(mark.space, {row, row + width})) return true;
  }
  return false;
}

}  // namespace

Mark Mark::joined(const Mark& other) const noexcept {
  if (has_space() && other.has_space() && space == other.space) {
    return {std::max({content, other.content, Content::computed_points}), space};
  }
  const Mark& known = content == Content::unknown ? other : *this;
  const Mark& rest = content == Content::unknown ? *this : other;
  if (known.content >= Content::points) {
    const bool agrees = rest.content == Content::unknown ||
                        (rest.content >= Content::points && space == other.space);
    return agrees ? Mark{Content::partly_points, known.space} : Mark{};
  }
  return content == other.content && encoding == other.encoding ? *this : Mark{};
}

Mark mark_of(const Tensor& x) noexcept {
  const TensorImpl& impl = *x.impl();
  const Storage& storage = *impl.storage;
  if (impl.mark.content == Content::unknown || impl.sink != nullptr || storage.is_of_parameter) {
    return impl.mark;
  }
  const bool is_changed = static_cast<std::uint32_t>(storage.changes) != impl.changes_at_mark;
  if (is_changed) return {};

  // An array that shares the memory may have converted or rescaled the values.
  const bool is_in_doubt = storage.pinned && x.device().is_cpu();
  return is_in_doubt && has_contradicting_row(x, impl.mark) ? Mark{} : impl.mark;
}

Mark mark_with_sizes(const Tensor& x, const Sizes& sizes) noexcept {
  return sizes.matrix() == x.shape() || x.impl()->is_flat_column ? mark_of(x) : Mark{};
}

Tensor marked(Tensor x, const Mark& mark) {
  if (x.defined()) {
    TensorImpl& impl = *x.impl();
    impl.mark = mark;
    impl.changes_at_mark = static_cast<std::uint32_t>(impl.storage->changes);
  }
  return x;
}

Tensor computed_in(Tensor x, const RecordedSpace& space) {
  return marked(std::move(x), {Content::computed_points, space});
}

Tensor in_space_of(Tensor x, const Tensor& source) {
  const Mark mark = mark_of(source);
  return marked(std::move(x), mark.has_space() ? Mark{Content::coordinates, mark.space} : Mark{});
}

}  // namespace spiraltorch::detail
