#include "command/parser.hpp"

#include <algorithm>
#include <utility>

#include "base/near_names.hpp"
#include "base/strings.hpp"
#include "command/built_in.hpp"
#include "command/output.hpp"
#include "command/values.hpp"
#include "io/number.hpp"
#include "io/split.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/semantic/sentence_encoder.hpp"
#include "system/file.hpp"
#include "system/file_kinds.hpp"

namespace spiraltorch::command {
namespace {

// True for "-x" and "--word". False for a negative number, a lone dash, or a sentence that starts
// with a dash.
bool is_option(const std::string& word) {
  if (word.size() < 2 || word[0] != '-') return false;
  if (io::is_digit(word[1]) || (word[1] == '.' && word.size() > 2 && io::is_digit(word[2])))
    return false;
  return word.substr(0, word.find('=')).find(' ') == std::string::npos;
}

// Whether the argument after --encoder is its value: a folder, "multilingual", or an "owner/name"
// that is not a file.
bool names_a_model(const std::string& word) {
  if (word == "multilingual") return true;
  if (system::facts_of(word)) return system::is_folder(word);
  return word.find('/') != word.npos && word.find(' ') == word.npos && word[0] != '-';
}

struct Found {
  const CLI::Option* option = nullptr;
  std::string name;
};

// Finds an option by its full name, or by a prefix that only one option has.
Found find_option(const CLI::App& command, const std::string& name) {
  std::vector<Found> found;
  std::vector<std::string> known;
  for (const CLI::Option* option : command.get_options()) {
    for (const std::string& whole : names_of(*option)) {
      if (whole == name) return {option, whole};
      known.push_back(whole);
      if (name.size() >= 3 && whole.starts_with(name)) found.push_back({option, whole});
    }
  }
  if (found.empty()) throw Usage(text("unknown option ", name, did_you_mean(name, known)));
  if (found.size() == 1) return found.front();
  std::vector<std::string> names;
  names.reserve(found.size());
  for (const Found& one : found) names.push_back(one.name);
  throw Usage(text("got ", name, ", expected one of ", join(names, ", ")));
}

const CLI::App* command_of(const CLI::App& program, const std::string& name) {
  if (const CLI::App* found = find_command(program, name)) return found;
  const std::vector<std::string> known = names_of_commands(program);
  throw Usage(text("unknown command '", name, "', expected one of ", join(known, ", "),
                   did_you_mean(name, known)));
}

// Appends the option at `i` and its value to `out`: "--dim=5", "-k5", or "--dim" and the next
// argument, to which `i` then advances.
void spell_option(const CLI::App& command, const std::vector<std::string>& arguments,
                  std::size_t& i, std::vector<std::string>& out) {
  const std::string& word = arguments[i];
  const bool is_short = word[1] != '-';
  const std::size_t end = is_short ? 2 : std::min(word.find('='), word.size());
  const Found found = find_option(command, word.substr(0, end));
  out.push_back(found.name);
  const bool has_value = end < word.size();
  if (is_flag(*found.option)) {
    if (has_value) throw Usage(text(found.name, ": this option takes no value"));
  } else if (has_value) {
    out.push_back(word.substr(word[end] == '=' ? end + 1 : end));
  } else if (found.name == "--encoder") {  // its value is optional
    const bool is_given = i + 1 < arguments.size() && names_a_model(arguments[i + 1]);
    out.emplace_back(is_given ? arguments[++i] : kDefaultSentenceEncoder);
  } else if (i + 1 < arguments.size() && !is_option(arguments[i + 1])) {
    out.push_back(arguments[++i]);
  } else {
    throw Usage(text(found.name, ": this option needs a value"));
  }
}

// Warns if a list option is given twice. Only its last value is used here, whereas other programs
// combine all values.
void warn_of_repeated_lists(const CLI::App& command) {
  for (const CLI::Option* option : command.get_options()) {
    const std::string name = option->get_name(), value = option->get_type_name();
    const bool is_list = value.find("[,") != value.npos || value == "COLUMNS" ||
                         (name == "--report" && !is_flag(*option));
    const auto& given = option->results();
    if (!is_list || std::ranges::adjacent_find(given, std::not_equal_to()) == given.end()) continue;
    warn_usage(text(name, " is given ", given.size(),
                    " times, and only the last value is used; a list is written with commas"));
  }
}

}  // namespace

std::vector<std::string> names_of(const CLI::Option& option) {
  std::vector<std::string> out;
  for (const std::string& name : option.get_snames()) out.push_back("-" + name);
  for (const std::string& name : option.get_lnames()) out.push_back("--" + name);
  return out;
}

bool is_flag(const CLI::Option& option) { return option.get_items_expected_max() == 0; }

void warn_if_given(const CLI::App& command, const std::string& name, std::string_view reason) {
  if (command.count(name) > 0) warn_usage(text(name, " is ignored ", reason));
}

std::vector<std::string> listed_values(const CLI::Option& option) {
  std::string value = option.get_type_name();
  const bool all = value.starts_with('{') && value.ends_with('}');
  const char between = all ? ',' : '|';
  if (all) value = value.substr(1, value.size() - 2);
  if (!all && value.find(between) == std::string::npos) return {};
  const std::vector<std::string_view> parts = io::split(value, {&between, 1});
  std::vector<std::string> out(parts.begin(), parts.end());
  std::erase(out, "N");  // "N" is a placeholder for any number
  return out;
}

const CLI::App* find_command(const CLI::App& program, const std::string& name) {
  for (const CLI::App* command : program.get_subcommands({})) {
    if (command->get_name() == name) return command;
  }
  return nullptr;
}

std::vector<std::string> names_of_commands(const CLI::App& program) {
  std::vector<std::string> out;
  for (const CLI::App* command : program.get_subcommands({})) out.push_back(command->get_name());
  return out;
}

std::vector<std::string> spelled_out(const CLI::App& program,
                                     const std::vector<std::string>& arguments,
                                     std::vector<std::string>* typed) {
  std::vector<std::string> out, positionals;
  const CLI::App* command = &program;
  bool positional_only = false;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string& word = arguments[i];
    if (!positional_only && word == "--") {
      positional_only = true;
    } else if (!positional_only && is_option(word)) {
      spell_option(*command, arguments, i, out);
    } else if (command == &program) {
      command = command_of(program, word);
      out.push_back(command->get_name());
    } else {
      positionals.push_back(word);
    }
  }
  if (!positionals.empty()) out.emplace_back("--");
  out.insert(out.end(), positionals.begin(), positionals.end());
  if (typed != nullptr) *typed = std::move(positionals);
  return out;
}

