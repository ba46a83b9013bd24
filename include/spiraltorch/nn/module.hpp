#pragma once

#include <atomic>
#include <concepts>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <iosfwd>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/parameter.hpp"
#include "spiraltorch/tensor/mark.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::nn {
class Module;
}  // namespace spiraltorch::nn

namespace spiraltorch::detail {
struct BuiltInLayers;
struct ModeAccess;
struct ModuleParts;
struct PreprocessingAccess;

/// Checks the input of one call of a module: rows of a table must have the module's encoding.
/// While this object lives, the module's parts do not check the same rows again.
class SPIRALTORCH_API ModuleInput {
 public:
  [[nodiscard]] ModuleInput(const nn::Module& module, const Tensor& rows);
  ModuleInput(const ModuleInput&) = delete;
  ModuleInput& operator=(const ModuleInput&) = delete;
  ~ModuleInput();

 private:
  const RowEncoding* encoding_ = nullptr;  // of the rows; null if they are not marked
  const ModuleInput* outer_;               // the last one that checked rows on this thread
};

/// The setting "flat" of embeddings and image layers, which have it if they were stored up to
/// 0.14.0. Such a layer returns each sample as one row.
struct FlatSetting {
  bool is_flat = false;
};
}  // namespace spiraltorch::detail

namespace spiraltorch::nn {

/// How modules are held and passed on.
using ModulePtr = std::shared_ptr<Module>;
/// Parameters with their names, in definition order.
using NamedParameters = std::vector<std::pair<std::string, Parameter>>;
/// Copies by name, in definition order.
using StateDict = std::vector<std::pair<std::string, Tensor>>;

/// What loading left out on either side.
struct SPIRALTORCH_API LoadReport {
  std::vector<std::string> missing{};     ///< the module's names that were not given: unchanged
  std::vector<std::string> unexpected{};  ///< given names that are not the module's: not read
  [[nodiscard]] std::string repr() const;
};

/// The hyperbolic space of a layer's points.
struct LayerSpace {
  double curvature = 0.0;   ///< 0 if it is trained, so that only the model is fixed
  bool is_lorentz = false;  ///< whether the model is the hyperboloid, not the ball
  double rim = kBallMax;    ///< the relative norm at which a ball clips its points
  /// The argument of the layer's constructor that sets the curvature; empty if it is learnable.
  std::string_view argument = "curvature";
};

/// The spaces of a layer's input and output. Features, logits and indices have none.
struct LayerSpaces {
  std::optional<LayerSpace> input{};   ///< the space in which the layer computes
  std::optional<LayerSpace> output{};  ///< the space of its result
  bool takes_features = false;         ///< whether it maps features into `input` itself
};

/// A differentiable map with parameters. A class derived from it defines `forward` and registers
/// its parameters and modules; ownership is shared, so that a layer may occur several times. A
/// module can be moved, into a container say, so what it registers must not lie in it or capture
/// `this`. The module that was moved from can no longer be called, registered or saved. `deep_copy`
/// (nn/open.hpp) copies a model of built-in layers.
///
/// Names: a parameter's as registered, a child's with the prefix `name.`; native layers called L
/// have `L::weight` and so on. A shared object appears once, at its first place.
///
/// Errors: `invalid_value` for a cycle, a null child, a moved-from module, names that do not fit;
/// `shape_mismatch`, `non_finite`, `graph` on loading. A call that throws changes nothing.
///
/// @code
///   auto net = sequential({Linear(4, 8), Relu(), Linear(8, 3)});
///   Tensor y = (*net)(Tensor(3, 4));
/// @endcode
class SPIRALTORCH_API Module {
 public:
  using PrintedBase = Module;
  Module() = default;
  Module(const Module&) = delete;
  Module& operator=(const Module&) = delete;
  virtual ~Module() = default;

  /// The module's answer to a batch, whose samples lie along the first axis.
  virtual Tensor forward(const Tensor& input) = 0;
  Tensor operator()(const Tensor& input) {
    check_not_moved_from();
    const detail::ModuleInput checked(*this, input);
    return forward(input);
  }

  [[nodiscard]] std::vector<Parameter> parameters() const;
  [[nodiscard]] virtual NamedParameters named_parameters() const;
  /// Direct ones, each once.
  [[nodiscard]] std::vector<ModulePtr> children() const;
  /// All below this one, each once, every one before its own.
  [[nodiscard]] std::vector<ModulePtr> descendants() const;
  /// Sets the mode here and, by their own `train`, of all below. A class that overrides it, say to
  /// keep a part in evaluation mode, is heard by trainers as well.
  virtual void train(bool mode = true);
  void eval() { train(false); }
  /// Inside `predict` and `evaluate` it returns the mode of that call, which no other thread sees.
  [[nodiscard]] bool training() const noexcept;
  void zero_grad();
  /// Sets whether the parameters here and below are trained. With false they are frozen.
  void requires_grad_(bool requires_grad = true);
  /// A positive number that no other module of this process has or had.
  [[nodiscard]] std::uint64_t instance_number() const noexcept { return instance_number_; }

