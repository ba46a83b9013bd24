#include "spiraltorch/tensor/mark.hpp"

#include <algorithm>
#include <utility>

#include "spiraltorch/tensor/detail.hpp"

namespace spiraltorch::detail {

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

}  // namespace spiraltorch::detail
