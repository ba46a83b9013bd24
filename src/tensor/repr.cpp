#include <algorithm>

#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/complex_tensor.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "tensor/nested_text.hpp"

namespace spiraltorch {
namespace {

std::string tail(const Sizes& sizes, bool requires_grad, DeviceId device) {
  const auto is_cut = [](std::int64_t size) { return size > detail::ShownPositions().whole; };
  const bool hides_axes = sizes.ndim() > 2 && sizes.numel() == 0;
  std::string out;
  if (hides_axes || std::ranges::any_of(sizes, is_cut)) out += text(", shape=", to_text(sizes));
  if (requires_grad) out += ", requires_grad=True";
  if (!device.is_cpu()) out += text(", device='", to_text(device), "'");
  return out + ")";
}

std::string complex_text(float re, float im) {
  const std::string imaginary = to_text(im);
  const bool sign = imaginary[0] == '-' || imaginary[0] == '+';
  return text("(", re, sign ? "" : "+", imaginary, "j)");
}

}  // namespace

std::string detail::nested_text(const Sizes& sizes, ShownPositions shown,
                                const std::function<std::string(std::int64_t)>& print) {
  if (sizes.ndim() == 0) return print(0);
  const Sizes inner = sizes.part(1, sizes.ndim());
  std::string out = "[";
  for (std::int64_t i = 0; i < sizes[0]; ++i) {
    if (i > 0) out += ", ";
    if (i == shown.ends && sizes[0] > shown.whole) {
      out += "..., ";
      i = sizes[0] - shown.ends;
    }
    out += nested_text(inner, shown, [&](std::int64_t j) { return print(i * inner.numel() + j); });
  }
  return out + "]";
}

std::string Tensor::repr() const {
  const auto values = host();
  const auto print = [&](std::int64_t i) { return to_text(values.get()[i]); };
  return "Tensor(" + detail::nested_text(sizes(), {}, print) +
         tail(sizes(), requires_grad(), device());
}

std::string ComplexTensor::repr() const {
  const auto values = values_.host();
  const auto print = [&](std::int64_t i) {
    return complex_text(values.get()[2 * i], values.get()[2 * i + 1]);
  };
  const Sizes sizes(shape());
  return "ComplexTensor(" + detail::nested_text(sizes, {}, print) + tail(sizes, false, device());
}

}  // namespace spiraltorch
