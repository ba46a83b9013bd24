// Loaders of windows over a long sequence of tokens, for language models.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/data/data_loader.hpp"

namespace spiraltorch::dataset {

/// Returns a loader whose sample i is the row of `seq_len` tokens that starts at i·stride. Its
/// target is that window shifted by one token. `stride` is `seq_len` by default, and an incomplete
/// last window is left out. `tokens` is one row or column, which is shared and not copied.
///
/// Throws `InvalidArgument` if `tokens` has another shape, or has no more than `seq_len` tokens.
///
/// @code
///   const DataLoader batches = dataset::from_tokens(ids, 128).shuffle(0).batched(32);
/// @endcode
[[nodiscard]] SPIRALTORCH_API DataLoader from_tokens(const Tensor& tokens, std::int64_t seq_len,
                                                     std::optional<std::int64_t> stride = {});
/// Returns a loader of token windows from a .npy file of one row or column. Only the windows are
/// read.
[[nodiscard]] SPIRALTORCH_API DataLoader from_tokens(const std::string& path, std::int64_t seq_len,
                                                     std::optional<std::int64_t> stride = {});
/// Returns a loader of token windows from a file of little-endian integers without a header, as
/// NumPy's `tofile` writes it. `dtype` is NumPy's name of their type, such as "uint16".
[[nodiscard]] SPIRALTORCH_API DataLoader from_raw_tokens(const std::string& path,
                                                         const std::string& dtype,
                                                         std::int64_t seq_len,
                                                         std::optional<std::int64_t> stride = {});

}  // namespace spiraltorch::dataset
