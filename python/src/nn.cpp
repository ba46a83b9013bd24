#include "nn.hpp"

#include <nanobind/stl/map.h>
#include <nanobind/trampoline.h>

#include <algorithm>
#include <memory>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/nn/detail.hpp>
#include <spiraltorch/nn/open.hpp>
#include <spiraltorch/nn/sequence.hpp>
#include <spiraltorch/nn/sequential.hpp>
#include <spiraltorch/nn/skip_init.hpp>
#include <spiraltorch/ops/kv_cache.hpp>
#include <spiraltorch/tensor/autograd.hpp>
#include <spiraltorch/tensor/origins.hpp>
#include <spiraltorch/tensor/samples.hpp>
#include <string>
#include <vector>

#include "arrays.hpp"
#include "nn_collections.hpp"
#include "objects.hpp"
#include "observer.hpp"
#include "points.hpp"
#include "rank.hpp"
#include "sequences.hpp"

using st::Tensor;
using st::nn::LoadReport;
using st::nn::Module;
using st::nn::Parameter;

namespace {

// The method `train(self, mode)` of a Python class, if it has one: a `train` with other parameters
// is something else.
nb::object own_train(nb::handle self) {
  nb::object found = self.type().attr("train");
  const nb::module_ inspect = nb::module_::import_("inspect");
  if (!nb::cast<bool>(inspect.attr("isfunction")(found))) return {};
  int position = 0;
  for (const nb::handle name : nb::object(inspect.attr("signature")(found).attr("parameters"))) {
    if (++position == 2) return nb::cast<std::string>(name) == "mode" ? found : nb::object();
  }
  return {};
}

// Calls the `forward` of a Python class, and gives it the active cache if it asks for one.
nb::object with_active_cache(nb::handle self, const nb::tuple& args, const nb::dict& kwargs) {
  const nb::object cache = nb::cast(st::KVCache::active(), nb::rv_policy::reference);
  const nb::module_ helpers = nb::module_::import_("spiraltorch._cache_argument");
  return helpers.attr("call_with_cache")(self.attr("forward"), cache, args, kwargs);
}

// A module whose forward is written in Python.
class PyModule final : public Module, public st::detail::HasEquivalentLayer {
 public:
  NB_TRAMPOLINE(Module);

  Tensor forward(const Tensor& input) override {
    const Lock lock;
    const nb::handle self = nb_trampoline.base(), recorder = thread_recorder();
    const nb::object out = recorder.is_valid() ? recorder.attr("on_layer")(self, input)
                           : st::KVCache::active() == nullptr
                               ? self.attr("forward")(input)
                               : with_active_cache(self, nb::make_tuple(input), {});
    const Tensor* tensor = tensor_in(out);
    if (tensor == nullptr) throw nb::type_error("[forward] result: expected a Tensor");
    return *tensor;
  }

  void train(bool mode) override {
    {
      const Lock lock;
      if (const nb::object own = own_train(nb_trampoline.base())) {
        own(nb_trampoline.base(), mode);
        return;
      }
    }
    Module::train(mode);
  }

  [[nodiscard]] st::nn::NamedParameters named_parameters() const override {
    static thread_local int depth = 0;
    struct Deeper {
      Deeper() { ++depth; }
      ~Deeper() { --depth; }
    };
    const Deeper inside;
    auto named = Module::named_parameters();
    if (depth == 1) check_collections(*this, named);  // what another part registers is known here
    return named;
  }

  [[nodiscard]] std::string repr() const override {
    const Lock lock;
    return nb::cast<std::string>(nb::repr(nb_trampoline.base()));
  }

  [[nodiscard]] st::nn::ModulePtr equivalent_layer() const override {
    const Lock lock;
    const nb::module_ helpers = nb::module_::import_("spiraltorch._functions_as_layers");
    const nb::object layer = helpers.attr("equivalent_layer")(nb_trampoline.base());
    return layer.is_none() ? nullptr : nb::cast<st::nn::ModulePtr>(layer);
  }

  [[nodiscard]] std::string own_repr() const { return Module::repr(); }

