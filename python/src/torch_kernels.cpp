// Kernels that take contiguous PyTorch tensors directly, because a DLPack capsule per tensor would
// cost more than most kernels. spiraltorch.torch checks the operands and allocates the results.
#include <memory>
#include <optional>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/geometry/detail.hpp>
#include <spiraltorch/optim/detail.hpp>
#include <spiraltorch/runtime/stream.hpp>
#include <spiraltorch/tensor/exchange.hpp>
#include <string_view>
#include <tuple>
#include <vector>

#include "arrays.hpp"
#include "bind.hpp"
#include "torch_launcher.hpp"
#include "torch_layers.hpp"

namespace {

// A GPU's DLPack type and index, its stream, and a function that allocates flat float32 tensors.
using TorchGpu = std::optional<std::tuple<int, int, std::intptr_t, nb::object>>;

// A scope in which kernels run on PyTorch's device and stream.
class TorchPlace {
 public:
  explicit TorchPlace(const TorchGpu& gpu) {
    if (!gpu) return;
    const auto& [type, index, stream, empty] = *gpu;
    device_ = st::device_of_dlpack(type, index).value_or(st::DeviceId{});
    scope_.emplace(device_, pointer(stream), [empty = nb::handle(empty)](std::size_t bytes) {
      const Lock lock;
      const nb::object tensor = empty((bytes + sizeof(float) - 1) / sizeof(float));
      return std::shared_ptr<void>(keep_alive(tensor), address(tensor));
    });
  }

  // Views a tensor as a matrix whose columns are its last axis. A misaligned tensor may be copied
  // only if it is an input.
  [[nodiscard]] st::KernelOperand matrix(nb::handle tensor, st::CopyPolicy copy) {
    std::int64_t rows = 1;
    std::int64_t cols = 1;
    const nb::object shape = tensor.attr("shape");
    for (const nb::handle size : nb::borrow<nb::tuple>(shape)) {
      rows *= cols;
      cols = nb::cast<std::int64_t>(size);
    }
    auto* data = static_cast<float*>(address(tensor));
    st::require(data != nullptr, st::Errc::unsupported, "spiraltorch.torch",
                "operand: got a tensor without memory of its own, expected a dense tensor");
    if (scope_) {
      buffers_.push_back(st::adopt_array({data, rows, cols}, device_, nullptr, copy).buffer());
      return st::operand(*buffers_.back(), {rows, cols});
    }
    const auto size = nb::cast<std::size_t>(tensor.attr("element_size")());
    const auto bytes = static_cast<std::size_t>(rows * cols) * size;
    buffers_.push_back(st::Buffer::adopt_host(data, bytes, nullptr));
    return st::operand(*buffers_.back(), {rows, cols},
                       size == sizeof(double) ? st::ElementType::f64 : st::ElementType::f32);
  }

  [[nodiscard]] std::vector<st::KernelOperand> matrices(nb::handle tensors, st::CopyPolicy copy) {
    std::vector<st::KernelOperand> all;
    for (const nb::handle tensor : tensors) all.push_back(matrix(tensor, copy));
    return all;
  }

 private:
  static void* pointer(std::intptr_t value) {
    return reinterpret_cast<void*>(value);  // NOLINT(performance-no-int-to-ptr)
  }
  static void* address(nb::handle tensor) {
    return pointer(nb::cast<std::intptr_t>(tensor.attr("data_ptr")()));
  }

