#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <iosfwd>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/device.hpp"
#include "spiraltorch/base/list.hpp"
#include "spiraltorch/base/shape.hpp"
#include "spiraltorch/runtime/buffer.hpp"
#include "spiraltorch/tensor/sizes.hpp"

namespace spiraltorch {

namespace detail {
struct TensorImpl;
}

/// Keywords every constructor takes.
struct TensorOptions {
  bool requires_grad = false;
  DeviceId device = default_device();
};

/// Of tensors that belong into the host's memory, wherever a DeviceScope would make them.
inline constexpr TensorOptions kOnHost{.requires_grad = false, .device = {}};

/// Axis of a reduction: the whole tensor, down the columns (result (1,c)), along the rows (r,1).
enum class Axis : std::int8_t { all = -1, rows = 0, cols = 1 };

/// A range of an axis as in Python's a:b:s; negative positions count from the end.
struct Slice {
  std::optional<std::int64_t> start{};
  std::optional<std::int64_t> stop{};
  std::int64_t step = 1;
};

/// Gradient computation of one recorded operation, see tensor/autograd.hpp.
struct BackwardContext;

namespace detail {
/// A number of a list in braces, whatever its type.
struct Number {
  template <class T>
    requires std::convertible_to<const T&, double>
  constexpr Number(const T& number) noexcept  // NOLINT(google-explicit-constructor)
      : value(static_cast<double>(number)) {}
  double value;
};
}  // namespace detail

class TensorRow;

/// A row-major float32 array of up to six axes. The constructors make matrices, in which each row
/// is a point or a sample. `reshape` and the functions of ops/axes.hpp give other axes. Functions
/// that name rows and columns, or take an `Axis`, refuse more than two.
///
/// A Tensor is a handle: copies share storage, flags and gradient; `clone()` copies the data. One
/// that was made without a shape, or moved from, is undefined until it is assigned to: it has no
/// rows and no columns, and operations of several tensors refuse it. Besides handles only
/// `detach()` and zero-copy exchange share storage. Elements may be non-finite. Operations run
/// where their operands live (tensor/ops), record gradients for tracked operands, and throw
/// `invalid_shape`, `shape_mismatch`, `device`, `graph` as named in docs/errors.md; a call that
/// throws changes nothing.
///
/// @code
///   Tensor x(2, 2, {1, 2, 3, 4});
///   Tensor y = x.matmul(x) + x.sum(Axis::rows);
///   y.set(0, 1, 3);
///   std::cout << y;
/// @endcode
class SPIRALTORCH_API Tensor {
 public:
  // --- construction -------------------------------------------------------------------------
  Tensor() noexcept = default;
  /// Zeros.
  Tensor(std::int64_t rows, std::int64_t cols, TensorOptions options = {});
  /// Copies rows·cols numbers in row-major order; `length_mismatch` otherwise.
  Tensor(std::int64_t rows, std::int64_t cols, std::span<const float> data,
         TensorOptions options = {});
  /// The same, each number rounded to float32.
  Tensor(std::int64_t rows, std::int64_t cols, std::span<const double> data,
         TensorOptions options = {});
  /// The same for integers, such as token ids. They are exact up to 2²⁴.
  template <class T>
    requires std::is_integral_v<T>
  Tensor(std::int64_t rows, std::int64_t cols, const std::vector<T>& data,
         TensorOptions options = {})
      : Tensor(rows, cols, std::span<const double>(std::vector<double>(data.begin(), data.end())),
               options) {}
  /// Numbers in braces, of any type: {a, 1, 0.5F}.
  Tensor(std::int64_t rows, std::int64_t cols, std::initializer_list<detail::Number> data,
         TensorOptions options = {});
  template <class T>
    requires std::is_arithmetic_v<T>
  Tensor(std::int64_t rows, std::int64_t cols, std::initializer_list<T> data,
         TensorOptions options = {})
      : Tensor(rows, cols, std::span<const double>(widened(data)), options) {}

