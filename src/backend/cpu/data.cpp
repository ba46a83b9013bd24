#include "runtime/calls/data.hpp"

#include <algorithm>
#include <functional>

#include "backend/cpu/copy_rows.hpp"
#include "backend/cpu/cpu.hpp"
#include "backend/cpu/simd/random.hpp"
#include "backend/cpu/simd/rows.hpp"
#include "runtime/calls/random.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::cpu {
namespace {

void fill(const KernelArgs& args) {
  auto* out = data<float>(args.out[0]);
  const auto value = static_cast<float>(args.scalars[0]);
  parallel_for(args.out[0].size(), kParallelGrain, [&](std::int64_t begin, std::int64_t end) {
    std::fill(out + begin, out + end, value);
  });
}

// Tiles, so that both sides use whole cache lines. The next tile's lines of the result are too far
// apart for the hardware to prefetch them.
void transpose(const KernelArgs& args) {
  constexpr std::int64_t kTile = 16;
  const KernelOperand& x = args.in[0];
  const auto* in = data<const float>(x);
  auto* out = data<float>(args.out[0]);
  const std::int64_t tiles = (x.rows + kTile - 1) / kTile;
  const auto turn = rows_table().transpose;
  parallel_for(tiles, std::max<std::int64_t>(1, kParallelGrain / (kTile * x.cols)),
               [&](std::int64_t begin, std::int64_t end) {
                 for (std::int64_t i = begin * kTile; i < end * kTile; i += kTile) {
                   for (std::int64_t j = 0; j < x.cols; j += kTile) {
                     for (std::int64_t c = j + kTile; c < std::min(x.cols, j + 2 * kTile); ++c) {
                       __builtin_prefetch(out + c * x.rows + i, 1, 2);
                     }
                     turn(in + i * x.cols + j, x.cols, std::min(kTile, x.rows - i),
                          std::min(kTile, x.cols - j), out + j * x.rows + i, x.rows);
                   }
                 }
               });
}

// Element (i, j) is at first[i·row_step + j·col_step].
struct Strided {
  float* first;
  std::int64_t row_step;
  std::int64_t col_step;
};

// Narrow blocks are copied column by column, so that the inner loop is long.
template <bool adds = false>
void copy_strided(Strided from, Strided to, Shape shape) {
  const std::int64_t cols = shape.cols;
  const bool runs = from.col_step == 1 && to.col_step == 1 && cols >= 4;
  const std::int64_t block = runs || cols > 16 ? 1 : 64;
  const auto copy = [from, to, runs, block, n = cols](std::int64_t begin, std::int64_t end) {
    const auto put = [](float value, float& target) { target = adds ? target + value : value; };
    for (std::int64_t i = begin; i < end; i += block) {
      const float* a = from.first + i * from.row_step;
      float* b = to.first + i * to.row_step;
      if (runs && adds) {
        std::transform(a, a + n, b, b, std::plus());
      } else if (runs) {
        copy_row(a, n, b);
      } else if (block == 1) {
        for (std::int64_t j = 0; j < n; ++j) put(a[j * from.col_step], b[j * to.col_step]);
      } else {
        const std::int64_t count = std::min(block, end - i);
        for (std::int64_t j = 0; j < n; ++j, a += from.col_step, b += to.col_step) {
          for (std::int64_t r = 0; r < count; ++r) put(a[r * from.row_step], b[r * to.row_step]);
        }
      }
    }
  };
  parallel_for(shape.rows, std::max<std::int64_t>(1, kParallelGrain / cols), copy);
}

void slice(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  const KernelOperand& y = args.out[0];
  const auto call = read_call<SliceCall>(args);
  copy_strided({data<float>(x) + call.row0 * x.cols + call.col0,
                (y.rows > 1 ? call.row_step : 0) * x.cols, y.cols > 1 ? call.col_step : 0},
               {data<float>(y), y.cols, 1}, {y.rows, y.cols});
}

void slice_assign(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  const KernelOperand& y = args.out[0];
  const auto call = read_call<SliceAssignCall>(args);
  const auto write = call.accumulate ? copy_strided<true> : copy_strided<false>;
  write({data<float>(x), x.row_stride, x.col_stride},
        {data<float>(y) + call.row0 * y.cols + call.col0,
         (call.rows > 1 ? call.row_step : 0) * y.cols, call.cols > 1 ? call.col_step : 0},
        {call.rows, call.cols});
}

void complex_plane(const KernelArgs& args) {
  const auto* in = data<const float>(args.in[0]) + args.ints[0];
  auto* out = data<float>(args.out[0]);
  parallel_for(args.out[0].size(), kParallelGrain, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) out[i] = in[2 * i];
  });
}

