// Rebuilding a model, from its file or from another model.
#pragma once

#include <concepts>
#include <iosfwd>
#include <memory>
#include <string>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::detail {

/// A mixin for modules that may be equivalent to a built-in layer with the same members. Such a
/// module is saved as that layer. Python's modules use it to be saved as a `ManifoldMap` or a
/// `RecordedModule`.
class SPIRALTORCH_API HasEquivalentLayer {
 public:
  virtual ~HasEquivalentLayer() = default;
  /// Returns the equivalent built-in layer, or null if there is none.
  [[nodiscard]] virtual nn::ModulePtr equivalent_layer() const = 0;
};

/// Implements `nn::deep_copy`. Throws `InvalidArgument` for null.
[[nodiscard]] SPIRALTORCH_API nn::ModulePtr deep_copy_of(const nn::Module* module);

/// Returns the model that `nn::open` would rebuild from this module's file. Throws `Unsupported` if
/// `nn::open` would refuse that file.
[[nodiscard]] SPIRALTORCH_API nn::ModulePtr as_opened(const nn::Module& module);

/// Returns the settings that a file stores for one built-in layer, as a JSON object. Throws
/// `Unsupported` for other modules.
[[nodiscard]] SPIRALTORCH_API std::string layer_settings_json(const nn::Module& layer);

}  // namespace spiraltorch::detail

namespace spiraltorch::nn {

/// Rebuilds the model that `Module::save` or a trainer's checkpoint stored, in C++ or in Python,
/// and loads its weights. The model is on the default device and in evaluation mode. Shared layers
/// and tied weights stay shared. It runs no code from the file, and draws no random numbers.
///
/// A Python class or function opens as a `RecordedModule` if it was saved with an example. Throws
/// `Unsupported` for any other user-defined module or function: create such a model yourself, and
/// call its `load`. Throws `FormatError` if the file does not describe its layers, as before
/// version 0.8.0, or if the description does not fit its tensors, which is checked before any of
/// them is allocated. A model may have up to 20,000 layers, nested up to 100 deep.
///
/// @code
///   const ModulePtr model = nn::open("model.safetensors");
///   const Tensor logits = (*model)(Tensor(1, 2, {0.9, 0.1}));
/// @endcode
[[nodiscard]] SPIRALTORCH_API ModulePtr open(const std::string& path);
/// Rebuilds a model from a stream.
[[nodiscard]] SPIRALTORCH_API ModulePtr open(std::istream& in);

/// Returns a copy of a model of built-in layers that shares no values with it. It has the same
/// devices, modes, metadata and frozen parameters, but no gradients or tapes. What is shared within
/// the model is shared within the copy. Throws `Unsupported` for a user-defined module or function.
template <std::derived_from<Module> T>
[[nodiscard]] std::shared_ptr<T> deep_copy(const T& module) {
  return std::static_pointer_cast<T>(detail::deep_copy_of(&module));
}
/// Returns a deep copy of a model that is given by a shared pointer.
template <std::derived_from<Module> T>
[[nodiscard]] std::shared_ptr<T> deep_copy(const std::shared_ptr<T>& module) {
  return std::static_pointer_cast<T>(detail::deep_copy_of(module.get()));
}

}  // namespace spiraltorch::nn