 protected:
  [[nodiscard]] std::string type_name() const override {
    const Lock lock;
    return class_name(nb_trampoline.base());
  }
};

// A module that C++ created, such as a layer of an opened model, may outlive its Python object. The
// garbage collector must leave its parts alone.
bool owns_module(PyObject* self) {
  const auto [is_ready, is_destroyed_with_it] = nb::inst_state(self);
  return is_ready && is_destroyed_with_it;
}

// A part that C++ made, such as a block's attention, has no object that could report its own parts.
int visit_parts(Module& module, visitproc visit, void* arg) {
  for (Module* child : module.exclusive_children()) {
    const nb::handle object = nb::find(child);
    const int result =
        object.is_valid() ? visit(object.ptr(), arg) : visit_parts(*child, visit, arg);
    if (result != 0) return result;
  }
  return 0;
}

int traverse(PyObject* self, visitproc visit, void* arg) {
  Py_VISIT(Py_TYPE(self));
  return owns_module(self) ? visit_parts(*nb::inst_ptr<Module>(self), visit, arg) : 0;
}

int clear(PyObject* self) {
  if (owns_module(self)) nb::inst_ptr<Module>(self)->clear_parts();
  return 0;
}

PyType_Slot slots[] = {{Py_tp_traverse, reinterpret_cast<void*>(traverse)},
                       {Py_tp_clear, reinterpret_cast<void*>(clear)},
                       {0, nullptr}};

void set_plain(nb::handle self, nb::handle name, nb::handle value) {
  if (PyObject_GenericSetAttr(self.ptr(), name.ptr(), value.ptr()) != 0) nb::raise_python_error();
}

// Pickled: as a tensor, then the curvature and the rim of its ball. A curvature of 0 is flat space,
// and a rim of 1, which no ball has, is the hyperboloid. The count of its steps and its
// standard coordinates follow, and then the axes of what is no matrix.
AnyTuple parameter_state(const Parameter& p) {
  const auto values = p.data();
  const nb::tuple state =
      nb::make_tuple(p.rows(), p.cols(), nb::bytes(values.data(), values.size() * sizeof(float)),
                     p.requires_grad(), st::curvature_of(p.manifold()), st::rim_of(p.manifold()),
                     st::detail::steps_taken(p), st::detail::coordinates_text(p));
  return ndim_of(p) == 2 ? state : nb::tuple(state + nb::make_tuple(stored_sizes(p.sizes())));
}

Parameter restored_parameter(const Tensor& values, const st::Manifold& manifold, bool requires_grad,
                             std::int64_t steps, std::string_view coordinates) {
  Parameter out(values, manifold, requires_grad);
  st::detail::set_steps_taken(out, steps);

  // The constructor computes the time coordinate again, which a step may have rounded otherwise.
  const st::NoGrad guard;
  if (std::holds_alternative<st::Lorentz>(manifold) && st::detail::is_rounding_of(out, values)) {
    out.copy_(values);
  }
  st::detail::set_coordinates_text(out, coordinates);
  return out;
}

void set_parameter_state(Parameter& self, const AnyTuple& state) {
  st::require(state.size() == 4 || (state.size() >= 6 && state.size() <= 9),
              st::Errc::invalid_value, "Parameter", "the pickled state is damaged");
  const auto bytes = nb::cast<nb::bytes>(state[2]);
  std::vector<float> values(bytes.size() / sizeof(float));
  std::memcpy(values.data(), bytes.data(), values.size() * sizeof(float));
  Tensor tensor(nb::cast<std::int64_t>(state[0]), nb::cast<std::int64_t>(state[1]),
                std::span<const float>(values));
  if (state.size() == 9) tensor = with_stored_sizes(tensor, state[8]);
  st::Manifold manifold;
  if (state.size() > 4 && nb::cast<double>(state[4]) != 0.0) {
    const auto curvature = nb::cast<double>(state[4]);
    const auto rim = nb::cast<double>(state[5]);
    manifold = rim == 1.0 ? st::Manifold(st::Lorentz(curvature)) : st::PoincareBall(curvature, rim);
  }
  // A pickle without a count may have trained values, so they must not pass for initial ones.
  const std::int64_t steps = state.size() > 6 ? nb::cast<std::int64_t>(state[6]) : 1;
  const std::string coordinates = state.size() > 7 ? nb::cast<std::string>(state[7]) : "{}";
  new (&self)
      Parameter(restored_parameter(tensor, manifold, nb::cast<bool>(state[3]), steps, coordinates));
}

void register_part(Module& module, const std::string& name, nb::handle part) {
  if (nb::isinstance<Parameter>(part)) {
    module.replace_parameter(name, nb::cast<const Parameter&>(part));
  } else if (nb::isinstance<Module>(part)) {
    module.replace_module(name, nb::cast<std::shared_ptr<Module>>(part));
  } else {
    module.register_buffer(name, nb::cast<const Tensor&>(part));
  }
}

bool has_buffer(const Module& module, const std::string& name) {
  const auto buffers = module.named_buffers();
  return std::any_of(buffers.begin(), buffers.end(),
                     [&](const auto& buffer) { return buffer.first == name; });
}

// A tensor that is another buffer already, as in `self.before = self.now`, is copied: each has
// values of its own. So is a selection of another tensor, because loading writes to a buffer.
nb::object own_buffer(const Module& module, const std::string& name, nb::handle value) {
  const auto buffers = module.named_buffers();
  const auto& tensor = nb::cast<const Tensor&>(value);
  const bool taken = std::any_of(buffers.begin(), buffers.end(), [&](const auto& own) {
    return own.first != name && own.first.find('.') == std::string::npos &&
           own.second.identity() == tensor.identity();
  });
  const bool is_copied = taken || st::detail::is_dependent_copy(tensor);
  return is_copied ? nb::cast(tensor.clone()) : nb::borrow(value);
}

// Parameters and modules among a Python class' attributes register themselves, and so does a tensor
// that takes a buffer's place.
void set_attribute(nb::handle self, GivenText name, Given<"typing.Any"> given) {
  nb::object value = nb::borrow(given);
  bool is_part = nb::isinstance<Parameter>(value) || nb::isinstance<Module>(value);
  if (!nb::inst_ready(self)) {
    if (is_part) throw nb::type_error("[Module] attribute: expected super().__init__() before it");
    return set_plain(self, name, value);
  }
  auto& module = *nb::inst_ptr<Module>(self);
  const auto key = nb::cast<std::string>(name);
  if (!is_part && nb::isinstance<Tensor>(value) && has_buffer(module, key)) {
    is_part = true;
    value = own_buffer(module, key, value);
  }
  const nb::object attributes = nb::getattr(self, "__dict__", nb::none());
  const nb::object weight = attributes.is_none() && nb::isinstance<Tensor>(value)
                                ? nb::getattr(self, name, nb::none())
                                : nb::none();
  if (nb::isinstance<Parameter>(weight)) {
    if (weight.is(value)) return;  // as after `layer.weight -= step`
    throw nb::attribute_error(
        st::text("[Module] ", key,
                 ": a built-in layer's parameter cannot be replaced. Copy values ",
                 "into it by `layer.", key, ".data.copy_(values)`. To tie an output layer to an ",
                 "embedding, use `nn.TiedLinear(embedding)`")
            .c_str());
  }
  const bool had = !attributes.is_none() && nb::cast<bool>(attributes.attr("__contains__")(name));
  const nb::object before = had ? nb::object(attributes[name]) : nb::object();
  set_plain(self, name, value);  // a native layer takes none: nothing is registered then
  if (!is_part) {
    module.unregister(key);
    return;
  }
  try {
    register_part(module, key, value);
  } catch (...) {
    set_plain(self, name, before);
    throw;
  }
}

void register_buffer(nb::handle self, const std::string& name, const Tensor& given) {
  auto& module = nb::cast<Module&>(self);
  const nb::object buffer = own_buffer(module, name, nb::cast(given));
  module.register_buffer(name, nb::cast<const Tensor&>(buffer));
  if (dynamic_cast<PyModule*>(&module) == nullptr) return;  // native ones have no attributes
  set_plain(self, nb::str(name.c_str()), buffer);
}

void share_parameter(nb::handle self, const std::string& name, const Parameter& parameter) {
  auto& module = nb::cast<Module&>(self);
  module.share_parameter(name, parameter);
  if (dynamic_cast<PyModule*>(&module) == nullptr) return;  // native ones have no attributes
  set_plain(self, nb::str(name.c_str()), nb::cast(parameter));
}

void delete_attribute(nb::handle self, GivenText name) {
  set_plain(self, name, nb::handle());
  if (nb::inst_ready(self)) nb::inst_ptr<Module>(self)->unregister(nb::cast<std::string>(name));
}

void construct_parameter(nb::pointer_and_handle<Parameter> self, const Tensor& tensor,
                         const st::Manifold& manifold, bool requires_grad) {
  new (self.p) Parameter(tensor, manifold, requires_grad);
  register_parameter_object(*self.p, self.h);
}

void bind_parameter(nb::module_& m) {
  nb::class_<st::Euclidean>(m, "Euclidean", "Euclidean space, as a parameter's manifold.")
      .def(nb::init<>())
      .def_static(
          "dist",
          [](const Tensor& x, const Tensor& y, bool squared, bool keepdim) {
            return distances(st::Euclidean(), x, y, squared, keepdim);
          },
          "x"_a, "y"_a, "squared"_a = false, nb::kw_only(), "keepdim"_a = false, Unlocked(),
          "The distances of corresponding rows of `x` and `y`, or if `squared` their squares: a "
          "vector, or with `keepdim` a column.")
      .def_static(
          "dist_matrix", &st::Euclidean::dist_matrix, "x"_a, "y"_a = nb::none(), Unlocked(),
          "The distances of all pairs of a row of `x` and one of `y`, which is `x` by default.")
      .def_static(
          "expmap0", [](const Tensor& v) { return st::Euclidean::expmap0(v); }, "v"_a, Unlocked(),
          "A copy of `v`.")
      .def_static(
          "logmap0", [](const Tensor& y) { return st::Euclidean::logmap0(y); }, "y"_a, Unlocked(),
          "A copy of `y`.")
      .def("__repr__", [](const st::Euclidean& e) { return st::to_text(st::Manifold(e)); })
      .def(
          "__eq__", [](const st::Euclidean&, const st::Euclidean&) { return true; },
          nb::is_operator(), nb::sig(kEquals))
      .def("__hash__", [](const st::Euclidean&) { return 0; });
  nb::class_<Parameter, Tensor>(m, "Parameter", nb::is_final(), nb::is_weak_referenceable(),
                                "A leaf tensor that knows its manifold and may have a tape.")
      .def("__init__", construct_parameter, "tensor"_a,
           "manifold"_a = st::Manifold(st::Euclidean()), "requires_grad"_a = true)
      .def_prop_ro("manifold", &Parameter::manifold, "Euclidean(), a PoincareBall or a Lorentz.")
      .def_prop_ro("tape", &Parameter::tape, nb::sig("def tape(self) -> Hypergrad | None"),
                   "The tape that takes gradients, or None.")
      .def("attach_tape", &Parameter::attach_tape, "tape"_a,
           "Gradients go to the tape from now on; drops gradient and former tape.")
      .def("detach_tape", &Parameter::detach_tape, "Gradients go into grad again.")
      .def("__getstate__", parameter_state)
      .def("__setstate__",
           [](nb::pointer_and_handle<Parameter> self, const AnyTuple& state) {
             set_parameter_state(*self.p, state);
             register_parameter_object(*self.p, self.h);
           })
      .def("__copy__", [](const Parameter& p) { return p; })
      .def(
          "__deepcopy__",
          [](const Parameter& p, GivenMemo) {
            return restored_parameter(p.detach(), p.manifold(), p.requires_grad(),
                                      st::detail::steps_taken(p), st::detail::coordinates_text(p));
          },
          "memo"_a)
      .def("__repr__", &Parameter::repr);
  m.def(
      "_parameter_identity", [](const Parameter& p) { return p.identity(); }, "parameter"_a,
      "A number that all handles of one parameter have, and no other one meanwhile.");
}

using TensorDict = nb::typed<nb::dict, nb::str, Tensor>;

LoadReport load_state(Module& module,
                      Given<"collections.abc.Mapping[str, spiraltorch.typing.TensorLike]"> state,
                      bool strict, const std::string& prefix) {
  if (PyDict_Check(state.ptr()) == 0 && !nb::hasattr(state, "keys")) {
    throw nb::type_error("[load_state_dict] state: expected a dict of str to Tensor");
  }
  nb::dict given;
  if (PyDict_Update(given.ptr(), state.ptr()) != 0) nb::raise_python_error();
  st::nn::StateDict values;
  for (const auto& [name, value] : given) {
    auto tensor = PyUnicode_Check(name.ptr()) != 0 ? try_tensor_like(value) : std::nullopt;
    if (!tensor) throw nb::type_error("[load_state_dict] state: expected a dict of str to Tensor");
    values.emplace_back(nb::cast<std::string>(name), *std::move(tensor));
  }
  const Unlock unlock;
  return module.load_state_dict(values, strict, prefix);
}

TensorDict state_of(const Module& module) {
  nb::dict out;
  for (const auto& [name, value] : unlocked([&] { return module.state_dict(); })) {
    value.impl()->storage->is_read_only_copy = true;
    out[nb::str(name.c_str())] = value;
  }
  return out;
}

// This module, then those below it; shared ones once.
nb::typed<nb::list, Module> all_modules(nb::handle self) {
  nb::list out;
  out.append(self);
  for (const auto& module : nb::cast<const Module&>(self).descendants()) out.append(module);
  return out;
}

Tensor forward(Module& module, const Tensor& input) {
  st::require(dynamic_cast<PyModule*>(&module) == nullptr, st::Errc::unsupported, "forward",
              "the class must define forward(input)");
  const Unlock unlock;
  return module(input);
}

// Whether the `forward` of a Python class takes the keyword `cache`.
bool takes_cache(nb::handle self) {
  if (dynamic_cast<PyModule*>(nb::inst_ptr<Module>(self)) == nullptr) return false;
  const nb::module_ helpers = nb::module_::import_("spiraltorch._cache_argument");
  return nb::cast<bool>(helpers.attr("takes_cache")(self.attr("forward")));
}

// Returns the `lengths` of a call of a Python class, for the layers in it. They leave the call if
// its `forward` lacks that keyword.
std::optional<st::Sequences> take_lengths(nb::handle self, nb::handle input, nb::kwargs& kwargs) {
  if (!kwargs.contains("lengths")) return {};
  if (dynamic_cast<PyModule*>(nb::inst_ptr<Module>(self)) == nullptr) return {};
  const nb::object lengths = kwargs["lengths"];
  const nb::module_ helpers = nb::module_::import_("spiraltorch._batch");
  if (!nb::cast<bool>(helpers.attr("takes_lengths")(self.attr("forward")))) {
    nb::del(kwargs["lengths"]);
  }
  return sequences_of(lengths, static_cast<std::int64_t>(length_or_zero(input)));
}

constexpr const char* kSaveDoc =
    R"(Writes the parameters, buffers, metadata and the layers' settings as safetensors, atomically.

`nn.open` rebuilds a model of built-in layers from such a file, in Python and in C++. With an
example, the file also stores what the `forward` of your own classes and functions computes.

Parameters
----------
path : str or path-like
    The file to write.
example : Tensor, array or tuple, optional
    An input, on which `forward` is recorded in evaluation mode. A tuple is the arguments of one
    call. A few rows suffice, and the opened model takes any number.
other_example : Tensor, array or tuple, optional
    An input with other values and another number of rows, by which the recording is checked. By
    default it is derived from `example`.

Raises
------
Unsupported
    If `forward` cannot be recorded, for example because it branches on a tensor's values. The
    message names the line, and an existing file stays as it is.)";