  [[nodiscard]] static Tensor zeros(std::int64_t rows, std::int64_t cols, TensorOptions o = {});
  [[nodiscard]] static Tensor ones(std::int64_t rows, std::int64_t cols, TensorOptions o = {});
  [[nodiscard]] static Tensor full(std::int64_t rows, std::int64_t cols, double value,
                                   TensorOptions o = {});
  [[nodiscard]] static Tensor eye(std::int64_t n, std::optional<std::int64_t> cols = {},
                                  TensorOptions o = {});
  /// Uniform on [0, 1); without a seed from the process-wide generator (base/philox.hpp).
  [[nodiscard]] static Tensor rand(std::int64_t rows, std::int64_t cols,
                                   std::optional<std::uint64_t> seed = {}, TensorOptions o = {});
  /// Standard normal. The third argument is the seed: it is neither a size nor `requires_grad`.
  [[nodiscard]] static Tensor randn(std::int64_t rows, std::int64_t cols,
                                    std::optional<std::uint64_t> seed = {}, TensorOptions o = {});
  /// `empty_input` without rows, `length_mismatch` for ragged ones.
  [[nodiscard]] static Tensor from_rows(List<std::vector<double>> rows, TensorOptions o = {});
  /// Element (i, j) = f(i, j).
  [[nodiscard]] static Tensor from_fn(std::int64_t rows, std::int64_t cols,
                                      const std::function<double(std::int64_t, std::int64_t)>& f,
                                      TensorOptions o = {});
  /// Shares 64-bit-aligned or at least float-aligned host memory that `owner` keeps alive; with a
  /// null `owner` the caller does. `invalid_value` for null memory.
  [[nodiscard]] static Tensor adopt(float* data, std::int64_t rows, std::int64_t cols,
                                    std::shared_ptr<void> owner, bool requires_grad = false);
  /// Uninitialised memory, for operations that write every element. An axis may be 0, as in what a
  /// selection finds; the other constructors refuse that.
  [[nodiscard]] static Tensor empty(std::int64_t rows, std::int64_t cols, DeviceId device = {});
  /// Below each other / beside each other; empty list → `empty_input`.
  [[nodiscard]] static Tensor cat_rows(List<Tensor> parts);
  [[nodiscard]] static Tensor cat_cols(List<Tensor> parts);

  // Handles are copied and dropped in every source, so the code for that is compiled once.
  Tensor(const Tensor& other) noexcept;
  Tensor(Tensor&& other) noexcept = default;
  Tensor& operator=(const Tensor& other) & noexcept;
  Tensor& operator=(Tensor&& other) & noexcept;
  /// `=` replaces a handle and copies no elements, so on a temporary it would have no effect.
  Tensor& operator=(const Tensor& other) && = delete;  // use copy_, assign or set_grad
  ~Tensor();

  // --- facts and host access ----------------------------------------------------------------
  /// The length of each axis.
  [[nodiscard]] const Sizes& sizes() const noexcept;
  [[nodiscard]] int ndim() const noexcept { return sizes().ndim(); }
  /// `rows`, `cols` and `shape` describe `sizes().matrix()`, in which a vector is one row.
  [[nodiscard]] std::int64_t rows() const noexcept;
  [[nodiscard]] std::int64_t cols() const noexcept;
  [[nodiscard]] std::int64_t size() const noexcept;
  [[nodiscard]] Shape shape() const noexcept;
  [[nodiscard]] DeviceId device() const noexcept;
  /// Whether it was given a shape.
  [[nodiscard]] bool defined() const noexcept { return impl_ != nullptr; }
  /// The elements in place, row by row, as long as any handle of the tensor lives; `device` unless
  /// they are in the host's memory.
  [[nodiscard]] std::span<const float> span() const&;
  std::span<const float> span() const&& = delete;  // the elements may be gone by then
  /// The same to write through, at any time: graphs keep copies of such a tensor from then on,
  /// which costs memory. `graph` for one that is tracked or that a live graph keeps.
  [[nodiscard]] std::span<float> writable_span() &;
  /// Returns a flat row-major copy, so writing to it leaves the tensor unchanged. To write, use
  /// `writable_span`.
  [[nodiscard]] std::vector<float> data() const;
  [[nodiscard]] std::vector<float> to_vector() const { return data(); }
  /// Rows, widened to double.
  [[nodiscard]] std::vector<std::vector<double>> tolist() const;
  /// The element of a (1,1) tensor, else `shape_mismatch`.
  [[nodiscard]] double item() const;
  /// `Tensor([[0.1, 0.2], …])`.
  [[nodiscard]] std::string repr() const;
  [[nodiscard]] const std::shared_ptr<Buffer>& buffer() const noexcept;
  /// Host exchange: the elements in place for a CPU tensor, else a copy kept alive by the return
  /// value. Never written through.
  [[nodiscard]] std::shared_ptr<const float> host() const;
  /// Whether two handles are the same tensor.
  [[nodiscard]] bool is_same(const Tensor& other) const noexcept { return impl_ == other.impl_; }
  /// A number that is equal exactly for handles of one tensor; 0 for undefined ones.
  [[nodiscard]] std::uintptr_t identity() const noexcept {
    return reinterpret_cast<std::uintptr_t>(impl_.get());
  }

