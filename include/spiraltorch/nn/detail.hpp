// Internal state that is copied with modules and parameters. Not part of the stable API.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::detail {

/// Distinguishes the evaluation mode that `nn::open` or `fit_table` set by default from a mode that
/// the user set. Trainers preserve only a mode that the user set.
struct ModeAccess {
  [[nodiscard]] static bool is_default(const nn::Module& module) noexcept {
    return module.is_mode_default_;
  }
  static void set_is_default(nn::Module& module, bool is_default) noexcept {
    module.is_mode_default_ = is_default;
  }
};

/// Returns the step count with which a new tape (Riemannian SGD buffer) of this parameter starts.
/// That is the count of its current tape, or else the steps taken by its optimisers and previous
/// tapes. Loading the parameter sets the count.
[[nodiscard]] SPIRALTORCH_API std::int64_t steps_taken(const nn::Parameter& parameter);
/// Sets the count that `steps_taken` returns. Throws `InvalidArgument` (`invalid_value`) if it is
/// negative.
SPIRALTORCH_API void set_steps_taken(const nn::Parameter& parameter, std::int64_t count);

/// Returns as JSON what the default step knows of the standard coordinates of a `Linear` layer's
/// parameter, such as the statistics of the layer's inputs.
[[nodiscard]] SPIRALTORCH_API std::string coordinates_text(const nn::Parameter& parameter);
/// Gives these coordinates to the parameter's present values. Throws `InvalidArgument`
/// (`invalid_value`) if they are damaged.
SPIRALTORCH_API void set_coordinates_text(const nn::Parameter& parameter, std::string_view json);

/// Returns the pixels of a filter if the parameter is a convolution's weight, 1 for another layer's
/// weight of the shape (inputs, outputs), and otherwise 0. Initialisers need it for their fans.
[[nodiscard]] SPIRALTORCH_API std::int64_t filter_taps(const nn::Parameter& parameter);

/// Returns whether `projected` differs from `points` by rounding alone. If so, copies and loaded
/// models keep the unprojected points, so that their outputs equal those of the original.
[[nodiscard]] inline bool is_rounding_of(const Tensor& projected, const Tensor& points) {
  return projected.allclose(points, 1e-6, 0.0);
}

/// Returns the buffers that are registered in this module itself.
[[nodiscard]] SPIRALTORCH_API nn::StateDict own_buffers(const nn::Module& module);

/// Runs `work` with the model in evaluation mode on this thread. Other threads see no change.
SPIRALTORCH_API void in_evaluation(nn::Module& model, const std::function<void()>& work);

/// Makes a thread that writes a model's state, as loading and a trainer's update do, wait for all
/// others that hold a lock on a model with a common module. Any number of threads may read at once,
/// to predict or to copy the state. A thread never waits for itself. The wait can be interrupted.
class SPIRALTORCH_API ModelLock {
 public:
  enum class Purpose : std::uint8_t { read, write };
  [[nodiscard]] ModelLock(const nn::Module& model, Purpose purpose);
  ~ModelLock();
  ModelLock(const ModelLock&) = delete;
  ModelLock& operator=(const ModelLock&) = delete;
};

/// Gives a slice the mode of its model, and the model's encodings if it `takes_input`.
SPIRALTORCH_API void describe_slice(nn::Module& slice, const nn::Module& model, bool takes_input);

/// Returns whether a module, or the first layer of a container, stores the encoding of a table.
/// `has_text_encoding` checks for an encoding of texts.
[[nodiscard]] SPIRALTORCH_API bool has_table_encoding(const nn::Module& module);
[[nodiscard]] SPIRALTORCH_API bool has_text_encoding(const nn::Module& module);

}  // namespace spiraltorch::detail
