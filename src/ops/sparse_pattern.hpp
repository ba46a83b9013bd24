// The positions of a sparse matrix's entries, and the index tables that are derived from them.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "base/lazy.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"

namespace spiraltorch::detail {

/// Immutable positions in CSR format, sorted and distinct.
struct SparsePattern {
  /// The pattern of the transposed matrix, whose entry e is entry order[e] of the original.
  struct Transposed {
    std::shared_ptr<const SparsePattern> pattern;
    IndexTensor order;
  };

  Shape shape;
  IndexTensor offsets;       ///< i64 (1, rows + 1), on the host
  IndexTensor host_columns;  ///< i32 (1, entries)
  IndexTensor rows;          ///< i32 (1, entries), on the matrix's device
  IndexTensor columns;       ///< the same

  [[nodiscard]] std::int64_t entries() const noexcept { return columns.size(); }
  /// The ascending columns of a row's entries.
  [[nodiscard]] std::span<const std::int32_t> columns_of(std::int64_t row) const;
  [[nodiscard]] std::shared_ptr<const SparsePattern> to(DeviceId device) const;
  /// Computed at the first call.
  [[nodiscard]] const Transposed& transposed() const;
  /// Tables for the maximum of each row by gathers alone, computed at the first call. Table k maps
  /// an entry to the one 2^k places later in its row, cyclically. After the maximum with each of
  /// them, every entry holds its row's maximum.
  [[nodiscard]] const std::vector<IndexTensor>& rotations() const;

 private:
  mutable Lazy<Transposed> transposed_;
  mutable Lazy<std::vector<IndexTensor>> rotations_;
};

/// A pattern, and for each given position the number of its entry.
struct CompressedPositions {
  std::shared_ptr<const SparsePattern> pattern;
  IndexTensor entry_of;
};

/// Sorts positions that lie inside `shape`, and merges repeated ones.
[[nodiscard]] CompressedPositions compress_positions(Shape shape,
                                                     std::span<const std::int64_t> rows,
                                                     std::span<const std::int64_t> cols,
                                                     DeviceId device);

}  // namespace spiraltorch::detail
