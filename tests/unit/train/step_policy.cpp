// The truth table of the step policy. Each combination of facts must get the result of the first
// row that it matches.
#include "train/step_policy.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

using spiraltorch::detail::StepRule;
using spiraltorch::train::StepFacts;
using spiraltorch::train::StepReason;
using spiraltorch::train::TapedLayers;

namespace {

// A case has one letter for each fact, and a row has "." where the fact does not matter. Flags are
// y or n, `default_step` may be unset (-), and the layers are 0, 1, rest (r) or several (s).
std::vector<std::string> all_cases(const std::vector<std::string_view>& letters) {
  std::vector<std::string> cases{""};
  for (const std::string_view of_fact : letters) {
    std::vector<std::string> longer;
    for (const std::string& start : cases) {
      for (const char letter : of_fact) longer.push_back(start + letter);
    }
    cases = longer;
  }
  return cases;
}

bool matches(std::string_view row, std::string_view one) {
  return std::ranges::equal(row, one, [](char a, char b) { return a == '.' || a == b; });
}

// Reads the first five letters: optimiser, default_step, clip_norm, given rate and layers.
StepFacts common_facts(std::string_view one) {
  return {.has_optimizer = one[0] == 'y',
          .default_step = one[1] == '-' ? std::nullopt : std::optional(one[1] == 'y'),
          .has_clip_norm = one[2] == 'y',
          .has_given_rate = one[3] == 'y',
          .layers = static_cast<TapedLayers>(std::string_view("01rs").find(one[4]))};
}

}  // namespace

TEST_CASE("step policy: the limit before the passes") {
  struct Row {
    std::string_view facts;  // the common ones, raised rate, older checkpoint, squared error
    bool has_limit;
    StepReason reason;
  };
  constexpr std::array kRows{
      Row{"y.......", false, StepReason::optimizer},
      Row{".y......", false, StepReason::default_step},
      Row{".n......", false, StepReason::default_step},
      Row{"..y.....", false, StepReason::clip_norm},
      Row{"...y....", false, StepReason::given_rate},
      Row{".....y..", false, StepReason::given_rate},
      Row{"....s...", false, StepReason::network},
      Row{"......y.", false, StepReason::older_checkpoint},
      Row{".......n", false, StepReason::loss},
      Row{".......y", true, StepReason::loss},
  };
  for (const std::string& one : all_cases({"ny", "-ny", "ny", "ny", "01rs", "ny", "ny", "ny"})) {
    StepFacts facts = common_facts(one);
    facts.has_raised_rate = one[5] == 'y';
    facts.is_from_older_checkpoint = one[6] == 'y';
    facts.has_squared_error = one[7] == 'y';
    const auto choice = choose_limit(facts);

    const Row& row = *std::ranges::find_if(kRows, [&](Row r) { return matches(r.facts, one); });
    CAPTURE(one);
    CHECK(choice.has_limit == row.has_limit);
    CHECK(choice.reason == row.reason);
  }
}

TEST_CASE("step policy: the step after the passes") {
  struct Row {
    std::string_view facts;  // the common ones, hyperbolic, halved rate
    StepRule rule;
    StepReason reason;
  };
  constexpr std::array kRows{
      Row{"y......", StepRule::plain, StepReason::optimizer},
      Row{"....0..", StepRule::plain, StepReason::no_tapes},
      Row{".y...y.", StepRule::default_of_hyperbolic, StepReason::default_step},
      Row{".y...n.", StepRule::default_of_euclidean, StepReason::default_step},
      Row{".n.....", StepRule::plain, StepReason::default_step},
      Row{"..y....", StepRule::plain, StepReason::clip_norm},
      Row{".....y.", StepRule::default_of_hyperbolic, StepReason::hyperbolic},
      Row{"...y...", StepRule::plain, StepReason::given_rate},
      Row{"....s..", StepRule::default_of_network, StepReason::network},
      Row{"....r.n", StepRule::default_of_network, StepReason::rest_of_network},
      Row{"....r.y", StepRule::plain, StepReason::halved_rate},
      Row{"....1..", StepRule::plain, StepReason::one_layer},
  };
  for (const std::string& one : all_cases({"ny", "-ny", "ny", "ny", "01rs", "ny", "ny"})) {
    StepFacts facts = common_facts(one);
    facts.is_hyperbolic = one[5] == 'y';
    facts.has_halved_rate = one[6] == 'y';
    const auto choice = choose_step(facts);

    const Row& row = *std::ranges::find_if(kRows, [&](Row r) { return matches(r.facts, one); });
    CAPTURE(one);
    CHECK(choice.rule == row.rule);
    CHECK(choice.reason == row.reason);
    CHECK_FALSE(choice.is_examined);
    CHECK_FALSE(choice.lacks_tapes);

    // Parameters without a tape are reported if the option or the model calls for the default step.
    facts.has_parameters_without_tape = true;
    CHECK(choose_step(facts).lacks_tapes == (matches("ny.....", one) || matches("n-n..y.", one)));
  }
}

TEST_CASE("step policy: a limit examines every step but that of hyperbolic tapes") {
  for (const std::string& one : all_cases({"n", "-", "n", "n", "01r", "ny"})) {
    StepFacts facts = common_facts(one);
    facts.has_limit = true;
    facts.is_hyperbolic = one[5] == 'y';
    CAPTURE(one);
    CHECK(choose_step(facts).is_examined == (matches("....0.", one) || matches(".....n", one)));
  }
}
