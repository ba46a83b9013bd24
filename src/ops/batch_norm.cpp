#include "ops/batch_norm.hpp"

#include <array>
#include <utility>

#include "ops/launch.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch::ops {
namespace {

using Pass = SumsOverRanks::Pass;

thread_local SumsOverRanks* shared_sums = nullptr;

// Views x as a matrix with a column for each channel.
KernelOperand by_channels(const Tensor& x, const Tensor& row) {
  return operand(*x.buffer(), {x.size() / row.cols(), row.cols()});
}

// The terms are g, or x − centre without it. The products are the terms times x − centre.
ChannelSums sums_of_channels(const Tensor& x, const Tensor& centre, const Tensor* g = nullptr) {
  const std::array in{by_channels(x, centre), operand_of(centre),
                      by_channels(g != nullptr ? *g : x, centre)};
  ChannelSums out{Tensor::empty(1, centre.cols(), x.device()),
                  Tensor::empty(1, centre.cols(), x.device()), static_cast<double>(in[0].rows)};
  launch(OpId::channel_sums, std::span(in).first(g != nullptr ? 3 : 2),
         std::array{operand_of(out.terms), operand_of(out.products)});
  return out;
}

// What the backward pass needs besides the saved tensors.
struct Normalisation {
  Tensor mean, inverse_deviation, scale;
  bool follows_batch, relu;
};

Gradients batch_norm_gradients(const BackwardContext& c, const Normalisation& norm) {
  const Tensor& x = c.saved[0];
  const Tensor g = norm.relu ? run_like(OpId::relu_grad, c.saved[1], c.gradient) : c.gradient;
  Gradients out(3);
  Tensor slope = zeros(norm.mean.shape(), x.device()), shift = slope;
  const bool needs_moments = c.needed[0] && norm.follows_batch;
  if (needs_moments || c.needed[1] || c.needed[2]) {
    const ChannelSums own = sums_of_channels(x, norm.mean, &g);
    if (c.needed[1]) out[1] = own.products * norm.inverse_deviation;
    if (c.needed[2]) out[2] = own.terms;

    // Through the moments, x loses the mean of g and the part of g along the normalised values.
    if (needs_moments) {
      const ChannelSums all = SumsOverRanks::of_all(Pass::backward, own);
      const Tensor factor = norm.scale * (-1 / all.count);
      slope = all.products * norm.inverse_deviation * norm.inverse_deviation * factor;
      shift = all.terms * factor;
    }
  }
  if (!c.needed[0]) return out;

  out[0] = Tensor::empty(x.rows(), x.cols(), x.device());
  run(OpId::channel_affine,
      {by_channels(x, slope), operand_of(norm.mean), operand_of(slope), operand_of(shift),
       by_channels(g, slope), operand_of(norm.scale)},
      by_channels(*out[0], slope), {}, {0});
  return out;
}

}  // namespace

SumsOverRanks::SumsOverRanks(Pass pass) noexcept
    : pass_(pass), outer_(std::exchange(shared_sums, this)) {}

SumsOverRanks::~SumsOverRanks() { shared_sums = outer_; }

ChannelSums SumsOverRanks::of_all(Pass pass, const ChannelSums& own) {
  return shared_sums != nullptr && shared_sums->pass_ == pass ? shared_sums->add(own) : own;
}

// The second pass sums around the first one's mean, which keeps the digits of a small variance.
ChannelMoments channel_moments(const Tensor& x, std::int64_t channels) {
  const NoGrad guard;
  const ChannelSums raw =
      SumsOverRanks::of_all(Pass::forward, sums_of_channels(x, zeros({1, channels}, x.device())));
  const Tensor centre = raw.terms / raw.count;
  const ChannelSums centred = SumsOverRanks::of_all(Pass::forward, sums_of_channels(x, centre));
  const Tensor rest = centred.terms / centred.count;
  const Tensor variance = centred.products / centred.count - rest * rest;
  return {centre + rest, variance.clamp(0.0, std::nullopt), centred.count};
}

Tensor batch_norm(const Tensor& x, const ChannelMoments& moments, const Tensor& w, const Tensor& b,
                  double eps, bool relu) {
  Tensor out = Tensor::empty(x.rows(), x.cols(), x.device());
  if (x.rows() == 0) return out;
  const Tensor inverse_deviation = (moments.variance + eps).pow(-0.5);
  const Tensor scale = w.detach() * inverse_deviation;
  run(OpId::channel_affine,
      {by_channels(x, w), operand_of(moments.mean), operand_of(scale), operand_of(b)},
      by_channels(out, w), {}, {relu ? 1 : 0});
  if (!is_recorded({&x, &w, &b})) return out;

  // A running mean is copied, so that training may continue while this result exists.
  const bool follows_batch = moments.count > 0;
  const Normalisation norm{follows_batch ? moments.mean : moments.mean.clone(), inverse_deviation,
                           scale, follows_batch, relu};
  const std::vector<Tensor> saved = relu ? std::vector{x, out} : std::vector{x};
  return record(std::move(out), "batch_norm", {x, w, b}, saved,
                [norm](const BackwardContext& c) { return batch_norm_gradients(c, norm); });
}

}  // namespace spiraltorch::ops
