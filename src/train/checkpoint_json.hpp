// The metadata `trainer` of a checkpoint: counters, rates and progress, stored as JSON.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/optim/scheduler.hpp"
#include "train/trainer_state.hpp"

namespace spiraltorch::train {

/// What a checkpoint holds beside its tensors.
struct CheckpointFacts {
  std::int64_t epoch = 0;
  std::int64_t step = 0;
  PhiloxState generator{};
  Position position{};
  double fallback_rate = 0.0;
  std::map<std::string, double> tape_rates{};        ///< by parameter
  std::map<std::string, std::int64_t> tape_steps{};  ///< of the same parameters
  /// The steps that the parameters without a tape have taken, where they differ from `step`.
  std::map<std::string, std::int64_t> other_steps{};
  bool default_step = true;  ///< the trainer's option
  /// Whether the trainer was given no fallback rate. Releases up to 0.9.0 always used one.
  bool has_default_rates = false;
  std::optional<double> hidden_rate{};  ///< the base rate of hidden tapes, if there are any
  /// The recent steps of tapes, also of hidden ones, where they differ from the count of all steps.
  std::map<std::string, std::int64_t> recent_steps{};
  /// Their largest relative gradients. Releases up to 0.10.0 stored none.
  std::map<std::string, double> largest_gradients{};
  /// The two numbers of each table's `nn::RowHistory`. Releases up to 0.14.0 stored none.
  std::map<std::string, std::int64_t> table_steps{};
  std::map<std::string, double> table_entries{};
  bool has_roundtable = false;
  WeightSum trained_weights{};  ///< see `SampleWeights`
  std::vector<double> group_rates{};
  std::optional<std::int64_t> optimizer_step{};
  /// Adam's counts by parameter, if `optimizer_step` does not imply them.
  std::map<std::string, std::int64_t> optimizer_parameter_steps{};
  std::optional<optim::SchedulerState> scheduler{};
  std::optional<FitProgress> fit{};  ///< without the parameters
};

/// Returns the facts as JSON with sorted keys.
[[nodiscard]] std::string to_json(const CheckpointFacts& f);

/// Parses what `to_json` wrote. Throws `FormatError`, which names `path`, if `json` is anything
/// else.
[[nodiscard]] CheckpointFacts parse_checkpoint_facts(const std::string& path,
                                                     std::string_view json);

}  // namespace spiraltorch::train
