#include "spiraltorch/zspace/ngram_encoder.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <unordered_map>
#include <vector>

#include "base/checks.hpp"
#include "base/unicode.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/mark.hpp"
#include "zspace/each_text.hpp"
#include "zspace/letter_hash.hpp"

namespace spiraltorch {
namespace {

constexpr const char* kNgramEncoder = "NgramEncoder";

// Stored models depend on every number here, and on the order of the steps.
constexpr std::size_t kShortest = 2;
constexpr std::size_t kLongest = 4;

using zspace::kBasis;
using zspace::kPrime;

// Lower-cases the text, collapses white space to one space, and pads both ends with a space.
std::vector<std::uint32_t> letters_of(std::string_view op, std::string_view text) {
  require(!text.empty(), Errc::empty_input, op, "the text is empty");
  const std::vector<std::uint32_t> codes = decode_utf8(op, text);
  std::vector<std::uint32_t> out{' '};
  out.reserve(codes.size() + 2);
  for (const std::uint32_t code : codes) {
    if (!is_white_space(code)) {
      out.push_back(small_code_point(code));
    } else if (out.back() != ' ') {
      out.push_back(' ');
    }
  }
  if (out.back() != ' ' || out.size() == 1) out.push_back(' ');
  return out;
}

// Calls take(hash, n) for each character n-gram.
template <class Take>
void each_group(const std::vector<std::uint32_t>& letters, Take&& take) {
  for (std::size_t i = 0; i < letters.size(); ++i) {
    const std::size_t end = std::min(i + kLongest, letters.size());
    std::uint64_t hash = kBasis;
    for (std::size_t j = i; j < end; ++j) {
      hash = (hash ^ letters[j]) * kPrime;
      if (j - i + 1 >= kShortest) take(zspace::mixed(hash), j - i + 1);
    }
  }
}

std::uint64_t hash_of(const std::vector<std::uint32_t>& letters) {
  std::uint64_t hash = kBasis;
  for (const std::uint32_t code : letters) hash = (hash ^ code) * kPrime;
  return zspace::mixed(hash);
}

// A norm below this fraction of the total weight is only rounding error.
constexpr double kCancelled = 1e-12;

void check_dim(std::string_view op, std::int64_t dim) {
  check_count(op, "dim", dim, 1);
  check_shape(op, 1, dim);
}

}  // namespace

/// The weight of each character n-gram.
class NgramEncoder::Rarity {
 public:
  explicit Rarity(std::span<const std::string> texts) : count_(std::ssize(texts)) {
    std::vector<std::uint64_t> groups;
    for (std::size_t i = 0; i < texts.size(); ++i) {
      check_interrupt();
      groups.clear();
      each_group(letters(texts, i),
                 [&](std::uint64_t hash, std::size_t) { groups.push_back(hash); });
      std::sort(groups.begin(), groups.end());
      groups.erase(std::unique(groups.begin(), groups.end()), groups.end());
      for (const std::uint64_t hash : groups) ++groups_[hash].texts;
    }
    weigh();
  }
  explicit Rarity(const NgramFrequencies& given) : count_(given.texts) {
    for (const auto& [hash, texts] : given.counts) groups_[hash].texts = texts;
    weigh();
  }
  [[nodiscard]] std::int64_t count() const noexcept { return count_; }
  [[nodiscard]] double operator()(std::uint64_t hash) const {
    const auto found = groups_.find(hash);
    return found == groups_.end() ? unseen_ : found->second.weight;
  }
  [[nodiscard]] NgramFrequencies frequencies() const {
    NgramFrequencies out{count_};
    for (const auto& [hash, group] : groups_) out.counts[hash] = group.texts;
    return out;
  }

 private:
  struct Counted {
    std::int64_t texts = 0;
    double weight = 0.0;
  };

  static std::vector<std::uint32_t> letters(std::span<const std::string> texts, std::size_t i) {
    try {
      return letters_of(kNgramEncoder, texts[i]);
    } catch (const Error& error) {
      zspace::fail_of(kNgramEncoder, i, error);
    }
  }

