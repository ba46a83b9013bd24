// The convolution of sequences, which have their channels last.
#pragma once

#include <cstdint>
#include <string>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/sequence.hpp"

namespace spiraltorch::nn {

/// Settings of `Conv1d`, which have the meanings of those of `Conv2d`.
struct Conv1dOptions {
  std::int64_t stride = 1;
  std::int64_t padding = 0;
  bool same_padding = false;
  std::int64_t dilation = 1;
  std::int64_t groups = 1;
  bool bias = true;
};

/// A one-dimensional convolution of (B, T, C), with the results and the initial values of
/// PyTorch's. If it keeps the length of a sequence, it also takes packed rows with their lengths.
/// Its part "filters" is a `Conv2d` of height 1, which has the parameters.
class SPIRALTORCH_API Conv1d final : public SequenceModule {
 public:
  Conv1d(std::int64_t in_channels, std::int64_t out_channels, std::int64_t kernel_size,
         Conv1dOptions options = {});
  Tensor forward(const Tensor& input) override;

  [[nodiscard]] std::int64_t in_channels() const noexcept { return in_channels_; }
  [[nodiscard]] std::int64_t out_channels() const noexcept { return out_channels_; }
  [[nodiscard]] std::int64_t kernel_size() const noexcept { return kernel_size_; }
  [[nodiscard]] const Conv1dOptions& options() const noexcept SPIRALTORCH_BOUND { return options_; }
  [[nodiscard]] std::string repr() const override;

 private:
  [[nodiscard]] std::int64_t reach() const { return (kernel_size_ - 1) * options_.dilation; }
  [[nodiscard]] Tensor of_batch(const Tensor& batch) const;
  [[nodiscard]] Tensor of_packed_rows(const Tensor& input) const;

  std::int64_t in_channels_, out_channels_, kernel_size_;
  Conv1dOptions options_;
};

}  // namespace spiraltorch::nn
