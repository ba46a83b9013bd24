#include "spiraltorch/data/tokens.hpp"

#include <memory>
#include <numeric>
#include <utility>
#include <vector>

#include "base/checks.hpp"
#include "data/batches.hpp"
#include "data/file_source.hpp"
#include "data/npy.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/sampling.hpp"
#include "spiraltorch/tensor/dimensions.hpp"

namespace spiraltorch {
namespace {

constexpr const char* kFromTokens = "from_tokens";

class TokenWindows final : public data::BlockSource {
 public:
  TokenWindows(data::ElementSource tokens, std::int64_t seq_len, std::optional<std::int64_t> stride)
      : tokens_(std::move(tokens)), seq_len_(seq_len), stride_(stride.value_or(seq_len)) {
    check_count(kFromTokens, "seq_len", seq_len_, 1);
    check_count(kFromTokens, "stride", stride_, 1);
    const Shape shape = tokens_.shape;
    if ((shape.rows > 1 && shape.cols > 1) || shape.size() <= seq_len_) {
      fail(Errc::shape_mismatch, kFromTokens,
           text("tokens: got shape ", to_text(shape), ", expected one row or column of more than ",
                seq_len_, " tokens"));
    }
  }

  [[nodiscard]] std::int64_t size() const override {
    return (tokens_.shape.size() - seq_len_ - 1) / stride_ + 1;
  }
  [[nodiscard]] Sample at(std::int64_t i) const override { return gather({&i, 1}); }
  [[nodiscard]] Batch gather(std::span<const std::int64_t> numbers) const override {
    const std::int64_t width = seq_len_ + 1;
    std::vector<std::int64_t> starts(numbers.begin(), numbers.end());
    for (std::int64_t& start : starts) start *= stride_;
    const Tensor windows = tokens_.read(starts, width);
    return {windows.slice({}, {0, seq_len_}), windows.slice({}, {1, width})};
  }
  // Tokens in memory, which may be on a GPU, are not read ahead.
  [[nodiscard]] std::int64_t block_rows() const override {
    constexpr std::int64_t kBlockTokens = std::int64_t{1} << 18;
    return tokens_.is_file ? kBlockTokens / seq_len_ : 0;
  }
  [[nodiscard]] bool is_column_major() const override { return false; }

 private:
  data::ElementSource tokens_;
  std::int64_t seq_len_, stride_;
};

DataLoader loader_of_windows(std::shared_ptr<const SampleSource> windows, std::int64_t seq_len,
                             std::optional<std::int64_t> stride) {
  auto plan = std::make_shared<DataLoader::Plan>();
  plan->source = std::move(windows);
  plan->has_overlaps = stride.value_or(seq_len) < seq_len;
  return DataLoader::Plan::loader(std::move(plan));
}

}  // namespace

DataLoader dataset::from_tokens(const Tensor& tokens, std::int64_t seq_len,
                                std::optional<std::int64_t> stride) {
  detail::check_matrices(kFromTokens, tokens);
  const auto read = [x = detail::folded(tokens.detach())](std::span<const std::int64_t> starts,
                                                          std::int64_t width) {
    const bool is_row = x.rows() == 1;
    const std::int64_t count = std::ssize(starts) * width;
    std::vector<std::int64_t> positions(static_cast<std::size_t>(count));
    for (auto next = positions.begin(); const std::int64_t start : starts) {
      std::iota(next, next + width, start);
      next += width;
    }
    const IndexTensor index = IndexTensor::from_values(is_row ? 1 : count, is_row ? count : 1,
                                                       positions, ElementType::i64, DeviceId());
    return ops::gather(x, is_row ? Axis::cols : Axis::rows, index)
        .reshape(std::ssize(starts), width);
  };
  const data::ElementSource elements{tokens.shape(), read};
  return loader_of_windows(std::make_shared<TokenWindows>(elements, seq_len, stride), seq_len,
                           stride);
}

DataLoader dataset::from_tokens(const std::string& path, std::int64_t seq_len,
                                std::optional<std::int64_t> stride) {
  auto windows = data::follow_files(kFromTokens, {path}, [=](const auto& paths) {
    return std::make_shared<TokenWindows>(data::npy_elements(kFromTokens, paths[0]), seq_len,
                                          stride);
  });
  return loader_of_windows(std::move(windows), seq_len, stride);
}

DataLoader dataset::from_raw_tokens(const std::string& path, const std::string& dtype,
                                    std::int64_t seq_len, std::optional<std::int64_t> stride) {
  auto windows = data::follow_files(kFromTokens, {path}, [=, type = dtype](const auto& paths) {
    return std::make_shared<TokenWindows>(data::raw_integers(kFromTokens, paths[0], type), seq_len,
                                          stride);
  });
  return loader_of_windows(std::move(windows), seq_len, stride);
}

}  // namespace spiraltorch
