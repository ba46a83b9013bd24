// The optional keys of a state, which say what its weights mean. They are tensors like the weights,
// so they survive every format that stores those.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// Knows the keys of one module: "<layer>::curvature" for each fixed curvature that weights belong
/// to, and "scores::independent_logits" if each output is the logit of its own label.
class StateFacts {
 public:
  /// `named` has the module's parameters, under the names that the state has for them.
  StateFacts(const Module& module, const NamedParameters& named);

  /// Adds the module's keys to its state.
  void add_to(StateDict& state) const;

  /// Returns whether a name is one of these keys.
  [[nodiscard]] bool has(std::string_view name) const;
  /// Reads the value of such a key. Throws `curvature_mismatch` if it is not the module's.
  void read(std::string_view op, std::string_view name, const Tensor& value);
  /// Gives the module the kind of scores that was read, if any.
  void restore_scores(Module& module) const;

 private:
  std::map<std::string, double, std::less<>> curvatures_;
  std::set<std::string, std::less<>> taken_;
  std::optional<bool> is_independent_;
};

}  // namespace spiraltorch::nn
