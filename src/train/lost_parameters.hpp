// Finds the parameters that a module computes with, but that nothing trains or saves.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::train {

/// A backward pass may legitimately reach another network, as a generator's pass reaches the
/// discriminator. So a parameter that the module does not list counts as lost only if, at the
/// module's next step, it still has no tape, was never given to an optimiser, and has not changed.
class LostParameters {
 public:
  /// Takes the unlisted parameters that a step's backward passes reached. Returns a warning, or an
  /// empty string.
  [[nodiscard]] std::string after_step(std::string_view op, const nn::Module& module,
                                       const std::vector<Tensor>& unlisted);

 private:
  struct Suspect {
    nn::Parameter parameter;
    std::uint64_t changes;  ///< its storage's change count when it was found
  };
  /// Returns the shapes of the suspects that are lost, and forgets all suspects.
  [[nodiscard]] std::vector<Shape> take_lost(const nn::Module& module);

  std::vector<Suspect> suspects_;
  std::uint64_t module_number_ = 0;  ///< identifies the module whose step found the suspects
  int other_steps_ = 0;              ///< steps of other modules since then
};

}  // namespace spiraltorch::train
