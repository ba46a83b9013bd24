// The kernels that treat each channel by itself: pooling, and the parts of batch normalisation.
#include "backend/cpu/simd/channels.hpp"

#include <algorithm>
#include <vector>

#include "backend/cpu/allocator.hpp"
#include "backend/cpu/cpu.hpp"
#include "runtime/calls/images.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::cpu {
namespace {

// The rows that are summed in float32. Their sums are added in double.
constexpr std::int64_t kRowsOfSum = 64;

std::vector<InsideTaps> inside_taps(const WindowAxis& axis, std::int64_t floats_of_pixel,
                                    bool counts_padding) {
  std::vector<InsideTaps> out;
  for (std::int64_t i = 0; i < axis.windows; ++i) {
    const std::int64_t start = i * axis.stride - axis.padding;
    const auto taps_before = [&](std::int64_t pixel) {
      return std::clamp<std::int64_t>((pixel - start + axis.dilation - 1) / axis.dilation, 0,
                                      axis.taps);
    };
    const std::int64_t skipped = taps_before(0), count = taps_before(axis.size) - skipped;
    const std::int64_t counted = counts_padding ? taps_before(axis.size + axis.padding) : count;
    out.push_back({(start + skipped * axis.dilation) * floats_of_pixel, count,
                   1.0F / static_cast<float>(std::max<std::int64_t>(counted, 1))});
  }
  return out;
}

// The lines of windows of one image.
class PooledLines {
 public:
  explicit PooledLines(const KernelArgs& args)
      : call_(read_call<WindowCall>(args)),
        down_(inside_taps(call_.down(), call_.width * call_.channels, call_.counts_padding)),
        across_(inside_taps(call_.across(), call_.channels, call_.counts_padding)) {}

  [[nodiscard]] std::int64_t count() const { return call_.out_height; }
  [[nodiscard]] std::int64_t floats() const { return call_.out_width * call_.channels; }
  /// The lines that are worth a thread.
  [[nodiscard]] std::int64_t grain() const {
    return 1 + 4 * kParallelGrain / (floats() * call_.taps_y * call_.taps_x);
  }
  [[nodiscard]] PooledLine line(std::int64_t i, const float* image, float* out) const {
    return {image,
            down_[static_cast<std::size_t>(i)],
            across_,
            call_.dilation_y * call_.width * call_.channels,
            call_.dilation_x * call_.channels,
            call_.channels,
            nullptr,
            nullptr,
            out};
  }

 private:
  WindowCall call_;
  std::vector<InsideTaps> down_, across_;
};

template <ChannelsTable::Pool ChannelsTable::* kLine>
void pool_images(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  const PooledLines lines(args);
  const ChannelsTable::Pool pool = channels_table().*kLine;
  parallel_for(x.rows * lines.count(), lines.grain(), [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) {
      pool(lines.line(i % lines.count(), data<const float>(x) + i / lines.count() * x.cols,
                      data<float>(args.out[0]) + i * lines.floats()));
    }
  });
}

// Windows may overlap, so a thread takes whole images.
template <ChannelsTable::Pool ChannelsTable::* kLine>
void unpool_images(const KernelArgs& args) {
  const KernelOperand& out = args.out[0];
  const PooledLines lines(args);
  const ChannelsTable::Pool unpool = channels_table().*kLine;
  const bool has_maxima = args.in.size() > 1;
  parallel_for(out.rows, 1 + lines.grain() / lines.count(), [&](auto begin, auto end) {
    for (std::int64_t n = begin; n < end; ++n) {
      const float* image = has_maxima ? data<const float>(args.in[1]) + n * out.cols : nullptr;
      std::fill_n(data<float>(out) + n * out.cols, out.cols, 0.0F);
      for (std::int64_t i = 0; i < lines.count(); ++i) {
        const std::int64_t at = (n * lines.count() + i) * lines.floats();
        PooledLine line = lines.line(i, image, data<float>(out) + n * out.cols);
        line.gradient = data<const float>(args.in[0]) + at;
        line.maxima = has_maxima ? data<const float>(args.in[2]) + at : nullptr;
        unpool(line);
      }
    }
  });
}

const float* optional_floats(const KernelArgs& args, std::size_t i, std::int64_t from = 0) {
  return i < args.in.size() ? data<const float>(args.in[i]) + from : nullptr;
}

void channel_sums(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  const std::int64_t blocks = (x.rows + kRowsOfSum - 1) / kRowsOfSum;
  const Temporary terms(blocks * x.cols), products(blocks * x.cols);
  const ChannelsTable& table = channels_table();
  parallel_for(blocks, 1 + 4 * kParallelGrain / (kRowsOfSum * x.cols), [&](auto begin, auto end) {
    for (std::int64_t b = begin; b < end; ++b) {
      const std::int64_t first = b * kRowsOfSum;
      table.sums(
          {std::min(kRowsOfSum, x.rows - first), x.cols, optional_floats(args, 0, first * x.cols),
           optional_floats(args, 1), optional_floats(args, 2, first * x.cols)},
          terms.get() + b * x.cols, products.get() + b * x.cols);
    }
  });
  const KernelOperand partial{nullptr, blocks, x.cols, x.cols};
  sum_columns(partial, terms.get(), data<float>(args.out[0]));
  sum_columns(partial, products.get(), data<float>(args.out[1]));
}

void channel_affine(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  parallel_for(x.rows, 1 + 2 * kParallelGrain / x.cols, [&](std::int64_t begin, std::int64_t end) {
    channels_table().affine(
        {end - begin, x.cols, optional_floats(args, 0, begin * x.cols), optional_floats(args, 1),
         optional_floats(args, 4, begin * x.cols), optional_floats(args, 2),
         optional_floats(args, 3), optional_floats(args, 5), args.ints[0] != 0},
        data<float>(args.out[0]) + begin * x.cols);
  });
}

}  // namespace

void register_channels(KernelTable& table) {
  set_kernel(table, OpId::max_pool2d, pool_images<&ChannelsTable::max_pool>);
  set_kernel(table, OpId::avg_pool2d, pool_images<&ChannelsTable::avg_pool>);
  set_kernel(table, OpId::max_pool2d_grad, unpool_images<&ChannelsTable::max_pool_grad>);
  set_kernel(table, OpId::avg_pool2d_grad, unpool_images<&ChannelsTable::avg_pool_grad>);
  set_kernel(table, OpId::channel_sums, channel_sums);
  set_kernel(table, OpId::channel_affine, channel_affine);
}

}  // namespace spiraltorch::cpu
