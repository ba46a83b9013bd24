#include "spiraltorch/tensor/mark.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "spiraltorch/runtime/buffer.hpp"
#include "spiraltorch/tensor/detail.hpp"

namespace spiraltorch::detail {
namespace {

const float* host_values(const Tensor& x) {
  return static_cast<const float*>(host_view(*x.buffer()));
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
  const bool is_changed =
      static_cast<std::uint32_t>(storage.changes) != impl.changes_at_mark ||
      (storage.watched >= 0 && host_values(x)[storage.watched] != storage.watched_value);
  return is_changed ? Mark{} : impl.mark;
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

void watch_mark(const Tensor& x) {
  const TensorImpl& impl = *x.impl();
  Storage& storage = *impl.storage;
  if (impl.mark.content == Content::unknown || !x.device().is_cpu() || storage.is_of_parameter ||
      storage.watched >= 0) {
    return;
  }

  const std::span values(host_values(x), static_cast<std::size_t>(x.size()));
  const auto found = std::ranges::find_if(values, [](float value) { return value != 0.0F; });
  if (found != values.end()) {
    storage.watched_value = *found;
    storage.watched = found - values.begin();
  }
}

}  // namespace spiraltorch::detail
