#include "command/parser.hpp"

#include <doctest/doctest.h>

#include "command/commands.hpp"

using namespace spiraltorch::command;

namespace {

using Words = std::vector<std::string>;

const Parser& parser() {
  static Parser all;
  static const bool filled = [] {
    add_commands(all);
    return true;
  }();
  CHECK(filled);
  return all;
}

Words spelled(const Words& words) { return spelled_out(parser().program(), words); }

std::string refused(const Words& words) {
  try {
    (void)spelled(words);
  } catch (const Usage& e) {
    return e.what();
  }
  return "";
}

Words candidates(const Words& words) {
  Words out;
  for (const Candidate& one : complete(parser().program(), words)) out.push_back(one.text);
  return out;
}

bool holds(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

}  // namespace

TEST_CASE("an option may be shortened while it stays the only one") {
  CHECK(spelled({"embed", "t", "--obj", "focused", "--neg=5"}) ==
        Words{"embed", "--objective", "focused", "--negatives", "5", "--", "t"});
  CHECK(spelled({"embed", "t", "--no-c"}) == Words{"embed", "--no-closure", "--", "t"});
  CHECK(spelled({"nearest", "-k5", "e", "n"}) == Words{"nearest", "-k", "5", "--", "e", "n"});
  // A whole name is no beginning of another one.
  CHECK(spelled({"embed", "--init", "tree"}) == Words{"embed", "--init", "tree"});
  CHECK(holds(refused({"embed", "--loc", "1"}), "--local-negatives, --local-from"));
  CHECK(holds(refused({"embed", "--he"}), "--header"));
}

TEST_CASE("values and positional arguments that look like options") {
  CHECK(spelled({"embed", "--curvature", "-0.5", "-"}) ==
        Words{"embed", "--curvature", "-0.5", "--", "-"});
  CHECK(spelled({"view", "e", "--title", "- a list"}) ==
        Words{"view", "--title", "- a list", "--", "e"});
  CHECK(spelled({"view", "e", "--title="}) == Words{"view", "--title", "", "--", "e"});
  CHECK(spelled({"nearest", "e", "--", "--dog"}) == Words{"nearest", "--", "e", "--dog"});
  CHECK(spelled({"nearest", "e", "view"}) == Words{"nearest", "--", "e", "view"});
  CHECK(holds(refused({"embed", "t", "--out", "--json"}), "--out: this option needs a value"));
  CHECK(holds(refused({"embed", "t", "--out"}), "--out: this option needs a value"));
  CHECK(holds(refused({"embed", "t", "--json=5"}), "--json: this option takes no value"));
}

TEST_CASE("an unknown command or option gets a suggestion") {
  CHECK(holds(refused({"emebd", "t"}), "did you mean 'embed'?"));
  CHECK(holds(refused({"embed", "t", "--epcohs", "3"}), "did you mean '--epochs'?"));
  CHECK_FALSE(holds(refused({"fly"}), "mean"));
}

TEST_CASE("help has the form that programs read") {
  const CLI::App& program = parser().program();
  const std::string all = help_text(&program, "spiraltorch", CLI::AppFormatMode::Normal);
  CHECK(holds(all, "\ncommands:\n"));
  for (const CLI::App* command : program.get_subcommands({})) {
    const bool is_hidden = command->get_group().empty();
    CHECK(holds(all, "\n    " + command->get_name() + " ") != is_hidden);
  }
  CHECK(holds(all, "\n  --version "));
  const std::string embed =
      help_text(find_command(program, "embed"), "spiraltorch embed", CLI::AppFormatMode::Normal);
  CHECK(embed.starts_with("usage: spiraltorch embed [options] [edges]\n\n"));
  CHECK(holds(embed, "\npositional arguments:\n  edges "));
  CHECK(holds(embed, "\n  -h, --help "));
  CHECK(holds(embed, "\n  --init {tree,uniform}"));
  CHECK(holds(embed, "\n  --closure, --no-closure"));
  CHECK(holds(embed, "\nexamples:\n   spiraltorch embed "));
  const std::string wordnet = help_text(find_command(program, "wordnet"), "spiraltorch wordnet",
                                        CLI::AppFormatMode::Normal);
  CHECK(wordnet.starts_with("usage: spiraltorch wordnet [options] --out PATH\n"));
}

TEST_CASE("every option and every argument is explained") {
  for (const CLI::App* command : parser().program().get_subcommands({})) {
    CAPTURE(command->get_name());
    CHECK_FALSE(command->get_description().empty());
    CHECK_FALSE(command->get_footer().empty());
    for (const CLI::Option* option : command->get_options()) {
      CAPTURE(option->get_name());
      CHECK_FALSE(option->get_description().empty());
    }
  }
}

TEST_CASE("completion tells commands, options and values") {
  CHECK(candidates({"e"}) == Words{"embed", "extend", "eval", "export"});
  CHECK(candidates({"--v"}) == Words{"--version"});
  CHECK(candidates({"embed", "t.csv", "--ob"}) == Words{"--objective"});
  CHECK(candidates({"embed", "--objective", ""}) == Words{"papers", "focused"});
  CHECK(candidates({"embed", "--init", "u"}) == Words{"uniform"});
  CHECK(candidates({"embed", "--dim", ""}) == Words{"auto"});
  CHECK(candidates({"embed", "--init=t"}) == Words{"--init=tree"});
  CHECK(candidates({"completion", ""}) == Words{"bash", "zsh", "fish"});
  // A file's name, which the shell knows.
  CHECK(candidates({"embed", ""}).empty());
  CHECK(candidates({"embed", "--out", ""}).empty());
  CHECK(candidates({"fly", ""}).empty());
  CHECK(candidates({}).size() == parser().program().get_subcommands({}).size());
}
