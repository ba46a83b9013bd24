// Convolution, pooling and the parts of batch normalisation. A convolution unfolds a tile of its
// windows at a time, and leaves the products to the matrix kernels.
#include "runtime/calls/images.hpp"

#include <algorithm>
#include <optional>

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/task.hpp"
#include "backend/gpu/temporary.hpp"
#include "backend/gpu/wgsl.hpp"
#include "runtime/calls/matmul.hpp"

namespace spiraltorch::gpu {
namespace {

constexpr std::int64_t kImageThreads = 256;
constexpr std::int64_t kTileFloats = 1 << 24;  // 64 MiB, which every adapter can bind

// NOLINTBEGIN(bugprone-throwing-static-initialization): only a lack of memory at the start throws
const Shader kWindows{"windows", {wgsl::bits, wgsl::windows}};
const Shader kChannels{"channels", {wgsl::bits, wgsl::channels}};
// NOLINTEND(bugprone-throwing-static-initialization)

enum class WindowKind : std::uint8_t { patches, maxima, averages };

struct IndexRange {
  std::int64_t first, count;
};

// The operands are the shader's bindings, in their order.
void slide(const KernelArgs& args, WindowKind kind, bool is_gradient,
           std::initializer_list<KernelOperand> operands, IndexRange windows, IndexRange elements) {
  const auto call = read_call<WindowCall>(args);
  Task task(device_of(args), kWindows,
            {{"WG", kImageThreads}, {"KIND", static_cast<int>(kind)}, {"GRAD", is_gradient}});
  for (const KernelOperand& operand : operands) task.bind(operand);
  for (const WindowAxis& axis : {call.down(), call.across()}) {
    task.u(axis.size).u(axis.windows).u(axis.taps).u(axis.stride).u(axis.padding).u(axis.dilation);
  }
  task.u(call.channels).u(call.counts_padding).u(windows.first).u(windows.count);
  task.u(elements.first).u(elements.count);
  task.run(static_cast<std::uint64_t>(ceil_div(elements.count, kImageThreads)));
}

// Calls body(windows) for each tile. `result` has a row for each image.
template <class Body>
void for_window_tiles(const KernelOperand& w, const KernelOperand& result, const Body& body) {
  const std::int64_t all = result.size() / w.cols;
  const std::int64_t most = std::max<std::int64_t>(kTileFloats / std::max(w.rows, w.cols), 1);
  for (std::int64_t first = 0; first < all; first += most) {
    body(IndexRange{first, std::min(most, all - first)});
  }
}

void unfold(const KernelArgs& args, IndexRange windows, const KernelOperand& patches) {
  const KernelOperand& x = args.in[0];
  slide(args, WindowKind::patches, false, {x, x, x, patches}, windows, {0, patches.size()});
}

// The rows of a tile's windows in a convolution's result or its gradient. An operand is a
// whole buffer, so the rows are copied unless there is only one tile.
class TileRows {
 public:
  TileRows(const KernelOperand& whole, IndexRange windows, std::int64_t cols)
      : whole_(whole), offset_(static_cast<std::uint64_t>(4 * windows.first * cols)) {
    const Shape shape{windows.count, cols};
    rows_ = shape.size() == whole.size() ? operand(*whole.buffer, shape)
                                         : copy_.emplace(whole, shape).operand;
  }

  [[nodiscard]] const KernelOperand& rows() const { return rows_; }
  void read(Device& device) const {
    if (copy_) copy_block(device, block_of(whole_), offset_, block_of(rows_), 0, bytes_of(rows_));
  }
  void write(Device& device) const {
    if (copy_) copy_block(device, block_of(rows_), 0, block_of(whole_), offset_, bytes_of(rows_));
  }

