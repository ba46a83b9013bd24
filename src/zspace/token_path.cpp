#include "zspace/token_path.hpp"

#include <cstddef>
#include <utility>

#include "base/non_copyable.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "zspace/seed_padding.hpp"

namespace spiraltorch::zspace {

// One call of the model. It collects the ids in `noted` unless that is null.
class TokenPath::Call : NonCopyable {
 public:
  Call(TokenPath& of_path, std::vector<Tensor>* ids)
      : path(of_path), noted(ids), outer_(std::exchange(current, this)) {}
  ~Call() { current = outer_; }

  static inline thread_local Call* current = nullptr;
  TokenPath& path;
  std::vector<Tensor>* noted;
  std::size_t next = 0;

 private:
  Call* outer_;
};

TokenPath::TokenPath(TensorFunction model, Tensor reference)
    : model_(with_first_padding(std::move(model))), reference_(std::move(reference)) {}

Tensor TokenPath::operator()(const Tensor& x) {
  if (++calls_ == 2 && !of_seed_.empty()) {
    const NoGrad guard;
    const Call call(*this, &of_reference_);
    (void)model_(reference_.clone());
  }
  const Call call(*this, calls_ == 1 ? &of_seed_ : nullptr);
  return model_(x);
}

Tensor TokenPath::embedded(const Tensor& ids, const TensorFunction& look_up) {
  Call* call = Call::current;
  if (call == nullptr) return look_up(ids);
  if (call->noted != nullptr) {
    call->noted->push_back(detail::like(ids.detach().clone(), ids));
    return look_up(ids);
  }

  // A lookup that the two ends do not share gets no path, and refuses fractions as usual.
  TokenPath& path = call->path;
  const std::size_t place = call->next++;
  if (place >= path.of_seed_.size() || place >= path.of_reference_.size()) return look_up(ids);
  const Tensor &first = path.of_reference_[place], &last = path.of_seed_[place];
  if (first.sizes() != ids.sizes() || last.sizes() != ids.sizes()) return look_up(ids);
  const auto column = [](const Tensor& x) { return detail::viewed(x, Shape{x.size(), 1}); };
  const Mask is_changed = ops::not_equal(column(first), column(last));
  if (!is_changed.any()) return look_up(last);

  path.has_tokens_ = true;
  const Tensor gaps = column(last) - column(first);
  const Tensor shares = (column(ids) - column(first)) / ops::where(is_changed, gaps, gaps + 1.0);
  const Tensor from = look_up(first), to = look_up(last);
  const Shape vectors{ids.size(), from.size() / ids.size()};
  const Tensor start = detail::viewed(from, vectors);
  return detail::like(start + shares * (detail::viewed(to, vectors) - start), from);
}

}  // namespace spiraltorch::zspace
