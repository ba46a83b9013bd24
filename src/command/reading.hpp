#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/json.hpp"
#include "command/parser.hpp"
#include "spiraltorch/embed/embedding.hpp"

/// The hierarchies that commands read.
namespace spiraltorch::command {

/// The command-line options that control how a hierarchy is read.
struct Reading {
  ReadOptions options{};
  bool lengths = false;  ///< --lengths; a command that needs lengths enables them in `options`
  std::optional<CyclePolicy> cycles{};
  std::vector<std::string> more{};               ///< further files of the same hierarchy
  std::shared_ptr<const std::string> content{};  ///< the bytes of a stream that has been read
};

/// The values of --cycles.
inline constexpr std::array<std::pair<std::string_view, CyclePolicy>, 3> kCyclePolicies{
    {{"raise", CyclePolicy::raise},
     {"collapse", CyclePolicy::collapse},
     {"drop", CyclePolicy::drop}}};

/// Adds the options of `Reading` to a command that reads a hierarchy.
void add_reading(Parser& parser, CLI::App& command, Reading& into);
/// Adds `--guard-formulas` and `--no-guard-formulas`, which `add_reading` includes.
CLI::Option* add_guard_flag(CLI::App& command, bool& into);
/// For a command that also writes a table: that flag then applies even if no hierarchy is read.
void guard_output_too(CLI::App& command);
/// Adds --hierarchy and --no-hierarchy to a command that saves an embedding.
void add_hierarchy_flag(CLI::App& command, const std::string& help, std::optional<bool>& into);
/// Returns the given `Reading` options as flags, such as " --columns id,parent_id --reverse".
[[nodiscard]] std::string typed_reading(const CLI::App& command, bool with_language = true);

/// Reads the hierarchy of a file, or of standard input for "-". It prints a summary and any
/// warnings on standard error.
[[nodiscard]] Hierarchy read_hierarchy(const std::string& path, const Reading& reading);
/// The two steps of `read_hierarchy`: reading, and printing the summary.
[[nodiscard]] Hierarchy read_silently(const std::string& path, const Reading& reading);
void say_what_was_read(const std::string& path, const Hierarchy& hierarchy);
/// Throws Usage if reading options were given although no file is read. `missing` is the argument
/// that would name one. `takes_language` exempts --language, for use on a stored hierarchy.
void refuse_reading(const CLI::App& command, std::string_view missing, bool takes_language = false);
/// The hierarchy in the language of --language, if that was given.
[[nodiscard]] Hierarchy in_language(Hierarchy hierarchy, const Reading& reading);
/// Returns the hierarchy stored in the embedding of the file `path`. Throws Failure if there is
/// none, with `remedy` as the advice on how to pass one.
[[nodiscard]] Hierarchy stored_hierarchy(const HierarchyEmbedding& embedding,
                                         const std::string& path, std::string_view remedy);
/// The summary of what was read, as JSON.
[[nodiscard]] Json report_of(const Hierarchy& hierarchy);

}  // namespace spiraltorch::command
