// Concatenating samples into a batch.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "spiraltorch/data/sample.hpp"

namespace spiraltorch::data {

/// Whether the tensor is in host memory and untracked, so that it can be copied directly.
[[nodiscard]] bool is_plain(const Tensor& x);

/// Throws unless the sample's weights, if any, are a column of finite numbers >= 0, one a row of
/// the target. `which` says whose they are.
void check_weights(const char* op, const Sample& sample, std::string_view which);

/// Concatenates samples by rows. It joins them in parts, because holding all samples of a large
/// batch would cost memory and time.
class SampleJoin {
 public:
  void add(Sample sample);
  [[nodiscard]] std::int64_t size() const noexcept {
    return std::ssize(parts_) * kPart + std::ssize(samples_);
  }
  /// Returns the batch. `empty_input` without samples; `shape_mismatch` for rows of different
  /// lengths.
  [[nodiscard]] Batch take();

 private:
  static constexpr std::int64_t kPart = 4096;  // samples
  [[nodiscard]] bool fits(const Sample& sample) const;
  void check_columns(Tensor Sample::*side, const char* name) const;

  std::vector<Sample> parts_;    // of kPart samples each
  std::vector<Sample> samples_;  // not yet joined into a part
  bool is_joining_ = true;
};

}  // namespace spiraltorch::data