  // --- files --------------------------------------------------------------------------------
  /// A safetensors file that holds the elements under the name "tensor", replaced whole or not at
  /// all; `io`. It records the manifold of a parameter, which `load` passes on to `search::Index`
  /// and others.
  void save(const std::string& path) const;
  void save(std::ostream& out) const;
  /// Of such a file, or any that holds one tensor: other number types are
  /// rounded to float32. FormatError for others.
  [[nodiscard]] static Tensor load(const std::string& path);
  [[nodiscard]] static Tensor load(std::istream& in);

  // --- copies -------------------------------------------------------------------------------
  [[nodiscard]] Tensor clone() const;
  /// Same storage, not tracked.
  [[nodiscard]] Tensor detach() const;
  [[nodiscard]] Tensor to(DeviceId device) const;
  // NumPy and PyTorch return views from the following four. Here they return copies, which are
  // const so that a lost write such as `x.row(0).fill_(1)` does not compile. `assign` and `set`
  // write to a part of a tensor.
  /// Returns the transposed tensor, as a copy.
  [[nodiscard]] const Tensor transpose() const;
  /// Same elements in another shape (a copy); -1 for one side infers it.
  [[nodiscard]] const Tensor reshape(std::int64_t rows, std::int64_t cols) const;
  /// The same with any axes.
  [[nodiscard]] const Tensor reshape(const Sizes& sizes) const;
  /// Returns a copy of the rows and columns that Python's slices would select. An empty selection
  /// is `invalid_shape`.
  [[nodiscard]] const Tensor slice(Slice rows, Slice cols) const;
  /// Returns a (1, cols) copy of a row; a negative i counts from the end.
  [[nodiscard]] const Tensor row(std::int64_t i) const;
  /// Negative positions count from the end; `out_of_range`.
  [[nodiscard]] double at(std::int64_t i, std::int64_t j) const;

  /// Returns an element as a number; `set` writes one. The number has no gradient, whereas
  /// `x.slice({i, i + 1}, {j, j + 1})` has.
  [[nodiscard]] double operator()(std::int64_t i, std::int64_t j) const { return at(i, j); }
  /// Row i, a copy, of which [j] is an element without a gradient; `slice` keeps the gradient.
  [[nodiscard]] const TensorRow operator[](std::int64_t i) const;