void save_module(nb::handle_t<Module> self, GivenPath path, Given<"typing.Any"> example,
                 Given<"typing.Any"> other_example) {
  const std::string file = path_of(path);
  const TrainedBy whole(nullptr);  // refuses layers in plain lists, which the file would lack
  if (!example.is_none()) {
    nb::module_::import_("spiraltorch._recording").attr("save")(self, path, example, other_example);
    return;
  }
  st::require(other_example.is_none(), st::Errc::invalid_value, "save",
              "other_example checks the recording of an example, so give example too");
  const auto& module = nb::cast<const Module&>(self);
  const Unlock unlock;
  module.save(file);
}

void bind_parts(nb::class_<Module, PyModule>& c) {
  c.def("parameters", &Module::parameters, "Every parameter once, in definition order.");
  c.def("named_parameters", &Module::named_parameters, "(name, parameter) pairs.");
  c.def("children", &Module::children, "Direct parts that are modules.");
  c.def("modules", all_modules, "This module and all below it.");
  c.def_prop_ro("training", &Module::training, "Whether in training mode.");
  c.def("zero_grad", &Module::zero_grad, "Drops all gradients; empties tapes.");
  c.def("state_dict", state_of,
        "Read-only copies of the parameters and buffers by name, and optional keys for curvatures "
        "and the kind of scores.");
  c.def("load_state_dict", load_state, "state"_a, "strict"_a = true, nb::kw_only(), "prefix"_a = "",
        "Copies values in by name, after all checks; strict wants exactly the own names. Returns "
        "the names left out.");
  c.def("save", save_module, "path"_a, nb::kw_only(), "example"_a.none() = nb::none(),
        "other_example"_a.none() = nb::none(), kSaveDoc);
  c.def(
      "load",
      [](Module& module, GivenPath path, bool strict, bool cast, const std::string& prefix) {
        const std::string file = path_of(path);
        const Unlock unlock;
        return module.load(file, strict, cast, prefix);
      },
      "path"_a, "strict"_a = true, "cast"_a = false, nb::kw_only(), "prefix"_a = "",
      "Reads safetensors with matching names, or a checkpoint's module, after all checks; cast "
      "rounds other float types. Returns the names left out. With strict, refuses layers that "
      "would give other outputs than the saved ones.");
  c.def("share_parameter", share_parameter, "name"_a, "parameter"_a,
        "Ties a parameter to another module's, so that both train the same values.");
  c.def("register_buffer", register_buffer, "name"_a, "buffer"_a,
        "A tensor that is saved and loaded with the parameters but not trained.");
  c.def("named_buffers", &Module::named_buffers, "(name, tensor) pairs; they share memory.");
  c.def("set_metadata", &Module::set_metadata, "key"_a, "value"_a,
        "A text that is saved and loaded with the module; an empty one takes the key away.");
  c.def("metadata", &Module::metadata, "The module's own texts by key, a copy.");
  c.def("__setattr__", set_attribute, "name"_a, "value"_a.none());
  c.def("__delattr__", delete_attribute, "name"_a);
}

