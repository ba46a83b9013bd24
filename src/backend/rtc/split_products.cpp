#include "backend/rtc/split_products.hpp"

#include <algorithm>

#include "backend/gpu/task.hpp"
#include "backend/rtc/device.hpp"
#include "backend/rtc/native.hpp"

namespace spiraltorch::rtc {
namespace {

const gpu::Shader kSplitFactors{"split_factors", {native::split_factors}, true};
constexpr std::int64_t kSplitThreads = 256, kTerms = 6;

// The error of a tensor core's truncated sum grows with its length. For positive terms on an H200
// it is 2.2e-6 at 1,024. Longer sums are divided into chunks, which are added in float32.
constexpr std::int64_t kLongestChunk = 832;
// Sides are padded to this many numbers, which aligns the rows of parts and tiles.
constexpr std::int64_t kPadding = 32, kTilePadding = 64;

// Consecutive rows or columns.
struct Range {
  std::int64_t first, count;
  [[nodiscard]] std::int64_t padded() const { return gpu::ceil_div(count, kPadding) * kPadding; }
};

// Returns the length of nearly equal pieces. It is a multiple of `unit`, as `most` must be.
std::int64_t even_piece(std::int64_t all, std::int64_t most, std::int64_t unit) {
  return gpu::ceil_div(gpu::ceil_div(all, gpu::ceil_div(all, most)), unit) * unit;
}

std::int64_t inner_size(const KernelArgs& args, const MatmulCall& call) {
  return call.trans_a ? args.in[0].rows : args.in[0].cols;
}

// A factor, with memory for the parts of one window. They keep its orientation.
class SplitFactor {
 public:
  SplitFactor(Device& device, const KernelOperand& x, bool has_inner_rows,
              std::int64_t most_numbers)
      : x_(x),
        has_inner_rows_(has_inner_rows),
        parts_(device, static_cast<std::uint64_t>(2 * kTerms * most_numbers)) {}

  // Gives the kernel a window, and returns the number of its workgroups.
  std::int64_t describe(gpu::Task& task, Range outer, Range inner) const {
    const Range rows = has_inner_rows_ ? inner : outer, cols = has_inner_rows_ ? outer : inner;
    const std::int64_t size = rows.padded() * cols.padded();
    task.bind(x_).bind(parts_).u((rows.first * x_.cols + cols.first) / 4).u(x_.cols / 4);
    task.u(rows.count).u(cols.count / 4).u(rows.padded()).u(cols.padded() / 4);
    task.u(stride(outer, inner) / 4).u((has_inner_rows_ ? size : cols.padded()) / 4);
    return gpu::ceil_div(size / 4, kSplitThreads);
  }

  [[nodiscard]] std::int32_t stride(Range outer, Range inner) const {
    return static_cast<std::int32_t>(has_inner_rows_ ? outer.padded() : kTerms * inner.padded());
  }
  [[nodiscard]] const void* parts() const { return address(parts_.block(), 0); }

 private:
  const KernelOperand& x_;
  bool has_inner_rows_;
  gpu::Scratch parts_;
};

class SplitProduct {
 public:
  SplitProduct(const KernelArgs& args, const MatmulCall& call, std::int64_t most_side)
      : call_(call),
        out_(args.out[0]),
        device_(Device::get(out_.buffer->device(), "matmul")),
        inner_(inner_size(args, call)),
        chunk_(even_piece(inner_, kLongestChunk, kPadding)),
        tile_rows_(even_piece(out_.rows, most_side, kTilePadding)),
        tile_cols_(even_piece(out_.cols, most_side, kTilePadding)),
        a_(device_, args.in[0], call.trans_a, tile_rows_ * chunk_),
        b_(device_, args.in[1], !call.trans_b, tile_cols_ * chunk_) {}

  [[nodiscard]] bool run() const {
    for (std::int64_t i = 0; i < out_.rows; i += tile_rows_) {
      for (std::int64_t j = 0; j < out_.cols; j += tile_cols_) {
        for (std::int64_t k = 0; k < inner_; k += chunk_) {
          if (!add({i, std::min(tile_rows_, out_.rows - i)},
                   {j, std::min(tile_cols_, out_.cols - j)}, {k, std::min(chunk_, inner_ - k)})) {
            return false;
          }
        }
      }
    }
    return true;
  }

 private:
  // Adds a chunk's product to a tile. BLAS sees the transposes, as in products.cpp.
  [[nodiscard]] bool add(Range rows, Range cols, Range inner) const {
    gpu::Task task(device_, kSplitFactors, {{"WG", kSplitThreads}});
    const std::int64_t of_a = a_.describe(task, rows, inner);
    const std::int64_t of_b = b_.describe(task, cols, inner);
    task.u(of_a).run(static_cast<std::uint64_t>(of_a + of_b));

    const auto first_byte = static_cast<std::uint64_t>(4 * (rows.first * out_.cols + cols.first));
    return device_.multiply({.m = static_cast<std::int32_t>(cols.count),
                             .n = static_cast<std::int32_t>(rows.count),
                             .k = static_cast<std::int32_t>(kTerms * inner.padded()),
                             .trans_a = call_.trans_b,
                             .trans_b = call_.trans_a,
                             .accumulate = inner.first > 0,
                             .bfloat16 = true,
                             .strides = {b_.stride(cols, inner), a_.stride(rows, inner),
                                         static_cast<std::int32_t>(out_.cols)},
                             .a = b_.parts(),
                             .b = a_.parts(),
                             .c = address(gpu::block_of(out_), first_byte)});
  }

  MatmulCall call_;
  const KernelOperand& out_;
  Device& device_;
  std::int64_t inner_, chunk_, tile_rows_, tile_cols_;
  SplitFactor a_, b_;
};

}  // namespace

bool gains_by_splitting(const KernelArgs& args, const MatmulCall& call) {
  // An H100 or H200 multiplies bfloat16 about 15 times as fast as float32. The H20 has their
  // architecture, but 78 multiprocessors and slow tensor cores.
  const KernelOperand& out = args.out[0];
  const Device& device = Device::get(out.buffer->device(), "matmul");
  const DeviceCaps& caps = device.caps();
  if (!device.uses_native() || caps.arch != "sm_90" || caps.compute_units < 100) {
    return false;
  }

  // For thin results the splitting costs what it saves, and for small chunks their launches do.
  const std::int64_t inner = inner_size(args, call);
  const bool has_fours = args.in[0].cols % 4 == 0 && args.in[1].cols % 4 == 0 && out.cols % 4 == 0;
  return has_fours && !call.accumulate && std::min(out.rows, out.cols) >= 512 && inner >= 64 &&
         out.size() * even_piece(inner, kLongestChunk, kPadding) >= std::int64_t{1} << 30;
}

bool multiply_by_splitting(const KernelArgs& args, const MatmulCall& call, std::int64_t most_side) {
  return SplitProduct(args, call, most_side).run();
}

}  // namespace spiraltorch::rtc
