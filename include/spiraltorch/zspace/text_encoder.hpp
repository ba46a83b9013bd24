// The interface of encoders that map a text to a point of the Poincaré ball.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/list.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {

/// The base class of text encoders. Encoding throws `InvalidArgument` if a text is empty or not
/// UTF-8. An encoder is immutable, so threads may share it.
///
/// @code
///   const NgramEncoder encoder(256);
///   const Tensor shelf = encoder.encode_rows(names);   // (n, 256)
/// @endcode
class SPIRALTORCH_API TextEncoder {
 public:
  virtual ~TextEncoder() = default;

  [[nodiscard]] double curvature() const noexcept { return curvature_; }
  /// Returns the default dimension of a point; nullopt if it depends on the text.
  [[nodiscard]] virtual std::optional<std::int64_t> dim() const noexcept { return {}; }
  /// Returns the text's point as a (1, dim) tensor. If `dim` (>= 1) is given, it sets the
  /// dimension.
  [[nodiscard]] virtual Tensor encode_z_space(std::string_view text,
                                              std::optional<std::int64_t> dim = {}) const = 0;
  /// Encodes each text, in parallel. An exception gives the index of the invalid text.
  [[nodiscard]] std::vector<Tensor> encode_many(List<std::string> texts,
                                                std::optional<std::int64_t> dim = {}) const;
  /// Encodes the texts as the rows of one (n, dim) tensor. Points of different widths are padded
  /// with zeros to the widest.
  [[nodiscard]] virtual Tensor encode_rows(List<std::string> texts,
                                           std::optional<std::int64_t> dim = {}) const;
  /// Writes the similarity matrix of up to 100 texts as an SVG file, from white (nothing in common)
  /// to blue (the same direction from the origin).
  void view(const std::string& path, List<std::string> texts) const;
  /// Returns a copy that the caller owns.
  [[nodiscard]] virtual std::shared_ptr<const TextEncoder> clone() const = 0;
  [[nodiscard]] virtual std::string repr() const = 0;

 protected:
  /// Creates an encoder. `name` identifies it in the error for an invalid curvature.
  TextEncoder(std::string_view name, double curvature);
  TextEncoder(const TextEncoder&) = default;
  TextEncoder& operator=(const TextEncoder&) = default;

 private:
  double curvature_;
};

}  // namespace spiraltorch
