#include "command/reading.hpp"

#include <algorithm>
#include <iterator>
#include <sstream>

#include "base/shown.hpp"
#include "base/strings.hpp"
#include "command/files.hpp"
#include "command/interrupt.hpp"
#include "command/output.hpp"
#include "command/values.hpp"
#include "hierarchy/readers.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::command {
namespace {

CyclePolicy cycles(const std::string& text) {
  for (const auto& [name, policy] : kCyclePolicies) {
    if (name == text) return policy;
  }
  throw Usage(spiraltorch::text("got '", text, "', expected raise, collapse or drop"));
}

Column one_column(const std::string& given) {
  const std::vector<Column> all = columns(given);
  if (all.size() > 1) throw Usage(text("got '", given, "', expected one column"));
  return all[0];
}

// "name1,,name3": a level without a column of labels has an empty entry.
std::vector<std::optional<Column>> level_labels(const std::string& given) {
  std::vector<std::optional<Column>> out;
  std::istringstream entries(given);
  for (std::string entry; std::getline(entries, entry, ',');) {
    out.push_back(entry.empty() ? std::nullopt : std::optional(one_column(entry)));
  }
  return out;
}

// Returns a function that adds an option with a value to the group of reading options.
auto option_adder(CLI::App& command) {
  return [&command](const char* name, const char* value, const char* help, auto& to, auto read) {
    return option(command, name, value, help, to, read)->group(kReading);
  };
}

void add_column_options(CLI::App& command, Reading& into) {
  const auto add = option_adder(command);
  add("--columns", "CHILD,PARENT[,WEIGHT]",
      "the columns, by name or by number from 0 (detected by default)", into.options.columns,
      columns);
  add("--parent-columns", "COLUMN[,COLUMN]",
      "the columns of parents, such as mum,dad; --columns then omits the parent",
      into.options.parents, columns);
  add("--layout", "NAME",
      "the table layout: edges, levels, paths, parent_paths, codes, depth, indented, stairs, "
      "children, triples, parent_rows, closure or prefixed_paths (detected by default); for "
      "several files with ids of their own, file_levels or file_trees",
      into.options.layout, word);
  add("--level-labels", "COLUMNS",
      "for each level of --columns that holds codes, the column of its labels",
      into.options.level_labels, level_labels);
  add("--id-column", "COLUMN", "the column or key of the ids, which become the nodes' names",
      into.options.id, one_column);
  add("--label-column", "COLUMN[,COLUMN]", "the column or key of the labels; several are joined",
      into.options.label, columns);
  command.add_flag("--no-label", into.options.no_label, "read no column of labels")
      ->group(kReading);
  command
      .add_flag("--synonyms", into.options.synonyms,
                "read other labels in further rows of an id as its synonyms")
      ->group(kReading);
  add("--definition-column", "COLUMN", "the column of the definitions", into.options.definition,
      one_column);
}

}  // namespace

void add_reading(Parser& parser, CLI::App& command, Reading& into) {
  add_column_options(command, into);

  const auto add = option_adder(command);
  add("--children", "KEY[,KEY]", "the keys of children in JSON or YAML, or their XML elements",
      into.options.children, words);
  add("--language", "TAG", "the language of the labels, such as de (English by default)",
      into.options.language, word);
  command
      .add_flag_function(
          "--header,!--no-header", [&into](std::int64_t yes) { into.options.header = yes > 0; },
          "whether the first line is a header (detected by default)")
      ->group(kReading);
  add("--delimiter", "CHARACTER",
      "the cell delimiter: a character, tab or space (detected by default)", into.options.delimiter,
      delimiter);
  add("--quotechar", "CHARACTER", "the character that encloses cells (detected by default)",
      into.options.quotechar, delimiter);
  add("--encoding", "NAME",
      "the text encoding, such as windows-1252 (by default UTF-8, or what a byte order mark says)",
      into.options.encoding, word);
  command
      .add_flag("--reverse", into.options.reverse,
                "turn the edges round: the first column is the parent")
      ->group(kReading);
  command.add_flag("--lengths", into.lengths, "read Newick branch lengths as edge weights")
      ->group(kReading);
  add("--relation", "NAME[,NAME]", "relations to read, such as part_of; is_a by default",
      into.options.relations, words);
  add("--format", "NAME", "the file format, such as outline, newick or csv (detected by default)",
      into.options.format, word);
  parser.files().inputs(add("--with", "FILE[,FILE]",
                            "further files of the same hierarchy, such as one with names",
                            into.more, words));
  add_guard_flag(command, into.options.guard_formulas)->group(kReading);
  add("--part", "NAME", "sheet of a workbook, or file of an archive", into.options.part, word);
  add("--cycles", "{raise,collapse,drop}",
      "what to do with a cycle: raise an error, collapse it into one node, or drop the edge that "
      "closes it",
      into.cycles, cycles);
}

