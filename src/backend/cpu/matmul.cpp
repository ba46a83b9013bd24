#include "backend/cpu/matmul.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <limits>
#include <numeric>
#include <string>

#include "backend/cpu/allocator.hpp"
#include "backend/cpu/cpu.hpp"
#include "backend/cpu/simd/few_rows.hpp"
#include "backend/cpu/simd/reduce.hpp"
#include "base/per_thread.hpp"
#include "base/subnormals.hpp"
#include "runtime/calls/matmul.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "system/process.hpp"
#include "system/shared_library.hpp"

namespace spiraltorch::cpu {
namespace {

/// row-major cblas_sgemm of the library that SPIRALTORCH_BLAS names, or null without that
/// variable. It is opened at the first matrix product; a library that cannot be opened or lacks
/// `cblas_sgemm` and `scipy_cblas_sgemm` throws `device` with the loader's text each time.
using Sgemm = void (*)(int order, int trans_a, int trans_b, int m, int n, int k, float alpha,
                       const float* a, int lda, const float* b, int ldb, float beta, float* c,
                       int ldc);

struct Library {
  Sgemm sgemm = nullptr;
  std::string error;
};

Library open_library() {
  const std::string path = system::variable("SPIRALTORCH_BLAS").value_or("");
  if (path.empty()) return {};
  const CallbackScope outside;  // the library's threads inherit this thread's subnormal mode
  std::string error;
  void* handle = system::open_library(path, error);
  if (handle == nullptr) return {nullptr, error};
  for (const char* name : {"cblas_sgemm", "scipy_cblas_sgemm"}) {
    if (void* symbol = system::find_symbol(handle, name))
      return {reinterpret_cast<Sgemm>(symbol), {}};
  }
  system::close_library(handle);
  return {nullptr, text(path, " has neither cblas_sgemm nor scipy_cblas_sgemm")};
}

Sgemm external_sgemm() {
  static const Library library = open_library();
  if (!library.error.empty()) {
    fail(Errc::device, "matmul",
         text("SPIRALTORCH_BLAS: got ", library.error, ", expected a usable BLAS library"));
  }
  return library.sgemm;
}

// Terms per pass at most: a packed panel of b (NR columns) and of a (MR rows) stay near the core.
constexpr std::int64_t kBlockK = 448;
constexpr std::int64_t kBlockRows = 144;   // rows of a per packed block: 147 KB, second level
constexpr std::int64_t kBlockCols = 3072;  // columns of b packed at a time: 3 MB, shared
constexpr std::int64_t kPlainWork = 96 * 96 * 96;  // below this packing costs more than it gains
constexpr std::int64_t kPlainDepth = 256;
constexpr std::int64_t kThreadWork = 1 << 21;       // multiplications worth waking a thread
constexpr std::int64_t kStripWork = 1 << 20;        // the same where no thread waits for another
constexpr std::int64_t kStripFloats = 3 << 14;      // of b: 192 KB
constexpr std::int64_t kWideStripFloats = 1 << 17;  // 512 KB: AVX-512 comes with larger caches
constexpr std::int64_t kStripRows = 2048;           // of a task

constexpr std::int64_t kFewRows = 16;              // that multiply faster than b can be packed
constexpr std::int64_t kStreamedFloats = 1 << 18;  // of b: 1 MB, beyond the second-level cache
constexpr std::int64_t kFewRowsSums = 6144;        // of a task: 24 KB, in the first-level cache

// Packing space.
class Scratch {
 public:
  Scratch() = default;
  ~Scratch() {
    if (data_ != nullptr) release(data_, bytes_);
  }
  Scratch(const Scratch&) = delete;
  Scratch& operator=(const Scratch&) = delete;
  float* get(std::int64_t floats) {
    const auto bytes = static_cast<std::size_t>(floats) * sizeof(float);
    if (bytes > bytes_) {
      void* fresh = allocate(bytes);
      if (data_ != nullptr) release(data_, bytes_);
      data_ = fresh;
      bytes_ = bytes;
    }
    return static_cast<float*>(data_);
  }

