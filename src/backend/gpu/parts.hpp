#pragma once

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <span>

#include "backend/gpu/task.hpp"

// Splitting operands that exceed the adapter's largest binding: a dispatch binds only the part that
// it touches. An operand that fits is bound whole, so that its cached bind group is reused.
namespace spiraltorch::gpu {

/// A strided layout: element (i, j) has the index first + i*row + j*col.
struct Place {
  std::int64_t first = 0;
  std::int64_t row = 0;
  std::int64_t col = 0;
};

/// A float32 operand with its strided layout.
struct Walk {
  const KernelOperand& x;
  Place at;
};

/// A rectangle of rows and columns.
struct Area {
  std::int64_t row0;
  std::int64_t rows;
  std::int64_t col0;
  std::int64_t cols;
};

/// Returns the most bytes that one part may have. The margin lets its binding begin at a multiple
/// of 256 bytes and end at a multiple of 16.
[[nodiscard]] inline std::int64_t most_part_bytes(const Device& device) {
  return static_cast<std::int64_t>(device.limits().binding_bytes) - 272;
}
[[nodiscard]] inline bool fits_whole(const Device& device, const KernelOperand& x) {
  return bytes_of(x) <= device.limits().binding_bytes;
}

/// Binds at least the elements [low, high), and returns the index of the binding's first element.
std::int64_t bind_elements(const Device& device, Task& task, const KernelOperand& x,
                           std::int64_t low, std::int64_t high);

/// Binds the elements of an area, and returns their layout within the binding.
Place bind_area(const Device& device, Task& task, const Walk& walk, const Area& area);

/// Returns an operand whose part of the area exceeds the largest binding, or null.
const Walk* too_wide(const Device& device, std::span<const Walk> walks, const Area& area);

/// Splits `whole` into areas that fit a binding in every operand, and calls run(area) for each.
template <class Run>
void in_areas(const Device& device, std::span<const Walk> walks, const Area& whole,
              const Run& run) {
  const Walk* wide = too_wide(device, walks, whole);
  if (wide == nullptr) return run(whole);
  Area a = whole;
  Area b = whole;
  if ((whole.rows - 1) * std::abs(wide->at.row) >= (whole.cols - 1) * std::abs(wide->at.col)) {
    a.rows = whole.rows / 2;
    b.row0 += a.rows;
    b.rows -= a.rows;
  } else {
    a.cols = whole.cols / 2;
    b.col0 += a.cols;
    b.cols -= a.cols;
  }
  in_areas(device, walks, a, run);
  in_areas(device, walks, b, run);
}

/// Binds `count` elements from `first`, a multiple of 64, rounded up to whole groups of four. A
/// kernel may access the last group as a vector only if `has_whole_fours`.
inline Task& bind_run(Task& task, const KernelOperand& x, std::int64_t first, std::int64_t count) {
  return task.bind_range(x, static_cast<std::uint64_t>(first) * 4,
                         static_cast<std::uint64_t>((count + 3) / 4) * 16);
}

/// Splits `all` elements into as few runs as the binding size allows, and calls run(first, count)
/// for each. An element has at most `bytes`. Every count but the last is a multiple of 64.
template <class Run>
void in_runs(const Device& device, std::int64_t all, std::int64_t bytes, const Run& run) {
  const std::int64_t most = static_cast<std::int64_t>(device.limits().binding_bytes) / bytes;
  for (std::int64_t first = 0; first < all; first += most / 64 * 64) {
    run(first, std::min(most / 64 * 64, all - first));
  }
}

/// Splits the rows into as few ranges as the binding size allows, and calls run(first, rows) for
/// each. `row_bytes` is the size of the longest operand row. A row that exceeds the binding size
/// gets a range of its own, and its dispatch then rejects it.
template <class Run>
void in_row_ranges(const Device& device, std::int64_t rows, std::int64_t row_bytes,
                   const Run& run) {
  const auto limit = static_cast<std::int64_t>(device.limits().binding_bytes);
  if (rows * row_bytes <= limit) return run(std::int64_t{0}, rows);
  const std::int64_t most = std::max<std::int64_t>(1, most_part_bytes(device) / row_bytes);
  for (std::int64_t first = 0; first < rows; first += most) {
    run(first, std::min(most, rows - first));
  }
}

}  // namespace spiraltorch::gpu