  /// Copies of the parameters, then of the buffers, then the optional keys: "<layer>::curvature"
  /// for each fixed curvature, and "scores::independent_logits" after a multi-label training. A
  /// parameter's copy records its count of steps and the module's encoding, until its values
  /// change. Another thread's trainer or load changes no value meanwhile, nor during `save`.
  [[nodiscard]] StateDict state_dict() const;
  /// Copies values in by name. A name may have or lack its position in a `Sequential`, if that is
  /// unambiguous. With `strict`, names that are missing or unexpected are errors; without it one
  /// name must fit. Points outside their ball and keys of another curvature are refused. A state
  /// without any buffer leaves them as they are. With `prefix` only names that begin with it are
  /// read, without it. All checks come first. If the module has an encoding, a whole state of
  /// another model replaces it with that model's.
  LoadReport load_state_dict(const StateDict& state, bool strict = true,
                             std::string_view prefix = {});

  /// Writes parameters, buffers, metadata and the layers' settings as safetensors
  /// (nn/state_file.hpp), atomically; `io`. `nn::open` rebuilds a model from such a file. It
  /// refuses parameters that `load` would refuse, and then leaves the former file.
  void save(const std::string& path) const;
  void save(std::ostream& out) const;
  /// Reads any valid safetensors file with the right names, by the rules of `load_state_dict`, and
  /// a trainer's checkpoint, of which it takes the module alone. A tensor of rank 1 is one row,
  /// one of rank 3 or more needs the same sizes, other float types than F32 are rounded with `cast`
  /// only (`dtype` otherwise), recorded curvatures must match (`curvature_mismatch`). `FormatError`
  /// for malformed files. All checks come first. With `strict` it refuses built-in layers that
  /// would give other outputs in evaluation mode than the saved ones (`invalid_value`).
  LoadReport load(const std::string& path, bool strict = true, bool cast = false,
                  std::string_view prefix = {});
  LoadReport load(std::istream& in, bool strict = true, bool cast = false,
                  std::string_view prefix = {});

  /// Forward, then the vector-Jacobian product: accumulates the parameters' gradients, returns the
  /// input's.
  Tensor backward(const Tensor& input, const Tensor& grad_output);

  /// In constructor form, containers indented.
  [[nodiscard]] virtual std::string repr() const;
  /// A hyperbolic layer overrides this to state its spaces. `Sequential`, sessions and trainers
  /// compare them with those of its neighbours.
  [[nodiscard]] virtual LayerSpaces layer_spaces() const { return {}; }

  /// What a class calls for its parts, and gets back to keep:
  /// `std::shared_ptr<Linear> inner_ = register_module("inner", Linear(8, 8));`
  /// `invalid_value` if another part has this name.
  Parameter register_parameter(std::string_view name, const Parameter& parameter);
  /// Puts another module's parameter into the place of an own one, so that both train the same
  /// numbers: `decoder.share_parameter("linear::weight", encoder.weight())`. `out_of_range` for a
  /// name that this module itself has not; `shape_mismatch`; `curvature_mismatch`.
  void share_parameter(std::string_view name, const Parameter& parameter);
  /// Registers a module, as `register_parameter` does a parameter, and returns its pointer:
  /// `body_ = register_module("body", sequential({…}));`
  ModulePtr register_module(std::string_view name, const ModulePtr& module);
  template <std::derived_from<Module> T>
  std::shared_ptr<T> register_module(std::string_view name, const std::shared_ptr<T>& module) {
    register_module(name, ModulePtr(module));
    return module;
  }
  template <std::move_constructible T>
    requires std::derived_from<T, Module>
  std::shared_ptr<T> register_module(std::string_view name, T module) {
    return register_module(name, std::make_shared<T>(std::move(module)));
  }
  /// Registers a parameter, without a warning if it takes the place of another part. A built-in
  /// layer computes with the new one, which needs the shape and the manifold of the former.
  void replace_parameter(std::string_view name, const Parameter& parameter);
  /// Registers a module, without a warning if it takes the place of another part. Containers and
  /// transformer layers compute with the new one, and other built-in layers throw `unsupported`. A
  /// class of your own updates its own handles.
  void replace_module(std::string_view name, const ModulePtr& module);
  /// Returns the module that is registered here under a name. `out_of_range`.
  [[nodiscard]] ModulePtr get_submodule(std::string_view name) const;
  /// A tensor that is saved and loaded with the parameters but not trained: scales, points.
  /// `invalid_value` for one that is another buffer of this module.
  Tensor register_buffer(std::string_view name, const Tensor& buffer);
  /// Each once, in definition order, with the path to its module as prefix ("0.scale"); they share
  /// the module's memory.
  [[nodiscard]] StateDict named_buffers() const;
  /// Buffers here and below go to a device, every handle with them.
  void move_buffers(DeviceId device);
  /// A text that is saved and loaded with the module: class names, a vocabulary. An empty one takes
  /// the key away.
  void set_metadata(std::string_view key, std::string value);
  [[nodiscard]] const std::map<std::string, std::string>& metadata() const noexcept
      SPIRALTORCH_BOUND {
    return metadata_;
  }
  /// All below this one, each at its first place, with the path there: "0.", "0.inner.".
  [[nodiscard]] std::vector<std::pair<std::string, ModulePtr>> named_descendants() const;
  /// Whether there was such a name. `unsupported` for a part that a built-in layer computes with.
  bool unregister(std::string_view name);
  /// Lets go of every part.
  void clear_parts() noexcept { entries_.clear(); }
  /// Registered modules that nobody else holds: what a garbage collector follows.
  [[nodiscard]] std::vector<Module*> exclusive_children() const;