 private:
  void* data_ = nullptr;
  std::size_t bytes_ = 0;
};

// Kept for the next product. Nobody holds it across a look for interruptions, whose handler may
// multiply too.
Scratch& own_scratch() { return per_thread<Scratch, struct Own>(); }

// What a tile at (i, j) does with its sums of the terms from k0 on.
MicroTile tile_at(const Product& p, std::int64_t i, std::int64_t j, std::int64_t rows,
                  std::int64_t nr, std::int64_t k0, std::int64_t depth) {
  const bool last = k0 + depth == p.k;
  return {.a = nullptr,
          .a_row_stride = 1,
          .a_k_stride = 1,
          .b = nullptr,
          .b_k_stride = nr,
          .c = p.c + i * p.n + j,
          .c_stride = p.n,
          .rows = rows,
          .cols = std::min(nr, p.n - j),
          .k = depth,
          .accumulate = p.accumulate || k0 > 0,
          .bias = last && p.bias != nullptr ? p.bias + j : nullptr,
          .relu = last && p.relu};
}

std::int64_t round_up(std::int64_t x, std::int64_t step) { return (x + step - 1) / step * step; }

// Rows of the next tile when so many are left: two tiles of 4 are faster than those of 6 and 2.
std::int64_t next_rows(std::int64_t left, std::int64_t mr) {
  return left >= 2 * mr ? mr : left > mr ? (left + 1) / 2 : left;
}

// Terms per pass, about equally many each. They depend on k alone, so that every result element is
// summed in the same order whatever the threads.
std::int64_t depth_of(std::int64_t k) {
  const std::int64_t passes = (k + kBlockK - 1) / kBlockK;
  return round_up((k + passes - 1) / passes, 8);
}

// b as it lies where its rows do; its last, narrow panel, or all of a transposed one, is copied. a
// is read in place while its rows do not crowd a set of the first-level cache, else copied a block
// by block.
void multiply_plain(const Product& p) {
  const GemmTable& table = gemm_table();
  const std::int64_t mr = table.tile_rows;
  const std::int64_t nr = table.tile_cols;
  const std::int64_t whole = p.b.col_stride == 1 ? p.n / nr * nr : 0;
  Scratch room;
  float* edge = nullptr;
  if (whole < p.n) {
    edge = room.get(p.k * round_up(p.n - whole, nr));
    table.pack_b({p.b.data + whole * p.b.col_stride, p.b.row_stride, p.b.col_stride}, p.k,
                 p.n - whole, edge);
  }
  const std::int64_t most = depth_of(p.k);
  const bool in_place = p.k <= kPlainDepth && p.m * p.n * p.k <= kPlainWork;
  const std::int64_t panels = (p.m + mr - 1) / mr;
  const std::int64_t grain = std::max<std::int64_t>(1, kThreadWork / (mr * p.n * p.k));
  parallel_for(panels, grain, [&](std::int64_t begin, std::int64_t end) {
    const std::int64_t i0 = begin * mr;
    const std::int64_t rows = std::min(p.m, end * mr) - i0;
    float* packed = in_place ? nullptr : own_scratch().get(round_up(rows, mr) * most);
    for (std::int64_t k0 = 0; k0 < p.k; k0 += most) {
      const std::int64_t depth = std::min(most, p.k - k0);
      const MatrixView a{p.a.data + i0 * p.a.row_stride + k0 * p.a.col_stride, p.a.row_stride,
                         p.a.col_stride};
      if (!in_place) table.pack_a(a, rows, depth, packed);
      for (std::int64_t j = 0; j < p.n; j += nr) {
        const bool inside = j < whole;
        const float* b =
            inside ? p.b.data + k0 * p.b.row_stride + j : edge + (j - whole) * p.k + k0 * nr;
        for (std::int64_t i = 0; i < rows; i += mr) {
          MicroTile tile = tile_at(p, i0 + i, j, std::min(mr, rows - i), nr, k0, depth);
          tile.a = in_place ? a.data + i * a.row_stride : packed + i * depth;
          tile.a_row_stride = in_place ? a.row_stride : 1;
          tile.a_k_stride = in_place ? a.col_stride : mr;
          tile.b = b;
          tile.b_k_stride = inside ? p.b.row_stride : nr;
          table.tile(tile);
        }
      }
    }
  });
}

// Rows of a tile that walks along a strip of b: half of them where wide tiles can be used.
std::int64_t rows_along(const GemmTable& table, std::int64_t cols) {
  return table.wide_tile != nullptr && cols >= 2 * table.tile_cols ? table.tile_rows / 2
                                                                   : table.tile_rows;
}

// Multiplies the next panel of a strip, or two of them, and returns their columns.
std::int64_t multiply_next(const GemmTable& table, const MicroTile& tile, std::int64_t cols_left) {
  const bool is_wide = rows_along(table, cols_left) < table.tile_rows;
  (is_wide ? table.wide_tile : table.tile)(tile);
  return (is_wide ? 2 : 1) * table.tile_cols;
}

// One packed block of rows times the packed columns. A narrow tile's panel of b stays in the
// first-level cache. With wide tiles their rows do, and a strip of b stays in the second.
void multiply_block(const Product& p, const float* packed_b, std::int64_t i0, std::int64_t rows,
                    const std::int64_t (&at)[4]) {
  const auto [j0, cols, k0, depth] = at;
  const GemmTable& table = gemm_table();
  const std::int64_t mr = table.tile_rows;
  const std::int64_t nr = table.tile_cols;
  float* packed_a = own_scratch().get(round_up(kBlockRows, mr) * kBlockK);
  table.pack_a(
      {p.a.data + i0 * p.a.row_stride + k0 * p.a.col_stride, p.a.row_stride, p.a.col_stride}, rows,
      depth, packed_a);
  const std::int64_t step = rows_along(table, cols);
  const std::int64_t strips = (cols * depth + kWideStripFloats - 1) / kWideStripFloats;
  const std::int64_t width = step < mr ? round_up((cols + strips - 1) / strips, 2 * nr) : nr;
  for (std::int64_t first = 0; first < cols; first += width) {
    const std::int64_t end = std::min(cols, first + width);
    for (std::int64_t i = 0; i < rows; i += step) {
      for (std::int64_t j = first; j < end;) {
        MicroTile tile = tile_at(p, i0 + i, j0 + j, std::min(step, rows - i), nr, k0, depth);
        tile.a = packed_a + (i - i % mr) * depth + i % mr;
        tile.a_k_stride = mr;
        tile.b = packed_b + j * depth;
        j += multiply_next(table, tile, end - j);
      }
    }
  }
}

void multiply_packed(const Product& p) {
  const GemmTable& table = gemm_table();
  const std::int64_t nr = table.tile_cols;
  const std::int64_t mr = table.tile_rows;
  const std::int64_t most = depth_of(p.k);
  Scratch room;
  float* packed_b = room.get(round_up(std::min(p.n, kBlockCols), nr) * most);
  // Enough blocks of rows for every thread to have the same number.
  const std::int64_t rounds =
      (p.m + kBlockRows * thread_count() - 1) / (kBlockRows * thread_count());
  const std::int64_t block = std::min(
      kBlockRows, round_up((p.m + rounds * thread_count() - 1) / (rounds * thread_count()), mr));
  const bool inline_all = p.m * p.n * p.k < 2 * kThreadWork;
  for (std::int64_t j0 = 0; j0 < p.n; j0 += kBlockCols) {
    const std::int64_t cols = std::min(kBlockCols, p.n - j0);
    for (std::int64_t k0 = 0; k0 < p.k; k0 += most) {
      const std::int64_t depth = std::min(most, p.k - k0);
      const std::int64_t panels = (cols + nr - 1) / nr;
      parallel_for(panels, std::max<std::int64_t>(1, 65536 / (nr * depth)),
                   [&](std::int64_t begin, std::int64_t end) {
                     const std::int64_t j = j0 + begin * nr;
                     table.pack_b({p.b.data + k0 * p.b.row_stride + j * p.b.col_stride,
                                   p.b.row_stride, p.b.col_stride},
                                  depth, std::min(end * nr, cols) - begin * nr,
                                  packed_b + begin * nr * depth);
                   });
      const std::int64_t at[4] = {j0, cols, k0, depth};
      const auto run = [&](std::int64_t, std::int64_t i0, std::int64_t i1) {
        multiply_block(p, packed_b, i0, i1 - i0, at);
      };
      parallel_blocks(p.m, inline_all ? std::min(kBlockRows, p.m) : block, run);
    }
  }
}

// Rows [i0, i1) of a strip of the result. The strip of b is packed and stays in the second-level
// cache; a few rows of a, as they lie, stay in the first.
void multiply_strip(const Product& p, std::int64_t i0, std::int64_t i1, std::int64_t j0,
                    std::int64_t cols) {
  const GemmTable& table = gemm_table();
  const std::int64_t mr = rows_along(table, cols), nr = table.tile_cols, most = depth_of(p.k);
  const std::int64_t stride = p.a.row_stride;
  const bool copies = stride % 1024 == 0;  // such rows share the sets of the first-level cache
  for (std::int64_t k0 = 0; k0 < p.k; k0 += most) {
    check_interrupt();
    float* packed = own_scratch().get((mr + round_up(cols, nr)) * most);
    float* own = packed + round_up(cols, nr) * most;
    const std::int64_t depth = std::min(most, p.k - k0);
    table.pack_b(
        {p.b.data + k0 * p.b.row_stride + j0 * p.b.col_stride, p.b.row_stride, p.b.col_stride},
        depth, cols, packed);
    for (std::int64_t i = i0, rows = 0; i < i1; i += rows) {
      rows = next_rows(i1 - i, mr);
      const float* a = p.a.data + i * stride + k0;
      for (std::int64_t r = 0; copies && r < rows; ++r)
        std::copy_n(a + r * stride, depth, own + r * most);
      for (std::int64_t j = 0, ahead = rows; j < cols; ++ahead) {
        MicroTile tile = tile_at(p, i, j0 + j, rows, nr, k0, depth);
        tile.a = copies ? own : a;
        tile.a_row_stride = copies ? most : stride;
        tile.b = packed + j * depth;
        // Each tile prefetches one of the next rows.
        tile.ahead = ahead < std::min(i1 - i, rows + mr) ? a + ahead * stride : tile.a;
        j += multiply_next(table, tile, cols - j);
      }
    }
  }
}

// Threads share nothing that is packed, and so never wait for each other.
void multiply_strips(const Product& p) {
  const GemmTable& table = gemm_table();
  const std::int64_t mr = rows_along(table, p.n), nr = table.tile_cols * (table.tile_rows / mr);
  const std::int64_t room = table.wide_tile != nullptr ? kWideStripFloats : kStripFloats;
  const auto threads = std::clamp<std::int64_t>(p.m * p.n * p.k / kStripWork, 1, thread_count());
  const std::int64_t across = (p.n + nr - 1) / nr, down = (p.m + mr - 1) / mr;  // tiles
  const std::int64_t fewest = (across * nr * depth_of(p.k) + room - 1) / room;
  // As many tasks for each thread: by strips where these stay wide, else by rows.
  const bool wide = across >= 4 * threads;
  const std::int64_t strips = wide ? std::min(across, round_up(fewest, threads)) : fewest;
  const std::int64_t parts = std::min(
      down, round_up((p.m + kStripRows - 1) / kStripRows, threads / std::gcd(threads, strips)));
  parallel_blocks(strips * parts, 1, [&](std::int64_t task, std::int64_t, std::int64_t) {
    const std::int64_t strip = task % strips, part = task / strips;
    const std::int64_t j0 = across * strip / strips * nr;
    multiply_strip(p, down * part / parts * mr, std::min(p.m, down * (part + 1) / parts * mr), j0,
                   std::min(p.n, across * (strip + 1) / strips * nr) - j0);
  });
}

// Rows [i0, i1) times a range of columns of a b that is packed already. The rows stay
// in the second-level cache, and the tiles of a panel prefetch the next one from memory.
void multiply_panels(const Product& p, const GemmTable& table, std::int64_t i0, std::int64_t i1,
                     std::array<std::int64_t, 2> cols) {
  const std::int64_t mr = table.tile_rows, nr = table.tile_cols, most = depth_of(p.k);
  const std::int64_t tiles = (i1 - i0 + mr - 1) / mr, share = (nr + tiles - 1) / tiles;
  for (std::int64_t k0 = 0; k0 < p.k; k0 += most) {
    const std::int64_t depth = std::min(most, p.k - k0);
    for (std::int64_t j = cols[0]; j < cols[1]; j += nr) {
      const float* b = p.b.data + k0 * round_up(p.n, nr) + j * depth;
      for (std::int64_t i = i0, rows = 0, ahead = nr; i < i1; i += rows, ahead += share) {
        rows = next_rows(i1 - i, mr);
        MicroTile tile = tile_at(p, i, j, rows, nr, k0, depth);
        tile.a = p.a.data + i * p.a.row_stride + k0;
        tile.a_row_stride = p.a.row_stride;
        tile.b = b;
        tile.ahead = b + std::min(ahead, 2 * nr - share) * depth;
        tile.ahead_stride = share;
        table.tile(tile);
      }
    }
  }
}

void multiply_prepacked(const Product& p, const GemmTable& table) {
  const std::int64_t mr = table.tile_rows, nr = table.tile_cols;
  const std::int64_t across = (p.n + nr - 1) / nr, down = (p.m + mr - 1) / mr;  // tiles
  const auto parts = std::clamp<std::int64_t>(p.m * p.n * p.k / kStripWork, 1, thread_count());
  const std::int64_t blocks = (p.m + kBlockRows - 1) / kBlockRows;
  parallel_blocks(blocks * parts, 1, [&](std::int64_t task, std::int64_t, std::int64_t) {
    const std::int64_t part = task % parts, block = task / parts;
    multiply_panels(p, table, down * block / blocks * mr,
                    std::min(p.m, down * (block + 1) / blocks * mr),
                    {across * part / parts * nr, across * (part + 1) / parts * nr});
  });
}

// Rows [i0, i1) of a result of one panel, for the terms [k_begin, k_end). Each number of a is used
// once, so a is read in place while each tile prefetches what a later one reads.
void multiply_narrow_rows(const Product& p, std::array<std::int64_t, 2> rows,
                          std::array<std::int64_t, 2> terms) {
  const GemmTable& table = gemm_table();
  const std::int64_t mr = table.tile_rows, nr = table.tile_cols, most = depth_of(p.k);
  const auto [i0, i1] = rows;
  const auto [k_begin, k_end] = terms;

  // Adjacent rows of whole vectors are a panel as they lie.
  const float* panel = p.b.data + k_begin * p.b.row_stride;
  const bool in_place = p.b.col_stride == 1 && p.b.row_stride == p.n && p.n % (nr / 2) == 0;
  const std::int64_t width = in_place ? p.n : nr;
  if (!in_place) {
    float* packed = own_scratch().get((k_end - k_begin) * nr);
    table.pack_b({panel, p.b.row_stride, p.b.col_stride}, k_end - k_begin, p.n, packed);
    panel = packed;
  }

  for (std::int64_t i = i0, count = 0; i < i1; i += count) {
    count = next_rows(i1 - i, mr);
    for (std::int64_t k0 = k_begin; k0 < k_end; k0 += most) {
      MicroTile tile = tile_at(p, i, 0, count, nr, k0, std::min(most, k_end - k0));
      tile.a = p.a.data + i * p.a.row_stride + k0 * p.a.col_stride;
      tile.a_row_stride = p.a.row_stride;
      tile.a_k_stride = p.a.col_stride;
      tile.b = panel + (k0 - k_begin) * width;
      tile.b_k_stride = width;
      if (i + 3 * mr <= p.m) {
        const bool by_rows = p.a.col_stride == 1;
        tile.ahead = by_rows ? p.a.data + (i + mr) * p.a.row_stride + k0 * mr : tile.a + 2 * mr;
        tile.ahead_stride = by_rows ? mr : p.a.col_stride;
      }
      table.tile(tile);
    }
  }
}

// The product of a layer with few outputs, or its weight's gradient. a is read in its own order.
void multiply_narrow(const Product& p) {
  const std::int64_t mr = gemm_table().tile_rows, most = depth_of(p.k);
  const std::int64_t span =
      p.a.col_stride == 1 ? 2 * kStripFloats / gemm_table().tile_cols / most * most : most;
  const auto threads = std::clamp<std::int64_t>(p.m * p.n * p.k / kStripWork, 1, thread_count());
  const std::int64_t block = round_up(std::min(kStripRows, (p.m + threads - 1) / threads), mr);
  parallel_blocks(p.m, block, [&](std::int64_t, std::int64_t i0, std::int64_t i1) {
    for (std::int64_t k0 = 0; k0 < p.k; k0 += span) {
      check_interrupt();
      multiply_narrow_rows(p, {i0, i1}, {k0, std::min(p.k, k0 + span)});
    }
  });
}

// The bias and the cut where the product itself did neither.
void finish(const Product& p) {
  if (p.bias == nullptr && !p.relu) return;
  for (std::int64_t i = 0; i < p.m; ++i) {
    float* row = p.c + i * p.n;
    for (std::int64_t j = 0; j < p.n; ++j) {
      const float v = p.bias == nullptr ? row[j] : row[j] + p.bias[j];
      row[j] = p.relu && v < 0.0F ? 0.0F : v;
    }
  }
}

// The columns [j0, j1) of a product of a few rows, and one pass of its terms from k0 on.
struct FewRowsPart {
  std::int64_t j0, j1, k0;
  float* sums;  // of column j0
  std::int64_t sums_stride;
};

// The passes are those of the other products, so b as it lies gives their bits.
std::int64_t few_rows_depth(const Product& p) {
  constexpr std::int64_t kLongestPass = 16384;  // the rounding error grows with a pass's terms
  return p.b.col_stride != 1 ? kLongestPass : depth_of(p.k);
}

// So that rows of sums use other sets of the cache.
std::int64_t stride_of_sums(std::int64_t cols) { return round_up(cols, 32) + 16; }

void sum_part(const Product& p, const FewRowsPart& part) {
  const bool is_transposed = p.b.col_stride != 1;
  (is_transposed ? few_rows_table().by_columns : few_rows_table().by_rows)(
      {p.a.data + part.k0, p.a.row_stride,
       p.b.data + part.k0 * p.b.row_stride + part.j0 * p.b.col_stride,
       is_transposed ? p.b.col_stride : p.b.row_stride, p.m, part.j1 - part.j0,
       std::min(few_rows_depth(p), p.k - part.k0), part.sums, part.sums_stride});
}

void add_part(const Product& p, const FewRowsPart& part) {
  for (std::int64_t i = 0; i < p.m; ++i) {
    const float* from = part.sums + i * part.sums_stride;
    float* to = p.c + i * p.n + part.j0;
    if (p.accumulate || part.k0 > 0) {
      std::transform(from, from + (part.j1 - part.j0), to, to, std::plus());
    } else {
      std::copy_n(from, part.j1 - part.j0, to);
    }
  }
}

// Threads take whole passes, which read b without gaps, and the caller adds their sums in order.
// Only the passes that are left after equally many for each thread are divided by columns.
void multiply_few_rows_by_passes(const Product& p, std::int64_t strips, std::int64_t threads) {
  const std::int64_t depth = few_rows_depth(p), passes = (p.k + depth - 1) / depth;
  const std::int64_t whole = passes - passes % threads, stride = stride_of_sums(p.n);
  const std::int64_t pieces = round_up(strips, threads / std::gcd(threads, passes - whole));
  const std::int64_t tasks = whole * strips + (passes - whole) * pieces;
  const Temporary sums(passes * p.m * stride);
  parallel_blocks(tasks, 1, [&](std::int64_t task, std::int64_t, std::int64_t) {
    const bool is_whole = task < whole * strips;
    const std::int64_t count = is_whole ? strips : pieces;
    const std::int64_t number = is_whole ? task : task - whole * strips + whole * pieces;
    const std::int64_t pass = number / count, width = round_up((p.n + count - 1) / count, 32);
    if (const std::int64_t j0 = number % count * width; j0 < p.n) {
      float* own = sums.get() + pass * p.m * stride + j0;
      sum_part(p, {j0, std::min(p.n, j0 + width), pass * depth, own, stride});
    }
  });
  for (std::int64_t pass = 0; pass < passes; ++pass) {
    add_part(p, {0, p.n, pass * depth, sums.get() + pass * p.m * stride, stride});
  }
}

// Strips of columns are as wide as their sums allow. Where there are enough for all threads, or b
// is transposed, a thread takes all passes of a strip.
void multiply_few_rows(const Product& p) {
  const std::int64_t widest = std::clamp<std::int64_t>(kFewRowsSums / p.m, 512, kBlockCols);
  const auto threads =
      std::clamp<std::int64_t>(p.n * p.k / (kStreamedFloats / 2), 1, thread_count());
  const std::int64_t fewest = (p.n + widest - 1) / widest, strips = round_up(fewest, threads);
  if (p.b.col_stride == 1 && threads > 1 && fewest < threads) {
    multiply_few_rows_by_passes(p, fewest, threads);
    return finish(p);
  }

  const std::int64_t width = round_up((p.n + strips - 1) / strips, 32);
  parallel_blocks(p.n, width, [&](std::int64_t, std::int64_t j0, std::int64_t j1) {
    const std::int64_t stride = stride_of_sums(j1 - j0);
    for (std::int64_t k0 = 0; k0 < p.k; k0 += few_rows_depth(p)) {
      const FewRowsPart part{j0, j1, k0, own_scratch().get(p.m * stride), stride};
      sum_part(p, part);
      add_part(p, part);
    }
  });
  finish(p);
}

void multiply_any(const Product& p) {
  const std::int64_t along_b = p.b.col_stride == 1 ? p.n : p.k;
  const std::int64_t least_along = p.m == 1 && p.b.col_stride == 1 ? 16 : 128;
  if (p.m <= kFewRows && p.a.col_stride == 1 && along_b >= least_along &&
      p.n * p.k >= kStreamedFloats) {
    return multiply_few_rows(p);
  }
  const std::int64_t work = p.m * p.n * p.k;
  const bool plain_b = p.b.col_stride == 1;
  const bool is_long_sum = p.k > kBlockK && p.n < gemm_table().tile_cols;  // b is packed in parts
  if (!is_long_sum && (work <= kPlainWork || (plain_b && p.m <= 2))) {
    return multiply_plain(p);
  }
  // Rows that lie a power of two apart share a set of the first-level cache, which holds eight.
  const bool crowds = std::max(p.a.row_stride, p.a.col_stride) % 512 == 0;
  if (p.n <= gemm_table().tile_cols && !crowds) return multiply_narrow(p);
  if (p.a.col_stride == 1) return multiply_strips(p);
  multiply_packed(p);
}

void multiply_external(Sgemm sgemm, const Product& p) {
  constexpr int kRowMajor = 101, kPlain = 111, kTransposed = 112;
  const auto number = [](std::int64_t v) { return static_cast<int>(v); };
  // Of a matrix with one row or column either reading is right; its stride must hold a row.
  const auto stride = [&](const MatrixView& x, std::int64_t rows, std::int64_t cols) {
    return number(x.col_stride == 1 ? std::max(x.row_stride, cols) : std::max(x.col_stride, rows));
  };
  sgemm(kRowMajor, p.a.col_stride == 1 ? kPlain : kTransposed,
        p.b.col_stride == 1 ? kPlain : kTransposed, number(p.m), number(p.n), number(p.k), 1.0F,
        p.a.data, stride(p.a, p.m, p.k), p.b.data, stride(p.b, p.k, p.n),
        p.accumulate ? 1.0F : 0.0F, p.c, number(p.n));
  finish(p);
}

// A column result: one inner product a row.
void multiply_column(const Product& p) {
  const auto dot = reduce_table().dot;
  parallel_for(p.m, std::max<std::int64_t>(1, kParallelGrain / p.k),
               [&](std::int64_t begin, std::int64_t end) {
                 for (std::int64_t i = begin; i < end; ++i) {
                   const auto v =
                       static_cast<float>(dot(p.a.data + i * p.a.row_stride, p.b.data, p.k));
                   p.c[i] = p.accumulate ? p.c[i] + v : v;
                 }
               });
  finish(p);
}

void matmul(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  const KernelOperand& y = args.in[1];
  const auto call = read_call<MatmulCall>(args);
  const KernelOperand& out = args.out[0];
  const std::int64_t count = call.batches, inner = call.trans_a ? x.rows / count : x.cols;
  const auto each = [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) {
      const auto matrix = [&](const KernelOperand& all) {
        return data<float>(all) + i * (all.size() / count);
      };
      multiply({.a = view_of(matrix(x), x.cols, call.trans_a),
                .b = view_of(matrix(y), y.cols, call.trans_b),
                .c = matrix(out),
                .m = out.rows / count,
                .n = out.cols,
                .k = inner,
                .accumulate = call.accumulate});
    }
  };