Parser::Parser()
    : program_("Query, visualise and embed taxonomies, and classify text into them.",
               "spiraltorch") {
  program_.set_help_flag("-h,--help", "show this help and exit");
  program_.set_version_flag("--version", text("spiraltorch ", built_in::kVersion),
                            "show the version and exit");
  program_.formatter_fn(help_text);
  program_.option_defaults()->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
  program_.require_subcommand(1);
  program_.footer(
      "view taxonomy.csv\n"
      "embed taxonomy.csv -o taxonomy.safetensors\n"
      "embed --help");
}

CLI::App& Parser::add(const std::string& name, const std::string& summary,
                      const std::vector<std::string>& examples, std::function<int()> run) {
  CLI::App* command = program_.add_subcommand(name, summary);
  command->footer(join(examples, "\n"));
  command->add_flag("-q,--quiet")->description("print only results, warnings and errors");
  runs_.emplace(command, std::move(run));
  return *command;
}

void Parser::add_input(CLI::App& command, const char* name, const char* help, std::string& into) {
  files_.input(option(command, name, "", help, into))->required();
}

int Parser::run(const std::vector<std::string>& arguments) {
  const auto first = std::find_if_not(arguments.begin(), arguments.end(), is_option);
  const CLI::App* named = first == arguments.end() ? nullptr : find_command(program_, *first);
  if (named != nullptr) command_ = named->get_name();
  std::vector<std::string> words = spelled_out(program_, arguments, &positionals_);
  std::reverse(words.begin(), words.end());
  try {
    program_.parse(std::move(words));
  } catch (const CLI::CallForHelp&) {
    print(program_.help());
    return kDone;
  } catch (const CLI::CallForVersion& e) {
    print(text(e.what(), '\n'));
    return kDone;
  } catch (const CLI::ExtrasError&) {
    std::vector<std::string> extra = program_.remaining(true);
    std::erase(extra, "--");
    throw Usage(text("unexpected arguments: '", join(extra, "', '"), "'"));
  } catch (const CLI::RequiredError& e) {
    if (!program_.get_subcommands().empty()) throw Usage(e.what());
    throw Usage(
        text("a command is required: choose one of ", join(names_of_commands(program_), ", ")));
  } catch (const CLI::Error& e) {
    throw Usage(e.what());
  }
  const CLI::App* command = program_.get_subcommands().front();
  const Quiet quiet(command->count("--quiet") > 0, files_.takes_standard_output(*command));
  warn_of_repeated_lists(*command);
  files_.check(*command);
  return runs_.at(command)();
}

}  // namespace spiraltorch::command
