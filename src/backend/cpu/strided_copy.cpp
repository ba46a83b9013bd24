// Copies between strided places. The last two axes form planes, which are copied in bands of rows.
#include <algorithm>
#include <functional>
#include <span>
#include <utility>

#include "backend/cpu/copy_rows.hpp"
#include "backend/cpu/cpu.hpp"
#include "backend/cpu/simd/rows.hpp"
#include "runtime/calls/data.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::cpu {
namespace {

constexpr std::int64_t kTurnedTile = 16;  // both sides of a tile use whole cache lines
constexpr std::int64_t kLeastTurned = 4;
constexpr std::int64_t kBandElements = 1024;

using BandCopy = void (*)(const float* from, float* to, CopiedAxis rows, CopiedAxis cols);

template <bool adds>
void copy_runs(const float* from, float* to, CopiedAxis rows, CopiedAxis cols) {
  for (std::int64_t i = 0; i < rows.size; ++i, from += rows.from, to += rows.to) {
    if (adds) {
      std::transform(from, from + cols.size, to, to, std::plus());
    } else if (cols.from == 0) {
      std::fill_n(to, cols.size, *from);
    } else {
      copy_row(from, cols.size, to);
    }
  }
}

// Fills a contiguous band with one row. Doubling what is written makes the copies long.
void repeat_row(const float* from, float* to, CopiedAxis rows, CopiedAxis cols) {
  const std::int64_t size = rows.size * cols.size;
  copy_row(from, cols.size, to);
  for (std::int64_t done = cols.size; done < size; done *= 2) {
    std::copy_n(to, std::min(done, size - done), to + done);
  }
}

// Narrow bands are copied column by column, so that the inner loop is long.
template <bool adds>
void copy_elements(const float* from, float* to, CopiedAxis rows, CopiedAxis cols) {
  if (cols.size <= 16 && rows.size > cols.size) std::swap(rows, cols);
  for (std::int64_t i = 0; i < rows.size; ++i, from += rows.from, to += rows.to) {
    for (std::int64_t j = 0; j < cols.size; ++j) {
      float& target = to[j * cols.to];
      target = adds ? target + from[j * cols.from] : from[j * cols.from];
    }
  }
}

// The source is contiguous along the columns, and the result along the rows. The next tile's lines
// of the result are too far apart for the hardware to prefetch them.
void copy_turned(const float* from, float* to, CopiedAxis rows, CopiedAxis cols) {
  const auto turn = rows_table().transpose;
  for (std::int64_t i = 0; i < rows.size; i += kTurnedTile) {
    for (std::int64_t j = 0; j < cols.size; j += kTurnedTile) {
      for (std::int64_t c = j + kTurnedTile; c < std::min(cols.size, j + 2 * kTurnedTile); ++c) {
        __builtin_prefetch(to + c * cols.to + i, 1, 2);
      }
      turn(from + i * rows.from + j, rows.from, std::min(kTurnedTile, rows.size - i),
           std::min(kTurnedTile, cols.size - j), to + j * cols.to + i, cols.to);
    }
  }
}

// Chooses how a band is copied, and moves the axes that this needs to the end.
BandCopy choose_copy(std::span<CopiedAxis> axes, bool adds) {
  const CopiedAxis rows = axes[axes.size() - 2], last = axes.back();
  const bool repeats_row = rows.from == 0 && rows.to == last.size && last.from == 1 && last.to == 1;
  if (repeats_row && !adds && last.size < kBandElements / kTurnedTile) return repeat_row;
  if (last.to == 1 && last.size >= 4 && (last.from == 1 || (last.from == 0 && !adds))) {
    return adds ? copy_runs<true> : copy_runs<false>;
  }

  const auto dense_on = [axes](std::int64_t CopiedAxis::* side) {
    return std::ranges::find_if(
        axes, [side](const CopiedAxis& a) { return a.*side == 1 && a.size >= kLeastTurned; });
  };
  const auto read = dense_on(&CopiedAxis::from), written = dense_on(&CopiedAxis::to);
  if (adds || read == axes.end() || written == axes.end() || read == written) {
    return adds ? copy_elements<true> : copy_elements<false>;
  }
  std::rotate(written, written + 1, axes.end());
  const auto moved = dense_on(&CopiedAxis::from);
  std::rotate(moved, moved + 1, axes.end());
  return copy_turned;
}

void copy_strided(const float* from, float* to, StridedCopyCall call) {
  from += call.from_first;
  to += call.to_first;
  const bool is_line = call.count < 2;
  if (is_line) call.axes[1] = std::exchange(call.axes[0], {});
  const std::span axes(call.axes.data(), std::max<std::size_t>(call.count, 2));
  const BandCopy copy = choose_copy(axes, call.accumulate);
  const CopiedAxis rows = axes[axes.size() - 2], cols = axes.back();
  if (is_line) {
    return parallel_for(cols.size, kParallelGrain, [&](std::int64_t begin, std::int64_t end) {
      copy(from + begin * cols.from, to + begin * cols.to, rows, {end - begin, cols.from, cols.to});
    });
  }

  // Number the bands of all planes.
  const std::span outer = axes.first(axes.size() - 2);
  const std::int64_t height = (kBandElements / cols.size / kTurnedTile + 1) * kTurnedTile;
  const std::int64_t in_plane = (rows.size + height - 1) / height;
  std::int64_t bands = in_plane;
  for (const CopiedAxis& axis : outer) bands *= axis.size;

  const auto copy_bands = [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t band = begin; band < end; ++band) {
      const std::int64_t first = band % in_plane * height;
      std::int64_t source = first * rows.from, target = first * rows.to, plane = band / in_plane;
      for (auto axis = outer.rbegin(); axis != outer.rend(); plane /= axis++->size) {
        source += plane % axis->size * axis->from;
        target += plane % axis->size * axis->to;
      }
      copy(from + source, to + target, {std::min(height, rows.size - first), rows.from, rows.to},
           cols);
    }
  };
  parallel_for(bands, 1 + kParallelGrain / (std::min(height, rows.size) * cols.size), copy_bands);
}

void strided_copy(const KernelArgs& args) {
  copy_strided(data<const float>(args.in[0]), data<float>(args.out[0]),
               read_call<StridedCopyCall>(args));
}

void transpose_matrix(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  copy_strided(data<const float>(x), data<float>(args.out[0]),
               StridedCopyCall().add_axis({x.rows, x.cols, 1}).add_axis({x.cols, 1, x.rows}));
}

}  // namespace

void register_strided_copy(KernelTable& table) {
  set_kernel(table, OpId::strided_copy, strided_copy);
  set_kernel(table, OpId::transpose, transpose_matrix);
}

}  // namespace spiraltorch::cpu
