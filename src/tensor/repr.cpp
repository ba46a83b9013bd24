#include <vector>

#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/complex_tensor.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {
namespace {

constexpr std::int64_t kShownWhole = 8;  // an axis longer than this shows its ends only
constexpr std::int64_t kShownEnds = 3;

// [[…], …] of any element printer; "..." stands where indices are left out.
template <class Print>
std::string nested(Shape shape, int ndim, Print&& print) {
  if (ndim == 0) return print(0, 0);
  const auto join = [&](std::int64_t length, auto&& item) {
    std::string out = "[";
    for (std::int64_t i = 0; i < length; ++i) {
      if (i > 0) out += ", ";
      if (i == kShownEnds && length > kShownWhole) {
        out += "..., ";
        i = length - kShownEnds;
      }
      out += item(i);
    }
    return out + "]";
  };
  const auto row = [&](std::int64_t i) {
    return join(shape.cols, [&](std::int64_t j) { return print(i, j); });
  };
  return ndim == 1 ? row(0) : join(shape.rows, row);
}

std::string tail(Shape shape, int ndim, bool requires_grad, DeviceId device) {
  std::string out;
  if (shape.rows > kShownWhole || shape.cols > kShownWhole) {
    out += ndim == 1 ? text(", shape=(", shape.cols, ",)") : text(", shape=", to_text(shape));
  }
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

std::string Tensor::repr() const {
  const auto values = host();
  const auto print = [&](std::int64_t i, std::int64_t j) {
    return to_text(values.get()[i * cols() + j]);
  };
  const int ndim = detail::stored_ndim(*this);
  return "Tensor(" + nested(shape(), ndim, print) + tail(shape(), ndim, requires_grad(), device());
}

std::string ComplexTensor::repr() const {
  const auto values = values_.host();
  const auto print = [&](std::int64_t i, std::int64_t j) {
    const float* z = values.get() + (i * cols() + j) * 2;
    return complex_text(z[0], z[1]);
  };
  return "ComplexTensor(" + nested(shape(), 2, print) + tail(shape(), 2, false, device());
}

}  // namespace spiraltorch
