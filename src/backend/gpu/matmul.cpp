// The portable GPU matrix product, and the linear layer that is built on it.
#include "runtime/calls/matmul.hpp"

#include <algorithm>
#include <array>

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/task.hpp"
#include "backend/gpu/temporary.hpp"
#include "backend/gpu/wgsl.hpp"
#include "spiraltorch/runtime/kernel.hpp"

namespace spiraltorch::gpu {
namespace {

/// The epilogue that is fused into a product: a bias and ReLU.
struct ProductEnd {
  const KernelOperand* bias = nullptr;  ///< a row that is added to every row of the result
  bool relu = false;
};

constexpr std::int64_t kDotThreads = 128;
constexpr std::int64_t kJoinThreads = 256;
constexpr std::int64_t kBusyTiles = 128;  // about one per multiprocessor of a large GPU
constexpr std::int64_t kNarrowCols = 16;  // of matmul_16.wgsl
constexpr std::int64_t kInnerSlice = 16;  // BK of matmul_slices.wgsl

// NOLINTBEGIN(bugprone-throwing-static-initialization): only a lack of memory at the start throws
const Shader kDot{"matmul",
                  {wgsl::matmul_params, wgsl::matmul_c_words, wgsl::total_plain, wgsl::matmul_dot},
                  false,
                  "dot"};
const Shader kDotSubgroup{
    "matmul",
    {wgsl::matmul_params, wgsl::matmul_c_words, wgsl::total_subgroup, wgsl::matmul_dot},
    false,
    "dot"};
const Shader kJoinPieces{
    "matmul", {wgsl::matmul_params, wgsl::matmul_c_words, wgsl::matmul_join}, false, "join"};
// NOLINTEND(bugprone-throwing-static-initialization)

// Selects the tiled shader. It loads an operand as vec4 if the operand's rows run across the inner
// dimension, and its number of columns allows it.
const Shader& tiled_shader(const KernelArgs& args, const MatmulCall& call, std::int64_t first_col,
                           std::int64_t tile_cols) {
  static const std::array<Shader, 24> shaders = [] {
    const std::array tiles{wgsl::matmul_16, wgsl::matmul_64, wgsl::matmul_128};
    std::array<Shader, 24> all;
    for (std::size_t i = 0; i < all.size(); ++i) {
      all[i] = {"matmul",
                {wgsl::matmul_params, (i & 1U) != 0 ? wgsl::matmul_a_fours : wgsl::matmul_a_words,
                 (i & 2U) != 0 ? wgsl::matmul_b_fours : wgsl::matmul_b_words,
                 (i & 4U) != 0 ? wgsl::matmul_c_fours : wgsl::matmul_c_words, wgsl::matmul_slices,
                 tiles[i / 8]}};
    }
    return all;
  }();
  const auto fours = [](const KernelOperand& x) { return x.cols % 4 == 0 ? 1U : 0U; };
  const unsigned a_fours = call.trans_a ? fours(args.in[0]) : 0U;
  const unsigned b_fours = !call.trans_b && first_col % 4 == 0 ? fours(args.in[1]) : 0U;
  const auto tile = static_cast<unsigned>(tile_cols / 64);
  return shaders[a_fours + 2 * b_fours + 4 * fours(args.out[0]) + 8 * tile];
}

class TiledProduct {
 public:
  // The result may cover only some of b's columns, starting at `first_col`.
  TiledProduct(const KernelArgs& args, const MatmulCall& call, std::int64_t first_col = 0)
      : args_(args),
        call_(call),
        first_col_(first_col),
        device_(device_of(args)),
        out_(args.out[0]),
        rows_(out_.rows / call.batches),
        inner_(call.trans_a ? args.in[0].rows / call.batches : args.in[0].cols),
        side_(tile_side()),
        piece_length_(ceil_div(ceil_div(inner_, wanted_pieces()), kInnerSlice) * kInnerSlice),
        pieces_(ceil_div(inner_, piece_length_)) {}

  void run(const ProductEnd& end) const {
    if (pieces_ == 1) return multiply_tiles(out_, call_.accumulate, end);
    const Temporary products(out_, {pieces_, out_.size()});
    multiply_tiles(products.operand, false, {});
    const std::int64_t across = pieces_ <= 16 ? kJoinThreads : 16;
    Task join(device_, kJoinPieces,
              {{"WG", kJoinThreads},
               {"ACROSS", across},
               {"ACCUMULATE", call_.accumulate},
               {"BIAS", end.bias != nullptr},
               {"RELU", end.relu}});
    join.bind(products.operand).bind(products.operand).bind(out_);
    dispatch(join, end, ceil_div(out_.size(), across));
  }

 private:
  [[nodiscard]] std::int64_t tiles(std::int64_t side) const {
    return call_.batches * ceil_div(rows_, side) * ceil_div(out_.cols, side);
  }

