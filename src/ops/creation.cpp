#include "spiraltorch/ops/creation.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <numeric>
#include <span>
#include <utility>

#include "base/checks.hpp"
#include "base/word_stream.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/detail.hpp"

namespace spiraltorch::ops {
namespace {

// Without a seed, one block of the library's generator seeds the stream.
WordStream words_of(std::optional<std::uint64_t> seed) {
  if (!seed) {
    const PhiloxState state = reserve_random_words(2);
    const PhiloxBlock block = philox_block(state.seed, state.block);
    seed = (std::uint64_t{block[1]} << 32U) | block[0];
  }
  return {*seed, 0, PhiloxDomain::tensors};
}

// Lets `fill` write integers between `first` and `last` on the host, in the narrowest type.
template <class Fill>
IndexTensor filled_integers(Shape shape, std::int64_t first, std::int64_t last, const Fill& fill) {
  const bool is_narrow = std::in_range<std::int32_t>(first) && std::in_range<std::int32_t>(last);
  IndexTensor out =
      IndexTensor::empty(shape.rows, shape.cols, is_narrow ? ElementType::i32 : ElementType::i64);
  void* memory = host_view(*out.buffer());
  const auto size = static_cast<std::size_t>(shape.size());
  if (is_narrow) {
    fill(std::span(static_cast<std::int32_t*>(memory), size));
  } else {
    fill(std::span(static_cast<std::int64_t*>(memory), size));
  }
  return out;
}

// Unsigned numbers hold the distance of any two integers.
std::uint64_t distance_between(std::int64_t low, std::int64_t high) {
  return high > low ? static_cast<std::uint64_t>(high) - static_cast<std::uint64_t>(low) : 0;
}

// Calls make(rows, cols), unless there are no elements.
template <class Make>
Tensor with_sizes(std::string_view op, const Sizes& sizes, TensorOptions options,
                  const Make& make) {
  detail::check_sizes(op, sizes);
  const auto [rows, cols] = sizes.matrix();
  Tensor out = sizes.numel() > 0 ? make(rows, cols) : Tensor::empty(rows, cols, options.device);
  out.impl()->resize(sizes);
  out.requires_grad_(options.requires_grad);
  return out;
}

}  // namespace

Tensor zeros(const Sizes& sizes, TensorOptions options) { return full(sizes, 0.0, options); }
Tensor ones(const Sizes& sizes, TensorOptions options) { return full(sizes, 1.0, options); }

Tensor full(const Sizes& sizes, double value, TensorOptions options) {
  return with_sizes("full", sizes, options, [&](std::int64_t rows, std::int64_t cols) {
    return Tensor::full(rows, cols, value, options);
  });
}

Tensor rand(const Sizes& sizes, std::optional<std::uint64_t> seed, TensorOptions options) {
  return with_sizes("rand", sizes, options, [&](std::int64_t rows, std::int64_t cols) {
    return Tensor::rand(rows, cols, seed, options);
  });
}

Tensor randn(const Sizes& sizes, std::optional<std::uint64_t> seed, TensorOptions options) {
  return with_sizes("randn", sizes, options, [&](std::int64_t rows, std::int64_t cols) {
    return Tensor::randn(rows, cols, seed, options);
  });
}

IndexTensor arange(std::int64_t start, std::int64_t stop, std::int64_t step, DeviceId device) {
  require(step != 0, Errc::invalid_value, "arange", "step: got 0, expected another number");
  const std::uint64_t span =
      step > 0 ? distance_between(start, stop) : distance_between(stop, start);
  const std::uint64_t stride = step > 0 ? distance_between(0, step) : distance_between(step, 0);
  const auto count = static_cast<std::int64_t>(std::min<std::uint64_t>(
      span == 0 ? 0 : (span - 1) / stride + 1, std::numeric_limits<std::int64_t>::max()));
  check_axes("arange", 1, count);

  const auto fill = [start, step]<class T>(std::span<T> values) {
    auto next = static_cast<std::uint64_t>(start);
    for (T& value : values) {
      value = static_cast<T>(next);
      next += static_cast<std::uint64_t>(step);
    }
  };
  return filled_integers({1, count}, start, stop, fill).to(device);
}

Tensor linspace(double start, double stop, std::int64_t steps, TensorOptions options) {
  check_finite("linspace", "start", start);
  check_finite("linspace", "stop", stop);
  check_count("linspace", "steps", steps, 0);
  check_axes("linspace", 1, steps);

  const Tensor on_host = Tensor::empty(1, steps);
  auto* values = static_cast<float*>(host_view(*on_host.buffer()));
  const auto gaps = static_cast<double>(std::max<std::int64_t>(steps - 1, 1));
  for (std::int64_t i = 0; i < steps; ++i) {
    values[i] = static_cast<float>(std::lerp(start, stop, static_cast<double>(i) / gaps));
  }
  Tensor out = on_host.to(options.device);
  out.requires_grad_(options.requires_grad);
  return out;
}

IndexTensor randint(std::int64_t low, std::int64_t high, Shape shape,
                    std::optional<std::uint64_t> seed, DeviceId device) {
  if (low >= high) {
    fail(Errc::invalid_value, "randint", text("high: got ", high, ", expected more than ", low));
  }
  check_axes("randint", shape.rows, shape.cols);
  const auto fill = [low, count = distance_between(low, high), seed]<class T>(std::span<T> values) {
    WordStream words = words_of(seed);
    for (T& value : values) {
      value = static_cast<T>(static_cast<std::uint64_t>(low) + words.below(count));
    }
  };
  return filled_integers(shape, low, high - 1, fill).to(device);
}

IndexTensor randperm(std::int64_t n, std::optional<std::uint64_t> seed, DeviceId device) {
  check_count("randperm", "n", n, 0);
  check_axes("randperm", 1, n);
  const auto fill = [seed]<class T>(std::span<T> values) {
    std::iota(values.begin(), values.end(), T{0});
    WordStream words = words_of(seed);
    shuffle_in_place(values.data(), values.size(), words);
  };
  return filled_integers({1, n}, 0, n, fill).to(device);
}

}  // namespace spiraltorch::ops
