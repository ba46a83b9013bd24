#include "train/random_stream.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "ops/random.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/dist/communicator.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch::train {
namespace {

Tensor shaped_like(const Tensor& like, const std::vector<float>& values) {
  return {like.rows(),
          like.cols(),
          std::span<const float>(values).first(static_cast<std::size_t>(like.size())),
          {.requires_grad = false, .device = like.device()}};
}

class StreamDropout final : public nn::Module {
 public:
  StreamDropout(double p, std::shared_ptr<RandomStream> random)
      : p_(p), random_(std::move(random)), rank_(distributed::current().rank()) {}
  Tensor forward(const Tensor& input) override { return random_->dropout(input, p_, rank_); }

 private:
  double p_;
  std::shared_ptr<RandomStream> random_;
  int rank_;
};

}  // namespace

std::vector<std::uint32_t> RandomStream::words(std::int64_t count) {
  constexpr std::size_t kBetweenChecks = 65536;
  std::vector<std::uint32_t> out(static_cast<std::size_t>((count + 3) / 4 * 4));
  for (std::size_t i = 0; i < out.size(); i += 4) {
    if (i > 0 && i % kBetweenChecks == 0) check_interrupt();
    const PhiloxBlock block = philox_block(state_.seed, state_.block++);
    std::copy(block.begin(), block.end(), &out[i]);
  }
  return out;
}

void RandomStream::fill_uniform(Tensor parameter, double bound) {
  const std::vector<std::uint32_t> drawn = words(parameter.size());
  std::vector<float> values(drawn.size());
  std::transform(drawn.begin(), drawn.end(), values.begin(), [bound](std::uint32_t word) {
    return static_cast<float>(bound * (2.0 * double{uniform_from_word(word)} - 1.0));
  });
  const NoGrad untracked;
  parameter.copy_(shaped_like(parameter, values));
}

void RandomStream::fill_normal(Tensor parameter) {
  const std::vector<std::uint32_t> drawn = words(parameter.size());
  std::vector<float> values(drawn.size());
  for (std::size_t i = 0; i < drawn.size(); i += 2) {
    const auto [first, second] = normals_from_words(drawn[i], drawn[i + 1]);
    values[i] = static_cast<float>(first);
    values[i + 1] = static_cast<float>(second);
  }
  const NoGrad untracked;
  parameter.copy_(shaped_like(parameter, values));
}

Tensor RandomStream::dropout(const Tensor& input, double p, int rank) {
  constexpr std::uint64_t kGoldenRatio = 0x9E3779B97F4A7C15U;  // 2⁶⁴/φ, which spreads small numbers
  const PhiloxState first{state_.seed ^ (static_cast<std::uint64_t>(rank) * kGoldenRatio),
                          state_.block};
  state_.block += static_cast<std::uint64_t>((input.size() + 3) / 4);
  return detail::dropout(input, p, first);
}

nn::ModulePtr stream_dropout(double p, std::shared_ptr<RandomStream> random) {
  return std::make_shared<StreamDropout>(p, std::move(random));
}

}  // namespace spiraltorch::train
