// Results of several checks, which the host reads from a GPU together.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <vector>

#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// Elements below this size may be missing from a sum of squares, which is of float32.
inline constexpr double kLeastSummed = 1e-18;

/// What a readout finds in one tensor.
struct TensorSums {
  double squares = 0.0;
  double weight_squares = 0.0;  ///< over the rows that are not zero
  std::int64_t rows = 0;        ///< those that are not zero; without weights, the elements
  float first = 0.0F;           ///< the first element
  /// If this is false, the tensor or its weights may not be finite, and the sums mean nothing.
  bool is_ordinary = true;
};

/// Collects requests, and answers them all with one wait for each device. It keeps what it is given
/// alive until then.
class Readout {
 public:
  /// Requests the sums of x, and of `weights` of the same shape if they are defined. Returns the
  /// number for `sums`. A tensor that is requested again is measured once.
  std::size_t add_sums(const Tensor& x, const Tensor& weights = {});
  /// Requests a copy of a buffer's first bytes, a multiple of 4. Returns the number for `copy`.
  std::size_t add_copy(std::shared_ptr<Buffer> buffer, std::size_t bytes);
  void read();

  [[nodiscard]] const TensorSums& sums(std::size_t number) const { return summed_[number].sums; }
  [[nodiscard]] std::span<const std::byte> copy(std::size_t number) const {
    return copied_[number].bytes;
  }

 private:
  struct Summed {
    Tensor x;
    Tensor weights;
    TensorSums sums{};
  };
  struct Copied {
    std::shared_ptr<Buffer> buffer;
    std::vector<std::byte> bytes;
  };
  void read_from(DeviceId device);

  std::vector<Summed> summed_;
  std::vector<Copied> copied_;
  std::map<const Buffer*, std::size_t> numbers_;  // of the entries of `summed_`
  std::vector<DeviceId> devices_;
};

}  // namespace spiraltorch::detail
