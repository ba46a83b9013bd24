
#include <algorithm>
#include <cstdlib>
#include <memory>

#include "base/shown.hpp"
#include "command/built_in.hpp"
#include "command/commands.hpp"
#include "command/files.hpp"
#include "command/output.hpp"
#include "spiraltorch/base/text.hpp"

// Tab completion, driven by the same option definitions as the help.
namespace spiraltorch::command {
namespace {

constexpr const char* kNode = "NODE";  // type of an argument that names a node
constexpr std::size_t kMostNodes = 200;

// The option of this name, or null.
const CLI::Option* option_of(const CLI::App& command, const std::string& name) {
  for (const CLI::Option* option : command.get_options()) {
    if (std::ranges::count(names_of(*option), name) > 0) return option;
  }
  return nullptr;
}

std::vector<Candidate> beginning(const std::vector<std::string>& all, const std::string& word) {
  std::vector<Candidate> out;
  for (const std::string& one : all) {
    if (one.starts_with(word)) out.push_back({one});
  }
  return out;
}

std::vector<Candidate> option_names(const CLI::App& command, const std::string& word) {
  std::vector<Candidate> out;
  for (const CLI::Option* option : command.get_options()) {
    for (const std::string& name : names_of(*option)) {
      if (name.starts_with(word)) out.push_back({name, option->get_description()});
    }
  }
  return out;
}

// Returns the node names and labels that start with `word`.
std::vector<Candidate> nodes(std::string embedding, const std::string& word) {
  std::vector<Candidate> out;
  const char* home = std::getenv("HOME");  // shells complete words as they were typed
  if (embedding.starts_with("~/") && home != nullptr) embedding.replace(0, 1, home);
  const HierarchyEmbedding known = load_silently(embedding);
  std::int64_t row = 0;
  for (const std::string& name : known.names()) {
    const std::string& label = known.label(row++);
    const bool is_name = name.starts_with(word);
    const std::string& found = is_name ? name : label;
    if (!found.starts_with(word) || printable(found) != found) continue;
    out.push_back({found, label == name ? "" : printable(is_name ? label : name)});
    if (out.size() == kMostNodes) break;
  }
  return out;
}

// The state before the current word: the positional arguments, and any option that needs a value.
struct Before {
  std::vector<std::string> positionals{};
  const CLI::Option* open = nullptr;
};

Before look_back(const CLI::App& command, const std::vector<std::string>& words) {
  Before out;
  for (std::size_t i = 1; i + 1 < words.size(); ++i) {
    const std::string& word = words[i];
    if (out.open != nullptr) {
      out.open = nullptr;
    } else if (word.starts_with('-') && word.size() > 1) {
      const CLI::Option* option = option_of(command, word);
      if (option != nullptr && !is_flag(*option)) out.open = option;
    } else {
      out.positionals.push_back(word);
    }
  }
  return out;
}

std::vector<Candidate> arguments_here(const CLI::App& command, const Before& before,
                                      const std::string& word) {
  std::size_t position = 0;
  for (const CLI::Option* option : command.get_options()) {
    if (!option->get_positional() || position++ != before.positionals.size()) continue;
    if (option->get_type_name() == kNode) return nodes(before.positionals.front(), word);
    return beginning(listed_values(*option), word);
  }
  return {};
}

}  // namespace

std::vector<Candidate> complete(const CLI::App& program, const std::vector<std::string>& words) {
  const std::string last = words.empty() ? "" : words.back();
  if (words.size() < 2) {
    if (last.starts_with('-')) return option_names(program, last);
    std::vector<Candidate> out;
    for (const CLI::App* command : program.get_subcommands({})) {
      if (!command->get_name().starts_with(last)) continue;
      out.push_back({command->get_name(), command->get_description()});
    }
    return out;
  }
  const CLI::App* command = find_command(program, words.front());
  if (command == nullptr) return {};
  const Before before = look_back(*command, words);
  if (before.open != nullptr) return beginning(listed_values(*before.open), last);
  const std::size_t equals = last.find('=');
  if (last.starts_with("--") && equals != std::string::npos) {
    const std::string name = last.substr(0, equals);
    const CLI::Option* option = option_of(*command, name);
    if (option == nullptr) return {};
    std::vector<Candidate> out = beginning(listed_values(*option), last.substr(equals + 1));
    for (Candidate& value : out) value.text = name + '=' + value.text;
    return out;
  }
  if (last.starts_with('-')) return option_names(*command, last);
  return arguments_here(*command, before, last);
}

void print_candidates(const CLI::App& program, const std::vector<std::string>& words) {
  std::string lines;
  for (const Candidate& one : complete(program, words)) {
    lines += text(one.text, '\t', one.explained, '\n');
  }
  print(lines);
}

void add_completion(Parser& parser) {
  const auto shell = std::make_shared<std::string>();
  CLI::App& c =
      parser.add("completion", "print a shell completion script",
                 {"completion bash > ~/.local/share/bash-completion/completions/spiraltorch",
                  "completion fish > ~/.config/fish/completions/spiraltorch.fish"},
                 [shell] {
                   print(*shell == "bash"  ? built_in::kBash
                         : *shell == "zsh" ? built_in::kZsh
                                           : built_in::kFish);
                   return kDone;
                 });
  option(c, "shell", "{bash,zsh,fish}", "bash, zsh or fish", *shell, [](const std::string& given) {
    if (given == "bash" || given == "zsh" || given == "fish") return given;
    throw Usage(text("got '", given, "', expected bash, zsh or fish"));
  })->required();
}

}  // namespace spiraltorch::command