  // --- arithmetic (broadcasting as in NumPy) ------------------------------------------------
  [[nodiscard]] Tensor add(const Tensor& o) const;
  [[nodiscard]] Tensor sub(const Tensor& o) const;
  [[nodiscard]] Tensor hadamard(const Tensor& o) const;
  /// The quotient, element by element.
  [[nodiscard]] Tensor div(const Tensor& o) const;
  [[nodiscard]] Tensor scale(double value) const;
  [[nodiscard]] Tensor neg() const;
  /// Each element to the power of one number.
  [[nodiscard]] Tensor pow(double exponent) const;
  [[nodiscard]] Tensor matmul(const Tensor& o) const;
  [[nodiscard]] Tensor exp() const;
  [[nodiscard]] Tensor log() const;
  [[nodiscard]] Tensor sin() const;
  [[nodiscard]] Tensor cos() const;
  [[nodiscard]] Tensor tanh() const;
  [[nodiscard]] Tensor sigmoid() const;
  [[nodiscard]] Tensor relu() const;
  [[nodiscard]] Tensor sqrt() const;
  [[nodiscard]] Tensor abs() const;
  // ops/elementwise.hpp gives the domains of these functions and their derivatives.
  [[nodiscard]] Tensor sinh() const;
  [[nodiscard]] Tensor cosh() const;
  [[nodiscard]] Tensor asinh() const;
  [[nodiscard]] Tensor acosh() const;
  [[nodiscard]] Tensor atanh() const;
  [[nodiscard]] Tensor asin() const;
  [[nodiscard]] Tensor acos() const;
  [[nodiscard]] Tensor softplus() const;
  [[nodiscard]] Tensor log1p() const;
  [[nodiscard]] Tensor expm1() const;
  [[nodiscard]] Tensor leaky_relu(double negative_slope = 0.01) const;
  [[nodiscard]] Tensor atan2(const Tensor& o) const;
  [[nodiscard]] Tensor maximum(const Tensor& o) const;
  [[nodiscard]] Tensor minimum(const Tensor& o) const;
  /// At least one bound, min ≤ max, else `invalid_value`.
  [[nodiscard]] Tensor clamp(std::optional<double> min, std::optional<double> max) const;
  [[nodiscard]] Tensor softmax() const;
  [[nodiscard]] Tensor log_softmax() const;

  // --- reductions ---------------------------------------------------------------------------
  [[nodiscard]] Tensor sum(Axis axis = Axis::all) const;
  [[nodiscard]] Tensor mean(Axis axis = Axis::all) const;
  [[nodiscard]] Tensor max(Axis axis = Axis::all) const;
  [[nodiscard]] Tensor min(Axis axis = Axis::all) const;
  [[nodiscard]] Tensor amax(Axis axis = Axis::all) const;
  [[nodiscard]] Tensor amin(Axis axis = Axis::all) const;
  [[nodiscard]] Tensor norm(Axis axis = Axis::all) const;
  [[nodiscard]] std::vector<float> sum_axis0() const;
  [[nodiscard]] double squared_l2_norm() const;
  [[nodiscard]] bool allclose(const Tensor& o, double rtol = 1e-5, double atol = 1e-8,
                              bool equal_nan = false) const;

  // --- in place (throw `graph` where a live graph needs the elements) -------------------------
  // Recorded as any operation: the changed tensor is then the result of it.
  void add_scaled_inplace(const Tensor& o, double scale);
  /// Every row += bias, a (1,c) tensor.
  void add_row_inplace(const Tensor& bias);
  /// The same from numbers; `length_mismatch` unless there are cols of them.
  void add_row_inplace(std::span<const double> bias);
  /// Takes over the elements of a tensor of the same shape, and returns this tensor.
  Tensor& copy_(const Tensor& o);
  /// Sets every element, and returns this tensor.
  Tensor& fill_(double value);
  /// Writes a broadcastable tensor into a part.
  void assign(Slice rows, Slice cols, const Tensor& value);
  /// A part, each element the same, or one row of numbers that is repeated.
  void set(Slice rows, Slice cols, double value);
  void set(Slice rows, Slice cols, std::initializer_list<detail::Number> row);
  /// One element; `out_of_range`. The types of the indices are deduced, so that braces always mean
  /// a `Slice`.
  template <std::convertible_to<std::int64_t> I, std::convertible_to<std::int64_t> J>
  void set(I i, J j, double value) {
    set_element(static_cast<std::int64_t>(i), static_cast<std::int64_t>(j), value);
  }
  /// In place, so that other handles see it: x += 1 is x.copy_(x + 1). An undefined tensor becomes
  /// what is added to it.
  Tensor& operator+=(const Tensor& o);
  Tensor& operator-=(const Tensor& o);
  Tensor& operator*=(const Tensor& o);
  Tensor& operator/=(const Tensor& o);
  Tensor& operator+=(double value);
  Tensor& operator-=(double value);
  Tensor& operator*=(double value);
  Tensor& operator/=(double value);

