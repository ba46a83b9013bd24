#include "backend/gpu/kernels.hpp"

namespace spiraltorch::gpu {

const KernelTable& kernels() {
  static const KernelTable table = [] {
    KernelTable all{};
    register_data(all);
    register_gather(all);
    register_elementwise(all);
    register_embed(all);
    register_matmul(all);
    register_images(all);
    register_recurrent(all);
    register_optim(all);
    register_lists(all);
    register_attention(all);
    register_loss(all);
    register_pointwise(all);
    register_norm(all);
    register_reduce(all);
    register_search(all);
    register_softmax(all);
    register_ball(all);
    register_ball_grad(all);
    register_ball_mean(all);
    register_ball_grad_sums(all);
    register_lorentz(all);
    register_affine(all);
    register_metrics(all);
    register_mlr(all);
    register_rank(all);
    register_rank_range(all);
    register_bands(all);
    register_sampling(all);
    return all;
  }();
  return table;
}

void offer_fused_kernels(DeviceType type) {
  offer_barycenter(type);
  offer_columns(type);
  offer_epilogue(type);
  offer_quadrature(type);
}

}  // namespace spiraltorch::gpu
