// Top-k selection on a matrix that is sharded across ranks.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "spiraltorch/dist/communicator.hpp"
#include "spiraltorch/ops/rank.hpp"

namespace spiraltorch::distributed {

/// Settings of `topk`, `midk` and `bottomk` over shards.
struct SelectionOptions {
  Communicator comm = current();  ///< the group whose ranks hold the shards
  /// The sharded axis. With "cols", ranks hold consecutive ranges of columns, and each gets the
  /// whole result. With "rows", each rank holds whole rows and gets their result, without
  /// communication.
  std::string shard = "cols";
  bool sorted = true;               ///< if false, results are ordered by index
  NanPolicy nan = NanPolicy::last;  ///< how NaN is treated, as for a single tensor
};

/// Returns the k largest elements of each row of a sharded matrix, bit-identical to `topk` on the
/// whole matrix. Indices refer to the columns of the whole matrix, of which there must be fewer
/// than 2³². Shards may have any width, and a rank without columns passes nullopt. With column
/// shards no gradient is recorded, and `plan` describes the final selection among the ranks'
/// candidates. It throws as `topk` does, on every rank.
[[nodiscard]] SPIRALTORCH_API RankResult topk(const std::optional<Tensor>& local, std::int64_t k,
                                              const SelectionOptions& options = {});
/// Returns the k central elements of each row of a sharded matrix, by the rules of `topk`.
[[nodiscard]] SPIRALTORCH_API RankResult midk(const std::optional<Tensor>& local, std::int64_t k,
                                              const SelectionOptions& options = {});
/// Returns the k smallest elements of each row of a sharded matrix, by the rules of `topk`.
[[nodiscard]] SPIRALTORCH_API RankResult bottomk(const std::optional<Tensor>& local, std::int64_t k,
                                                 const SelectionOptions& options = {});

}  // namespace spiraltorch::distributed