  void weigh() {
    const auto n = static_cast<double>(count_);
    for (auto& [hash, group] : groups_) {
      group.weight = std::log((2.0 + n) / (1.0 + static_cast<double>(group.texts)));
    }
    unseen_ = std::log(2.0 + n);
  }

  std::int64_t count_;
  std::unordered_map<std::uint64_t, Counted> groups_;
  double unseen_ = 0.0;
};

NgramEncoder::NgramEncoder(std::int64_t dim, double curvature, List<std::string> texts)
    : TextEncoder(kNgramEncoder, curvature), dim_(dim) {
  check_dim(kNgramEncoder, dim);
  if (!texts.empty()) rarity_ = std::make_shared<const Rarity>(texts);
}

NgramEncoder NgramEncoder::from_frequencies(std::int64_t dim, double curvature,
                                            const NgramFrequencies& frequencies) {
  NgramEncoder out(dim, curvature);
  require(frequencies.texts >= 0, Errc::invalid_value, kNgramEncoder,
          "texts: got a negative number, expected 0 or more");
  for (const auto& [hash, texts] : frequencies.counts) {
    check_count(kNgramEncoder, "counts", texts, 1, frequencies.texts);
  }
  if (frequencies.texts > 0) out.rarity_ = std::make_shared<const Rarity>(frequencies);
  return out;
}

NgramFrequencies NgramEncoder::frequencies() const {
  return rarity_ ? rarity_->frequencies() : NgramFrequencies{};
}

// Encodes a text as a row of `dim` numbers, which are summed in double and rounded once.
Tensor NgramEncoder::row(std::string_view op, std::string_view text, std::int64_t dim,
                         double length) const {
  const std::vector<std::uint32_t> letters = letters_of(op, text);
  std::vector<double> sums(static_cast<std::size_t>(dim));
  double total = 0.0;
  const auto add = [&](std::uint64_t hash, double weight) {
    sums[(hash >> 1) % sums.size()] += (hash & 1U) != 0 ? weight : -weight;
    total += weight;
  };
  if (rarity_) {
    each_group(letters, [&](std::uint64_t hash, std::size_t) { add(hash, (*rarity_)(hash)); });
  } else {  // the weights 12/n are integers (6, 4, 3), so that sums are exact
    each_group(letters, [&](std::uint64_t hash, std::size_t n) { add(hash, 12.0 / double(n)); });
  }
  double norm = std::sqrt(std::inner_product(sums.begin(), sums.end(), sums.begin(), 0.0));
  // With few dimensions the n-grams may cancel. Then the hash of the whole text is used.
  if (norm <= kCancelled * total) {
    std::fill(sums.begin(), sums.end(), 0.0);
    add(hash_of(letters), 1.0);
    norm = 1.0;
  }
  const double scale = length / norm;
  std::vector<float> out(sums.size());
  std::transform(sums.begin(), sums.end(), out.begin(),
                 [scale](double x) { return static_cast<float>(scale * x); });
  return {1, dim, std::span<const float>(out)};
}

Tensor NgramEncoder::encode(std::string_view text) const { return row("encode", text, dim_, 1.0); }

Tensor NgramEncoder::encode_z_space(std::string_view text, std::optional<std::int64_t> dim) const {
  if (dim) check_dim("encode_z_space", *dim);
  const double root = std::sqrt(-curvature());
  const double length = std::min(std::tanh(root), kBallMax) / root;  // ‖exp_0(unit vector)‖
  return detail::computed_in(row("encode_z_space", text, dim.value_or(dim_), length),
                             {false, curvature()});
}

std::shared_ptr<const TextEncoder> NgramEncoder::clone() const {
  return std::make_shared<NgramEncoder>(*this);
}

std::string NgramEncoder::repr() const {
  return text("NgramEncoder(dim=", dim_, ", curvature=", curvature(),
              rarity_ ? text(", texts=", rarity_->count()) : std::string(), ")");
}

}  // namespace spiraltorch