  st::DeviceId device_;
  std::optional<st::StreamScope> scope_;
  std::vector<std::shared_ptr<st::Buffer>> buffers_;
};

constexpr auto kRead = st::CopyPolicy::if_needed;
constexpr auto kWritten = st::CopyPolicy::never;

void torch_forward(const TorchGpu& gpu, std::string_view name, std::optional<double> rim,
                   double curvature, nb::handle operands, nb::handle result) {
  TorchPlace place(gpu);
  const std::vector<st::KernelOperand> in = place.matrices(operands, kRead);
  const st::KernelOperand out = place.matrix(result, kWritten);
  const Unlock unlock;
  st::detail::geometry_forward({name, curvature, rim, in}, out);
}

// Flat arguments are the quickest to pass. NOLINTNEXTLINE(readability-function-size)
void torch_backward(const TorchGpu& gpu, std::string_view name, std::optional<double> rim,
                    double curvature, nb::handle operands, nb::handle arriving,
                    const nb::list& gradients) {
  TorchPlace place(gpu);
  const std::vector<st::KernelOperand> in = place.matrices(operands, kRead);
  const st::KernelOperand g = place.matrix(arriving, kRead);
  std::vector<std::optional<st::KernelOperand>> out;
  for (const nb::handle x : gradients) {
    out.push_back(x.is_none() ? std::nullopt : std::optional(place.matrix(x, kWritten)));
  }
  const Unlock unlock;
  st::detail::geometry_backward({name, curvature, rim, in}, g, out);
}

// Without a step count the update rule is SGD, and `beta1` is its momentum.
// Flat arguments are the quickest to pass. NOLINTNEXTLINE(readability-function-size)
void torch_step(const TorchGpu& gpu, double rim, double curvature, nb::handle gradient,
                nb::handle changed, double lr, double decay, double beta1, bool nesterov,
                double beta2, double eps, double count, bool decoupled) {
  TorchPlace place(gpu);
  const st::KernelOperand g = place.matrix(gradient, kRead);
  const std::vector<st::KernelOperand> out = place.matrices(changed, kWritten);
  const st::optim::ParamGroup settings{.params = {},
                                       .lr = lr,
                                       .momentum = beta1,
                                       .weight_decay = decay,
                                       .nesterov = nesterov,
                                       .beta1 = beta1,
                                       .beta2 = beta2,
                                       .eps = eps};
  const auto adam = decoupled ? st::optim::Rule::adamw : st::optim::Rule::adam;
  const Unlock unlock;
  st::detail::step_on_ball(count > 0 ? adam : st::optim::Rule::sgd, settings, count,
                           st::PoincareBall(curvature, rim), g, out);
}

// `rows`, unless None, is a float64 tensor that receives the product of each row.
double torch_dot(nb::handle first, nb::handle second, nb::handle rows) {
  TorchPlace place(std::nullopt);
  const st::KernelOperand a = place.matrix(first, kRead);
  const st::KernelOperand b = place.matrix(second, kRead);
  st::require(a.type == b.type && a.cols == b.cols && (b.rows == a.rows || b.rows == 1),
              st::Errc::internal, "spiraltorch.torch", "the factors of a product do not fit");
  auto* out = rows.is_none() ? nullptr
                             : static_cast<double*>(place.matrix(rows, kWritten).buffer->native());
  const Unlock unlock;
  return st::detail::sum_of_products(a, b, out);
}

}  // namespace

void bind_torch_kernels(nb::module_& m) {
  m.def("_torch_forward", torch_forward, "gpu"_a.none(), "name"_a, "rim"_a.none(), "curvature"_a,
        "operands"_a, "result"_a);
  m.def("_torch_backward", torch_backward, "gpu"_a.none(), "name"_a, "rim"_a.none(), "curvature"_a,
        "operands"_a, "arriving"_a, "gradients"_a);
  m.def("_torch_dot", torch_dot, "a"_a, "b"_a, "rows"_a = nb::none());
  m.def("_torch_step", torch_step, "gpu"_a.none(), "rim"_a, "curvature"_a, "gradient"_a,
        "changed"_a, "lr"_a, "decay"_a, "beta1"_a, "nesterov"_a = false, "beta2"_a = 0.0,
        "eps"_a = 0.0, "count"_a = 0.0, "decoupled"_a = false);
  bind_torch_launcher(m);
  bind_torch_layers(m);
}
