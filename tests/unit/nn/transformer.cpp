#include "spiraltorch/nn/transformer.hpp"

#include <doctest/doctest.h>

#include <cmath>
#include <vector>

#include "levels.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/nn/embedding.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/runtime/parallel.hpp"

using namespace spiraltorch;

namespace {

// softmax(q·kᵀ/√d + mask)·v from single operations, for each sequence and head.
Tensor by_formula(const Tensor& qkv, const ops::AttentionOptions& options) {
  const std::int64_t dim = qkv.cols() / 3, width = dim / options.heads;
  const auto& offsets = options.lengths->offsets();
  std::vector<Tensor> sequences;
  for (std::size_t s = 1; s < offsets.size(); ++s) {
    const std::int64_t n = offsets[s] - offsets[s - 1];
    const Tensor mask = Tensor::from_fn(
        n, n, [&](auto i, auto j) { return options.causal && j > i ? -1e30 : 0.0; });
    std::vector<Tensor> heads;
    for (std::int64_t c = 0; c < dim; c += width) {
      const auto part = [&](std::int64_t k) {
        return qkv.slice({offsets[s - 1], offsets[s]}, {k * dim + c, k * dim + c + width});
      };
      const Tensor scores = part(0).matmul(part(1).transpose());
      heads.push_back(
          ops::softmax(scores / std::sqrt(static_cast<double>(width)) + mask).matmul(part(2)));
    }
    sequences.push_back(Tensor::cat_cols(heads));
  }
  return Tensor::cat_rows(sequences);
}

void check_agrees(const Tensor& got, const Tensor& want) {
  CHECK((got - want).abs().max().item() <= 1e-5 * want.abs().max().item());
}

}  // namespace

TEST_CASE("attention: the formula and its gradient, for every instruction set and thread count") {
  for (const std::int64_t width : {1, 16, 37}) {
    for (const bool causal : {false, true}) {
      const ops::AttentionOptions options{2, Sequences{3, 131, 1, 17, 64, 9}, causal};
      const Tensor x = Tensor::randn(225, 6 * width, 1), g = Tensor::randn(225, 2 * width, 2);
      const auto both = [&](Tensor (*f)(const Tensor&, const ops::AttentionOptions&), int threads) {
        const ScopedThreadCount count(threads);
        Tensor leaf = x.clone();
        leaf.requires_grad_();
        const Tensor out = f(leaf, options);
        out.backward(g);
        return Tensor::cat_cols({out.detach(), *leaf.grad()});
      };
      const Tensor want = both(by_formula, 1);
      each_level([&] {
        const Tensor got = both(ops::attention, 1);
        check_agrees(got, want);
        CHECK(both(ops::attention, 3).data() == got.data());
      });
    }
  }
}

TEST_CASE("Packed: a padded batch gives what each sequence gives alone") {
  const auto body = nn::sequential({nn::Embedding(9, 8), nn::SinusoidalPositions(4, 8),
                                    nn::Residual(nn::TransformerBlock(8, 2)), nn::MeanPooling()});
  nn::Packed model(body, {.padding = 0});
  const Tensor alone =
      Tensor::cat_rows({(*body)(Tensor(1, 3, {1, 2, 3})), (*body)(Tensor(1, 1, {4}))});
  check_agrees(model(Tensor(2, 3, {1, 2, 3, 4, 0, 0})), alone);
}

TEST_CASE("sequence layers: lengths hold for one call") {
  nn::MeanPooling mean;
  const Tensor x(3, 1, {1, 3, 8});
  CHECK(mean(x, {2, 1}).data() == std::vector<float>{2, 8});
  CHECK_THROWS_AS(mean(x, {2, 2}), Error);
  CHECK_THROWS_AS(mean(x), Error);
  CHECK(mean(x.reshape({1, 3, 1})).item() == 4);
}