void complex_join(const KernelArgs& args) {
  const auto* re = data<const float>(args.in[0]);
  const auto* im = data<const float>(args.in[1]);
  auto* out = data<float>(args.out[0]);
  parallel_for(args.in[0].size(), kParallelGrain, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) {
      out[2 * i] = re[i];
      out[2 * i + 1] = im[i];
    }
  });
}

// Fills the result with random numbers, and calls finish(begin, end) for each run while it is in
// the cache. Threads take whole blocks of the stream.
template <class Finish>
void draw(decltype(RandomTable::uniform) kernel, PhiloxState first, const KernelOperand& out,
          Finish finish) {
  constexpr std::int64_t kBlocksOfRun = 1024;
  const std::int64_t n = out.size();
  parallel_for((n + 3) / 4, kParallelGrain / 8, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t block = begin; block < end; block += kBlocksOfRun) {
      const std::int64_t stop = std::min(n, 4 * std::min(end, block + kBlocksOfRun));
      kernel({first.seed, first.block + static_cast<std::uint64_t>(block)},
             data<float>(out) + 4 * block, stop - 4 * block);
      finish(4 * block, stop);
    }
  });
}

void philox_uniform(const KernelArgs& args) {
  const auto call = read_call<PhiloxUniformCall>(args);
  auto* out = data<float>(args.out[0]);
  const auto stretch = [call, out](std::int64_t begin, std::int64_t end) {
    if (!call.symmetric) return;
    for (std::int64_t i = begin; i < end; ++i) {
      out[i] = static_cast<float>(call.bound * (2.0 * out[i] - 1.0));
    }
  };
  draw(random_table().uniform, {call.seed, call.block}, args.out[0], stretch);
}

void philox_normal(const KernelArgs& args) {
  const auto call = read_call<PhiloxNormalCall>(args);
  draw(random_table().normal, {call.seed, call.block}, args.out[0],
       [](std::int64_t, std::int64_t) {});
}

void dropout(const KernelArgs& args) {
  const auto call = read_call<DropoutCall>(args);
  const auto* x = data<const float>(args.in[0]);
  auto* out = data<float>(args.out[0]);
  const float least = static_cast<float>(call.threshold) * 0x1p-24F;
  const auto scale = static_cast<float>(call.scale);

  // In one loop, the compiler would branch around the product instead of vectorising it.
  const auto apply = [=](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) out[i] = out[i] >= least ? scale : 0.0F;
    for (std::int64_t i = begin; i < end; ++i) out[i] *= x[i];
  };
  draw(random_table().uniform, {call.seed, call.block}, args.out[0], apply);
}

}  // namespace

void register_data(KernelTable& table) {
  set_kernel(table, OpId::fill, fill);
  set_kernel(table, OpId::transpose, transpose);
  set_kernel(table, OpId::slice, slice);
  set_kernel(table, OpId::slice_assign, slice_assign);
  set_kernel(table, OpId::complex_plane, complex_plane);
  set_kernel(table, OpId::complex_join, complex_join);
  set_kernel(table, OpId::philox_uniform, philox_uniform);
  set_kernel(table, OpId::philox_normal, philox_normal);
  set_kernel(table, OpId::dropout, dropout);
}

}  // namespace spiraltorch::cpu
