// The `encoder=` argument that the semantic index, the classifier and the server share.
#pragma once

#include <optional>
#include <spiraltorch/semantic/sentence_encoder.hpp>

#include "bind.hpp"

using GivenEncoder = Given<"SentenceEncoder | spiraltorch.typing.AnyPath | bool | None">;

/// An encoder from a SentenceEncoder, a model's name or folder, or True for the default model;
/// nullopt for None and False.
[[nodiscard]] std::optional<st::SentenceEncoder> encoder_in(nb::handle given);
