#include "backend/gpu/point_sets.hpp"

#include <algorithm>
#include <bit>
#include <cmath>

#include "backend/gpu/temporary.hpp"
#include "backend/gpu/wgsl.hpp"
#include "runtime/calls/ball_sums.hpp"
#include "runtime/calls/matmul.hpp"
#include "spiraltorch/base/limits.hpp"

namespace spiraltorch::gpu {
namespace {

constexpr std::int64_t kFieldsOfMeans = 7;
constexpr std::int64_t kFieldsOfDistances = 16;

Shader shader_of_sets(std::string_view name, std::initializer_list<std::string_view> parts) {
  Shader shader{name,
                {wgsl::bits, wgsl::pair, wgsl::pair_teams, wgsl::point_notes, wgsl::point_sets}};
  shader.parts.insert(shader.parts.end(), parts);
  return shader;
}

const Shader kMeasurePoints =
    shader_of_sets("point_notes", {wgsl::lorentz_margin, wgsl::point_measure});
const Shader kCentreOfSets = shader_of_sets("dist_matrix_centre", {wgsl::distances_centre});
const Shader kCentredSets = shader_of_sets("dist_matrix_factors", {wgsl::distances_factors});
const Shader kDistanceValues = shader_of_sets(
    "dist_matrix",
    {wgsl::math, wgsl::math_hyperbolic, wgsl::distances_pairs, wgsl::distances_values});
const Shader kDistanceWeights =
    shader_of_sets("dist_matrix_weights", {wgsl::distances_pairs, wgsl::distances_weights});
const Shader kDistanceGradient = shader_of_sets("dist_matrix_grad", {wgsl::distances_gradient});

std::uint64_t workgroups_of_elements(std::int64_t count) {
  return static_cast<std::uint64_t>(ceil_div(count, PointSets::kThreads));
}

// Both sets in the unit ball, minus a common centre.
struct CentredSets {
  CentredSets(const PointSets& sets, const KernelOperand& first, const KernelOperand& second)
      : x(first, {first.rows, sets.dim()}), y(second, {second.rows, sets.dim()}) {
    const Temporary centre(first, {1, sets.dim()});
    sets.task(kCentreOfSets).bind(centre.operand).run(workgroups_of_elements(sets.dim()));
    Task move = sets.task(kCentredSets);
    move.bind(centre.operand).bind(x.operand).bind(y.operand);
    move.run(sets.workgroups(first.rows + second.rows));
  }

  void multiply(const KernelOperand& out) const {
    run_op(OpId::matmul, {x.operand, y.operand}, {out}, MatmulCall{.trans_b = true});
  }

  Temporary x, y;
};

}  // namespace

void PointSpace::add_to(Task& task) const {
  const double root = std::sqrt(kappa);
  const int shift = std::ilogb(root);
  task.i(shift).pair(std::ldexp(root, -shift));
  task.pair(rim.value_or(kBallMax)).pair(ball_edge(rim.value_or(kBallMax)));
}

PointSets::PointSets(Device& device, const PointSpace& space, const KernelOperand& x,
                     const KernelOperand* y)
    : device_(device),
      space_(space),
      x_(x),
      y_(y != nullptr ? *y : x),
      count_(x.rows + (y != nullptr ? y->rows : 0)),
      dim_(space.rim ? x.cols : x.cols - 1),
      fields_(y != nullptr ? kFieldsOfDistances : kFieldsOfMeans),
      lanes_(std::bit_floor(static_cast<std::uint32_t>(std::clamp<std::int64_t>(dim_ / 8, 1, 32)))),
      notes_(device, static_cast<std::uint64_t>(count_ * fields_) * sizeof(float)) {
  task(kMeasurePoints).run(workgroups(count_));
}

Task PointSets::task(const Shader& shader, std::int64_t threads) const {
  Task made(device_, shader, {{"WG", threads}, {"LORENTZ", space_.rim ? 0 : 1}});
  made.bind(x_).bind(notes_).bind(y_);
  made.u(x_.rows).u(count_).u(dim_).u(fields_).u(lanes_);
  space_.add_to(made);
  made.f(1.0 / std::sqrt(space_.kappa)).u(0);
  return made;
}

std::uint64_t PointSets::workgroups(std::int64_t rows) const {
  return workgroups_of_elements(rows * lanes_);
}

bool distances_by_product(const KernelArgs& args, const PointSpace& space) {
  constexpr std::int64_t kLeastDim = 16;  // in fewer dimensions, many pairs are close
  const KernelOperand& x = args.in[0];
  const KernelOperand& y = args.in[1];
  const KernelOperand& out = args.out[0];
  const std::int64_t dim = space.rim ? x.cols : x.cols - 1;
  if (dim < kLeastDim || out.type != ElementType::f32 || !multiplies_pairs(x, y)) return false;

  const PointSets sets(device_of(args), space, x, &y);
  CentredSets(sets, x, y).multiply(out);
  sets.task(kDistanceValues).bind(out).run(workgroups_of_elements(out.size()));
  return true;
}

void distance_gradient_by_product(const KernelOperand& x, const KernelOperand& y,
                                  const KernelOperand& g, const KernelOperand& out,
                                  const PointSpace& space) {
  constexpr std::int64_t kThreadsOfRow = 128;
  const PointSets sets(Device::get(x.buffer->device(), "dist_matrix"), space, x, &y);
  const CentredSets centred(sets, x, y);
  const Temporary weights(x, {x.rows, y.rows});
  centred.multiply(weights.operand);

  // Turn the inner products into weights. A workgroup reads a row of g, which must be contiguous.
  std::optional<Temporary> upright;
  if (g.col_stride != 1) {
    upright.emplace(g, Shape{g.rows, g.cols});
    run_op(OpId::transpose, {transposed_view(g)}, {upright->operand});
  }
  Task weigh = sets.task(kDistanceWeights, kThreadsOfRow);
  weigh.bind(weights.operand).bind(upright ? upright->operand : g).bind(out);
  weigh.run(static_cast<std::uint64_t>(x.rows));

  // Sum over all pairs that are not close.
  const Temporary weighted(x, {x.rows, sets.dim()});
  run_op(OpId::matmul, {weights.operand, centred.y.operand}, {weighted.operand}, MatmulCall{});
  Task finish = sets.task(kDistanceGradient);
  finish.bind(centred.x.operand).bind(weighted.operand).bind(out).run(sets.workgroups(x.rows));
}

}  // namespace spiraltorch::gpu
