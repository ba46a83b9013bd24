// The native halves of the functions in _pytorch_names.py that make or join tensors.
#include <spiraltorch/ops/creation.hpp>
#include <vector>

#include "arrays.hpp"
#include "axes.hpp"
#include "objects.hpp"

using st::Tensor;

namespace {

using NamedDevice = std::optional<std::string>;
using OptionalSeed = std::optional<std::uint64_t>;

// Returns the dimensions that all parts have.
int common_ndim(const char* op, const std::vector<Tensor>& parts) {
  st::require(!parts.empty(), st::Errc::empty_input, op, "tensors must not be empty");
  for (const Tensor& part : parts) {
    if (ndim_of(part) == ndim_of(parts[0])) continue;
    st::fail(
        st::Errc::shape_mismatch, op,
        st::text("tensors: got the shapes ", shape_text(dims_of(parts[0])), " and ",
                 shape_text(dims_of(part)),
                 ", expected equally many axes. `v[None, :]` is a row, and `v[:, None]` a column"));
  }
  return ndim_of(parts[0]);
}

Tensor joined_along(GivenTensors given, GivenInteger dim) {
  const std::vector<Tensor> parts = tensors_of(given);
  const int ndim = common_ndim("cat", parts);
  st::require(ndim > 0, st::Errc::invalid_shape, "cat",
              "tensors: got numbers, expected vectors or matrices. `st.stack` joins numbers");
  const bool is_down = axis_in("cat", nb::none(), dim, ndim) == st::Axis::rows;
  const Unlock unlock;
  return with_ndim(is_down ? Tensor::cat_rows(parts) : Tensor::cat_cols(parts), ndim);
}

Tensor stacked_along(GivenTensors given, GivenInteger dim) {
  const std::vector<Tensor> parts = tensors_of(given);
  const int ndim = common_ndim("stack", parts) + 1;
  if (ndim > 2) fail_axes("stack", 3);
  const bool is_down = axis_in("stack", nb::none(), dim, ndim) == st::Axis::rows;
  const Unlock unlock;
  if (ndim == 1) return with_ndim(Tensor::cat_cols(parts), 1);
  return is_down ? Tensor::cat_rows(parts) : Tensor(Tensor::cat_rows(parts).transpose());
}

}  // namespace

void bind_creation(nb::module_& m) {
  m.def("_cat", joined_along);
  m.def("_stack", stacked_along);
  m.def(
      "_arange",
      [](std::int64_t start, std::int64_t stop, std::int64_t step, const NamedDevice& device) {
        const st::DeviceId home = new_device("arange", device);
        const Unlock unlock;
        return with_ndim(st::ops::arange(start, stop, step, home), 1);
      },
      "start"_a, "stop"_a, "step"_a, "device"_a = nb::none());
  m.def(
      "_linspace",
      [](double start, double stop, std::int64_t steps, bool requires_grad,
         const NamedDevice& device) {
        const st::TensorOptions options = tensor_options(requires_grad, device);
        const Unlock unlock;
        return with_ndim(st::ops::linspace(start, stop, steps, options), 1);
      },
      "start"_a, "stop"_a, "steps"_a, "requires_grad"_a = false, "device"_a = nb::none());
  m.def(
      "_randint",
      [](std::int64_t low, std::int64_t high, std::int64_t rows, std::int64_t cols,
         OptionalSeed seed, const NamedDevice& device) {
        const st::DeviceId home = new_device("randint", device);
        const Unlock unlock;
        return st::ops::randint(low, high, {rows, cols}, seed, home);
      },
      "low"_a, "high"_a, "rows"_a, "cols"_a, "seed"_a = nb::none(), "device"_a = nb::none());
  m.def(
      "_randperm",
      [](std::int64_t n, OptionalSeed seed, const NamedDevice& device) {
        const st::DeviceId home = new_device("randperm", device);
        const Unlock unlock;
        return with_ndim(st::ops::randperm(n, seed, home), 1);
      },
      "n"_a, "seed"_a = nb::none(), "device"_a = nb::none());

  // It changes a new row, which nobody else has seen, into a vector or a number.
  m.def("_set_ndim", [](nb::pointer_and_handle<Tensor> row, int ndim) {
    *row.p = with_stored_ndim(std::move(*row.p), ndim);
    return nb::borrow(row.h);
  });
}
