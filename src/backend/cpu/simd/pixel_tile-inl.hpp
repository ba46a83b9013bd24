// Tiles of pixels in which each SIMD lane holds one pixel. A sum over the channels then needs no
// shuffles, and any number of channels fills the vectors. The include guard is per target, as in
// Highway's headers.
#if defined(SPIRALTORCH_SIMD_PIXEL_TILE_INL) == defined(HWY_TARGET_TOGGLE)
#ifdef SPIRALTORCH_SIMD_PIXEL_TILE_INL
#undef SPIRALTORCH_SIMD_PIXEL_TILE_INL
#else
#define SPIRALTORCH_SIMD_PIXEL_TILE_INL
#endif

#include <algorithm>
#include <bit>
#include <cstdint>
#include <memory>
#include <numbers>
#include <utility>

#include "backend/cpu/simd/row_loop-inl.hpp"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE::pixel_tile {

namespace hn = hwy::HWY_NAMESPACE;
using detail::FloatRows;
using row_loop::Floats;
using Lanes = row_loop::Tag<float>;

constexpr auto kLanes = static_cast<std::int64_t>(hn::MaxLanes(Lanes()));
constexpr std::int64_t kPixels = 2 * kLanes;

/// A value for each pixel of a tile. With two vectors, one computes while the other waits.
struct alignas(kPixels * sizeof(float)) Number {
  hn::Vec<Lanes> low, high;

  Number() = default;
  HWY_INLINE Number(Floats first, Floats second) : low(first.v), high(second.v) {}
  // NOLINTNEXTLINE(google-explicit-constructor): so numbers take part in formulas
  HWY_INLINE Number(float x) : low(hn::Set(Lanes(), x)), high(low) {}
};

#define SPIRALTORCH_UNARY(name)                                             \
  HWY_INLINE Number name(Number a) {                                        \
    return {row_loop::name(Floats(a.low)), row_loop::name(Floats(a.high))}; \
  }
#define SPIRALTORCH_BINARY(name)                                                           \
  HWY_INLINE Number name(Number a, Number b) {                                             \
    return {row_loop::name(Floats(a.low), b.low), row_loop::name(Floats(a.high), b.high)}; \
  }
SPIRALTORCH_UNARY(operator-)
SPIRALTORCH_UNARY(root)
SPIRALTORCH_UNARY(magnitude)
SPIRALTORCH_BINARY(operator+)
SPIRALTORCH_BINARY(operator-)
SPIRALTORCH_BINARY(operator*)
SPIRALTORCH_BINARY(operator/)
SPIRALTORCH_BINARY(with_sign)
SPIRALTORCH_BINARY(at_least)
SPIRALTORCH_BINARY(at_most)
#undef SPIRALTORCH_UNARY
#undef SPIRALTORCH_BINARY

/// Unlike `at_least`, it may lose a NaN.
HWY_INLINE Number larger(Number a, Number b) {
  return {hn::Max(a.low, b.low), hn::Max(a.high, b.high)};
}
HWY_INLINE Number fused(Number a, Number b, Number c) {
  return {hn::MulAdd(a.low, b.low, c.low), hn::MulAdd(a.high, b.high, c.high)};
}
HWY_INLINE Number where_at_most(Number a, Number b, Number yes, Number no) {
  return {row_loop::where_at_most(Floats(a.low), b.low, yes.low, no.low),
          row_loop::where_at_most(Floats(a.high), b.high, yes.high, no.high)};
}

// The passes spend most of their time in the next two functions. They take half the instructions of
// Highway's, which also handle negative and subnormal numbers. Both propagate NaN.

/// Applies a function to the bits of x, as signed integers.
template <class Function>
HWY_INLINE Number with_bits(Number x, const Function& function) {
  const hn::RebindToSigned<Lanes> d;
  return {hn::BitCast(Lanes(), function(d, hn::BitCast(d, x.low))),
          hn::BitCast(Lanes(), function(d, hn::BitCast(d, x.high)))};
}
constexpr std::int32_t kBitsOfOne = std::bit_cast<std::int32_t>(1.0F);
constexpr float kLog2 = std::numbers::ln2_v<float>;

