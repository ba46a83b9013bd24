// The convolution and its gradients, as matrix products whose left factor is never formed (Dukhan
// 2019). A task copies a band of an image with its padding, and the micro-kernel reads the windows
// where they lie in that band. A depthwise convolution has no matrix product, and its own loops.
#include <algorithm>
#include <array>
#include <functional>
#include <vector>

#include "backend/cpu/allocator.hpp"
#include "backend/cpu/cpu.hpp"
#include "backend/cpu/simd/channels.hpp"
#include "backend/cpu/simd/gemm.hpp"
#include "base/subnormals.hpp"
#include "runtime/calls/images.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::cpu {
namespace {

constexpr std::int64_t kBandPixels = 256;       // of the result, so that a band stays near the core
constexpr std::int64_t kTaskWork = 1 << 20;     // multiplications that are worth a thread
constexpr std::int64_t kPartialSums = 1 << 20;  // floats of the weight's partial gradients: 4 MB
constexpr std::int64_t kMostPartials = 16;

std::int64_t parts_of(std::int64_t count, std::int64_t size) { return (count + size - 1) / size; }

// One axis of a correlation. Position i of its grid reads the source at i·step + offsets[t], with
// the weights of taps[t]. Its result goes to the position first + i·spacing.
struct GridAxis {
  std::int64_t size, count, step;
  std::vector<std::int64_t> offsets{}, taps{};
  std::int64_t first = 0, spacing = 1;

  [[nodiscard]] std::int64_t least() const { return offsets.empty() ? 0 : offsets.front(); }
  [[nodiscard]] std::int64_t span() const {
    return offsets.empty() ? 1 : offsets.back() - least() + 1;
  }
  /// The source's positions that so many of the grid's read.
  [[nodiscard]] std::int64_t extent(std::int64_t positions) const {
    return (positions - 1) * step + span();
  }
};

GridAxis forward_axis(const WindowAxis& axis) {
  GridAxis out{axis.size, axis.windows, axis.stride};
  for (std::int64_t tap = 0; tap < axis.taps; ++tap) {
    out.offsets.push_back(tap * axis.dilation - axis.padding);
    out.taps.push_back(tap);
  }
  return out;
}

// The input's pixels phase, phase + stride, … get their gradients through the same taps.
GridAxis backward_axis(const WindowAxis& axis, std::int64_t phase) {
  GridAxis out{axis.windows, parts_of(axis.size - phase, axis.stride), 1};
  out.first = phase;
  out.spacing = axis.stride;
  for (std::int64_t tap = axis.taps; tap-- > 0;) {
    const std::int64_t distance = phase + axis.padding - tap * axis.dilation;
    if (distance % axis.stride != 0) continue;
    out.offsets.push_back(distance / axis.stride);
    out.taps.push_back(tap);
  }
  return out;
}

// Divides the grids of all images into bands of lines, and copies what a band reads.
class Bands {
 public:
  struct Band {
    std::int64_t image, first_line, lines;
  };

  Bands(const KernelOperand& source, const GridAxis& down, const GridAxis& across)
      : source_(source),
        down_(down),
        across_(across),
        channels_(source.cols / (down.size * across.size)),
        per_image_(parts_of(down.count, std::max(parts_of(kBandPixels, across.count),
                                                 parts_of(down.span(), down.step)))) {}

  [[nodiscard]] std::int64_t count() const { return source_.rows * per_image_; }
  [[nodiscard]] std::int64_t channels() const { return channels_; }
  [[nodiscard]] std::int64_t most_lines() const { return parts_of(down_.count, per_image_); }
  [[nodiscard]] std::int64_t pitch() const { return across_.extent(across_.count) * channels_; }
  [[nodiscard]] std::int64_t most_floats() const { return down_.extent(most_lines()) * pitch(); }
  /// The distances in a copy between the windows of two lines, and of two pixels.
  [[nodiscard]] std::int64_t line_stride() const { return down_.step * pitch(); }
  [[nodiscard]] std::int64_t pixel_stride() const { return across_.step * channels_; }

  /// The floats of a window that lie side by side: all taps of a line, unless they have gaps.
  [[nodiscard]] std::int64_t run_length() const {
    return (std::ssize(across_.offsets) == across_.span() ? across_.span() : 1) * channels_;
  }
  /// Returns each tap's place in a window, and that of its row in a depthwise convolution's weight.
  [[nodiscard]] std::vector<DepthwiseTap> taps(std::int64_t taps_across) const {
    std::vector<DepthwiseTap> out;
    for (std::size_t y = 0; y < down_.taps.size(); ++y) {
      for (std::size_t x = 0; x < across_.taps.size(); ++x) {
        out.push_back({(down_.offsets[y] - down_.least()) * pitch() +
                           (across_.offsets[x] - across_.least()) * channels_,
                       (down_.taps[y] * taps_across + across_.taps[x]) * channels_});
      }
    }
    return out;
  }
  /// Where the runs begin in a window, in the order of the taps.
  [[nodiscard]] std::vector<std::int64_t> run_starts() const {
    const std::vector<DepthwiseTap> all = taps(0);
    const auto taps_of_run = static_cast<std::size_t>(run_length() / channels_);
    std::vector<std::int64_t> out;
    for (std::size_t t = 0; t < all.size(); t += taps_of_run) out.push_back(all[t].pixel);
    return out;
  }

