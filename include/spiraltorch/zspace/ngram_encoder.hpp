#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/list.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "spiraltorch/zspace/text_encoder.hpp"

namespace spiraltorch {

/// The document frequencies that an NgramEncoder weights its n-grams by.
struct NgramFrequencies {
  std::int64_t texts = 0;                          ///< 0: n-grams are not weighted by rarity
  std::map<std::uint64_t, std::int64_t> counts{};  ///< by an n-gram's hash, the texts that have it
};

/// Text to a point of Z-space by its groups of 2 to 4 letters: texts that share words, or are
/// spelt alike, lie close together.
///
/// A group of n letters adds 1/n or −1/n to one of `dim` numbers, both chosen by its hash
/// (Weinberger et al. 2009): short groups survive typing errors. Capital letters count as small
/// ones and white space as one space, also at both ends. The numbers are the same on every machine
/// and in every release.
///
/// @code
///   const NgramEncoder encoder(256);
///   Tensor z = encoder.encode_z_space("Coffee Makers");   // (1, 256)
/// @endcode
class SPIRALTORCH_API NgramEncoder final : public TextEncoder {
 public:
  /// With `texts`, a group found in d of those n adds ±ln((n + 2)/(d + 1)) instead: rare ones tell
  /// more of what a text is about (Spärck Jones 1972), and less of how it was mistyped.
  explicit NgramEncoder(std::int64_t dim, double curvature = -1.0, List<std::string> texts = {});
  /// An encoder equal to the one that `frequencies` came from. `invalid_value` for a count outside
  /// 1 to `texts`.
  [[nodiscard]] static NgramEncoder from_frequencies(std::int64_t dim, double curvature,
                                                     const NgramFrequencies& frequencies);
  /// What it counted in its texts.
  [[nodiscard]] NgramFrequencies frequencies() const;

  [[nodiscard]] std::optional<std::int64_t> dim() const noexcept override { return dim_; }
  /// The text as a flat row of norm 1: (1, dim).
  [[nodiscard]] Tensor encode(std::string_view text) const;
  /// The exponential map at the origin of that row, hashed into `dim` numbers where given.
  [[nodiscard]] Tensor encode_z_space(std::string_view text,
                                      std::optional<std::int64_t> dim = {}) const override;
  [[nodiscard]] std::shared_ptr<const TextEncoder> clone() const override;
  [[nodiscard]] std::string repr() const override;

 private:
  class Rarity;
  [[nodiscard]] Tensor row(std::string_view op, std::string_view text, std::int64_t dim,
                           double length) const;
  std::int64_t dim_;
  std::shared_ptr<const Rarity> rarity_;  // none without texts
};

}  // namespace spiraltorch