void bind_module_class(nb::module_& m) {
  nb::class_<Module, PyModule> c(
      m, "Module", nb::type_slots(slots),
      "A differentiable map with parameters. A class derived from it calls super().__init__() "
      "first and defines forward; attributes that are parameters or modules register themselves.");
  c.def(nb::init<>());
  c.def("forward", forward, "input"_a, "The map.");
  c.def("__call__", call_module,
        nb::sig("def __call__(self, *args: typing.Any, **kwargs: typing.Any) -> Tensor"));
  c.def(
      "train",
      [](nb::handle self, bool mode) -> SelfResult {
        nb::cast<Module&>(self).Module::train(mode);  // a class' own calls it as super().train
        return nb::borrow(self);
      },
      "mode"_a = true, "Sets the mode here and below; returns the module.");
  c.def(
      "eval",
      [](nb::handle self) -> SelfResult {
        nb::cast<Module&>(self).eval();
        return nb::borrow(self);
      },
      "train(False).");
  c.def(
      "requires_grad_",
      [](nb::handle self, bool requires_grad) -> SelfResult {
        nb::cast<Module&>(self).requires_grad_(requires_grad);
        return nb::borrow(self);
      },
      "requires_grad"_a = true,
      "Sets requires_grad of the parameters here and below; False freezes them. Returns the "
      "module.");
  c.def(
      "backward",
      [](Module& module, const Tensor& input, const Tensor& grad_output) {
        return module.backward(input, grad_output);
      },
      "input"_a, "grad_output"_a, Unlocked(),
      "Forward, then the vector-Jacobian product: accumulates the parameters' gradients, returns "
      "the input's.");
  c.def("__repr__", [](const Module& module) {
    const auto* own = dynamic_cast<const PyModule*>(&module);
    return own == nullptr ? module.repr() : own->own_repr();
  });
  bind_parts(c);
}

