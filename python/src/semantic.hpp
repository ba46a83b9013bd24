#pragma once

#include <optional>
#include <spiraltorch/semantic/sentence_encoder.hpp>

#include "bind.hpp"

using GivenEncoder = Given<"SentenceEncoder | spiraltorch.typing.AnyPath | bool | None">;

/// An encoder as it is, a model's name or folder, True for the default model, or nothing.
[[nodiscard]] std::optional<st::SentenceEncoder> encoder_in(nb::handle given);
