#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <optional>
#include <string_view>
#include <vector>

#include "spiraltorch/tensor/row_gradient.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {

/// Whether operations on tracked tensors are recorded on this thread (they are, unless a NoGrad
/// lives).
[[nodiscard]] SPIRALTORCH_API bool grad_enabled() noexcept;
/// Whether this thread records what gradients need.
SPIRALTORCH_API void set_grad_enabled(bool enabled) noexcept;

/// While it lives, nothing is recorded on this thread.
class NoGrad {
 public:
  [[nodiscard]] NoGrad() : before_(grad_enabled()) { set_grad_enabled(false); }
  ~NoGrad() { set_grad_enabled(before_); }
  NoGrad(const NoGrad&) = delete;
  NoGrad& operator=(const NoGrad&) = delete;

 private:
  bool before_;
};

/// What a backward function gets. Its tensors are matrices: leading axes are folded into the rows.
struct BackwardContext {
  const Tensor& gradient;            ///< of the result, in its shape
  const std::vector<Tensor>& saved;  ///< as given to `record`
  const std::vector<bool>& needed;   ///< per input: whether its gradient is wanted
  /// Where not null, the first input's gradient may be put here instead of being returned: rows of
  /// a table, each in its range, repeated ones meaning their sum.
  std::optional<detail::RowGradient>* rows = nullptr;
};

/// One gradient an input, empty where none is needed. Runs without recording.
using BackwardFunction = std::function<std::vector<std::optional<Tensor>>(const BackwardContext&)>;

/// Whether a backward pass from x can reach what x came from.
[[nodiscard]] SPIRALTORCH_API bool has_live_graph(const Tensor& x);

/// Whether an operation on these inputs must be recorded.
[[nodiscard]] SPIRALTORCH_API bool is_recorded(std::initializer_list<const Tensor*> inputs);

/// Makes `result` the outcome of a recorded operation if any input is tracked and recording is on;
/// returns it. `saved` are the tensors that the backward function reads: their storage is kept,
/// and in-place changes of it are refused, until the graph is freed.
SPIRALTORCH_API Tensor record(Tensor result, std::string_view op, const std::vector<Tensor>& inputs,
                              const std::vector<Tensor>& saved, BackwardFunction backward);

/// Throws `graph` unless `target` may be changed in place now, unrecorded.
SPIRALTORCH_API void check_inplace(std::string_view op, const Tensor& target);

/// How much of a tensor an in-place change replaces. What the whole was before does not matter.
enum class Extent : std::uint8_t { part, whole };
/// `check_inplace` for a change that `record_change` follows, which recorded results may undergo.
SPIRALTORCH_API void check_change(std::string_view op, const Tensor& target, Extent extent);
/// Makes `target` the outcome of the change that it has undergone. Among the inputs it stands for
/// what it was before; without a tracked input it is a constant from now on.
SPIRALTORCH_API void record_change(const Tensor& target, std::string_view op,
                                   const std::vector<Tensor>& inputs, BackwardFunction backward);
/// Whether `record_change` will have anything to do; asked before the change, as a source that
/// can't be recorded throws `graph`.
[[nodiscard]] SPIRALTORCH_API bool has_history(const Tensor& target, const Tensor* source);

/// Throws `device` unless all tensors live on one device.
SPIRALTORCH_API void check_same_device(std::string_view op,
                                       std::initializer_list<const Tensor*> tensors);

}  // namespace spiraltorch
