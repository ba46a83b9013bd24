// Parts of one's own, which the library takes as its own: an operation with its gradient, a module,
// a source of samples, a loss and a callback. Together they find the law of a tide.
//
// Expected output:
//   2.50·sin(0.50·hours)
#include <algorithm>
#include <cmath>
#include <cstdio>
#include <span>
#include <spiraltorch/spiraltorch.hpp>

namespace st = spiraltorch;
namespace nn = spiraltorch::nn;

st::Tensor each(const st::Tensor& x, float (*f)(float)) {
  std::vector<float> values = x.to_vector();  // a copy, so x may be on a GPU
  std::ranges::transform(values, values.begin(), f);
  return {x.rows(), x.cols(), std::span<const float>(values), {.device = x.device()}};
}

// An operation: the result, its inputs, the saved tensors and the backward function.
st::Tensor sine(const st::Tensor& x) {
  return st::record(each(x, std::sin), "sine", {x}, {x}, [](const st::BackwardContext& at) {
    return std::vector<std::optional<st::Tensor>>{at.gradient * each(at.saved[0], std::cos)};
  });
}

// A module: parameters that are registered, and `forward`.
class Wave : public nn::Module {
 public:
  Wave() {
    register_parameter("height", height_);
    register_parameter("speed", speed_);
  }
  st::Tensor forward(const st::Tensor& hours) override { return height_ * sine(speed_ * hours); }

 private:
  nn::Parameter height_{st::Tensor(1, 1, {1})};
  nn::Parameter speed_{st::Tensor(1, 1, {0.4})};
};

// A source: sample i, from any thread.
st::Sample tide(std::int64_t i) {
  const double hours = static_cast<double>(i) / 20;
  return {st::Tensor(1, 1, {hours}), st::Tensor(1, 1, {2.5 * std::sin(0.5 * hours)})};
}

// A loss: a (1,1) tensor made of operations.
st::Tensor l1_loss(const st::Tensor& predicted, const st::Tensor& target) {
  return (predicted - target).abs().mean();
}

// A callback: reads the state of the fit, and may stop it.
void stop_when_good(st::FitState& fit) { fit.stop = fit.stats.mean_loss < 1e-3; }

int main() {
  const auto wave = std::make_shared<Wave>();
  const auto samples = st::dataset::from_fn(200, tide).shuffle(1).batched(20);
  st::ModuleTrainer trainer({.optimizer = st::optim::Adam(wave->parameters(), {.lr = 0.01})});
  trainer.fit(wave, l1_loss, samples, 300, {},
              {.progress = {}, .callbacks = {st::after_epoch(stop_when_good)}});
  const auto law = wave->parameters();
  std::printf("%.2f·sin(%.2f·hours)\n", law[0].item(), law[1].item());
}
