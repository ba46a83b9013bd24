#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "command/file_arguments.hpp"
#include "command/outcome.hpp"
#include "command/values.hpp"

/// The command-line parser. CLI11 stores and checks commands and options; this adds abbreviated
/// options, one-line errors, and help in the style of Python's argparse.
namespace spiraltorch::command {

/// The help's heading for the options that control how a hierarchy is read.
inline constexpr const char* kReading = "input options";
/// The heading for the options that add node attributes to a view.
inline constexpr const char* kShown = "node attributes";
/// The headings for the sentence encoder's options, and for those of `eval` on a classifier.
inline constexpr const char* kEncoding = "sentence encoder";
inline constexpr const char* kClassifying = "classifier options";

class Parser {
 public:
  Parser();

  /// Adds a command. `run` returns its exit code, and `examples` holds lines of arguments.
  CLI::App& add(const std::string& name, const std::string& summary,
                const std::vector<std::string>& examples, std::function<int()> run);

  /// Adds a required positional argument that names an input file.
  void add_input(CLI::App& command, const char* name, const char* help, std::string& into);
  /// Parses the arguments and runs the command. Throws Usage if they are invalid.
  int run(const std::vector<std::string>& arguments);

  /// The registry of all arguments that name files.
  [[nodiscard]] FileArguments& files() { return files_; }
  [[nodiscard]] const CLI::App& program() const { return program_; }
  /// The name of the selected command, so that errors can refer to its help.
  [[nodiscard]] const std::string& command() const { return command_; }
  /// The positional arguments as typed. CLI11 splits "[a,b]" where it expects several values.
  [[nodiscard]] const std::vector<std::string>& positionals() const { return positionals_; }

 private:
  CLI::App program_;
  std::map<const CLI::App*, std::function<int()>> runs_;
  FileArguments files_;
  std::string command_;
  std::vector<std::string> positionals_;
};

/// Adds an option or a positional argument, whose text is parsed by `read`. `value` is its
/// placeholder in the help: "N", a complete list "{tree,uniform}", or a partial list "cpu|wgpu".
template <class T, class Read = decltype(&word)>
CLI::Option* option(CLI::App& command, const std::string& name, const std::string& value,
                    const std::string& help, T& into, Read read = word) {
  const std::string shown = name.substr(name.rfind(',') + 1);
  const CLI::callback_t take = [&into, read, shown](const CLI::results_t& given) {
    try {
      into = read(given.back());
    } catch (const Usage& e) {
      throw Usage(shown + ": " + e.what());
    }
    return true;
  };
  return command.add_option(name == "--out" ? "-o,--out" : name, take, help)->type_name(value);
}

/// The values that an option's help lists: {"tree", "uniform"} of "{tree,uniform}" or
/// "tree|uniform".
[[nodiscard]] std::vector<std::string> listed_values(const CLI::Option& option);
/// Names with their dashes: "-k", "--closure", "--no-closure".
[[nodiscard]] std::vector<std::string> names_of(const CLI::Option& option);
/// Warns that an option has no effect, if it was given. `reason` is a phrase such as "without
/// --checkpoint".
void warn_if_given(const CLI::App& command, const std::string& name, std::string_view reason);
/// Whether the option takes no value.
[[nodiscard]] bool is_flag(const CLI::Option& option);
/// The command of this name, or null.
[[nodiscard]] const CLI::App* find_command(const CLI::App& program, const std::string& name);
[[nodiscard]] std::vector<std::string> names_of_commands(const CLI::App& program);

/// Normalises the arguments for CLI11: the command, each option by its full name followed by its
/// value, and then "--" and the positional arguments, which `typed` also receives.
[[nodiscard]] std::vector<std::string> spelled_out(const CLI::App& program,
                                                   const std::vector<std::string>& arguments,
                                                   std::vector<std::string>* typed = nullptr);

/// The text of --help.
[[nodiscard]] std::string help_text(const CLI::App* command, const std::string& name,
                                    CLI::AppFormatMode mode);

}  // namespace spiraltorch::command
