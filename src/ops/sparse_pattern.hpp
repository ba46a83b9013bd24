// The positions of a sparse matrix's entries, and the index tables that are derived from them.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "base/lazy.hpp"
#include "spiraltorch/ops/sparse.hpp"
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
  IndexTensor columns;       ///< i32 (1, entries), on the matrix's device

  [[nodiscard]] static const std::shared_ptr<const SparsePattern>& of(const SparseMatrix& matrix) {
    return matrix.pattern_;
  }
  [[nodiscard]] std::int64_t entries() const noexcept { return columns.size(); }
  /// The ascending columns of a row's entries.
  [[nodiscard]] std::span<const std::int32_t> columns_of(std::int64_t row) const;
  /// Returns the index of the first entry at or after a position.
  [[nodiscard]] std::int64_t entry_at(std::int64_t row, std::int64_t col) const;
  [[nodiscard]] std::shared_ptr<const SparsePattern> to(DeviceId device) const;
  /// Returns the transposed pattern, which is computed on first use.
  [[nodiscard]] const Transposed& transposed() const;
  /// Returns gather tables that compute each row's maximum; they are built on first use. Table k
  /// maps an entry to the one 2^k places later in its row, cyclically. After one gather and
  /// elementwise maximum per table, every entry holds its row's maximum.
  [[nodiscard]] const std::vector<IndexTensor>& rotations() const;

 private:
  mutable Lazy<Transposed> transposed_;
  mutable Lazy<std::vector<IndexTensor>> rotations_;
};

/// The two ends of each edge, one after the other, and the number of nodes.
struct EdgeList {
  std::vector<std::int64_t> ends;
  std::int64_t nodes;
};
/// Checks the arguments of `SparseMatrix::from_edges`. `edge_index_advice` is added to the error if
/// the edges are given as two rows.
[[nodiscard]] EdgeList read_edges(std::string_view op, const IndexTensor& edges,
                                  std::optional<std::int64_t> nodes,
                                  std::string_view edge_index_advice);

/// Returns `seed`, or else draws one from the process-wide generator.
[[nodiscard]] std::uint64_t seed_or_drawn(std::optional<std::uint64_t> seed);

/// Calls its argument with the row and the column of each position.
using Positions = std::function<void(const std::function<void(std::int64_t, std::int64_t)>&)>;

/// Sorts positions that lie inside `shape`, and merges duplicates. It iterates over them twice, so
/// that it needs no more memory than the result.
[[nodiscard]] std::shared_ptr<const SparsePattern> compress_positions(Shape shape,
                                                                      const Positions& positions,
                                                                      DeviceId device);

}  // namespace spiraltorch::detail
