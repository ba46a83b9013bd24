// How the training stack stores a sentence encoder, which belongs to the toolkit. The layer
// `semantic` defines these functions.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/zspace/text_encoder.hpp"

namespace spiraltorch::zspace {

/// A model's name, revision and checksum.
using EncoderRecord = std::map<std::string, std::string>;

#ifndef SPIRALTORCH_NO_TOOLKIT

/// Returns an empty record for any encoder but a `SentenceEncoder`.
[[nodiscard]] EncoderRecord record_of(const TextEncoder& encoder);
/// Opens the model. Throws `invalid_value` if it has changed.
[[nodiscard]] std::shared_ptr<const TextEncoder> encoder_of(const EncoderRecord& record,
                                                            double curvature);

#else

[[nodiscard]] inline EncoderRecord record_of(const TextEncoder& /*encoder*/) { return {}; }
[[nodiscard]] inline std::shared_ptr<const TextEncoder> encoder_of(const EncoderRecord& /*record*/,
                                                                   double /*curvature*/) {
  fail(Errc::unsupported, "predict",
       "the module needs a SentenceEncoder: build the library with SPIRALTORCH_TOOLKIT=ON");
}

#endif

}  // namespace spiraltorch::zspace
