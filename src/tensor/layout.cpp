#include "spiraltorch/tensor/layout.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/preprocessing.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/detail.hpp"

namespace spiraltorch::detail {
namespace {

// The encoding of rows that were arrays. Their mark has no content, so changes in place keep it.
struct ImageRows final : RowEncoding {
  explicit ImageRows(std::vector<std::int64_t> given) : axes(std::move(given)) {}
  [[nodiscard]] bool differs_from(const Preprocessing& /*model*/) const override { return false; }

  std::vector<std::int64_t> axes;
};

std::vector<std::int64_t> long_axes(std::span<const std::int64_t> axes) {
  std::vector<std::int64_t> out(axes.begin(), axes.end());
  std::erase(out, 1);
  return out;
}

}  // namespace

Tensor as_images(Tensor rows, std::vector<std::int64_t> axes) {
  return marked(std::move(rows), {.encoding = std::make_shared<const ImageRows>(std::move(axes))});
}

std::span<const std::int64_t> image_axes(const Tensor& rows) noexcept {
  const auto* images = dynamic_cast<const ImageRows*>(rows.impl()->mark.encoding.get());
  if (images == nullptr) return {};
  return images->axes;
}

bool have_same_order(std::span<const std::int64_t> a, std::span<const std::int64_t> b) {
  return std::ranges::equal(a, b) || long_axes(a) == long_axes(b);
}

std::string shown_axes(std::span<const std::int64_t> axes) {
  std::string out;
  for (const std::int64_t size : axes) out += text(out.empty() ? "" : ", ", size);
  return text("(", out, ")");
}

bool joins_sequences(const Tensor& rows) noexcept {
  return rows.rows() > 1 && rows.impl()->mark.joined_rows == rows.rows();
}

void keep_sequences(const Tensor& result, const Tensor& input) noexcept {
  if (joins_sequences(input) && result.impl().use_count() == 1 && result.rows() == input.rows()) {
    result.impl()->mark.joined_rows = input.rows();
  }
}

Tensor with_layout_of(Tensor result, const Tensor& operand) noexcept {
  keep_sequences(result, operand);
  if (!image_axes(operand).empty() && result.cols() == operand.cols()) {
    result.impl()->mark.encoding = operand.impl()->mark.encoding;
  }
  return result;
}

}  // namespace spiraltorch::detail
