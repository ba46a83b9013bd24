#include "spiraltorch/tensor/mark.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "spiraltorch/runtime/buffer.hpp"
#include "spiraltorch/tensor/detail.hpp"

namespace spiraltorch::detail {
namespace {

// Returns whether one of the first values lies outside [0, 1], as after a logarithm.
bool begins_outside_unit_range(const Tensor& x) {
  constexpr std::int64_t kValuesChecked = 256;
  const auto* first = static_cast<const float*>(host_view(*x.buffer()));
  return std::any_of(first, first + std::min(x.size(), kValuesChecked),
                     [](float value) { return value < 0.0F || value > 1.0F; });
}

}  // namespace

Mark Mark::joined(const Mark& other) const noexcept {
  if (has_space() && other.has_space() && space == other.space) {
    return {std::max({content, other.content, Content::computed_points}), space};
  }
  return !has_space() && content == other.content ? *this : Mark{};
}

Mark mark_of(const Tensor& x) noexcept {
  const TensorImpl& impl = *x.impl();
  const Storage& storage = *impl.storage;
  if (impl.mark.content == Content::unknown || impl.sink != nullptr || storage.is_of_parameter) {
    return impl.mark;
  }
  const bool is_changed = static_cast<std::uint32_t>(storage.changes) != impl.changes_at_mark;
  if (is_changed) return {};

  // An array that shares the memory may have turned probabilities into other values.
  const bool is_in_doubt =
      impl.mark.content == Content::probabilities && storage.pinned && x.device().is_cpu();
  return is_in_doubt && begins_outside_unit_range(x) ? Mark{} : impl.mark;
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