  // --- geometry (defined in src/geometry) -----------------------------------------------------
  /// Row-wise exponential map at the origin of the ball, ends in the clamp.
  [[nodiscard]] Tensor project_to_poincare(double curvature) const;
  /// √Σ_r d(x_r, y_r)² in the product of balls; equal shapes.
  [[nodiscard]] double hyperbolic_distance(const Tensor& other, double curvature) const;

  // --- automatic differentiation ------------------------------------------------------------
  [[nodiscard]] bool requires_grad() const noexcept;
  /// `graph` on a recorded result when switching off.
  void requires_grad_(bool flag = true);
  [[nodiscard]] bool is_leaf() const noexcept;
  [[nodiscard]] std::optional<Tensor> grad() const;
  /// Replaces the gradient; `std::nullopt` takes it away.
  void set_grad(std::optional<Tensor> grad);
  void zero_grad();
  /// Reverse pass (Griewank & Walther 2008): adds into `grad` of every tracked leaf reached, then
  /// frees the graph unless retained. `gradient` may be omitted for (1,1), meaning 1.
  void backward(const std::optional<Tensor>& gradient = {}, bool retain_graph = false) const;
  /// Whether a live graph keeps this storage for its backward pass.
  [[nodiscard]] bool is_kept_by_graph() const noexcept;

  /// For operations (tensor/autograd.hpp).
  [[nodiscard]] const std::shared_ptr<detail::TensorImpl>& impl() const noexcept {
    return impl_ != nullptr ? impl_ : undefined();
  }
  explicit Tensor(std::shared_ptr<detail::TensorImpl> impl) noexcept : impl_(std::move(impl)) {}

 private:
  template <class T>
  [[nodiscard]] static std::vector<double> widened(std::initializer_list<T> numbers) {
    return {numbers.begin(), numbers.end()};
  }
  void set_element(std::int64_t i, std::int64_t j, double value);
  /// What all undefined tensors share; nobody changes it.
  [[nodiscard]] static const std::shared_ptr<detail::TensorImpl>& undefined() noexcept;
  /// The tensor's own inside, made where it is undefined.
  detail::TensorImpl& own();

  std::shared_ptr<detail::TensorImpl> impl_;
};

/// What x[i] is: a tensor of one row, whose elements have one number.
class TensorRow : public Tensor {
 public:
  explicit TensorRow(Tensor row) noexcept : Tensor(std::move(row)) {}
  [[nodiscard]] double operator[](std::int64_t j) const { return at(0, j); }
};

inline const TensorRow Tensor::operator[](std::int64_t i) const { return TensorRow(row(i)); }

[[nodiscard]] SPIRALTORCH_API Tensor operator+(const Tensor& a, const Tensor& b);
[[nodiscard]] SPIRALTORCH_API Tensor operator-(const Tensor& a, const Tensor& b);
[[nodiscard]] SPIRALTORCH_API Tensor operator*(const Tensor& a, const Tensor& b);
[[nodiscard]] SPIRALTORCH_API Tensor operator/(const Tensor& a, const Tensor& b);
[[nodiscard]] SPIRALTORCH_API Tensor operator+(const Tensor& a, double b);
[[nodiscard]] SPIRALTORCH_API Tensor operator-(const Tensor& a, double b);
[[nodiscard]] SPIRALTORCH_API Tensor operator*(const Tensor& a, double b);
[[nodiscard]] SPIRALTORCH_API Tensor operator/(const Tensor& a, double b);
[[nodiscard]] SPIRALTORCH_API Tensor operator+(double a, const Tensor& b);
[[nodiscard]] SPIRALTORCH_API Tensor operator-(double a, const Tensor& b);
[[nodiscard]] SPIRALTORCH_API Tensor operator*(double a, const Tensor& b);
[[nodiscard]] SPIRALTORCH_API Tensor operator/(double a, const Tensor& b);
[[nodiscard]] SPIRALTORCH_API Tensor operator-(const Tensor& a);
}  // namespace spiraltorch