/// Returns eˣ − 1 for 0 ≤ x ≤ 80, from x = n·log 2 + r and the Taylor series in r.
HWY_INLINE Number exp_minus_1(Number x) {
  constexpr float kRounder = 0x1.8p23F;  // a sum with it has an integer in its lowest bits
  constexpr float kHigh = 0x1.62ep-1F;   // the part of log 2 whose multiples are exact
  const Number rounded = fused(x, std::numbers::log2e_v<float>, kRounder), n = rounded - kRounder;
  const Number r = fused(n, static_cast<float>(kHigh - std::numbers::ln2), fused(n, -kHigh, x));
  const Number power = with_bits(rounded, [](auto d, auto bits) SPIRALTORCH_VECTOR_BODY {
    return hn::Add(hn::ShiftLeft<23>(bits), hn::Set(d, kBitsOfOne));
  });

  const Number square = r * r;
  const Number later =
      fused(fused(r, 1 / 5040.0F, 1 / 720.0F), square, fused(r, 1 / 120.0F, 1 / 24.0F));
  const Number series = fused(fused(later, square, fused(r, 1 / 6.0F, 0.5F)), square, r);
  return fused(series, power, power - 1.0F);
}

/// Returns log(1 + x) for x ≥ 0, from 1 + x = 2ⁿ(1 + f) and log(1 + f) = 2·atanh(f/(2 + f)).
HWY_INLINE Number log_of_1_plus(Number x) {
  const Number exponent = with_bits(x + 1.0F, [](auto d, auto bits) SPIRALTORCH_VECTOR_BODY {
    constexpr auto kLeast = std::bit_cast<std::int32_t>(std::numbers::sqrt2_v<float> / 2);
    return hn::And(hn::Sub(bits, hn::Set(d, kLeast)), hn::Set(d, 0x7F800000));
  });
  const Number inverse = with_bits(exponent, [](auto d, auto bits) SPIRALTORCH_VECTOR_BODY {
    return hn::Sub(hn::Set(d, kBitsOfOne), bits);
  });
  const Number shifted_n = with_bits(exponent, [](auto d, auto bits) SPIRALTORCH_VECTOR_BODY {
    return hn::BitCast(d, hn::ConvertTo(Lanes(), bits));
  });

  const Number f = fused(x, inverse, inverse - 1.0F), twice = f / fused(f, 0.5F, 1.0F);
  const Number square = twice * twice;
  const Number later = fused(fused(square, 1 / 2304.0F, 1 / 448.0F), square * square,
                             fused(square, 1 / 80.0F, 1 / 12.0F));
  return fused(later, square * twice, fused(shifted_n, kLog2 * 0x1p-23F, twice));
}

HWY_INLINE Number load_number(const float* from) {
  return {hn::LoadU(Lanes(), from), hn::LoadU(Lanes(), from + kLanes)};
}
HWY_INLINE void store_number(Number x, float* to) {
  hn::StoreU(x.low, Lanes(), to);
  hn::StoreU(x.high, Lanes(), to + kLanes);
}
HWY_INLINE double sum_of_pixels(Number x) { return (Floats(x.low) + x.high).total(); }

/// A `Number` for each channel, in the memory of a `Team`. A copy shares that memory.
struct Channels {
  Number* items;

  HWY_INLINE Number& operator[](std::int64_t k) const { return items[k]; }
  [[nodiscard]] HWY_INLINE float* floats() const { return reinterpret_cast<float*>(items); }
};

// Transposition, in squares of four pixels and four channels

#if HWY_TARGET != HWY_SCALAR
/// Returns four columns of every fourth row.
template <class D>
HWY_INLINE hn::Vec<D> load_quads(D d, const float* from, std::int64_t stride) {
  if constexpr (hn::MaxLanes(D()) == 4) {
    return hn::LoadU(d, from);
  } else {
    const hn::Half<D> half;
    const float* later = from + static_cast<std::int64_t>(hn::MaxLanes(hn::Half<D>())) * stride;
    return hn::Combine(d, load_quads(half, later, stride), load_quads(half, from, stride));
  }
}

