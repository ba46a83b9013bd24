// Checks that a command's outputs do not overwrite its inputs.
#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace spiraltorch::command {

inline constexpr std::string_view kSafetensors = ".safetensors";

/// Records which arguments name files, and how their command uses them. The parser checks them
/// before a command runs, so that no command overwrites a file that it reads.
class FileArguments {
 public:
  /// A file or a folder that is read; "-" is standard input.
  CLI::Option* input(CLI::Option* option) { return add(option, {Use::input}); }
  /// Several inputs, separated by commas.
  CLI::Option* inputs(CLI::Option* option) { return add(option, {Use::input, true}); }
  /// An input that the command updates, so its `output` may be the same file.
  CLI::Option* updated(CLI::Option* option) { return add(option, {Use::updated}); }
  /// Registers the file of the command's result. `extensions` (".html .htm") lists the extensions
  /// of its format; those of other formats are rejected. If the list is empty, the command selects
  /// the format itself.
  CLI::Option* output(CLI::Option* option, std::string_view extensions = {}) {
    return add(option, {Use::output, false, extensions});
  }
  /// The result of a command that writes to standard output for "-".
  CLI::Option* piped_output(CLI::Option* option) {
    return add(option, {Use::output, false, {}, true});
  }
  /// An additional output file, or several separated by commas.
  CLI::Option* side_output(CLI::Option* option, std::string_view extensions, bool several = false) {
    return add(option, {Use::side_output, several, extensions});
  }

  /// Throws Failure if an output is also an input or another output, under any name, or has the
  /// extension of another format. `default_output` is an output that the command named itself.
  void check(const CLI::App& command, const std::string& default_output = {}) const;
  /// Whether the command's result is written to a path such as /dev/stdout.
  [[nodiscard]] bool takes_standard_output(const CLI::App& command) const;

 private:
  enum class Use : std::uint8_t { input, updated, output, side_output };
  struct Role {
    Use use;
    bool several = false;
    std::string_view extensions{};
    bool can_pipe = false;
  };
  struct Given {
    std::string argument, path;
    Role role;
  };
  CLI::Option* add(CLI::Option* option, Role role) {
    roles_.emplace(option, role);
    return option;
  }
  [[nodiscard]] std::vector<Given> given(const CLI::App& command) const;

  std::map<const CLI::Option*, Role> roles_;
};

/// Whether the path has one of the space-separated extensions, such as ".html .htm".
[[nodiscard]] bool has_extension(const std::string& path, std::string_view extensions);
/// Throws Failure if the path has a known format's extension that is not among `extensions`.
void check_extension(std::string_view argument, const std::string& path,
                     std::string_view extensions);

}  // namespace spiraltorch::command
