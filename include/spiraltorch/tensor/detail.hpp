#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "spiraltorch/base/shape.hpp"
#include "spiraltorch/runtime/buffer.hpp"
#include "spiraltorch/runtime/kernel.hpp"
#include "spiraltorch/tensor/mark.hpp"
#include "spiraltorch/tensor/tensor.hpp"

/// What operations need of a tensor's inside. Not part of the API.
namespace spiraltorch::detail {

struct GraphNode;
struct TensorImpl;
struct RowGradient;
struct FoundGradient;
struct StateOrigin;
struct Origins;
struct DeferredCopy;

/// Memory shared by handles, detached tensors and exchange partners.
struct Storage {
  std::shared_ptr<Buffer> buffer;
  std::atomic<int> kept{0};                ///< live graph nodes that read it in their backward pass
  std::atomic<int> writers{0};             ///< those outside the library who may write it unseen
  std::atomic<bool> always_copied{false};  ///< by graphs, whatever its size
  std::atomic<std::uint64_t> changes{0};   ///< the library's changes in place so far
  std::weak_ptr<TensorImpl>
      result;                     ///< the recorded operation's result that lies here, if one does
  std::function<void()> explain;  ///< called by a reader on the host who finds a NaN
  std::atomic<bool> is_of_parameter{false};   ///< whether changes in place keep the mark
  std::shared_ptr<const StateOrigin> origin;  ///< of a tensor of a module's state
  bool is_read_only_copy = false;  ///< writes are refused, as they would not reach the original
  std::shared_ptr<const Origins> origins;  ///< see origins.hpp

  // Copy on write: see `reshaped`.
  std::mutex lending;               ///< guards changes of these members
  std::atomic<bool> lent{false};    ///< another storage may have the same buffer
  std::atomic<bool> pinned{false};  ///< its address is known outside, so it never lends again
  std::shared_ptr<Buffer> own;      ///< a copy made by `pin`, while others may be reading `buffer`
  std::atomic<bool> is_in_own{false};  ///< the elements are in that copy from now on

  // Copy on read: see src/tensor/deferred_copy.hpp. `lending` guards these members too.
  std::atomic<bool> is_deferred{false};
  std::atomic<bool> has_deferred_copies{false};
  std::shared_ptr<const DeferredCopy> deferred;
  std::vector<std::weak_ptr<Storage>> deferred_copies;

  /// Returns the origin, or null if the values may have changed since it was set.
  [[nodiscard]] std::shared_ptr<const StateOrigin> valid_origin() const {
    return changes == 0 && !pinned ? origin : nullptr;
  }
};

/// Returns a tensor with uninitialised memory.
[[nodiscard]] SPIRALTORCH_API Tensor empty_tensor(const Sizes& sizes, DeviceId device);

/// Returns x's elements in another shape, as a constant that no later change of x reaches. A large
/// tensor on the host shares its buffer with the result until either is changed, unless it is a
/// parameter.
[[nodiscard]] SPIRALTORCH_API Tensor reshaped(const Tensor& x, const Sizes& sizes);
/// Gives x a buffer that no reshaped tensor shares. It precedes every change in place.
SPIRALTORCH_API void unshare(const Tensor& x);
/// The same for good. It precedes every export of the elements' address.
SPIRALTORCH_API void pin(const Tensor& x);

/// While it lives, somebody outside may write a tensor's memory: graphs keep copies of it.
class OutsideWriter {
 public:
  explicit OutsideWriter(const Tensor& x);
  ~OutsideWriter() {
    if (storage_ != nullptr) storage_->writers.fetch_sub(1);
  }
  OutsideWriter(OutsideWriter&& other) noexcept = default;
  OutsideWriter& operator=(OutsideWriter&&) = delete;

 private:
  std::shared_ptr<Storage> storage_;
};

/// Where a leaf's gradient goes instead of into `grad`, while `takes()`.
class GradientSink {
 public:
  virtual ~GradientSink() = default;
  [[nodiscard]] virtual bool takes() const = 0;
  /// What checks one pass' contribution; the function that it returns stores it and does not
  /// throw. This call, that function and those below have the lock of all gradients.
  using Check = std::function<std::function<void()>(const FoundGradient& contribution)>;
  [[nodiscard]] virtual Check begin() const = 0;
  [[nodiscard]] virtual Tensor gradient() const = 0;
  /// Replaces what was gathered; nothing stands for zero.
  virtual void assign(const std::optional<Tensor>& gradient) = 0;
  /// The same two for a gradient of few rows; null where it is dense.
  [[nodiscard]] virtual std::shared_ptr<const RowGradient> rows() const = 0;
  virtual void assign_rows(const RowGradient& gradient) = 0;

  std::uint64_t stores = 0;  ///< changes so far
};

struct TensorImpl {
  void resize(const Sizes& given) noexcept {
    sizes = given;
    shape = given.matrix();
    is_flat_column = false;
  }

  std::shared_ptr<Storage> storage;
  Sizes sizes{Shape{}};
  Shape shape;                  // `sizes.matrix()`
  bool is_flat_column = false;  // see dimensions.hpp
  bool requires_grad = false;
  std::optional<Tensor> grad;                   // leaves only
  std::shared_ptr<const RowGradient> row_grad;  // the same of few rows; then `grad` is absent
  std::shared_ptr<GradientSink> sink;           // parameters only
  std::shared_ptr<GraphNode> node;              // results of recorded operations only
  std::uint32_t changes_at_mark = 0;            // the storage's, when the mark was set
  Mark mark;                                    // see `mark_of`
};

/// Has `explain` look for the reason, and throw it, if a (1,1) result is NaN: at once where the
/// host can see it, else when it is read there. So a kernel's finding costs no read of its own.
SPIRALTORCH_API void explain_nan(const Tensor& result, std::function<void()> explain);

/// One more outside may write the tensor's memory unseen. A recorded result of at most 64 KiB that
/// lies there is remembered as it is.
SPIRALTORCH_API void add_outside_writer(const Tensor& x);

inline OutsideWriter::OutsideWriter(const Tensor& x) : storage_(x.impl()->storage) {
  add_outside_writer(x);
}

/// The tensor as a contiguous kernel operand.
[[nodiscard]] inline KernelOperand operand_of(const Tensor& x) {
  return operand(*x.buffer(), x.shape());
}

/// The tensor repeated to `shape` by zero strides.
[[nodiscard]] inline KernelOperand operand_of(const Tensor& x, Shape shape) {
  KernelOperand out = operand(*x.buffer(), shape);
  out.row_stride = x.rows() == 1 && shape.rows != 1 ? 0 : x.cols();
  out.col_stride = x.cols() == 1 && shape.cols != 1 ? 0 : 1;
  return out;
}

}  // namespace spiraltorch::detail
