#include "backend/cpu/simd/channels.hpp"

#include <limits>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/channels.cpp"
#include "hwy/foreach_target.h"
// Highway's header follows foreach_target, which sets its target.
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace {

namespace hn = hwy::HWY_NAMESPACE;

// Calls Step::run for vectors that cover the channels: whole ones, then narrower ones.
template <class Step, class... Arguments>
HWY_INLINE void for_channels(std::int64_t channels, const Arguments&... arguments) {
  const hn::ScalableTag<float> whole;
  const hn::CappedTag<float, 4> some;
  constexpr auto kWhole = static_cast<std::int64_t>(hn::MaxLanes(whole));
  constexpr auto kSome = static_cast<std::int64_t>(hn::MaxLanes(some));
  std::int64_t c = 0;
  for (; c + kWhole <= channels; c += kWhole) Step::run(whole, c, arguments...);
  for (; c + kSome <= channels; c += kSome) Step::run(some, c, arguments...);
  for (; c < channels; ++c) Step::run(hn::CappedTag<float, 1>(), c, arguments...);
}

// A window of a line. `at` is its place among the line's results.
struct Window {
  const PooledLine& line;
  InsideTaps across;
  std::int64_t at;

  [[nodiscard]] HWY_INLINE std::int64_t tap(std::int64_t y, std::int64_t x) const {
    return line.down.first + y * line.step_down + across.first + x * line.step_across;
  }
  [[nodiscard]] HWY_INLINE float share() const { return line.down.share * across.share; }
};

struct Maximum {
  template <class D>
  static HWY_INLINE void run(D d, std::int64_t c, const Window& w) {
    auto most = hn::Set(d, -std::numeric_limits<float>::infinity());
    for (std::int64_t y = 0; y < w.line.down.count; ++y) {
      for (std::int64_t x = 0; x < w.across.count; ++x) {
        const auto value = hn::LoadU(d, w.line.image + w.tap(y, x) + c);
        most = hn::IfThenElse(hn::Or(hn::Gt(value, most), hn::IsNaN(value)), value, most);
      }
    }
    hn::StoreU(most, d, w.line.out + w.at + c);
  }
};

// The first tap that has the maximum takes the whole gradient.
struct MaximumGradient {
  template <class D>
  static HWY_INLINE void run(D d, std::int64_t c, const Window& w) {
    const auto most = hn::LoadU(d, w.line.maxima + w.at + c);
    auto left = hn::LoadU(d, w.line.gradient + w.at + c);
    for (std::int64_t y = 0; y < w.line.down.count; ++y) {
      for (std::int64_t x = 0; x < w.across.count; ++x) {
        const auto value = hn::LoadU(d, w.line.image + w.tap(y, x) + c);
        const auto is_hit = hn::Or(hn::Eq(value, most), hn::IsNaN(value));
        float* out = w.line.out + w.tap(y, x) + c;
        hn::StoreU(hn::Add(hn::LoadU(d, out), hn::IfThenElseZero(is_hit, left)), d, out);
        left = hn::IfThenZeroElse(is_hit, left);
      }
    }
  }
};

// Lines are summed apart, which keeps the rounding error of a whole image's mean small.
struct Average {
  template <class D>
  static HWY_INLINE void run(D d, std::int64_t c, const Window& w) {
    auto sum = hn::Zero(d);
    for (std::int64_t y = 0; y < w.line.down.count; ++y) {
      auto of_line = hn::Zero(d);
      for (std::int64_t x = 0; x < w.across.count; ++x) {
        of_line = hn::Add(of_line, hn::LoadU(d, w.line.image + w.tap(y, x) + c));
      }
      sum = hn::Add(sum, of_line);
    }
    hn::StoreU(hn::Mul(sum, hn::Set(d, w.share())), d, w.line.out + w.at + c);
  }
};

struct AverageGradient {
  template <class D>
  static HWY_INLINE void run(D d, std::int64_t c, const Window& w) {
    const auto part = hn::Mul(hn::LoadU(d, w.line.gradient + w.at + c), hn::Set(d, w.share()));
    for (std::int64_t y = 0; y < w.line.down.count; ++y) {
      for (std::int64_t x = 0; x < w.across.count; ++x) {
        float* out = w.line.out + w.tap(y, x) + c;
        hn::StoreU(hn::Add(hn::LoadU(d, out), part), d, out);
      }
    }
  }
};

template <class Step>
void pool_line(const PooledLine& given) {
  const PooledLine line = given;  // a copy: stores of vectors could be to anything else
  std::int64_t at = 0;
  for (const InsideTaps& across : line.across) {
    for_channels<Step>(line.channels, Window{line, across, at});
    at += line.channels;
  }
}

struct ChannelSums {
  template <class D>
  static HWY_INLINE void run(D d, std::int64_t c, const ChannelRows& job, float* of_terms,
                             float* of_products) {
    const auto centre = hn::LoadU(d, job.centre + c);
    auto terms = hn::Zero(d), products = hn::Zero(d);
    for (std::int64_t at = c; at < job.rows * job.channels; at += job.channels) {
      const auto centred = hn::Sub(hn::LoadU(d, job.x + at), centre);
      const auto term = job.g != nullptr ? hn::LoadU(d, job.g + at) : centred;
      terms = hn::Add(terms, term);
      products = hn::Add(products, hn::Mul(term, centred));
    }
    hn::StoreU(terms, d, of_terms + c);
    hn::StoreU(products, d, of_products + c);
  }
};

void sum_channels(const ChannelRows& job, float* of_terms, float* of_products) {
  for_channels<ChannelSums>(job.channels, job, of_terms, of_products);
}

struct ChannelMap {
  template <class D>
  static HWY_INLINE void run(D d, std::int64_t c, const ChannelRows& job, std::int64_t row,
                             float* out) {
    const auto centred = hn::Sub(hn::LoadU(d, job.x + row + c), hn::LoadU(d, job.centre + c));
    auto sum = hn::Add(hn::Mul(centred, hn::LoadU(d, job.scale + c)), hn::LoadU(d, job.shift + c));
    if (job.g != nullptr) {
      sum = hn::Add(sum, hn::Mul(hn::LoadU(d, job.g + row + c), hn::LoadU(d, job.g_scale + c)));
    }
    if (job.relu) sum = hn::IfThenZeroElse(hn::Lt(sum, hn::Zero(d)), sum);
    hn::StoreU(sum, d, out + row + c);
  }
};

void map_channels(const ChannelRows& given, float* out) {
  const ChannelRows job = given;
  for (std::int64_t i = 0; i < job.rows; ++i) {
    for_channels<ChannelMap>(job.channels, job, i * job.channels, out);
  }
}

struct DepthwiseSum {
  template <class D>
  static HWY_INLINE void run(D d, std::int64_t c, const DepthwiseLine& line,
                             const DepthwiseResult& result, std::int64_t i) {
    const float* window = line.first_window + i * line.window_stride + c;
    auto sum = result.bias != nullptr ? hn::LoadU(d, result.bias + c) : hn::Zero(d);
    for (const DepthwiseTap& tap : line.taps) {
      sum = hn::Add(sum, hn::Mul(hn::LoadU(d, window + tap.pixel),
                                 hn::LoadU(d, result.weights + tap.weights + c)));
    }
    if (result.relu) sum = hn::IfThenZeroElse(hn::Lt(sum, hn::Zero(d)), sum);
    hn::StoreU(sum, d, result.out + i * result.out_stride + c);
  }
};

void convolve_channels(const DepthwiseLine& given, const DepthwiseResult& given_result) {
  const DepthwiseLine line = given;
  const DepthwiseResult result = given_result;
  for (std::int64_t i = 0; i < line.windows; ++i) {
    for_channels<DepthwiseSum>(line.channels, line, result, i);
  }
}

struct DepthwiseGradient {
  template <class D>
  static HWY_INLINE void run(D d, std::int64_t c, const DepthwiseLine& line, const float* gradient,
                             float* sums) {
    for (const DepthwiseTap& tap : line.taps) {
      const float* pixel = line.first_window + tap.pixel + c;
      auto sum = hn::Zero(d);
      for (std::int64_t i = 0; i < line.windows; ++i) {
        sum = hn::Add(sum, hn::Mul(hn::LoadU(d, pixel + i * line.window_stride),
                                   hn::LoadU(d, gradient + i * line.channels + c)));
      }
      hn::StoreU(hn::Add(hn::LoadU(d, sums + tap.weights + c), sum), d, sums + tap.weights + c);
    }
  }
};

void add_depthwise_gradient(const DepthwiseLine& line, const float* gradient, float* sums) {
  for_channels<DepthwiseGradient>(line.channels, line, gradient, sums);
}

}  // namespace
const ChannelsTable kChannels{pool_line<Maximum>, pool_line<MaximumGradient>,
                              pool_line<Average>, pool_line<AverageGradient>,
                              sum_channels,       map_channels,
                              convolve_channels,  add_depthwise_gradient};
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#define SPIRALTORCH_SIMD_TABLE kChannels
#define SPIRALTORCH_SIMD_GETTER channels_table
#include "backend/cpu/simd/getter.inc"
