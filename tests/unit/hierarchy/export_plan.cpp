// The truth table of `plan_export`, which src/hierarchy/read/README.md also shows.
#include "hierarchy/read/export_plan.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace {

using spiraltorch::read::ExportFacts;
using spiraltorch::read::ExportReading;

// A pattern has a letter for each fact, in the order of `facts_from`. A point matches any letter.
struct PlanRow {
  std::string_view pattern;
  std::vector<ExportReading> readings;
};

ExportFacts facts_from(std::string_view letters) {
  using enum ExportFacts::Layout;
  const char layout = letters[4];
  return {.has_several_parts = letters[0] == 'y',
          .is_only_export = letters[1] == 'y',
          .resembles_labels = letters[2] == 'y',
          .mixes_parents = letters[3] == 'y',
          .layout = layout == '-' ? none : (layout == 'e' ? edges : other),
          .was_refused = letters[5] == 'y',
          .first_part_has_depths = letters[6] == 'y',
          .has_given_columns = letters[7] == 'y'};
}

// Returns every text that has one letter of each choice.
std::vector<std::string> combinations_of(const std::vector<std::string_view>& choices) {
  std::vector<std::string> out{""};
  for (const std::string_view letters : choices) {
    std::vector<std::string> longer;
    for (const std::string& begin : out) {
      for (const char letter : letters) longer.push_back(begin + letter);
    }
    out = longer;
  }
  return out;
}

}  // namespace

TEST_CASE("the first matching row of the table gives the readings of an export") {
  using enum ExportReading;
  // Several parts, only export, resembles labels, mixes parents, layout (-, edges or other),
  // was refused, first part has depths, has the given columns.
  const std::vector<PlanRow> table{
      {"y.y.-yy.", {like_first, smaller}},
      {".ny..yyn", {}},
      {".yy.-yyn", {}},
      {".yy.eyyn", {}},
      {".ny..n..", {labels}},
      {".yy.-n..", {labels}},
      {".yy.en..", {labels}},
      {".ny..ynn", {labels}},
      {".yy.-ynn", {labels}},
      {".yy.eynn", {labels}},
      {"n.......", {one_table}},
      {"y..y....", {ids_and_names, smaller}},
      {"y..n-...", {part_by_part, smaller}},
      {"y..n....", {smaller}},
  };

  for (const std::string& letters :
       combinations_of({"ny", "ny", "ny", "ny", "-eo", "ny", "ny", "ny"})) {
    CAPTURE(letters);
    const auto row = std::ranges::find_if(table, [&](const PlanRow& one) {
      const auto matches = [](char wanted, char got) { return wanted == '.' || wanted == got; };
      return std::ranges::equal(one.pattern, letters, matches);
    });
    REQUIRE(row != table.end());
    const auto plan = spiraltorch::read::plan_export(facts_from(letters));
    CHECK(plan.readings == row->readings);
    CHECK_FALSE(plan.reason.empty());
  }
}