  /// Copies the pixels of a band's windows, with zeros outside the image.
  Band copy(std::int64_t number, float* out) const {
    const std::int64_t part = number % per_image_, first = down_.count * part / per_image_;
    const Band band{number / per_image_, first, down_.count * (part + 1) / per_image_ - first};
    const std::int64_t floats = pitch(), line = across_.size * channels_;
    const std::int64_t shift = across_.least() * channels_;
    const std::int64_t begin = std::clamp<std::int64_t>(-shift, 0, floats);
    const std::int64_t end = std::clamp(line - shift, begin, floats);
    const float* image = data<const float>(source_) + band.image * source_.cols;
    for (std::int64_t i = 0; i < down_.extent(band.lines); ++i, out += floats) {
      const std::int64_t y = first * down_.step + down_.least() + i;
      const std::int64_t inside = y >= 0 && y < down_.size ? end - begin : 0;
      std::fill_n(out, begin, 0.0F);
      if (inside > 0) std::copy_n(image + y * line + shift + begin, inside, out + begin);
      std::fill(out + begin + inside, out + floats, 0.0F);
    }
    return band;
  }

 private:
  const KernelOperand& source_;
  const GridAxis &down_, &across_;
  std::int64_t channels_, per_image_;
};

// Calls body(first, count) for the rows of tiles that are about equally high.
template <class Body>
void for_tiles(std::int64_t rows, std::int64_t most, const Body& body) {
  for (std::int64_t first = 0, left = parts_of(rows, most); left > 0; --left) {
    const std::int64_t count = left == 1 ? rows - first : parts_of(rows - first, left);
    body(first, count);
    first += count;
  }
}

// Sums the products of a source's windows with weights, into some pixels of the result.
struct Correlation {
  const KernelOperand& source;
  GridAxis down, across;
  MatrixView weight;  ///< of the first tap, from the source's channels to the result's
  std::int64_t taps_across;
  const KernelOperand& result;
  std::int64_t result_width, result_channels;
  const float* bias = nullptr;
  bool relu = false;

