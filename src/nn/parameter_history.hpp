// A parameter's training history: how many steps it took, and whether the last one used its current
// gradient.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "base/preprocessing.hpp"
#include "base/safetensors.hpp"
#include "nn/coordinates.hpp"
#include "spiraltorch/nn/detail.hpp"
#include "spiraltorch/nn/parameter.hpp"

namespace spiraltorch::detail {

/// What a state's tensor knows of the parameter that it was copied from.
struct StateOrigin {
  std::optional<std::int64_t> steps{};  ///< unset for trained values whose count is unknown
  std::shared_ptr<const Preprocessing> preprocessing{};  ///< shared by the tensors of one state
  nn::Coordinates coordinates{};
};

}  // namespace spiraltorch::detail

namespace spiraltorch::nn {

/// Returns the tape that counts a parameter's steps: the attached one, or else a hidden one, or
/// null. A trainer takes the default step of a parameter without a tape by such a hidden tape,
/// which gets no gradients from backward passes.
[[nodiscard]] std::shared_ptr<Hypergrad> step_tape(const Parameter& parameter);
/// Returns `step_tape`, after making the hidden tape if there is none.
[[nodiscard]] Hypergrad& ensure_step_tape(const Parameter& parameter);

/// What the default step keeps of the gradients of a table. Setting the count of steps drops it.
struct RowHistory {
  Tensor roots{};          ///< a column: the root of each row's sum of squared gradient lengths
  std::int64_t steps = 0;  ///< that these sums cover
  double entry = 0.0;      ///< the table's typical entry when it was last measured, or 0
};
[[nodiscard]] RowHistory row_history(const Parameter& parameter);
void set_row_history(const Parameter& parameter, RowHistory history);

/// Records that an optimiser took `count` steps with the current gradients, or rejected them if
/// `count` is 0.
void record_steps(std::span<const Parameter* const> parameters, std::int64_t count);
/// Returns whether the gradient has not changed since an optimiser used or refused it.
[[nodiscard]] bool is_gradient_used(const Parameter& parameter);
/// Returns the number of steps that led to a parameter's values, or nothing if the user has updated
/// them in place, as for a moving average.
[[nodiscard]] std::optional<std::int64_t> known_steps(const Parameter& parameter);
/// Returns whether the module has only initial weights, which know nothing of any data.
[[nodiscard]] bool is_untrained(const Module& module);
/// Stores the known counts of steps in the metadata of a model's file.
void store_steps(const NamedParameters& named, SafetensorsMetadata& metadata);

}  // namespace spiraltorch::nn
