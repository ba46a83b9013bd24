// Warns of table options that have no effect, and of rows and values that were left out.
#include <algorithm>
#include <unordered_set>

#include "base/shown.hpp"
#include "data/table/source.hpp"
#include "io/spellings.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::table {
namespace {

void unused(std::string_view choice, std::string_view reason) {
  warn_usage(text("[from_table] ", choice, " has no effect: ", reason));
}

void warn_of_unused_formats(const dataset::TableChoices& choices, const NamedRows& rows) {
  const bool csv = rows.format() == "CSV";
  if (choices.delimiter && !csv) unused("delimiter", "the rows are not CSV");
  if (choices.header && rows.has_names()) unused("header", "the format names the columns");
  if (choices.encoding && !csv && rows.format() != "JSON") {
    unused("encoding", "the rows are not a text file");
  }
  if (choices.most_columns != dataset::TableChoices{}.most_columns && !rows.sparse()) {
    unused("most_columns", "the rows are not sparse");
  }
}

// Warns of per-column options that another option overrides.
void warn_of_unused_names(const dataset::Table::State& state) {
  const dataset::TableChoices& choices = state.choices;
  const auto role = [&](const std::string& name) -> std::string {
    if (name == state.target.name) return "the target";
    if (name == choices.weight) return "the weight";
    return {};
  };
  const std::unordered_set<std::string_view> skipped(choices.skip.begin(), choices.skip.end());
  const auto tell = [](const char* choice, const std::string& name, const std::string& what) {
    if (!what.empty()) unused(text(choice, " for '", shown(name), "'"), text("it is ", what));
  };
  for (const std::string& name : choices.skip) tell("skip", name, role(name));
  for (const auto& [name, points] : choices.points) {
    tell("points", name, role(name).empty() && skipped.contains(name) ? "in skip" : role(name));
  }
  for (const auto& [name, kind] : choices.kinds) {
    if (!role(name).empty()) {
      const Field& field = name == state.target.name ? state.target : *state.weight;
      if (kind != field.format.kind) tell("kinds", name, role(name));
    } else if (skipped.contains(name)) {
      if (kind != ColumnKind::skip) tell("kinds", name, "in skip");
    } else if (choices.points.contains(name) && kind != ColumnKind::points) {
      tell("kinds", name, "in points");
    }
  }
}

}  // namespace

void warn_of_spellings(const dataset::Table::State& state) {
  const auto check = [](const Field& field) {
    if (field.format.kind != ColumnKind::category) return;
    const auto warning = io::find_spellings(field.names.texts(), "categories");
    if (warning) warn_data(text("[from_table] column '", shown(field.name), "': ", *warning));
  };
  std::ranges::for_each(state.inputs, check);
  check(state.target);
}

void warn_of_left_out(const dataset::Table::State& state, const std::string& first) {
  if (state.left_out == 0) return;
  const CellFormat& format = state.target.format;
  std::string advice;
  if (!first.empty() && !is_given_missing(first, state.choices.gaps, true)) {
    const bool usual = is_usual_missing(first, format.signs);
    if (usual == (format.kind == ColumnKind::category)) {
      advice = text("; if '", shown(first), "' is a class, pass ",
                    usual ? "default_gaps=False" : "task=\"classes\"");
    }
  }
  warn_data(text("[from_table] ", state.path, state.path.empty() ? "" : ": ", state.left_out,
                 " of ", state.left_out + state.records->rows(), " rows ",
                 state.left_out == 1 ? "is" : "are", " left out, because the target '",
                 shown(state.target.name), "' is missing", advice));
}

void warn_of_unused_choices(const dataset::Table::State& state, const NamedRows& rows) {
  const dataset::TableChoices& choices = state.choices;
  const auto input = [&state](const auto& has) { return std::ranges::any_of(state.inputs, has); };
  const auto any = [&](const auto& has) {
    return input(has) || has(state.target) || (state.weight && has(*state.weight));
  };
  const auto of_kind = [](ColumnKind kind) {
    return [kind](const Field& field) { return field.format.kind == kind; };
  };
  warn_of_unused_formats(choices, rows);
  warn_of_unused_names(state);
  if (choices.decimal && !any([](const Field& field) { return field.written; })) {
    unused("decimal", "no number is written as text");
  }
  if (choices.dates && !input(of_kind(ColumnKind::date))) unused("dates", "no input is a date");
  if (choices.categories == "indices" && !input(of_kind(ColumnKind::category))) {
    unused("categories", "no input is a category");
  }
  const auto literal = [](const Field& f) {
    return f.format.literal && f.format.kind != ColumnKind::skip;
  };
  if (!choices.default_gaps && !any(literal)) {
    unused("default_gaps", "all columns are numbers or dates (in Python, gaps=[] implies it)");
  }
}

}  // namespace spiraltorch::table