constexpr const char* kSkipInitDoc =
    R"(A context manager in which built-in layers skip the initialisation of their parameters.

Their weights and biases take no memory, and no random numbers are drawn. Buffers are created as
usual, and so are parameters whose values you give, such as a learnable curvature. It applies to
the calling thread.

A parameter gets its values from `load`, `load_state_dict`, a trainer's `resume`, or a write of
all its elements, such as `copy_`. Until then, whatever needs its values raises `InvalidArgument`.

Examples
--------
>>> from spiraltorch import nn
>>> state = nn.Linear(4, 2).state_dict()
>>> with nn.skip_init():
...     layer = nn.Linear(4, 2)
>>> layer.load_state_dict(state)
LoadReport(all names fit))";

// One scope for each `with` block that is open on the object.
struct SkipInitBlocks {
  std::vector<std::shared_ptr<st::nn::SkipInit>> open;
};

void bind_skip_init(nb::module_& m) {
  nb::class_<SkipInitBlocks>(m, "skip_init", kSkipInitDoc)
      .def(nb::init<>())
      .def("__enter__",
           [](SkipInitBlocks& self) { self.open.push_back(std::make_shared<st::nn::SkipInit>()); })
      .def(
          "__exit__",
          [](SkipInitBlocks& self, const nb::args& /*exc_info*/) {
            if (!self.open.empty()) self.open.pop_back();
          },
          nb::sig("def __exit__(self, *exc_info: object) -> None"))
      .def("__repr__", [](const SkipInitBlocks&) { return "skip_init()"; });
}

