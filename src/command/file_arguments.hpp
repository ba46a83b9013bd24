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

/// Which arguments name files, and what their command does with them. The parser checks them before
/// any command runs, so that none replaces a file that it reads.
class FileArguments {
 public:
  /// A file or a folder that is read; "-" is standard input.
  CLI::Option* input(CLI::Option* option) { return add(option, {Use::input}); }
  /// Several inputs, separated by commas.
  CLI::Option* inputs(CLI::Option* option) { return add(option, {Use::input, true}); }
  /// An input that the command is there to update: its `output` may be the same file.
  CLI::Option* updated(CLI::Option* option) { return add(option, {Use::updated}); }
  /// The command's result. `extensions` (".html .htm") are those of its format, and one of another
  /// format is refused. Without any the command selects the format itself.
  CLI::Option* output(CLI::Option* option, std::string_view extensions = {}) {
    return add(option, {Use::output, false, extensions});
  }
  /// The same for a command that writes to standard output for "-".
  CLI::Option* piped_output(CLI::Option* option) {
    return add(option, {Use::output, false, {}, true});
  }
  /// A further file that is written, or several with commas between them.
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

/// The last extension of a path in small letters, ".csv"; empty if it has none.
[[nodiscard]] std::string extension_of(const std::string& path);
/// Whether the path has one of the space-separated extensions, such as ".html .htm".
[[nodiscard]] bool has_extension(const std::string& path, std::string_view extensions);
/// A Failure if the path has the extension of a known format that is none of these.
void check_extension(std::string_view argument, const std::string& path,
                     std::string_view extensions);

}  // namespace spiraltorch::command