template <class D>
HWY_INLINE void store_quads(D d, hn::Vec<D> x, float* to, std::int64_t stride) {
  if constexpr (hn::MaxLanes(D()) == 4) {
    hn::StoreU(x, d, to);
  } else {
    const hn::Half<D> half;
    float* later = to + static_cast<std::int64_t>(hn::MaxLanes(hn::Half<D>())) * stride;
    store_quads(half, hn::LowerHalf(half, x), to, stride);
    store_quads(half, hn::UpperHalf(half, x), later, stride);
  }
}

/// Copies four channels of one vector's pixels from rows into a tile, or with kIsStore back.
template <bool kIsStore>
HWY_INLINE void transpose_quads(float* rows, std::int64_t stride, float* tile) {
  const Lanes d;
  const auto read = [&](std::int64_t j) SPIRALTORCH_VECTOR_BODY {
    return kIsStore ? hn::LoadU(d, tile + j * kPixels) : load_quads(d, rows + j * stride, stride);
  };
  const auto write = [&](std::int64_t j, hn::Vec<Lanes> x) SPIRALTORCH_VECTOR_BODY {
    kIsStore ? store_quads(d, x, rows + j * stride, stride) : hn::StoreU(x, d, tile + j * kPixels);
  };

  const auto a = read(0), b = read(1), c = read(2), e = read(3);
  const auto low_even = hn::InterleaveLower(d, a, c), low_odd = hn::InterleaveLower(d, b, e);
  const auto high_even = hn::InterleaveUpper(d, a, c), high_odd = hn::InterleaveUpper(d, b, e);
  write(0, hn::InterleaveLower(d, low_even, low_odd));
  write(1, hn::InterleaveUpper(d, low_even, low_odd));
  write(2, hn::InterleaveLower(d, high_even, high_odd));
  write(3, hn::InterleaveUpper(d, high_even, high_odd));
}
#endif

/// Copies up to `kPixels` rows into a tile, whose other pixels become 0, or with kIsStore back.
template <bool kIsStore>
HWY_NOINLINE void transpose(FloatRows rows, float* tile) {
#if HWY_TARGET != HWY_SCALAR
  if (rows.rows == kPixels && rows.cols >= 4) {
    for (std::int64_t i = 0; i < kPixels; i += kLanes) {
      for (std::int64_t next = 0; next < rows.cols; next += 4) {
        const std::int64_t k = std::min(next, rows.cols - 4);  // the last square may overlap
        transpose_quads<kIsStore>(rows.row(i) + k, rows.stride, tile + k * kPixels + i);
      }
    }
    return;
  }
#endif
  for (std::int64_t k = 0; k < rows.cols; ++k, tile += kPixels) {
    for (std::int64_t i = 0; i < rows.rows; ++i) {
      (kIsStore ? rows.row(i)[k] : tile[i]) = kIsStore ? tile[i] : rows.row(i)[k];
    }
    if (!kIsStore) {
      std::fill(tile + rows.rows, tile + kPixels, 0.0F);
    }
  }
}

/// Reads and writes one tile at a time, for one thread. A matrix has a row for each pixel, whose
/// last columns are the channels. Stores to a null matrix do nothing.
class Team {
 public:
  /// The most `Channels` that exist at once.
  static constexpr std::int64_t kMostChannels = 8;

  HWY_INLINE explicit Team(std::int64_t width)
      : width_(width),
        memory_(std::make_unique_for_overwrite<Number[]>(
            static_cast<std::size_t>(kMostChannels * width))),
        next_(memory_.get()),
        start_(next_) {}

  /// Returns zeros that last over all tiles. It must precede the first tile.
  HWY_INLINE Channels sums() {
    const Channels found = channels();
    std::fill_n(found.floats(), width_ * kPixels, 0.0F);
    start_ = next_;
    return found;
  }

  /// Starts the tile of the pixels from `first` on, and releases the last tile's channels.
  HWY_INLINE void move_to(std::int64_t first, std::int64_t end) {
    first_ = first;
    count_ = std::min(kPixels, end - first);
    next_ = start_;
  }

  [[nodiscard]] HWY_INLINE std::int64_t width() const { return width_; }
  [[nodiscard]] HWY_INLINE Channels channels() { return {std::exchange(next_, next_ + width_)}; }
  [[nodiscard]] HWY_INLINE static Number total(Number x) { return x; }
  [[nodiscard]] HWY_INLINE static Number largest(Number x) { return x; }
  [[nodiscard]] HWY_INLINE static const float* constants(FloatRows terms, int row) {
    return terms.row(row);
  }

