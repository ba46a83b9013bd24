#include "spiraltorch/zspace/text_encoder.hpp"

#include <algorithm>
#include <typeinfo>
#include <utility>

#include "base/checks.hpp"
#include "base/type.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/runtime/buffer.hpp"
#include "spiraltorch/tensor/mark.hpp"
#include "spiraltorch/zspace/language_wave_encoder.hpp"
#include "spiraltorch/zspace/ngram_encoder.hpp"
#include "zspace/each_text.hpp"

namespace spiraltorch {
namespace {

// Checks a point's shape, since a user-defined encoder may ignore the requested width.
void check_width(std::string_view op, const Tensor& point, std::int64_t width) {
  if (point.rows() == 1 && point.cols() <= width) return;
  fail(Errc::shape_mismatch, op,
       text("the encoder's point: got ", to_text(point.shape()), ", expected (1, ", width, ")"));
}

// The built-in encoders compute on the host. A user's encoder may need the default device.
bool encodes_on_host(const TextEncoder& encoder) {
  return has_type(encoder) && (typeid(encoder) == typeid(NgramEncoder) ||
                               typeid(encoder) == typeid(LanguageWaveEncoder));
}

}  // namespace

TextEncoder::TextEncoder(std::string_view name, double curvature) : curvature_(curvature) {
  check_curvature(name, curvature);
}

std::vector<Tensor> TextEncoder::encode_many(List<std::string> texts,
                                             std::optional<std::int64_t> dim) const {
  require(!texts.empty(), Errc::empty_input, "encode_many", "texts must not be empty");
  std::vector<std::optional<Tensor>> found(texts.size());
  zspace::each_text("encode_many", texts.size(),
                    [&](std::size_t i) { found[i] = encode_z_space(texts[i], dim); });
  std::vector<Tensor> out;
  out.reserve(found.size());
  for (std::optional<Tensor>& point : found) out.push_back(*std::move(point));
  return out;
}

Tensor TextEncoder::encode_rows(List<std::string> texts, std::optional<std::int64_t> dim) const {
  constexpr const char* kName = "encode_rows";
  require(!texts.empty(), Errc::empty_input, kName, "texts must not be empty");
  const DeviceId device = default_device();
  const DeviceScope while_encoding(encodes_on_host(*this) ? DeviceId() : device);
  std::vector<std::optional<Tensor>> ready(texts.size());
  std::int64_t width = dim.value_or(this->dim().value_or(0));
  if (!dim && width == 0) {  // use the width of the widest encoded text
    zspace::each_text(kName, texts.size(),
                      [&](std::size_t i) { ready[i] = encode_z_space(texts[i]); });
    for (const auto& point : ready) width = std::max(width, point->cols());
  }
  const auto n = static_cast<std::int64_t>(texts.size());
  check_count(kName, "dim", width, 1);
  check_shape(kName, n, width);
  Tensor out = Tensor::empty(n, width);
  auto* const rows = static_cast<float*>(host_view(*out.buffer()));
  zspace::each_text(kName, texts.size(), [&](std::size_t i) {
    const Tensor point = ready[i] ? *std::exchange(ready[i], {}) : encode_z_space(texts[i], width);
    check_width(kName, point, width);
    float* const row = rows + static_cast<std::int64_t>(i) * width;
    std::fill(std::copy_n(point.host().get(), point.cols(), row), row + width, 0.0F);
  });
  return detail::computed_in(out.to(device), {false, curvature_});
}

}  // namespace spiraltorch