  /// Returns the first result of a band's line.
  [[nodiscard]] float* result_line(const Bands::Band& band, std::int64_t i) const {
    const std::int64_t y = down.first + (band.first_line + i) * down.spacing;
    return data<float>(result) + band.image * result.cols +
           (y * result_width + across.first) * result_channels;
  }
};

// Packs the weights of the taps below each other, in panels of columns.
void pack_taps(const Correlation& c, std::int64_t channels, std::int64_t depth, float* out) {
  const GemmTable& table = gemm_table();
  const std::int64_t nr = table.tile_cols, grain = parts_of(2 * kParallelGrain, depth * nr + 1);
  parallel_for(parts_of(c.result_channels, nr), grain, [&](std::int64_t begin, std::int64_t end) {
    float* next = out + begin * nr * depth;
    for (std::int64_t j = begin * nr; j < end * nr; j += nr) {
      for (const std::int64_t y : c.down.taps) {
        for (const std::int64_t x : c.across.taps) {
          MatrixView tap = c.weight;
          tap.data += (y * c.taps_across + x) * channels * c.result_channels + j * tap.col_stride;
          table.pack_b(tap, channels, std::min(nr, c.result_channels - j), next);
          next += channels * nr;
        }
      }
    }
  });
}

void correlate(const Correlation& c) {
  const GemmTable& table = gemm_table();
  const Bands bands(c.source, c.down, c.across);
  const std::vector<std::int64_t> runs = bands.run_starts();
  const std::int64_t nr = table.tile_cols, depth = std::ssize(runs) * bands.run_length();
  const std::int64_t panels = parts_of(c.result_channels, nr);
  const Temporary weights(panels * nr * std::max<std::int64_t>(depth, 1));
  pack_taps(c, bands.channels(), depth, weights.get());

  // A tile's rows are pixels of one line, and its columns are channels of the result.
  const MicroTile common{.a = nullptr,
                         .a_row_stride = bands.pixel_stride(),
                         .a_k_stride = 1,
                         .b = nullptr,
                         .b_k_stride = nr,
                         .c = nullptr,
                         .c_stride = c.across.spacing * c.result_channels,
                         .rows = 0,
                         .cols = 0,
                         .k = runs.empty() ? 0 : bands.run_length(),
                         .accumulate = false,
                         .relu = c.relu,
                         .run_starts = runs};
  const std::int64_t line_stride = bands.line_stride();
  const auto multiply_band = [&](const float* pixels, const Bands::Band& band, std::int64_t j) {
    MicroTile tile = common;
    tile.b = weights.get() + j * depth;
    tile.cols = std::min(nr, c.result_channels - j);
    tile.bias = c.bias != nullptr ? c.bias + j : nullptr;
    for (std::int64_t i = 0; i < band.lines; ++i) {
      float* line = c.result_line(band, i) + j;
      for_tiles(c.across.count, table.tile_rows, [&](std::int64_t x, std::int64_t rows) {
        tile.a = pixels + i * line_stride + x * tile.a_row_stride;
        tile.c = line + x * tile.c_stride;
        tile.rows = rows;
        table.tile(tile);
      });
    }
  };

  // Threads divide the pairs of a band and a panel, so that a single small image uses them too.
  const std::int64_t work = bands.most_lines() * c.across.count * nr * (depth + 1);
  parallel_for(bands.count() * panels, parts_of(kTaskWork, work), [&](auto begin, auto end) {
    const Temporary pixels(bands.most_floats());
    Bands::Band band{};
    for (std::int64_t task = begin; task < end; ++task) {
      if (task == begin || task % panels == 0) band = bands.copy(task / panels, pixels.get());
      multiply_band(pixels.get(), band, task % panels * nr);
    }
  });
}

void correlate_channels(const Correlation& c) {
  const Bands bands(c.source, c.down, c.across);
  const std::vector<DepthwiseTap> taps = bands.taps(c.taps_across);
  const std::int64_t work = bands.most_floats() * (std::ssize(taps) + 1);
  parallel_for(bands.count(), parts_of(kTaskWork, work), [&](auto begin, auto end) {
    const Temporary pixels(bands.most_floats());
    for (std::int64_t number = begin; number < end; ++number) {
      const Bands::Band band = bands.copy(number, pixels.get());
      for (std::int64_t i = 0; i < band.lines; ++i) {
        channels_table().depthwise({pixels.get() + i * bands.line_stride(), taps, c.across.count,
                                    bands.pixel_stride(), bands.channels()},
                                   {c.weight.data, c.bias, c.relu, c.result_line(band, i),
                                    c.across.spacing * c.result_channels});
      }
    }
  });
}

auto correlation_of(const WindowCall& call) {
  return call.is_depthwise ? correlate_channels : correlate;
}

void conv2d(const KernelArgs& args) {
  const SubnormalScope flush(subnormal_mode_of_products());
  const auto call = read_call<WindowCall>(args);
  const KernelOperand& w = args.in[1];
  correlation_of(call)({args.in[0],
                        forward_axis(call.down()),
                        forward_axis(call.across()),
                        {data<const float>(w), w.cols, 1},
                        call.taps_x,
                        args.out[0],
                        call.out_width,
                        w.cols,
                        args.in.size() > 2 ? data<const float>(args.in[2]) : nullptr,
                        call.relu});
}

void image_gradient(const WindowCall& call, const KernelOperand& w, const KernelOperand& g,
                    const KernelOperand& out) {
  for (std::int64_t y = 0; y < std::min(call.stride_y, call.height); ++y) {
    for (std::int64_t x = 0; x < std::min(call.stride_x, call.width); ++x) {
      correlation_of(call)({g,
                            backward_axis(call.down(), y),
                            backward_axis(call.across(), x),
                            {data<const float>(w), 1, w.cols},
                            call.taps_x,
                            out,
                            call.width,
                            call.channels});
    }
  }
}

// The gradient of the weight. A tile's rows are floats of a window, and its terms are pixels.
class WeightGradient {
 public:
  WeightGradient(const WindowCall& call, const KernelOperand& x, const KernelOperand& g)
      : g_(g),
        down_(forward_axis(call.down())),
        across_(forward_axis(call.across())),
        bands_(x, down_, across_),
        runs_(bands_.run_starts()),
        depthwise_(call.is_depthwise ? bands_.taps(call.taps_x) : std::vector<DepthwiseTap>()),
        cols_(g.cols / (down_.count * across_.count)) {
    for (std::int64_t i = 0; i < bands_.most_lines(); ++i) {
      line_starts_.push_back(i * bands_.line_stride());
    }
  }

