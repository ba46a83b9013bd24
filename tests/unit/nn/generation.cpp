// Generating text in C++: the cache, sampling, tied weights, and functions as layers.
#include <doctest/doctest.h>

#include <cmath>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <random>
#include <type_traits>

#include "check_error.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/embedding.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/nn/transformer.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/ops/indices.hpp"
#include "spiraltorch/ops/kv_cache.hpp"
#include "spiraltorch/ops/sampling.hpp"
#include "spiraltorch/tensor/files.hpp"

using namespace spiraltorch;

// As a function, the layer would lose its parameters.
static_assert(!std::is_constructible_v<nn::AnyModule, std::reference_wrapper<nn::Embedding>>);

TEST_CASE("a cache gives the logits of the whole text, also after it has grown or failed") {
  manual_seed(0);
  const auto tokens = std::make_shared<nn::Embedding>(9, 20);
  const auto model = nn::sequential(
      {tokens, nn::LearnedPositions(70, 20),
       nn::TransformerBlock(20, 2, {.activation = "gelu_tanh", .causal = true}),
       nn::LastTokenPooling(), [](const Tensor& x) { return x * 0.1; }, nn::TiedLinear(tokens)});
  KVCache cache;
  Tensor all(1, 3, {1, 2, 3}), next = all;
  while (all.cols() <= 70) {
    const Tensor logits = cache.forward(*model, next);
    CHECK((logits - (*model)(all)).abs().max().item() < 1e-5);
    check_error(Errc::out_of_range, [&] { (void)cache.forward(*model, Tensor(1, 70)); });
    next = ops::to_tensor(ops::sample_logits(logits, {.top_k = 5, .top_p = 0.9}));
    all = Tensor::cat_cols({all, next});
  }
  CHECK(cache.lengths() == std::vector<std::int64_t>{70});
}

TEST_CASE("a cache takes the lengths of several sequences") {
  nn::MultiheadAttention layer(6, 2, true);
  const Tensor x = Tensor::randn(6, 6, 1), whole = layer(x, {4, 2});
  KVCache cache(4);
  (void)cache.forward(layer, ops::index_select(x, {0, 1, 2, 4}), Sequences{3, 1});
  const Tensor last = cache.forward(layer, ops::index_select(x, {3, 5}), Sequences{1, 1});
  CHECK((last - ops::index_select(whole, {3, 5})).abs().max().item() < 1e-6);

  // With the last query at the last key, cross-attention to the text gives the same.
  const SequenceScope queries(Sequences{1, 1});
  CHECK((layer.cross_attention(ops::index_select(x, {3, 5}), x, x, Sequences{4, 2}) - last)
            .abs()
            .max()
            .item() < 1e-6);
}

TEST_CASE("running sums, gathered elements and certain draws") {
  const Tensor x(2, 3, {0, 2, 0, 0, 0, 5});
  CHECK(ops::cumsum(x, Axis::cols).data() == std::vector<float>{0, 2, 2, 0, 0, 5});
  const IndexTensor drawn = ops::multinomial(x, 2, true);
  CHECK(drawn.data() == std::vector<std::int64_t>{1, 1, 2, 2});
  CHECK(ops::gather(x, Axis::cols, drawn).data() == std::vector<float>{2, 2, 5, 5});
  check_error(Errc::non_finite, [&] { (void)ops::sample_logits(x * std::nan("")); });
}

TEST_CASE("a dictionary of tensors is read back") {
  const auto path =
      std::filesystem::temp_directory_path() / text("tensors", std::random_device()());
  save_safetensors({{"a.b", Tensor(1, 2, {1, 2})}, {"c", Tensor(1, 1)}}, path.string());
  const auto part = load_safetensors(path.string(), "a.");
  std::filesystem::remove(path);
  REQUIRE(part.size() == 1);
  CHECK(part.at("b").data() == std::vector<float>{1, 2});
}

TEST_CASE("a modern block follows a cache that is copied, truncated and selected from") {
  const auto block =
      std::make_shared<nn::TransformerBlock>(12, 3,
                                             nn::TransformerOptions{.activation = "silu",
                                                                    .causal = true,
                                                                    .bias = false,
                                                                    .norm = "rms",
                                                                    .gated = true,
                                                                    .kv_heads = 1,
                                                                    .rotary_base = 100.0});
  const auto model =
      nn::sequential({[](const Tensor& x) { return x + nn::positions(x) * 0.1; }, block});
  const Tensor x = Tensor::randn(5, 12, 1), batch = x.reshape({1, 5, 12});
  const Tensor whole = (*model)(batch).detach().reshape(5, 12);
  KVCache cache;
  (void)cache.forward(*model, batch);

  KVCache fork = cache;
  fork.truncate({3});
  fork.select({0, 0});
  const SequenceScope two(Sequences{1, 2});
  const Tensor last = fork.forward(*model, ops::index_select(x, {3, 3, 4}));
  CHECK(last.allclose(ops::index_select(whole, {3, 3, 4}), 0, 1e-5));
  CHECK(fork.lengths() == std::vector<std::int64_t>{4, 5});
  CHECK(cache.lengths() == std::vector<std::int64_t>{5});
  CHECK(KVCache::active() == nullptr);
}

TEST_CASE("a cache refuses another module at the address of its own") {
  std::optional<nn::MultiheadAttention> layer(std::in_place, 4, 2, true);
  KVCache cache;
  const auto through_function = [&](const Tensor& x) { return (*layer)(x); };
  KVCache of_function;
  (void)cache.forward(*layer, Tensor(2, 4));
  (void)of_function.forward(through_function, Tensor(2, 4));
  layer.emplace(4, 2, true);
  check_error(Errc::invalid_value, [&] { (void)cache.forward(*layer, Tensor(1, 4)); });
  check_error(Errc::invalid_value,
              [&] { (void)of_function.forward(through_function, Tensor(1, 4)); });
}

TEST_CASE("a bias is stored with one axis") {
  const auto path = std::filesystem::temp_directory_path() / text("shapes", std::random_device()());
  save_safetensors_with_shapes({{"bias", Tensor(1, 2)}}, path.string(), {{"bias", {2}}});
  const SafetensorsHeader header = load_safetensors_header(path.string());
  std::filesystem::remove(path);
  CHECK(header.shapes.at("bias") == std::vector<std::int64_t>{2});
  CHECK(header.dtypes.at("bias") == "F32");
}