CLI::Option* add_guard_flag(CLI::App& command, bool& into) {
  return command.add_flag_function(
      "--guard-formulas,!--no-guard-formulas", [&into](std::int64_t yes) { into = yes > 0; },
      "csv and tsv: write ' before formulas such as =1+1, and strip it when reading (the default)");
}

void guard_output_too(CLI::App& command) {
  command.get_option("--guard-formulas")->group(command.get_option("--json")->get_group());
}

void add_hierarchy_flag(CLI::App& command, const std::string& help, std::optional<bool>& into) {
  command.add_flag_function(
      "--hierarchy,!--no-hierarchy", [&into](std::int64_t yes) { into = yes > 0; }, help);
}

std::string typed_reading(const CLI::App& command, bool with_language) {
  std::string out;
  for (const CLI::Option* option : command.get_options()) {
    if (option->get_group() != kReading || option->count() == 0) continue;
    const std::vector<std::string> names = names_of(*option);
    if (!with_language && names.front() == "--language") continue;
    const std::string& given = option->results().back();
    out += ' ' + (given == "false" ? names.back() : names.front());
    if (!is_flag(*option)) out += (given.starts_with('-') ? '=' : ' ') + shell_word(given);
  }
  return out;
}

Hierarchy read_hierarchy(const std::string& path, const Reading& reading) {
  Hierarchy out = read_silently(path, reading);
  say_what_was_read(path, out);
  return out;
}

Hierarchy read_silently(const std::string& path, const Reading& reading) {
  if (path != "-" && is_embedding(path)) {
    throw Failure(text("'", path, "': got an embedding, expected the hierarchy it was made of"));
  }
  if (reading.options.columns.size() == 1 && !reading.options.layout &&
      reading.options.parents.empty()) {
    throw Usage("--columns: one column needs --layout; else give child,parent");
  }
  std::vector<std::string> paths{path};
  paths.insert(paths.end(), reading.more.begin(), reading.more.end());
  ReadOptions options = reading.options;
  options.lengths |= reading.lengths;
  Hierarchy out = reading.content     ? Hierarchy::read_text(*reading.content, options)
                  : paths.size() == 1 ? Hierarchy::read(path, options)
                                      : Hierarchy::read(paths, options);
  check_interrupt();
  if (reading.lengths && out.report().read_as.find("Newick") == std::string::npos) {
    warn_usage(text("--lengths is ignored for '", path, "': it is for trees in Newick's format"));
  }
  const CyclePolicy policy = reading.cycles.value_or(CyclePolicy::raise);
  return policy == CyclePolicy::raise ? out : out.without_cycles(policy);
}

void say_what_was_read(const std::string& path, const Hierarchy& hierarchy) {
  const std::string source = path == "-" ? "standard input" : path;
  note(text(printable(source), ": ",
            printable_lines(join(summary_parts(hierarchy, reading_flags), "\n  ")), '\n'));
  for (const std::string& warning : hierarchy.warnings()) complain("warning: " + warning);
}

void refuse_reading(const CLI::App& command, std::string_view missing, bool takes_language) {
  const std::string typed = typed_reading(command, !takes_language);
  if (typed.empty()) return;
  throw Usage(text("got", typed, " without a hierarchy to read, expected ", missing));
}

Hierarchy in_language(Hierarchy hierarchy, const Reading& reading) {
  if (!reading.options.language) return hierarchy;
  return hierarchy.with_language(*reading.options.language);
}

Hierarchy stored_hierarchy(const HierarchyEmbedding& embedding, const std::string& path,
                           std::string_view remedy) {
  if (const auto stored = embedding.hierarchy()) return *stored;
  throw Failure(
      text("'", path,
           "': got an embedding that contains no hierarchy, expected the file it was trained on: ",
           remedy));
}

Json report_of(const Hierarchy& hierarchy) {
  const HierarchyReport r = hierarchy.report();
  Json skipped = Json::object();
  for (const auto& [what, count] : r.skipped) skipped.set(what, count);
  return {{"nodes", r.nodes},
          {"edges", r.edges},
          {"duplicate_edges", r.duplicate_edges},
          {"self_edges", r.self_edges},
          {"roots", r.roots},
          {"first_roots", r.first_roots},
          {"depth", or_null(r.depth)},
          {"read_as", r.read_as},
          {"skipped", skipped},
          {"warnings", r.warnings},
          {"options", Json::parse(r.options.json())},
          {"unused_columns", r.unused_columns},
          {"records_without_node", r.records_without_node},
          {"sample_paths", r.sample_paths}};
}

}  // namespace spiraltorch::command
