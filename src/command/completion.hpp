// Shell completion.
#pragma once

#include <string>
#include <vector>

#include "command/parser.hpp"

namespace spiraltorch::command {

/// A completion of the word that is being typed, with its description.
struct Candidate {
  std::string text;
  std::string explained{};
};

/// The completions of the last of the arguments. If there are none, the shell completes a file
/// name.
[[nodiscard]] std::vector<Candidate> complete(const CLI::App& program,
                                              const std::vector<std::string>& words);

/// Prints them as lines "text<tab>description", for the scripts in completion/.
void print_candidates(const CLI::App& program, const std::vector<std::string>& words);

}  // namespace spiraltorch::command