constexpr const char* kOpenDoc =
    R"(Rebuilds a model from its file, and loads its weights.

It runs no code from the file. Shared layers and tied weights stay shared. A class or function of
your own that was saved with an example becomes a `RecordedModule`.

Parameters
----------
path : str or path-like
    A file of `Module.save`, or a trainer's checkpoint, from version 0.8.0 on.

Returns
-------
Module
    The model, on the default device and in evaluation mode.

Raises
------
Unsupported
    If the model has a module or function of your own, and was saved without an example.
FormatError
    If the file does not describe its layers, or is damaged.

Examples
--------
>>> import os, tempfile
>>> from spiraltorch import nn
>>> with tempfile.TemporaryDirectory() as folder:
...     nn.Gelu("tanh").save(path := os.path.join(folder, "model.safetensors"))
...     nn.open(path)
Gelu(approximate='tanh'))";

void bind_open(nb::module_& m) {
  m.def(
      "open",
      [](GivenPath path) {
        const std::string file = path_of(path);
        const Unlock unlock;
        return st::nn::open(file);
      },
      "path"_a, kOpenDoc);
  m.def("_layer_settings", &st::detail::layer_settings_json, "layer"_a,
        "The settings of a built-in layer as JSON, by the names of its constructor's parameters.");
}

