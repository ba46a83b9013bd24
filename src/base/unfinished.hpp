// Recognises the file of an embedding whose training was stopped. Tensors and search indexes load
// such files too.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/safetensors.hpp"

namespace spiraltorch {

/// A key of the metadata, which only an unfinished embedding has.
inline constexpr const char* kEpochsPlanned = "epochs_planned";

/// Returns the planned number of epochs of an unfinished embedding, or nothing for any other file.
[[nodiscard]] std::optional<std::int64_t> epochs_if_unfinished(const SafetensorsMetadata& metadata);

/// Warns of an unfinished embedding, with the command that resumes it.
void warn_if_unfinished(const char* op, const SafetensorsFile& file, const std::string& path);

}  // namespace spiraltorch
