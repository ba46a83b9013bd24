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
  Communicator comm = current();  ///< whose ranks hold the shards
  /// "cols": ranks hold consecutive ranges of columns, and each gets the whole result. "rows": each
  /// rank holds whole rows and gets their result, without communication.
  std::string shard = "cols";
  bool sorted = true;               ///< false: ascending index
  NanPolicy nan = NanPolicy::last;  ///< as for one tensor
};

/// Returns the k largest elements of each row of a sharded matrix, bit-identical to `topk` on the
/// whole matrix. Indices count all its columns, of which there must be fewer than 2³². Shards may
/// have any width, and a rank without columns passes nullopt. With column shards no gradient is
/// recorded, and `plan` is that of the final selection among the ranks' candidates. It throws as
/// `topk` does, on every rank.
[[nodiscard]] SPIRALTORCH_API RankResult topk(const std::optional<Tensor>& local, std::int64_t k,
                                              const SelectionOptions& options = {});
/// Selects in the same way the k central elements.
[[nodiscard]] SPIRALTORCH_API RankResult midk(const std::optional<Tensor>& local, std::int64_t k,
                                              const SelectionOptions& options = {});
/// Selects in the same way the k smallest elements.
[[nodiscard]] SPIRALTORCH_API RankResult bottomk(const std::optional<Tensor>& local, std::int64_t k,
                                                 const SelectionOptions& options = {});

}  // namespace spiraltorch::distributed