// Lengths that add up to the rows are accepted, because they may group words whose
// characters the `Packed` reads.
void check_packed_uses(const st::Sequences& lengths, const Module& module, const Tensor& input) {
  const Module* first = &module;
  while (const auto* list = dynamic_cast<const st::nn::Sequential*>(first)) {
    first = list->size() == 0 ? nullptr : (*list)[0].get();
  }
  const auto* packed = dynamic_cast<const st::nn::Packed*>(first);
  const std::int64_t total = lengths.offsets().back();
  if (packed == nullptr || total == input.rows()) return;

  const std::int64_t length = input.cols() / packed->options().token_dim;
  const bool are_whole_rows = lengths.count() == input.rows() && lengths.longest() == length &&
                              total == input.rows() * length;
  if (!are_whole_rows) {
    st::fail(
        st::Errc::invalid_value, "Sequential",
        "lengths: the first layer is a Packed, which divides the input itself and "
        "does not use them. To leave tokens out, give the Packed a `padding` and omit `lengths`");
  }
}

}  // namespace

std::optional<st::Sequences> sequences_of(nb::handle lengths, std::int64_t rows) {
  if (lengths.is_none()) return {};
  st::require(class_name(lengths) != "SparseMatrix", st::Errc::unsupported, "forward",
              "only graph layers take an adjacency matrix: call each as layer(x, adjacency) in a "
              "module of your own, or in a loop over a ModuleList");
  if (!nb::isinstance<nb::iterable>(lengths)) {
    return st::Sequences::uniform(rows, integer("Sequences", "lengths", lengths));
  }

  // Each sequence has a row, though a module may first turn few rows into many.
  constexpr std::int64_t kMostOfFewRows = 1 << 20;
  std::vector<std::int64_t> all;
  for (const nb::handle length : lengths) {
    if (std::ssize(all) == std::max(rows, kMostOfFewRows)) {
      st::fail(st::Errc::length_mismatch, "Sequences",
               st::text("lengths: got more than ", all.size(), " sequences for ", rows, " rows"));
    }
    all.push_back(integer("Sequences", "lengths", length));
  }
  return all;
}

