// The native halves of the functions in _pytorch_names.py that make or join tensors.
#include <algorithm>
#include <cmath>
#include <spiraltorch/ops/axes.hpp>
#include <spiraltorch/ops/creation.hpp>
#include <spiraltorch/ops/indexing.hpp>
#include <spiraltorch/tensor/autograd.hpp>
#include <spiraltorch/tensor/origins.hpp>
#include <vector>

#include "arrays.hpp"
#include "axes.hpp"
#include "objects.hpp"
#include "observer.hpp"

using st::Tensor;

namespace {

using NamedDevice = std::optional<std::string>;
using OptionalSeed = std::optional<std::uint64_t>;
using GivenSizes = std::vector<std::int64_t>;

// Binds a function that joins tensors, index tensors or masks.
template <class Join>
void def_join(nb::module_& m, const char* name, Join join) {
  const auto of_kind = [&]<class T>(std::type_identity<T>, const char* prefix) {
    m.def(
        st::text(prefix, name).c_str(),
        [join](const std::vector<T>& parts, std::int64_t dim) {
          return join(st::List<T>(parts), dim);
        },
        Unlocked());
  };
  m.def(st::text("_", name).c_str(), [join](GivenTensors given, std::int64_t dim) {
    const std::vector<Tensor> parts = tensors_of(given);
    const Unlock unlock;
    return join(st::List<Tensor>(parts), dim);
  });
  of_kind(std::type_identity<st::IndexTensor>(), "_indices_");
  of_kind(std::type_identity<st::Mask>(), "_masks_");
}

void def_random(nb::module_& m, const char* name,
                Tensor (*draw)(const st::Sizes&, OptionalSeed, st::TensorOptions)) {
  m.def(
      name,
      [draw](const GivenSizes& sizes, OptionalSeed seed, bool requires_grad,
             const NamedDevice& device) {
        const st::TensorOptions options = tensor_options(requires_grad, device);
        const Unlock unlock;
        return draw(sizes, seed, options);
      },
      "sizes"_a, "seed"_a = nb::none(), "requires_grad"_a = false, "device"_a = nb::none());
}

void bind_numbers(nb::module_& m) {
  m.def(
      "_filled",
      [](const GivenSizes& sizes, double value, bool requires_grad, const NamedDevice& device) {
        const st::TensorOptions options = tensor_options(requires_grad, device);
        const Unlock unlock;
        return st::ops::full(sizes, value, options);
      },
      "sizes"_a, "value"_a, "requires_grad"_a = false, "device"_a = nb::none());
  def_random(m, "_rand", st::ops::rand);
  def_random(m, "_randn", st::ops::randn);
  m.def(
      "_linspace",
      [](double start, double stop, std::int64_t steps, bool requires_grad,
         const NamedDevice& device) {
        const st::TensorOptions options = tensor_options(requires_grad, device);
        const Unlock unlock;
        return with_ndim(st::ops::linspace(start, stop, steps, options), 1);
      },
      "start"_a, "stop"_a, "steps"_a, "requires_grad"_a = false, "device"_a = nb::none());
}

void bind_integers(nb::module_& m) {
  m.def(
      "_arange",
      [](std::int64_t start, std::int64_t stop, std::int64_t step, const NamedDevice& device) {
        const st::DeviceId home = new_device("arange", device);
        const Unlock unlock;
        return with_ndim(st::ops::arange(start, stop, step, home), 1);
      },
      "start"_a, "stop"_a, "step"_a, "device"_a = nb::none());
  m.def(
      "_randint",
      [](std::int64_t low, std::int64_t high, const GivenSizes& given, OptionalSeed seed,
         const NamedDevice& device) {
        const st::DeviceId home = new_device("randint", device);
        const st::Sizes sizes(given);
        st::detail::check_sizes("randint", sizes);
        const Unlock unlock;
        return st::ops::reshape(st::ops::randint(low, high, sizes.matrix(), seed, home), sizes);
      },
      "low"_a, "high"_a, "sizes"_a, "seed"_a = nb::none(), "device"_a = nb::none());
  m.def(
      "_randperm",
      [](std::int64_t n, OptionalSeed seed, const NamedDevice& device) {
        const st::DeviceId home = new_device("randperm", device);
        const Unlock unlock;
        return with_ndim(st::ops::randperm(n, seed, home), 1);
      },
      "n"_a, "seed"_a = nb::none(), "device"_a = nb::none());
}

// Returns the values from which x's next ones are computed. They are a copy if a graph may keep
// them.
Tensor present_values(const Tensor& x) {
  const bool is_plain =
      !st::is_recorded({&x}) && !thread_recorder().is_valid() && !st::detail::is_dependent_copy(x);
  return is_plain ? x : unlocked([&] { return st::detail::present_values(x); });
}

// Returns a bound of the indices' absolute values. There is none if finding it would wait for a
// GPU, or while a model is recorded for other inputs.
double magnitude_of(const st::IndexTensor& x) {
  if (!x.device().is_cpu() || thread_recorder().is_valid()) return HUGE_VAL;
  const auto [low, high] = x.bounds();
  return std::max(-static_cast<double>(low), static_cast<double>(high));
}

}  // namespace

void bind_creation(nb::module_& m) {
  def_join(m, "cat", [](auto parts, std::int64_t dim) { return st::ops::cat(parts, dim); });
  def_join(m, "stack", [](auto parts, std::int64_t dim) { return st::ops::stack(parts, dim); });
  bind_numbers(m);
  bind_integers(m);
  m.def(
      "_pad",
      [](const Tensor& x, const GivenSizes& widths, double value) {
        return st::ops::pad(x, widths, value);
      },
      Unlocked());
  m.def("_present", present_values);
  m.def("_magnitude", magnitude_of);
  m.def("_end_link", st::detail::end_link);
  m.def("_is_dependent_copy", st::detail::is_dependent_copy);
}
