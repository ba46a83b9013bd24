// A list of submodules, like PyTorch's ModuleList.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <string>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/index_cursor.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// Registers modules under the names 0, 1, …, so that the owner trains and saves them. It does not
/// apply them: `forward` throws `Unsupported`.
///
/// @code
///   ModuleList heads({Linear(8, 2), Linear(8, 5)});
///   for (const ModulePtr& head : heads) answers.push_back((*head)(x));
/// @endcode
class SPIRALTORCH_API ModuleList final : public Module {
 public:
  explicit ModuleList(const std::vector<ModulePtr>& modules = {});
  /// Takes modules by value or by shared pointer.
  explicit ModuleList(std::initializer_list<AnyModule> modules) : ModuleList(modules_of(modules)) {}

  Tensor forward(const Tensor& input) override;
  /// Adds a module at the end, and returns this list.
  ModuleList& append(const ModulePtr& module);
  /// Appends a module that is given by value or by shared pointer.
  void push_back(const AnyModule& module) { append(module.get()); }
  [[nodiscard]] std::size_t size() const noexcept { return entries().size(); }
  /// Returns module i. Throws `OutOfRange` if there is none.
  [[nodiscard]] ModulePtr at(std::size_t i) const;
  [[nodiscard]] ModulePtr operator[](std::size_t i) const { return at(i); }
  /// Returns the modules in order. One that was added twice appears twice.
  [[nodiscard]] std::vector<ModulePtr> modules() const;
  [[nodiscard]] std::string repr() const override;
  using Cursor = spiraltorch::detail::IndexCursor<ModuleList, std::size_t>;
  [[nodiscard]] Cursor begin() const { return {*this, 0}; }
  [[nodiscard]] Cursor end() const { return {*this, size()}; }
};

}  // namespace spiraltorch::nn