 private:
  const KernelOperand& whole_;
  std::uint64_t offset_;
  std::optional<Temporary> copy_;
  KernelOperand rows_;
};

void conv2d(const KernelArgs& args) {
  const KernelOperand& w = args.in[1];
  const LinearCall linear{.relu = read_call<WindowCall>(args).relu};
  for_window_tiles(w, args.out[0], [&](IndexRange windows) {
    const Temporary patches(w, {windows.count, w.rows});
    const TileRows out(args.out[0], windows, w.cols);
    unfold(args, windows, patches.operand);
    if (args.in.size() > 2) {
      run_op(OpId::linear, {patches.operand, w, args.in[2]}, {out.rows()}, linear);
    } else {
      run_op(OpId::linear, {patches.operand, w}, {out.rows()}, linear);
    }
    out.write(device_of(args));
  });
}

// Returns the elements of the lines that some windows touch, and of those between them.
IndexRange touched_elements(const WindowCall& call, IndexRange windows) {
  const auto line_of = [&](std::int64_t window, std::int64_t distance) {
    const std::int64_t line = window / call.out_width;
    const std::int64_t y = line % call.out_height * call.stride_y + distance - call.padding_y;
    return line / call.out_height * call.height + std::clamp<std::int64_t>(y, 0, call.height - 1);
  };
  const std::int64_t first = line_of(windows.first, 0), floats = call.width * call.channels;
  const std::int64_t last =
      line_of(windows.first + windows.count - 1, (call.taps_y - 1) * call.dilation_y);
  return {first * floats, (last - first + 1) * floats};
}

void conv2d_grad(const KernelArgs& args) {
  const auto call = read_call<WindowCall>(args);
  const KernelOperand &w = args.in[1], &by_x = args.out.front(), &by_w = args.out.back();
  if ((call.wanted & 1) != 0) run_op(OpId::fill, {}, {by_x}, {}, {0.0});
  for_window_tiles(w, args.in[2], [&](IndexRange windows) {
    const Temporary tile(w, {windows.count, w.rows});
    const KernelOperand& patches = tile.operand;
    const TileRows g(args.in[2], windows, w.cols);
    g.read(device_of(args));
    if ((call.wanted & 1) != 0) {
      run_op(OpId::matmul, {g.rows(), w}, {patches}, MatmulCall{.trans_b = true});
      slide(args, WindowKind::patches, true, {patches, patches, patches, by_x}, windows,
            touched_elements(call, windows));
    }
    if ((call.wanted & 2) != 0) {
      unfold(args, windows, patches);
      run_op(OpId::matmul, {patches, g.rows()}, {by_w},
             MatmulCall{.trans_a = true, .accumulate = windows.first > 0});
    }
  });
}

template <WindowKind kKind>
void pool2d(const KernelArgs& args) {
  const KernelOperand &x = args.in[0], &out = args.out[0];
  slide(args, kKind, false, {x, x, x, out}, {}, {0, out.size()});
}

template <WindowKind kKind>
void pool2d_grad(const KernelArgs& args) {
  const KernelOperand &g = args.in[0], &out = args.out[0];
  const KernelOperand& x = kKind == WindowKind::maxima ? args.in[1] : g;
  slide(args, kKind, true, {x, args.in.back(), g, out},
        {0, g.size() / read_call<WindowCall>(args).channels}, {0, out.size()});
}

constexpr std::int64_t kRowsOfChannelSum = 32;  // that one thread sums for `channel_sums`

// A thread computes one element of the last operand.
void pass_over_channels(const KernelArgs& args, bool writes_terms, bool has_g,
                        std::initializer_list<KernelOperand> operands) {
  const KernelOperand& x = args.in[0];
  Task task(device_of(args), kChannels,
            {{"WG", kImageThreads}, {"TERMS", writes_terms}, {"BAND", kRowsOfChannelSum}});
  for (const KernelOperand& operand : operands) task.bind(operand);
  task.u(x.size()).u(x.cols).u(has_g).u(!writes_terms && args.ints[0] != 0);
  task.run(static_cast<std::uint64_t>(ceil_div(std::rbegin(operands)->size(), kImageThreads)));
}

void channel_sums(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  const Shape bands{ceil_div(x.rows, kRowsOfChannelSum), x.cols};
  const Temporary terms(x, bands), products(x, bands);
  pass_over_channels(args, true, args.in.size() > 2,
                     {x, args.in[1], x, x, args.in.back(), products.operand, terms.operand});
  run_op(OpId::sum, {terms.operand}, {args.out[0]}, {0});
  run_op(OpId::sum, {products.operand}, {args.out[1]}, {0});
}

void channel_affine(const KernelArgs& args) {
  const auto& in = args.in;
  const bool has_g = in.size() > 4;
  pass_over_channels(args, false, has_g,
                     {in[0], in[1], in[2], in[3], in[has_g ? 4 : 0], in.back(), args.out[0]});
}

}  // namespace

void register_images(KernelTable& table) {
  set_kernel(table, OpId::conv2d, conv2d);
  set_kernel(table, OpId::conv2d_grad, conv2d_grad);
  set_kernel(table, OpId::max_pool2d, pool2d<WindowKind::maxima>);
  set_kernel(table, OpId::avg_pool2d, pool2d<WindowKind::averages>);
  set_kernel(table, OpId::max_pool2d_grad, pool2d_grad<WindowKind::maxima>);
  set_kernel(table, OpId::avg_pool2d_grad, pool2d_grad<WindowKind::averages>);
  set_kernel(table, OpId::channel_sums, channel_sums);
  set_kernel(table, OpId::channel_affine, channel_affine);
}

}  // namespace spiraltorch::gpu
