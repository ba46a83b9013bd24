#include <algorithm>
#include <array>
#include <utility>

#include "base/columns.hpp"
#include "base/strings.hpp"
#include "command/output.hpp"
#include "command/parser.hpp"
#include "io/split.hpp"
#include "spiraltorch/base/text.hpp"
#include "system/file.hpp"

// The text of --help. It follows the layout of Python's argparse, which other programs parse:
// "positional arguments:" and option groups, names indented by two spaces, and the required
// arguments in the usage line.
namespace spiraltorch::command {
namespace {

constexpr std::size_t kColumn = 26;  // where explanations begin

// Wraps words into lines of at most `width`. The first line starts at column `at`, and the others
// are indented by `indent` spaces.
std::string wrapped(std::string_view words, std::size_t width, std::size_t indent, std::size_t at) {
  std::string out;
  bool begins = true;
  while (!words.empty()) {
    const std::string_view word = io::take_until(words, " ");
    if (!begins && at + 1 + column_width(word) > width) {
      out += '\n' + std::string(indent, ' ');
      at = indent;
      begins = true;
    }
    if (!begins) out += ' ';
    out += word;
    at += column_width(word) + (begins ? 0 : 1);
    begins = false;
  }
  return out;
}

// "  --dim N                 coordinates of a point (10)"
std::string row(std::string_view name, std::string_view explained, std::size_t indent,
                std::size_t width) {
  std::string out = std::string(indent, ' ').append(name);
  std::size_t at = column_width(out);
  if (explained.empty()) return out + '\n';
  if (at + 2 > kColumn) {
    out += '\n';
    at = 0;
  }
  out.append(kColumn - at, ' ');
  return out + wrapped(explained, width, kColumn, kColumn) + '\n';
}

std::string usage(const CLI::App& command, const std::string& name, std::size_t width) {
  const std::string begin = text("usage: ", name, ' ');
  std::string rest = "[options]";
  for (const CLI::Option* option : command.get_options()) {
    if (option->nonpositional() && option->get_required()) {
      rest += ' ' + names_of(*option).back() + ' ' + option->get_type_name();
    }
  }
  for (const CLI::Option* option : command.get_options()) {
    if (!option->get_positional()) continue;
    rest +=
        option->get_required() ? ' ' + option->get_name(true) : " [" + option->get_name(true) + ']';
  }
  if (!command.get_subcommands({}).empty()) rest += " command ...";
  return begin + wrapped(rest, width, begin.size(), begin.size()) + '\n';
}

std::string positionals(const CLI::App& command, std::size_t width) {
  std::string out;
  for (const CLI::Option* option : command.get_options()) {
    if (option->get_positional()) {
      out += row(option->get_name(true), option->get_description(), 2, width);
    }
  }
  return out.empty() ? out : "\npositional arguments:\n" + out;
}

std::string options(const CLI::App& command, std::size_t width) {
  std::string out;
  for (const std::string& group : command.get_groups()) {
    std::string rows;
    for (const CLI::Option* option : command.get_options()) {
      if (!option->nonpositional() || option->get_group() != group) continue;
      const std::string value = is_flag(*option) ? "" : ' ' + option->get_type_name();
      rows += row(join(names_of(*option), ", ") + value, option->get_description(), 2, width);
    }
    if (rows.empty()) continue;
    out += text('\n', group == "Options" ? "options" : group, ":\n", rows);
  }
  return out;
}

// The heading under which --help lists each command.
constexpr std::array<std::pair<std::string_view, std::string_view>, 7> kCommandGroups{{
    {"Inspect and convert a hierarchy", "info view diff convert wordnet"},
    {"Query one node", "parents children ancestors descendants siblings path find similar nearest"},
    {"Query two nodes", "is-ancestor common distance similarity"},
    {"Embed a hierarchy", "embed eval extend export"},
    {"Use the meaning of names", "search suggest audit match"},
    {"Classify text", "train predict"},
    {"Serve and configure", "serve devices tune completion"},
}};

std::string commands(const CLI::App& program, std::size_t width) {
  if (program.get_subcommands({}).empty()) return {};
  std::string out = "\ncommands:";
  for (const auto& [heading, names] : kCommandGroups) {
    out += text("\n  ", heading, '\n');
    for (const std::string_view name : io::split(names, " ")) {
      out += row(name, program.get_subcommand(std::string(name))->get_description(), 4, width);
    }
  }
  return out;
}

std::string examples(const CLI::App& command) {
  std::string out;
  const std::string footer = command.get_footer();
  for (const std::string_view line : io::split(footer, "\n")) {
    if (!line.empty()) out += text("   spiraltorch ", line, '\n');
  }
  return out.empty() ? out : "\nexamples:\n" + out;
}

}  // namespace

std::string help_text(const CLI::App* command, const std::string& name, CLI::AppFormatMode) {
  const std::size_t terminal = line_width(system::kOutput);
  const std::size_t width = std::max<std::size_t>(terminal == 0 ? 80 : terminal, 50) - 1;
  return usage(*command, name, width) + '\n' + wrapped(command->get_description(), width, 0, 0) +
         '\n' + positionals(*command, width) + options(*command, width) +
         commands(*command, width) + examples(*command);
}

}  // namespace spiraltorch::command
