// The recorded operations of a `forward`, and the table of all operations. src/nn/README.md has
// the format.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.hpp"
#include "nn/description.hpp"
#include "nn/layer_types.hpp"
#include "nn/recorded/rows.hpp"
#include "spiraltorch/nn/manifold_map.hpp"
#include "spiraltorch/nn/recorded_module.hpp"
#include "spiraltorch/ops/attention.hpp"

namespace spiraltorch::detail {

using nn::AnyTensor;
class StepCall;

/// The types of `AnyTensor`, in its order.
inline constexpr std::array<std::string_view, 4> kTensorTypes{"tensor", "indices", "mask",
                                                              "sparse"};
inline constexpr std::array<std::string_view, 4> kTensorClasses{"Tensor", "IndexTensor", "Mask",
                                                                "SparseMatrix"};

/// A parameter of an operation, with the types that it takes. "[int]" is a list of integers.
struct OperationParameter {
  std::string_view name;
  std::vector<std::string_view> types;
};

/// A row of the table of operations.
struct Operation {
  std::vector<OperationParameter> parameters;
  std::vector<std::string_view> results;
  AnyTensor (*run)(StepCall&);
};

using OperationTable = std::map<std::string, Operation, std::less<>>;

inline constexpr int kFirstVersionWithAxes = 3;
inline constexpr int kProgramVersion = 3;

/// Returns the operations that a program of this version may use, by name.
[[nodiscard]] const OperationTable& operations(int version = kProgramVersion);

/// Returns the sizes that Python sees.
[[nodiscard]] Sizes sizes_of_any(const AnyTensor& x);

/// An argument of a step, or an output.
struct Operand {
  enum class Source : std::uint8_t { literal, value, constant, member, list };
  Source source = Source::literal;
  std::vector<std::string_view> types{};  ///< all types that it matches, the most specific first
  std::size_t index = 0;                  ///< the index of a value or a constant
  std::vector<std::string> path{};        ///< the path to a member of the module or of a submodule
  std::vector<Operand> items{};           ///< those of a list, or a slice's start, stop and step
  Json literal{};
  Manifold manifold{};
  nn::ModulePtr layer{};  ///< a layer without weights that is not a member
};

/// A program is immutable, so threads and copies of a model may share it. It looks members up by
/// name in each run, so it sees layers and parameters that were replaced.
class Program {
 public:
  /// Checks every step against the table and against the members of `owner`. Throws `JsonError`.
  Program(Json stored, const nn::Module& owner);

  [[nodiscard]] const Json& json() const noexcept { return stored_; }
  /// Returns how the inputs are nested in each argument of `forward`.
  [[nodiscard]] const Json& arguments() const noexcept { return arguments_; }
  [[nodiscard]] const nn::Signature& signature() const noexcept { return signature_; }
  [[nodiscard]] std::size_t step_count() const noexcept { return steps_.size(); }
  /// Returns the layers that the program calls, once for each call.
  [[nodiscard]] std::vector<const nn::Module*> called_layers(const nn::Module& owner) const;

  /// Runs the program. `name` is the prefix of error messages.
  [[nodiscard]] std::vector<AnyTensor> run(std::string_view name, const nn::Module& owner,
                                           std::vector<AnyTensor> values) const;
  /// Runs a program that has one input and one output.
  [[nodiscard]] Tensor forward(std::string_view name, const nn::Module& owner,
                               const Tensor& input) const;

 private:
  friend class StepCall;
  class Reader;
  struct Input {
    std::size_t type;  // an index into kTensorTypes
    // For each axis of the example, its length if the steps are valid only for that.
    std::vector<std::optional<std::int64_t>> sizes{};
  };
  struct Step {
    const Operation* operation;
    std::vector<Operand> arguments{};
    std::vector<std::size_t> released{};  // the values that no later step reads
  };

  /// Returns whether a vector was read as one row of a matrix.
  [[nodiscard]] bool check_inputs(std::string_view name, std::vector<AnyTensor>& inputs) const;
  void prepare_output(AnyTensor& output, bool is_one_row) const;
  void run_steps(StepCall& call, std::vector<AnyTensor>& values) const;
  [[nodiscard]] const std::vector<AnyTensor>& constants_on(DeviceId device) const;

