// A text encoder based on hashed character n-grams.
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
  std::int64_t texts = 0;  ///< The number of texts. If it is 0, n-grams are not weighted by rarity.
  /// Maps an n-gram's hash to the number of texts that contain it.
  std::map<std::uint64_t, std::int64_t> counts{};
};

/// Maps a text to a point of the ball by feature hashing of its character n-grams of length 2 to 4
/// (Weinberger et al. 2009), so that texts with shared words or similar spelling are close. Each
/// n-gram adds ±1/n to one of `dim` coordinates. Case is ignored and white space is collapsed. The
/// result is the same on every machine and in every release.
///
/// @code
///   const NgramEncoder encoder(256);
///   Tensor z = encoder.encode_z_space("Coffee Makers");   // (1, 256)
/// @endcode
class SPIRALTORCH_API NgramEncoder final : public TextEncoder {
 public:
  /// Creates an encoder. With `texts`, n-grams are weighted by inverse document frequency (Spärck
  /// Jones 1972): one that occurs in d of n texts adds ±ln((n + 2)/(d + 1)). This favours topics
  /// over spelling.
  explicit NgramEncoder(std::int64_t dim, double curvature = -1.0, List<std::string> texts = {});
  /// Restores the encoder that `frequencies` came from. Throws `InvalidArgument` if a count is
  /// outside 1 to `texts`.
  [[nodiscard]] static NgramEncoder from_frequencies(std::int64_t dim, double curvature,
                                                     const NgramFrequencies& frequencies);
  /// Returns the document frequencies of the n-grams in its `texts`.
  [[nodiscard]] NgramFrequencies frequencies() const;

  [[nodiscard]] std::optional<std::int64_t> dim() const noexcept override { return dim_; }
  /// Returns the text as a Euclidean unit vector, (1, dim).
  [[nodiscard]] Tensor encode(std::string_view text) const;
  /// Returns the exponential map at the origin of the text's unit vector. If `dim` is given, the
  /// text is hashed into that many coordinates.
  [[nodiscard]] Tensor encode_z_space(std::string_view text,
                                      std::optional<std::int64_t> dim = {}) const override;
  [[nodiscard]] std::shared_ptr<const TextEncoder> clone() const override;
  [[nodiscard]] std::string repr() const override;

 private:
  class Rarity;
  [[nodiscard]] Tensor row(std::string_view op, std::string_view text, std::int64_t dim,
                           double length) const;
  std::int64_t dim_;
  std::shared_ptr<const Rarity> rarity_;  // null if the encoder was created without texts
};

}  // namespace spiraltorch
