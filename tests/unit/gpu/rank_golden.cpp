#include "rank_golden.hpp"

#include "conformance.hpp"

// tests/golden/rank.json on a card.
TEST_CASE("card, rank: golden selections") {
  if (!conformance::adapter_here()) return;
  CHECK(rank_golden::check_selections(conformance::kGpu, std::int64_t{1} << 22) >= 900);
}

TEST_CASE("card, rank: golden ranges") {
  if (!conformance::adapter_here()) return;
  rank_golden::check_ranges(conformance::kGpu);
}

TEST_CASE("card, rank: golden bands") {
  if (!conformance::adapter_here()) return;
  for (const spiraltorch::Json& c : rank_data::file().at("bands")) {
    const auto bits = rank_data::parse_bits(c.at("bits").get<std::string>());
    const auto n = std::ssize(bits);
    const auto got = conformance::run(
        conformance::kGpu, spiraltorch::OpId::band_split, {{1, n, bits, n}},
        {{{1, n}, spiraltorch::ElementType::i32}, {{1, 3}, spiraltorch::ElementType::f64}},
        {c.at("tolerance").get<double>()},
        {c.at("above").get<std::int64_t>(), c.at("beneath").get<std::int64_t>()});
    std::string bands;
    for (const std::uint32_t band : got[0]) bands += "AHB"[band];
    CHECK(bands == c.at("expect").get<std::string>());
  }
}

TEST_CASE("card, rank: bands and gradients of tensors") {
  if (!conformance::adapter_here()) return;
  using namespace spiraltorch;
  const Tensor g = Tensor::randn(3, 700, 5);
  const BandSplit want = band_split(g, 100, 900, 0.1);
  const BandSplit got = band_split(g.to(conformance::kGpu), 100, 900, 0.1);
  CHECK(got.bands == want.bands);
  for (std::size_t i = 0; i < 3; ++i) CHECK(got.sums[i] == doctest::Approx(want.sums[i]));
  const auto gradient = [&](DeviceId device) {
    Tensor x = Tensor::randn(2, 3000, 6).to(device);
    x.requires_grad_();
    topk(x, 7).values.backward(Tensor::randn(2, 7, 8).to(device));
    return x.grad()->to(conformance::kCpu).tolist();
  };
  CHECK(gradient(conformance::kGpu) == gradient(conformance::kCpu));
}
