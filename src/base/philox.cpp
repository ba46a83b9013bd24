// No a*b+c below may become one fused operation: the bits are promised on every platform. CMake
// compiles this file with -ffp-contract=off.
#include "spiraltorch/base/philox.hpp"

#include <cmath>
#include <mutex>
#include <numeric>
#include <utility>

#include "base/own_generator.hpp"
#include "base/word_stream.hpp"
#include "system/process.hpp"

namespace spiraltorch {
namespace {

struct Global {
  std::mutex mutex;
  PhiloxState state;
  // A child goes on with the parent's stream, and the lock is held for two words alone.
  static void lock();
  static void unlock();
};
constinit Global global;  // before any static object of a program, which may set the seed
[[maybe_unused]] const bool kIsForkSafe =
    (system::at_fork(Global::lock, Global::unlock, Global::unlock), true);
void Global::lock() { global.mutex.lock(); }
void Global::unlock() { global.mutex.unlock(); }

constinit thread_local PhiloxState* own_generator = nullptr;

// Calls `use` with the generator that this thread draws from.
template <class Use>
auto with_generator(const Use& use) {
  if (own_generator != nullptr) return use(*own_generator);
  const std::lock_guard lock(global.mutex);
  return use(global.state);
}

// ln x for x in (0, 1]: x = m·2^e with m in [sqrt(1/2), sqrt(2)), ln m = 2 artanh((m-1)/(m+1)) as
// its odd series; |s| <= 0.1716, so s^23 is below double precision.
double portable_log(double x) noexcept {
  int exponent = 0;
  double m = std::frexp(x, &exponent);
  if (m < 0.70710678118654752) {
    m *= 2.0;
    --exponent;
  }
  const double s = (m - 1.0) / (m + 1.0);
  const double z = s * s;
  double sum = 0.0;
  for (int k = 23; k >= 1; k -= 2) sum = sum * z + 1.0 / k;
  constexpr double kLn2High = 0x1.62e42fee00000p-1;
  constexpr double kLn2Low = 0x1.a39ef35793c76p-33;
  return exponent * kLn2High + (2.0 * s * sum + exponent * kLn2Low);
}

// cos and sin of 2πt for t in [0, 1), by octant reduction (exact: t has 24 bits) and Taylor series
// on |angle| <= π/4, where the term of degree 18 is below double precision.
std::array<double, 2> portable_cos_sin(std::uint32_t t24) noexcept {
  const std::uint32_t quadrant = (t24 + (1U << 21)) >> 22;  // nearest quarter turn
  const auto rest = static_cast<std::int32_t>(t24) - static_cast<std::int32_t>(quadrant << 22);
  const double angle = rest * (6.283185307179586477 * 0x1p-24);
  const double z = angle * angle;
  double cosine = 0.0;
  double sine = 0.0;
  for (int k = 18; k >= 2; k -= 2) cosine = (1.0 + cosine) * (-z / (k * (k - 1)));
  for (int k = 19; k >= 3; k -= 2) sine = (1.0 + sine) * (-z / (k * (k - 1)));
  cosine += 1.0;
  sine = angle * (1.0 + sine);
  switch (quadrant & 3U) {
    case 0:
      return {cosine, sine};
    case 1:
      return {-sine, cosine};
    case 2:
      return {-cosine, -sine};
    default:
      return {sine, -cosine};
  }
}

struct Product {
  std::uint64_t high;
  std::uint64_t low;
};

// 64 × 64 → 128 bits by halves.
Product multiply(std::uint64_t a, std::uint64_t b) noexcept {
  const std::uint64_t a0 = a & 0xffffffffU;
  const std::uint64_t a1 = a >> 32;
  const std::uint64_t b0 = b & 0xffffffffU;
  const std::uint64_t b1 = b >> 32;
  const std::uint64_t low = a0 * b0;
  const std::uint64_t mid = a1 * b0 + (low >> 32);
  const std::uint64_t cross = a0 * b1 + (mid & 0xffffffffU);
  return {a1 * b1 + (mid >> 32) + (cross >> 32), a * b};
}

}  // namespace

OwnGenerator::OwnGenerator(std::uint64_t seed) noexcept
    : state_{seed, 0}, outer_(std::exchange(own_generator, &state_)) {}

OwnGenerator::~OwnGenerator() { own_generator = outer_; }

void manual_seed(std::uint64_t seed) { set_rng_state({seed, 0}); }

PhiloxState rng_state() {
  return with_generator([](const PhiloxState& now) { return now; });
}

void set_rng_state(PhiloxState state) {
  with_generator([state](PhiloxState& now) { now = state; });
}

PhiloxState reserve_random_words(std::uint64_t words) {
  return with_generator([words](PhiloxState& now) {
    return std::exchange(now, {now.seed, now.block + (words + 3) / 4});
  });
}

std::array<double, 2> normals_from_words(std::uint32_t a, std::uint32_t b) noexcept {
  const double u = (static_cast<double>(a >> 8) + 1.0) * 0x1p-24;
  const double r = std::sqrt(-2.0 * portable_log(u));
  const auto [cosine, sine] = portable_cos_sin(b >> 8);
  return {r * cosine, r * sine};
}

std::uint64_t WordStream::below(std::uint64_t n) noexcept {
  if (n >> 32 != 0) return below_wide(n);
  const auto bound = static_cast<std::uint32_t>(n);
  std::uint64_t m = std::uint64_t{word()} * bound;
  if (static_cast<std::uint32_t>(m) < bound) {
    const std::uint32_t threshold = (0U - bound) % bound;
    while (static_cast<std::uint32_t>(m) < threshold) m = std::uint64_t{word()} * bound;
  }
  return m >> 32;
}

std::uint64_t WordStream::below_wide(std::uint64_t n) noexcept {
  const auto draw = [&] {
    const std::uint64_t low = word();
    return multiply(low | (std::uint64_t{word()} << 32), n);
  };
  Product m = draw();
  if (m.low < n) {
    const std::uint64_t threshold = (0U - n) % n;
    while (m.low < threshold) m = draw();
  }
  return m.high;
}

std::vector<std::int64_t> permutation(std::int64_t n, std::uint64_t seed, std::uint32_t substream,
                                      PhiloxDomain domain) {
  std::vector<std::int64_t> out(static_cast<std::size_t>(n));
  std::iota(out.begin(), out.end(), std::int64_t{0});
  WordStream words(seed, substream, domain);
  shuffle_in_place(out.data(), out.size(), words);
  return out;
}

}  // namespace spiraltorch