st::Tensor forward_with_lengths(st::nn::Module& module, const st::Tensor& input,
                                GivenLengths lengths) {
  // A vector has several ids for an embedding, but is one token of a sequence layer.
  const bool is_one_token =
      input.ndim() == 1 && dynamic_cast<const st::nn::SequenceModule*>(&module) != nullptr;
  const auto sequences = sequences_of(lengths, is_one_token ? 1 : st::detail::sample_count(input));
  if (sequences) check_packed_uses(*sequences, module, st::detail::sample_rows(input));
  const st::SequenceScope scope(sequences);
  const Unlock unlock;
  return module.forward(input);
}

nb::object call_module(nb::handle self, const nb::args& args, nb::kwargs kwargs) {
  guard_callbacks();
  std::optional<st::KVCache::Step> step;
  const auto is_cache = [](nb::handle value) { return nb::isinstance<st::KVCache>(value); };
  nb::object cache = nb::borrow(PyDict_GetItemString(kwargs.ptr(), "cache"));
  const bool is_ready = nb::inst_check(self) && nb::inst_ready(self);
  if (is_ready && cache.is_valid() && (is_cache(cache) || cache.is_none()) && !takes_cache(self)) {
    nb::del(kwargs["cache"]);
  }
  for (std::size_t i = 1; i < args.size(); ++i) {
    if (is_cache(args[i])) cache = nb::borrow(args[i]);
  }
  if (is_ready && cache.is_valid() && is_cache(cache)) {
    const Module* module = nb::inst_ptr<Module>(self);
    step.emplace(nb::cast<st::KVCache&>(cache), module, module->instance_number());
  }

  std::optional<st::detail::ModuleInput> checked;
  const st::Tensor* rows = is_ready && args.size() > 0 ? tensor_in(args[0]) : nullptr;
  if (rows != nullptr) checked.emplace(*nb::inst_ptr<Module>(self), *rows);
  const st::SequenceScope scope(is_ready && args.size() > 0 ? take_lengths(self, args[0], kwargs)
                                                            : std::nullopt);
  const bool is_nested = is_ready && !step && st::KVCache::active() != nullptr &&
                         dynamic_cast<PyModule*>(nb::inst_ptr<Module>(self)) != nullptr;
  nb::object out =
      is_nested ? with_active_cache(self, args, kwargs) : self.attr("forward")(*args, **kwargs);
  if (step) step->commit();
  return out;
}

st::nn::ModulePtr layer_of(nb::handle layer) {
  if (nb::isinstance<Module>(layer)) return nb::cast<st::nn::ModulePtr>(layer);
  if (PyCallable_Check(layer.ptr()) == 0 || PyType_Check(layer.ptr()) != 0) return nullptr;
  return nb::cast<st::nn::ModulePtr>(nb::module_::import_("spiraltorch.nn").attr("Lambda")(layer));
}

void bind_nn(nb::module_& m) {
  bind_parameter(m);
  nb::class_<LoadReport>(m, "LoadReport", "What loading left out on either side.")
      .def_ro("missing", &LoadReport::missing, "The module's names that were not given.")
      .def_ro("unexpected", &LoadReport::unexpected, "Given names that are not the module's.")
      .def("__repr__", &LoadReport::repr);
  bind_module_class(m);
  bind_skip_init(m);
  bind_open(m);
}