  // The partial sums depend on the shapes alone, so the result does not depend on the threads.
  void write(const KernelOperand& out) const {
    const std::int64_t nr = depthwise_.empty() ? gemm_table().tile_cols : cols_;
    const std::int64_t panels = parts_of(cols_, nr);
    const std::int64_t work = g_.size() * out.rows;
    const std::int64_t partials = std::clamp<std::int64_t>(
        std::min({kPartialSums / out.size(), work / kTaskWork, bands_.count()}), 1, kMostPartials);
    const Temporary sums(std::max<std::int64_t>((partials - 1) * out.size(), 1));
    const auto run = [&](std::int64_t begin, std::int64_t end) {
      while (begin < end) {
        const std::int64_t part = begin / panels, last = std::min(end, (part + 1) * panels);
        add_bands({bands_.count() * part / partials, bands_.count() * (part + 1) / partials},
                  {begin % panels * nr, std::min(cols_, (last - part * panels) * nr)},
                  part == 0 ? data<float>(out) : sums.get() + (part - 1) * out.size());
        begin = last;
      }
    };
    parallel_for(partials * panels, parts_of(kTaskWork * partials * panels, work), run);

    float* total = data<float>(out);
    for (std::int64_t part = 1; part < partials; ++part) {
      const float* own = sums.get() + (part - 1) * out.size();
      std::transform(total, total + out.size(), own, total, std::plus());
    }
  }

 private:
  using Range = std::array<std::int64_t, 2>;

  void add_bands(Range numbers, Range cols, float* sums) const {
    const GemmTable& table = gemm_table();
    const std::int64_t nr = table.tile_cols;
    const bool is_panel = cols_ == nr || 2 * cols_ == nr;  // whole vectors need no packing
    const Temporary pixels(bands_.most_floats()), panel(bands_.most_lines() * across_.count * nr);
    for (std::int64_t number = numbers[0]; number < numbers[1]; ++number) {
      check_interrupt();
      const Bands::Band band = bands_.copy(number, pixels.get());
      const float* g =
          data<const float>(g_) + band.image * g_.cols + band.first_line * across_.count * cols_;
      if (!depthwise_.empty()) {
        if (number == numbers[0]) std::fill_n(sums, std::ssize(depthwise_) * cols_, 0.0F);
        add_lines(pixels.get(), band.lines, g, sums);
        continue;
      }
      for (std::int64_t j = cols[0]; j < cols[1]; j += nr) {
        const std::int64_t count = std::min(nr, cols_ - j);
        if (!is_panel)
          table.pack_b({g + j, cols_, 1}, band.lines * across_.count, count, panel.get());
        add_tiles({.a = pixels.get(),
                   .a_row_stride = 1,
                   .a_k_stride = bands_.pixel_stride(),
                   .b = is_panel ? g : panel.get(),
                   .b_k_stride = is_panel ? cols_ : nr,
                   .c = sums + j,
                   .c_stride = cols_,
                   .rows = 0,
                   .cols = count,
                   .k = across_.count,
                   .accumulate = number > numbers[0],
                   .run_starts = {line_starts_.data(), static_cast<std::size_t>(band.lines)}});
      }
    }
  }

  void add_lines(const float* pixels, std::int64_t lines, const float* g, float* sums) const {
    for (std::int64_t i = 0; i < lines; ++i) {
      channels_table().depthwise_grad({pixels + i * bands_.line_stride(), depthwise_, across_.count,
                                       bands_.pixel_stride(), cols_},
                                      g + i * across_.count * cols_, sums);
    }
  }

  void add_tiles(const MicroTile& first) const {
    const GemmTable& table = gemm_table();
    MicroTile tile = first;
    for (const std::int64_t start : runs_) {
      for_tiles(bands_.run_length(), table.tile_rows, [&](std::int64_t i, std::int64_t rows) {
        tile.a = first.a + start + i;
        tile.rows = rows;
        table.tile(tile);
        tile.c += rows * cols_;
      });
    }
  }

  const KernelOperand& g_;
  GridAxis down_, across_;
  Bands bands_;
  std::vector<std::int64_t> runs_, line_starts_;
  std::vector<DepthwiseTap> depthwise_;  // empty for other convolutions
  std::int64_t cols_;
};

void conv2d_grad(const KernelArgs& args) {
  const SubnormalScope flush(subnormal_mode_of_products());
  const auto call = read_call<WindowCall>(args);
  const KernelOperand* out = args.out.data();
  if ((call.wanted & 1) != 0) image_gradient(call, args.in[1], args.in[2], *out++);
  if ((call.wanted & 2) != 0) WeightGradient(call, args.in[0], args.in[2]).write(*out);
}

}  // namespace

void register_convolution(KernelTable& table) {
  set_kernel(table, OpId::conv2d, conv2d);
  set_kernel(table, OpId::conv2d_grad, conv2d_grad);
}

}  // namespace spiraltorch::cpu