  /// Returns 1 in the lanes that have a pixel, and 0 in the others.
  [[nodiscard]] HWY_INLINE Number is_pixel() const {
    const Number lanes(hn::Iota(Lanes(), 1.0F), hn::Iota(Lanes(), 1.0F + kLanes));
    return where_at_most(lanes, static_cast<float>(count_), 1.0F, 0.0F);
  }

  [[nodiscard]] HWY_INLINE Channels load(FloatRows from) {
    const Channels x = channels();
    transpose<false>(own(from), x.floats());
    return x;
  }
  HWY_INLINE void store(FloatRows to, Channels x) const {
    if (to.data != nullptr) {
      transpose<true>(own(to), x.floats());
    }
  }

  /// Like `store` and `load`, for a contiguous matrix that only kernels read. Its whole tiles stay
  /// transposed.
  HWY_INLINE void keep(FloatRows to, Channels x) const {
    if (to.data == nullptr || count_ < kPixels) {
      return store(to, x);
    }
    float* tile = to.row(first_);
    for (std::int64_t k = 0; k < width_; ++k) {
      store_number(x[k], tile + k * kPixels);
    }
  }
  [[nodiscard]] HWY_INLINE Channels kept(FloatRows from) {
    if (count_ < kPixels) {
      return load(from);
    }
    const Channels x = channels();
    const float* tile = from.row(first_);
    for (std::int64_t k = 0; k < width_; ++k) {
      x[k] = load_number(tile + k * kPixels);
    }
    return x;
  }

  /// These two access an array that has a number for each pixel.
  [[nodiscard]] HWY_INLINE Number number(const float* from) const {
    return count_ == kPixels ? load_number(from + first_) : gathered(from + first_, 1);
  }
  HWY_INLINE void set_number(float* to, Number x) const {
    if (to != nullptr) {
      count_ == kPixels ? store_number(x, to + first_) : scatter(x, to + first_, 1);
    }
  }

  [[nodiscard]] HWY_INLINE Number time(FloatRows points) const {
    return gathered(points.row(first_), points.stride);
  }
  HWY_INLINE void set_time(FloatRows points, Number x) const {
    if (points.data != nullptr) {
      scatter(x, points.row(first_), points.stride);
    }
  }

  /// Returns 1 − κ‖x‖², given κ‖x‖². Near the boundary, it sums the squares again in double.
  [[nodiscard]] HWY_INLINE Number gap(FloatRows points, Channels /*x*/, Number square,
                                      double kappa) const {
    const auto half = hn::Set(Lanes(), 0.5F);
    if (hn::AllFalse(Lanes(), hn::Or(hn::Gt(square.low, half), hn::Gt(square.high, half)))) {
      return 1.0F - square;
    }
    float gaps[kPixels] = {};
    for (std::int64_t i = 0; i < count_; ++i) {
      const auto sum = row_loop::squared_norm<double>(points.row(first_ + i), width_);
      gaps[i] = static_cast<float>(1 - kappa * sum);
    }
    return where_at_most(square, 0.5F, 1.0F - square, load_number(gaps));
  }

 private:
  [[nodiscard]] HWY_INLINE FloatRows own(FloatRows matrix) const {
    return {matrix.last(width_).row(first_), count_, width_, matrix.stride};
  }

  [[nodiscard]] HWY_INLINE Number gathered(const float* from, std::int64_t stride) const {
    float values[kPixels] = {};
    for (std::int64_t i = 0; i < count_; ++i) {
      values[i] = from[i * stride];
    }
    return load_number(values);
  }
  HWY_INLINE void scatter(Number x, float* to, std::int64_t stride) const {
    float values[kPixels];
    store_number(x, values);
    for (std::int64_t i = 0; i < count_; ++i) {
      to[i * stride] = values[i];
    }
  }

  std::int64_t width_;
  std::unique_ptr<Number[]> memory_;
  Number* next_;
  Number* start_;  // where the channels of a tile begin
  std::int64_t first_ = 0;
  std::int64_t count_ = 0;
};

}  // namespace spiraltorch::cpu::HWY_NAMESPACE::pixel_tile
HWY_AFTER_NAMESPACE();

#endif