  Json stored_;
  Json arguments_ = Json::object();
  nn::Signature signature_;
  std::vector<Input> inputs_;
  std::vector<AnyTensor> constants_;  // on the host
  std::vector<Step> steps_;
  std::vector<Operand> outputs_;
  std::size_t value_count_ = 0;
  int version_ = kProgramVersion;
  bool refuses_cache_ = false;
  mutable std::mutex uploading_;
  mutable std::list<std::pair<DeviceId, std::vector<AnyTensor>>> uploaded_;
};

/// Gives an operation access to its arguments by index. The program has checked their types.
class StepCall {
 public:
  StepCall(const Program& program, const nn::Module& owner, const std::vector<AnyTensor>& values);

  [[nodiscard]] const Operand& operator[](std::size_t i) const { return arguments[i]; }
  [[nodiscard]] bool is(std::size_t i, std::string_view type) const {
    return arguments[i].types.front() == type;
  }
  [[nodiscard]] AnyTensor any(const Operand& operand) const;
  [[nodiscard]] const Tensor& tensor(const Operand& operand) const;
  [[nodiscard]] const Tensor& tensor(std::size_t i) const { return tensor(arguments[i]); }
  [[nodiscard]] const Mask& mask(std::size_t i) const { return std::get<Mask>(held(arguments[i])); }
  [[nodiscard]] const SparseMatrix& sparse(std::size_t i) const {
    return std::get<SparseMatrix>(held(arguments[i]));
  }
  /// Converts a tensor of whole numbers.
  [[nodiscard]] IndexTensor indices(std::size_t i) const;
  [[nodiscard]] nn::Module& layer(std::size_t i) const;
  [[nodiscard]] nn::AnyManifold manifold(std::size_t i) const;
  [[nodiscard]] DeviceId device() const noexcept { return device_; }

  // These accessors return nothing for a null argument.
  // A number is a literal, or an earlier step has computed it from sizes.
  [[nodiscard]] std::optional<double> number(std::size_t i) const { return number(arguments[i]); }
  [[nodiscard]] std::optional<double> number(const Operand& operand) const;
  [[nodiscard]] std::optional<std::int64_t> integer(const Operand& operand) const;
  template <class T>
  [[nodiscard]] std::optional<T> literal(std::size_t i) const {
    const Json& value = arguments[i].literal;
    return value.is_null() ? std::nullopt : std::optional(value.get<T>());
  }

  std::span<const Operand> arguments;
  std::vector<AnyTensor> further;  ///< the results after the first

 private:
  [[nodiscard]] const AnyTensor& held(const Operand& operand) const {
    return (operand.source == Operand::Source::value ? values_ : constants_)[operand.index];
  }

  const nn::Module& owner_;
  const std::vector<AnyTensor>& values_;
  DeviceId device_;
  const std::vector<AnyTensor>& constants_;
};

/// Follows a path of names from `owner`.
[[nodiscard]] Member member_at(const nn::Module& owner, std::span<const std::string> path);

/// Implements `nn::call`. `key_lengths` is for cross-attention.
[[nodiscard]] std::vector<AnyTensor> call_layer(nn::Module& layer, std::vector<AnyTensor> inputs,
                                                const std::optional<Sequences>& key_lengths = {});

/// Returns the number of operations in one call of a model, or more than `most`.
[[nodiscard]] std::size_t count_operations(const nn::Module& model, std::size_t most);

// Convert constants and fixed manifolds to and from JSON. The readers throw `JsonError` or
// `InvalidArgument`.
[[nodiscard]] Json constant_as_json(const AnyTensor& constant);
[[nodiscard]] AnyTensor constant_from_json(const Json& stored);
[[nodiscard]] Json manifold_as_json(const Manifold& manifold);
[[nodiscard]] Manifold manifold_from_json(const Json& stored);

}  // namespace spiraltorch::detail