 protected:
  Module(Module&& other) noexcept;

  /// A registered part: a parameter or a module.
  struct Entry {
    std::string name;
    std::variant<Parameter, ModulePtr> part;
  };
  [[nodiscard]] const std::vector<Entry>& entries() const noexcept { return entries_; }
  [[nodiscard]] virtual std::string type_name() const { return "Module"; }
  /// The handles of its parameters that a layer keeps beside what it registered.
  [[nodiscard]] virtual std::vector<Parameter*> kept_parameters() { return {}; }
  /// `invalid_value` for null, this module, or one that holds it.
  void check_child(std::string_view op, const ModulePtr& module) const;
  /// Registers a container's next module under the number of its position, in constant time.
  void push_module(const ModulePtr& module);
  /// Throws `invalid_value` if this module's parts were moved to another one.
  void check_not_moved_from() const;
  /// Refuses from now on to replace or unregister the modules that are registered here. A layer
  /// calls it if it computes with handles of its own.
  void fix_modules() noexcept { fixed_entries_ = needed_entries_ = entries_.size(); }
  /// Lets these modules be replaced by others, but not be removed. A layer calls it if it finds
  /// them with `get_submodule`.
  void need_modules() noexcept { needed_entries_ = entries_.size(); }

 private:
  friend struct detail::ModeAccess;
  friend struct detail::ModuleParts;
  friend struct detail::PreprocessingAccess;
  void put(std::string_view op, std::string_view name, std::variant<Parameter, ModulePtr> part);
  void release_part(std::string_view op, const Entry& entry,
                    const std::variant<Parameter, ModulePtr>* next);
  void check_free_name(std::string_view op, std::string_view name,
                       const std::variant<Parameter, ModulePtr>& part) const;
  [[nodiscard]] static std::uint64_t next_instance_number() noexcept;
  std::vector<Entry> entries_;
  StateDict buffers_;
  std::map<std::string, std::string> metadata_;
  std::shared_ptr<const detail::Preprocessing> preprocessing_;  // some entries of `metadata_`
  std::size_t fixed_entries_ = 0;   // the first ones, whose modules cannot be replaced
  std::size_t needed_entries_ = 0;  // the first ones, whose modules cannot be removed
  std::atomic<bool> training_ = true;
  std::atomic<bool> is_mode_default_ =
      false;  // whether the library chose the evaluation mode, not the user
  bool is_moved_from_ = false;
  std::uint64_t instance_number_ = next_instance_number();
};

template <int = 0>
std::ostream& operator<<(std::ostream& out, const Module& x) {
  return detail::put(out, x.repr());
}

/// A module that stands for itself, such as `Linear(4, 8)`.
template <class T>
concept ModuleValue = std::derived_from<T, Module> && std::move_constructible<T>;

/// A function of a tensor as a layer. Parameters that it uses are not registered.
class SPIRALTORCH_API Lambda final : public Module {
 public:
  explicit Lambda(std::function<Tensor(const Tensor&)> function);
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] std::string repr() const override { return "Lambda()"; }

 private:
  std::function<Tensor(const Tensor&)> function_;
};

/// What containers take: a module as a value, a shared one, or a function. They take a list in
/// braces, whose items are made one after the other: in round brackets each compiler has an order
/// of its own, and with it other first weights.
class AnyModule {
 public:
  template <class T>
    requires ModuleValue<T>
  AnyModule(T module)  // NOLINT(google-explicit-constructor)
      : module_(std::make_shared<T>(std::move(module))) {}
  template <class Pointer>
    requires std::convertible_to<const Pointer&, ModulePtr>
  AnyModule(const Pointer& module)  // NOLINT(google-explicit-constructor)
      : module_(module) {}
  /// A `std::ref` of a module is no function here: its parameters would not be registered.
  template <class F>
    requires(!std::derived_from<std::remove_cvref_t<std::unwrap_reference_t<F>>, Module> &&
             std::is_invocable_r_v<Tensor, F&, const Tensor&>)
  AnyModule(F function)  // NOLINT(google-explicit-constructor)
      : module_(std::make_shared<Lambda>(std::move(function))) {}
  [[nodiscard]] const ModulePtr& get() const noexcept { return module_; }

 private:
  ModulePtr module_;
};
/// The modules of such a list, in its order.
[[nodiscard]] SPIRALTORCH_API std::vector<ModulePtr> modules_of(
    std::initializer_list<AnyModule> modules);

}  // namespace spiraltorch::nn