  // Threads share a few products, and take whole ones of many.
  constexpr std::int64_t kFewProducts = 8;
  if (count < kFewProducts) return each(0, count);
  parallel_for(count, 1 + 16 * kParallelGrain / (out.size() / count * inner), each);
}

}  // namespace

PackedMatrix::PackedMatrix(const MatrixView& b, std::int64_t k, std::int64_t n)
    : table_(gemm_table()), panels_(k * round_up(n, table_.tile_cols)), k_(k), n_(n) {
  for (std::int64_t k0 = 0, most = depth_of(k); k0 < k; k0 += most) {
    table_.pack_b({b.data + k0 * b.row_stride, b.row_stride, b.col_stride}, std::min(most, k - k0),
                  n, panels_.get() + k0 * round_up(n, table_.tile_cols));
  }
}

void PackedMatrix::multiply(const float* a, std::int64_t m, const float* bias, float* c) const {
  const Product p{view_of(a, k_, false), {panels_.get(), 0, 0}, c, m, n_, k_, false, bias};
  multiply_prepacked(p, table_);
}

void multiply(const Product& p) {
  if (const Sgemm sgemm = external_sgemm()) {
    constexpr std::int64_t kMost = std::numeric_limits<int>::max();
    const CallbackScope outside;  // a BLAS library may start its threads in any call
    if (std::max({p.m, p.n, p.k}) <= kMost) return multiply_external(sgemm, p);
  }
  const SubnormalScope flush(subnormal_mode_of_products());
  const bool ta = p.a.col_stride != 1 && p.k > 1;
  const bool is_flat_column = p.n == 1 && p.b.row_stride == 1;  // not one of a wider matrix
  if (is_flat_column && !ta) return multiply_column(p);
  if (is_flat_column) {  // aᵀ·x = (xᵀ·a)ᵀ, and both vectors lie flat either way
    const Product flat{
        {p.b.data, 1, 1}, {p.a.data, p.a.col_stride, p.a.row_stride}, p.c, 1, p.m, p.k,
        p.accumulate};
    multiply_any(flat);
    return finish(p);
  }
  multiply_any(p);
}

void register_matmul(KernelTable& table) { set_kernel(table, OpId::matmul, matmul); }

}  // namespace spiraltorch::cpu
