#include "geometry/layers.hpp"

#include <array>

#include "base/checks.hpp"
#include "geometry/gradient.hpp"
#include "ops/launch.hpp"
#include "spiraltorch/runtime/kernel.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch::geometry {
namespace {

using detail::operand_of;
using Gradients = std::vector<std::optional<Tensor>>;

// One launch for what is wanted of a layer's operands, which stand first among what is saved; the
// op's inputs are what is saved, and g.
Gradients layer_gradients(OpId op, const BackwardContext& c, const BallSpace& ball) {
  Gradients gradients(c.needed.size());
  std::vector<KernelOperand> in;
  std::vector<KernelOperand> out;
  std::int64_t wanted = 0;
  for (std::size_t i = 0; i < c.saved.size(); ++i) {
    const Tensor& x = c.saved[i];
    in.push_back(operand_of(x));
    if (i >= c.needed.size() || !c.needed[i]) continue;
    gradients[i] = Tensor::empty(x.rows(), x.cols(), x.device());
    out.push_back(operand_of(*gradients[i]));
    wanted |= std::int64_t{1} << i;
  }
  in.push_back(operand_of(c.gradient));
  launch(op, in, out, BallLayerGradCall{ball, wanted});
  return gradients;
}

}  // namespace

Tensor hyperplane_logits(const PoincareBall& ball, const Tensor& x, const Tensor& normals,
                         const Tensor& offsets) {
  if (const auto gpu = detail::gpu_to_follow("hyperplane_logits", {&x, &normals, &offsets})) {
    return hyperplane_logits(ball, x.to(*gpu), normals.to(*gpu), offsets.to(*gpu));
  }
  check_row_count("hyperplane_logits", "normals", normals.shape(), x.cols());
  check_same_shape("hyperplane_logits", "offsets", offsets.shape(), {1, normals.cols()});
  const BallSpace space = space_of(ball);
  Tensor out = ops::run_new(OpId::poincare_mlr, {x.rows(), normals.cols()}, x.device(),
                            {operand_of(x), operand_of(normals), operand_of(offsets)}, space);
  const std::vector<Tensor> operands{x, normals, offsets};
  return record(std::move(out), "hyperplane_logits", operands, operands,
                [space](const BackwardContext& c) {
                  return layer_gradients(OpId::poincare_mlr_grad, c, space);
                });
}

Tensor mobius_affine(const PoincareBall& ball, const Tensor& x, const Tensor& m, const Tensor* b) {
  const std::vector<Tensor> operands = detail::on_one_device("mobius_affine", {&x, &m, b});
  check_row_count("mobius_affine", "matrix", m.shape(), x.cols());
  if (b != nullptr) check_same_shape("mobius_affine", "bias", b->shape(), {1, m.cols()});
  const BallSpace space = space_of(ball);
  Tensor result = Tensor::empty(x.rows(), m.cols(), operands[0].device());
  const Tensor product = Tensor::empty(x.rows(), m.cols(), result.device());
  std::vector<KernelOperand> in;
  for (const Tensor& operand : operands) in.push_back(operand_of(operand));
  const std::array out{operand_of(result), operand_of(product)};
  launch(OpId::poincare_linear, in, out, space);
  std::vector<Tensor> saved = operands;
  saved.push_back(product);
  return record(points_of(ball, std::move(result)), "mobius_affine", operands, saved,
                [space](const BackwardContext& c) {
                  return layer_gradients(OpId::poincare_linear_grad, c, space);
                });
}

}  // namespace spiraltorch::geometry
