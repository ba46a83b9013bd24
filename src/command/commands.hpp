/// The functions that register the commands with the parser, one for each group.
#pragma once

#include <string>
#include <vector>

#include "command/encoder.hpp"
#include "command/parser.hpp"
#include "spiraltorch/classify/options.hpp"

namespace spiraltorch::command {

void add_training(Parser& parser);    // embed
void add_extend(Parser& parser);      // extend
void add_use(Parser& parser);         // eval
void add_relatives(Parser& parser);   // parents, similar and the other queries
void add_diff(Parser& parser);        // diff
void add_info(Parser& parser);        // info
void add_export(Parser& parser);      // export
void add_view(Parser& parser);        // view
void add_convert(Parser& parser);     // convert
void add_learn(Parser& parser);       // train
void add_label(Parser& parser);       // predict
void add_semantic(Parser& parser);    // search, suggest, audit, match
void add_serve(Parser& parser);       // serve
void add_system(Parser& parser);      // wordnet, devices, tune
void add_completion(Parser& parser);  // completion

/// Tests whether a file is a saved text classifier, and runs `eval` on such a file.
[[nodiscard]] bool is_classifier(const std::string& path);
int eval_classifier(const std::string& model, const std::string& table, const PathColumns& columns,
                    const EncoderChoice& encoder, bool json);

/// Registers all commands.
inline void add_commands(Parser& parser) {
  for (const auto add :
       {add_training, add_extend, add_use, add_relatives, add_diff, add_info, add_export, add_view,
        add_convert, add_learn, add_label, add_semantic, add_serve, add_system, add_completion}) {
    add(parser);
  }
}

/// Clears the record of printed warnings, so that they can be printed again.
void forget_warnings();

/// A completion of the word that is being typed, with its description.
struct Candidate {
  std::string text;
  std::string explained{};
};

/// The completions of the last of the arguments. If there are none, the shell completes a file
/// name.
[[nodiscard]] std::vector<Candidate> complete(const CLI::App& program,
                                              const std::vector<std::string>& words);

/// Prints the completions as lines "text<tab>description", for the scripts in completion/.
void print_candidates(const CLI::App& program, const std::vector<std::string>& words);

}  // namespace spiraltorch::command
