// Models whose `forward` was written in Python, and calls with several inputs or outputs.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/ops/sparse.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/mask.hpp"

namespace spiraltorch::detail {
class Program;
struct RecordedLayers;
struct Recordings;
}  // namespace spiraltorch::detail

namespace spiraltorch::nn {

/// An input or an output of a model.
using AnyTensor = std::variant<Tensor, IndexTensor, Mask, SparseMatrix>;

/// The inputs and outputs of a recorded `forward`, in the order in which `nn::call` has them.
struct Signature {
  struct Entry {
    /// An argument's name in `forward`, or an output's key. An item of a tuple, a list or a
    /// dictionary has a path, such as "graphs.0". A single output is "output". An argument without
    /// a name, as in the files of version 0.9.0, has its position.
    std::string name{};
    std::string type{};  ///< "Tensor", "IndexTensor", "Mask" or "SparseMatrix"
  };
  std::vector<Entry> inputs{};
  std::vector<Entry> outputs{};
};

/// The module that `nn::open` returns for a class that Python saved with `model.save(path,
/// example=x)`. It has the same layers, parameters and buffers under the same names, and replays
/// the operations of that class's `forward`. It can be trained, saved and copied like any built-in
/// layer.
class SPIRALTORCH_API RecordedModule final : public Module {
 public:
  /// Runs a model with one input and one output. Use `nn::call` for other models.
  Tensor forward(const Tensor& input) override;
  /// Returns the name of the class that was recorded.
  [[nodiscard]] const std::string& class_name() const noexcept SPIRALTORCH_BOUND { return name_; }
  /// Lists the inputs and the outputs. Throws `Unsupported` for a module that was recorded only as
  /// a part of the enclosing module's `forward`.
  [[nodiscard]] Signature signature() const;

 private:
  friend struct detail::RecordedLayers;
  friend struct detail::Recordings;
  RecordedModule() = default;
  [[nodiscard]] std::string type_name() const override;

  std::string name_;
  std::shared_ptr<const detail::Program> program_;  // null if only its submodules are called
  ModulePtr outer_;  // The members of enclosing modules that the program uses, or null.
};

/// Calls a model with any number of inputs, and returns all its outputs. Lists, tuples and
/// dictionaries of Python are flattened in their order. It also calls graph layers with features
/// and an adjacency matrix, and `MultiheadAttention` with queries, keys and values.
///
/// Throws `InvalidArgument` if the number or the types of the inputs are not the model's.
///
/// @code
///   const auto outputs = nn::call(nn::open("model.safetensors"), {users, items});
///   const Tensor scores = std::get<Tensor>(outputs[0]);
/// @endcode
[[nodiscard]] SPIRALTORCH_API std::vector<AnyTensor> call(const ModulePtr& model,
                                                          std::vector<AnyTensor> inputs);

}  // namespace spiraltorch::nn

namespace spiraltorch::detail {

/// The functions of the core that the recorder in Python needs. They are not part of the API.
struct SPIRALTORCH_API Recordings {
  /// A module's own submodules, parameters and buffers, in their order.
  using Members = std::vector<std::pair<std::string, std::variant<nn::ModulePtr, Tensor>>>;

  [[nodiscard]] static Members members(const nn::Module& module);
  /// Creates a recorded module. `program` is JSON, and may be "null". Throws `InvalidArgument` if
  /// it is malformed.
  [[nodiscard]] static std::shared_ptr<nn::RecordedModule> make(std::string name,
                                                                const Members& members,
                                                                const std::string& program);
  /// Returns the program of a recorded module. Returns null for other modules, and if `forward` was
  /// not recorded.
  [[nodiscard]] static const Program* program(const nn::Module& module) noexcept;
  /// Returns, as JSON, how the outputs are nested in tuples, lists and dictionaries.
  [[nodiscard]] static std::string output_json(const nn::RecordedModule& module);
  /// Returns the same for the inputs, as an object with a member for each argument.
  [[nodiscard]] static std::string arguments_json(const nn::RecordedModule& module);
  /// Returns the table of operations as JSON: for each name, its parameters with their types.
  [[nodiscard]] static std::string operations_json();
  /// Returns a constant as JSON, in the form that a program stores.
  [[nodiscard]] static std::string constant_json(const nn::AnyTensor& constant);
};

}  // namespace spiraltorch::detail