  // Chooses the tile size. Thin results with contiguous operands use one workgroup per element, and
  // large tiles are used once they fill the GPU.
  [[nodiscard]] std::int64_t tile_side() const {
    const bool along_a = !call_.trans_a || args_.in[0].cols == 1;
    const bool along_b = call_.trans_b || args_.in[1].cols == 1;
    const std::int64_t shorter = std::min(rows_, out_.cols);
    if (along_a && along_b && shorter <= 8 && inner_ >= 64) return 1;
    return (shorter > 64 || out_.cols <= kNarrowCols) && tiles(128) >= kBusyTiles ? 128 : 64;
  }

  // A large tile is narrow if that covers all columns of the result.
  [[nodiscard]] std::int64_t tile_cols() const {
    return side_ == 128 && out_.cols <= kNarrowCols ? kNarrowCols : side_;
  }

  // Returns the number of split-K pieces. With too few tiles the inner dimension is split, if it is
  // long enough to justify a second dispatch.
  [[nodiscard]] std::int64_t wanted_pieces() const {
    const std::int64_t most = inner_ / (side_ == 1 ? 32 * kDotThreads : 8 * kInnerSlice);
    if (tiles(side_) >= kBusyTiles || most < 4 || call_.batches > 1) return 1;
    const auto room = static_cast<std::int64_t>(device_.limits().binding_bytes / 4) / out_.size();
    return std::max<std::int64_t>(1, std::min({most, room, 4 * kBusyTiles / tiles(side_)}));
  }

  void multiply_tiles(const KernelOperand& to, bool accumulate, const ProductEnd& end) const {
    const Constant adds{"ACCUMULATE", accumulate}, split{"SPLIT", pieces_ > 1};
    const Constant batched{"BATCHED", call_.batches > 1};
    const Constant bias{"BIAS", end.bias != nullptr}, relu{"RELU", end.relu};
    const Constant trans_a{"TRANS_A", call_.trans_a}, trans_b{"TRANS_B", call_.trans_b};
    const Constant rows{"TILE_ROWS", side_}, cols{"TILE_COLS", tile_cols()};
    const Shader& dot = device_.limits().subgroups ? kDotSubgroup : kDot;
    Task task = side_ == 1
                    ? Task(device_, dot, {{"WG", kDotThreads}, split, batched, adds, bias, relu})
                    : Task(device_, tiled_shader(args_, call_, first_col_, tile_cols()),
                           {rows, cols, trans_a, trans_b, split, batched, adds, bias, relu});
    task.bind(args_.in[0]).bind(args_.in[1]).bind(to);
    dispatch(task, end, pieces_ * tiles(side_));
  }

  void dispatch(Task& task, const ProductEnd& end, std::int64_t workgroups) const {
    const KernelOperand& a = args_.in[0];
    const KernelOperand& b = args_.in[1];
    task.bind(end.bias != nullptr ? *end.bias : b);
    const std::int64_t count = call_.batches;
    task.u(rows_).u(out_.cols).u(inner_).u(a.rows / count).u(a.cols).u(b.rows / count).u(b.cols);
    task.u(ceil_div(out_.cols, side_)).u(tiles(side_) / count).u(pieces_ * count);
    task.u(piece_length_).u(first_col_);
    task.run(static_cast<std::uint64_t>(workgroups));
  }

  const KernelArgs& args_;
  MatmulCall call_;
  std::int64_t first_col_;
  Device& device_;
  const KernelOperand& out_;
  std::int64_t rows_, inner_, side_, piece_length_, pieces_;
};

// out[0] = op(in[0])·op(in[1]).
void matmul(const KernelArgs& args) { TiledProduct(args, read_call<MatmulCall>(args)).run({}); }

// The linear layer is one matrix product, and its gradients are composed of existing kernels.

void linear(const KernelArgs& args) {
  const auto call = read_call<LinearCall>(args);
  TiledProduct(args, {}, call.first_col)
      .run({.bias = args.in.size() > 2 ? &args.in[2] : nullptr, .relu = call.relu});
}

void linear_grad(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  KernelOperand g = args.in[2];
  std::shared_ptr<Buffer> masked;
  if (args.in.size() > 3) {
    masked = Buffer::allocate(g.buffer->device(), static_cast<std::size_t>(g.size()) * 4);
    const KernelOperand out = operand(*masked, {g.rows, g.cols});
    run_op(OpId::relu_grad, {args.in[3], g}, {out});
    g = out;
  }
  const KernelOperand* out = args.out.data();
  const std::int64_t wanted = args.ints[0];
  if ((wanted & 1) != 0)
    run_op(OpId::matmul, {g, args.in[1]}, {*out++}, MatmulCall{.trans_b = true});
  if ((wanted & 2) != 0) run_op(OpId::matmul, {x, g}, {*out++}, MatmulCall{.trans_a = true});
  if ((wanted & 4) != 0) run_op(OpId::sum, {g}, {*out}, {0});
}

}  // namespace

void register_matmul(KernelTable& table) {
  set_kernel(table, OpId::matmul, matmul);
  set_kernel(table, OpId::linear, linear);
  set_kernel(table, OpId::linear_grad, linear_grad);
}

}  // namespace spiraltorch::gpu
