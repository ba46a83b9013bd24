#pragma once

#include <cstddef>
#include <initializer_list>
#include <memory>
#include <string>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/index_cursor.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// Layers one after the other; none is the identity. Keeps its children's parameter names where
/// they are pairwise distinct; otherwise every one gets the prefix `i.`, i the layer's position.
class SPIRALTORCH_API Sequential final : public Module {
 public:
  explicit Sequential(const std::vector<ModulePtr>& layers = {});
  /// Layers as values or shared ones: Sequential({Linear(4, 8), Relu()}).
  explicit Sequential(std::initializer_list<AnyModule> layers) : Sequential(modules_of(layers)) {}

  Tensor forward(const Tensor& input) override;
  /// Adds a layer at the end, and returns this container.
  Sequential& append(const ModulePtr& layer);
  /// Puts a layer at a position, which may be the end. `out_of_range`.
  void replace(std::size_t i, const ModulePtr& layer);
  /// Appends anything that the constructor takes: a layer as a value, a shared one, or a function.
  void push_back(const AnyModule& layer) { append(layer.get()); }
  [[nodiscard]] std::size_t size() const noexcept { return entries().size(); }
  /// In order, repeated ones repeatedly.
  [[nodiscard]] std::vector<ModulePtr> layers() const;
  [[nodiscard]] NamedParameters named_parameters() const override;
  [[nodiscard]] std::string repr() const override;
  /// `out_of_range`.
  [[nodiscard]] const ModulePtr& operator[](std::size_t i) const;
  using Cursor = spiraltorch::detail::IndexCursor<Sequential, std::size_t>;
  [[nodiscard]] Cursor begin() const { return {*this, 0}; }
  [[nodiscard]] Cursor end() const { return {*this, size()}; }
};

/// A shared one, as trainers take it.
///
/// @code
///   auto model = sequential({Linear(4, 8), Relu(), Linear(8, 3)});
/// @endcode
[[nodiscard]] inline std::shared_ptr<Sequential> sequential(
    std::initializer_list<AnyModule> layers) {
  return std::make_shared<Sequential>(modules_of(layers));
}

}  // namespace spiraltorch::nn
