#include "spiraltorch/nn/recurrent.hpp"

#include <cmath>

#include "spiraltorch/nn/conv1d.hpp"
#include "spiraltorch/nn/open.hpp"
#include "spiraltorch/nn/upsampling.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "support.hpp"

namespace {

using namespace spiraltorch;

void fill_parameters(const nn::Module& layer, double value) {
  const NoGrad guard;
  for (nn::Parameter parameter : layer.parameters()) parameter.fill_(value);
}

double logistic(double x) { return 1 / (1 + std::exp(-x)); }

}  // namespace

// With equal weights, all hidden units are equal, and all gates have the same terms.
TEST_CASE("recurrent layers follow their formulas") {
  constexpr std::int64_t kWidth = 19;
  constexpr double kWeight = 0.05;
  const Tensor x = Tensor(1, 3, {1.0F, -2.0F, 0.5F}).reshape({1, 3, 1});
  const nn::LSTM lstm(1, kWidth, {.batch_first = true});
  const nn::GRU gru(1, kWidth, {.batch_first = true});
  fill_parameters(lstm, kWeight);
  fill_parameters(gru, kWeight);

  double hidden = 0, cell = 0, of_gru = 0;
  for (const double token : x.data()) {
    const double of_input = kWeight * (token + 1), sum = of_input + kWeight * (kWidth * hidden + 1);
    cell = logistic(sum) * (cell + std::tanh(sum));
    hidden = logistic(sum) * std::tanh(cell);
    const double recalled = kWeight * (kWidth * of_gru + 1), gate = logistic(of_input + recalled);
    of_gru = gate * of_gru + (1 - gate) * std::tanh(of_input + gate * recalled);
  }

  const auto [output, state] = lstm.run(x);
  CHECK(output.sizes() == Sizes{1, 3, kWidth});
  CHECK(output.data().back() == doctest::Approx(hidden).epsilon(1e-5));
  CHECK(state.cell.value().data().front() == doctest::Approx(cell).epsilon(1e-5));
  CHECK(gru.run(x).state.hidden.value().data().back() == doctest::Approx(of_gru).epsilon(1e-5));
}

TEST_CASE("a convolution of a sequence sums its windows") {
  nn::Conv1d layer(1, 1, 2, {.padding = 1, .bias = false});
  fill_parameters(layer, 1);
  const Tensor y = (*nn::deep_copy(layer))(Tensor(1, 3, {1.0F, 2.0F, 4.0F}).reshape({1, 3, 1}));
  CHECK(y.sizes() == Sizes{1, 4, 1});
  CHECK(y.data() == std::vector<float>{1, 3, 6, 4});
}

TEST_CASE("a transposed convolution with a filter of ones repeats each pixel, as Upsample does") {
  nn::ConvTranspose2d spread(1, 1, 2, {.stride = 2, .bias = false});
  nn::Upsample twice({.scale_factor = {2}});
  fill_parameters(spread, 1);
  const Tensor x = Tensor(1, 2, {1.0F, 2.0F}).reshape({1, 1, 2, 1});
  for (const Tensor& y : {spread(x), twice(x)}) {
    CHECK(y.sizes() == Sizes{1, 2, 4, 1});
    CHECK(y.data() == std::vector<float>{1, 1, 2, 2, 1, 1, 2, 2});
  }
}
