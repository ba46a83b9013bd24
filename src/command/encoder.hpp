#pragma once

// The sentence encoder of a command, and texts that are given one per line.

#include <optional>
#include <string>
#include <vector>

#include "command/parser.hpp"
#include "spiraltorch/semantic/sentence_encoder.hpp"

namespace spiraltorch::command {

struct EncoderChoice {
  std::optional<std::string> model{}, device{};
  /// Opens the chosen encoder; nullopt without --encoder.
  [[nodiscard]] std::optional<SentenceEncoder> open() const;
};

/// Adds --encoder and --device.
void add_encoder(CLI::App& command, EncoderChoice& into);

/// The lines of a file or of standard input that are not blank.
[[nodiscard]] std::vector<std::string> text_lines(const std::string& path);

}  // namespace spiraltorch::command
