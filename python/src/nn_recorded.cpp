#include "nn_recorded.hpp"

#include <spiraltorch/nn/manifold_map.hpp>
#include <spiraltorch/nn/open.hpp>
#include <spiraltorch/nn/recorded_module.hpp>

#include "arrays.hpp"
#include "dimensions.hpp"
#include "objects.hpp"

using st::detail::Recordings;
using st::nn::AnyTensor;
using st::nn::ManifoldMap;
using st::nn::RecordedModule;

namespace {

constexpr const char* kRecordedModuleDoc =
    R"(What `nn.open` returns for a class of your own that was saved with an example.

It has the same layers, parameters and buffers as attributes of the same names, which may be
replaced, and repeats the operations of that class's `forward`. It can be trained, saved and copied
like any built-in layer.

Examples
--------
>>> import os, tempfile
>>> from spiraltorch import nn
>>> with tempfile.TemporaryDirectory() as folder:
...     path = os.path.join(folder, "model.safetensors")
...     nn.Lambda(lambda x: x * x + 1).save(path, example=Tensor(2, 1))
...     nn.open(path)(Tensor([[3.0]])).tolist()
[[10.0]])";

constexpr const char* kManifoldMapDoc =
    R"(A method of a manifold that takes one tensor and returns one, as a layer.

A `Sequential` may also hold the method itself, as in `Sequential(ball.expmap0)`. Its file then
describes this layer, so `nn.open` needs no example.

Parameters
----------
manifold : PoincareBall, Lorentz, Euclidean, LearnableBall or LearnableLorentz
    A learnable one is a part of the layer, and may be shared with other layers.
method : str
    The name of the method, such as 'expmap0', 'logmap0', 'lift' or 'to_unit'.

Examples
--------
>>> ManifoldMap(Lorentz(), "lift")(Tensor([[1.0, 2.0]])).tolist()
[[0.0, 1.0, 2.0]])";

std::optional<AnyTensor> any_tensor_in(nb::handle object) {
  if (const st::Tensor* tensor = tensor_in(object)) return *tensor;
  if (nb::isinstance<st::IndexTensor>(object)) return nb::cast<const st::IndexTensor&>(object);
  if (nb::isinstance<st::Mask>(object)) return nb::cast<const st::Mask&>(object);
  if (nb::isinstance<st::SparseMatrix>(object)) return nb::cast<const st::SparseMatrix&>(object);
  return {};
}

AnyTensor input_of(nb::handle object) {
  if (auto tensor = any_tensor_in(object)) return *std::move(tensor);
  const auto array = try_tensor_like(object);
  if (!array) {
    fail_type("forward", object, "a Tensor, an IndexTensor, a Mask, a SparseMatrix or an array",
              "input");
  }
  return *array;
}

nb::object object_of(const AnyTensor& value) {
  const auto cast = []<class T>(const T& x) {
    if constexpr (!std::is_same_v<T, st::SparseMatrix>) {
      if (st::detail::is_flat_column(x)) return nb::cast(with_ndim(x, 1));
    }
    return nb::cast(x, nb::rv_policy::copy);
  };
  return std::visit(cast, value);
}

nb::object helper(const char* name) {
  return nb::module_::import_("spiraltorch._recorded_modules").attr(name);
}

AnyResult recorded_forward(nb::pointer_and_handle<RecordedModule> self, const nb::args& given,
                           const nb::kwargs& named) {
  RecordedModule& module = *self.p;
  bool is_flat = named.size() == 0;
  for (const nb::handle x : given) {
    is_flat &= !nb::isinstance<nb::list>(x) && !nb::isinstance<nb::tuple>(x) &&
               !nb::isinstance<nb::dict>(x);
  }
  std::vector<AnyTensor> inputs;
  for (const nb::handle x :
       is_flat ? nb::borrow(given) : helper("flattened")(self.h, given, named)) {
    inputs.push_back(input_of(x));
  }

  const st::nn::ModulePtr unowned(st::nn::ModulePtr(), &module);
  const auto outputs = unlocked([&] { return st::nn::call(unowned, std::move(inputs)); });

  const std::string layout = Recordings::output_json(module);
  if (layout.starts_with("{\"value\"")) return object_of(outputs.front());
  nb::list flat;
  for (const AnyTensor& output : outputs) flat.append(object_of(output));
  return helper("arranged")(layout, flat);
}

nb::typed<nb::dict, nb::str, nb::typed<nb::dict, nb::str, nb::str>> signature_of(
    const RecordedModule& module) {
  const auto types_by_name = [](const std::vector<st::nn::Signature::Entry>& entries) {
    nb::dict out;
    for (const auto& [name, type] : entries) out[nb::cast(name)] = type;
    return out;
  };
  const st::nn::Signature signature = module.signature();
  nb::dict out;
  out["inputs"] = types_by_name(signature.inputs);
  out["outputs"] = types_by_name(signature.outputs);
  return out;
}

nb::list members_of(const st::nn::Module& module) {
  nb::list out;
  for (const auto& [name, member] : Recordings::members(module)) {
    const auto* tensor = std::get_if<st::Tensor>(&member);
    const auto parameter = tensor != nullptr ? st::nn::Parameter::of(*tensor) : std::nullopt;
    out.append(nb::make_tuple(name, parameter           ? nb::cast(*parameter, nb::rv_policy::copy)
                                    : tensor != nullptr ? object_of(*tensor)
                                                        : nb::cast(std::get<0>(member))));
  }
  return out;
}

void replace_member(RecordedModule& module, const std::string& name, nb::handle member) {
  if (nb::isinstance<st::nn::Parameter>(member)) {
    module.replace_parameter(name, nb::cast<const st::nn::Parameter&>(member));
  } else if (const st::Tensor* buffer = tensor_in(member)) {
    module.register_buffer(name, *buffer);
  } else {
    module.replace_module(name, nb::cast<st::nn::ModulePtr>(member));
  }
}

std::shared_ptr<RecordedModule> recorded_module(std::string name, const nb::dict& given,
                                                const std::string& program) {
  Recordings::Members members;
  for (const auto& [key, member] : given) {
    const auto own = nb::cast<std::string>(key);
    if (const st::Tensor* tensor = tensor_in(member)) {
      members.emplace_back(own, *tensor);
    } else {
      members.emplace_back(own, nb::cast<st::nn::ModulePtr>(member));
    }
  }
  return Recordings::make(std::move(name), members, program);
}

// Returns an id that all handles of one tensor share, or 0 for other objects.
std::uintptr_t handle_identity(nb::handle object) {
  if (const st::Tensor* tensor = tensor_in(object)) return tensor->identity();
  if (!nb::isinstance<st::IndexTensor>(object)) return 0;
  return reinterpret_cast<std::uintptr_t>(nb::cast<const st::IndexTensor&>(object).buffer().get());
}

template <class Layer>
void def_reduce(nb::class_<Layer, st::nn::Module>& c) {
  c.def("__reduce__",
        [](nb::handle self) -> AnyTuple { return nb::tuple(helper("reduced")(self)); });
}

}  // namespace

void bind_nn_recorded(nb::module_& m) {
  nb::class_<RecordedModule, st::nn::Module> recorded(m, "RecordedModule", nb::is_final(),
                                                      kRecordedModuleDoc);
  recorded.def("forward", recorded_forward, nb::arg("inputs: typing.Any"),
               nb::arg("named: typing.Any"),
               "Takes the `inputs` by position or `named`, nested as in the example, and returns "
               "what the recorded `forward` returns.");
  recorded.def("signature", signature_of,
               "The class of each of the \"inputs\" and \"outputs\" by its name. An item of a "
               "tuple, a list or a dictionary has a path, such as \"graphs.0\".");
  recorded.def(
      "__getattr__",
      [](nb::handle self, GivenText name) -> AnyResult { return helper("member")(self, name); },
      "name"_a);
  recorded.def(
      "__setattr__",
      [](nb::handle self, GivenText name, Given<"typing.Any"> value) {
        helper("replace")(self, name, value);
      },
      "name"_a, "value"_a.none());
  recorded.def_prop_ro("class_name", &RecordedModule::class_name,
                       "The name of the class that was recorded.");
  def_reduce(recorded);

  nb::class_<ManifoldMap, st::nn::Module> map(m, "ManifoldMap", nb::is_final(), kManifoldMapDoc);
  map.def(nb::init<const st::nn::AnyManifold&, std::string>(), "manifold"_a, "method"_a);
  map.def_prop_ro("manifold", &ManifoldMap::manifold, "The manifold whose method it applies.");
  map.def_prop_ro("method", &ManifoldMap::method, "The name of the manifold's method.");
  def_reduce(map);

  m.def("_members", members_of);
  m.def("_recorded_module", recorded_module);
  m.def("_recorded_arguments", &Recordings::arguments_json);
  m.def("_replace_member", replace_member);
  m.def("_operations", &Recordings::operations_json);
  m.def("_handle_identity", handle_identity);
  m.def("_new_input", [](nb::handle x) { return object_of(input_of(x)); }, nb::arg().none());
  m.def("_constant_json", [](nb::handle x) { return Recordings::constant_json(input_of(x)); });
  m.def("_as_opened", &st::detail::as_opened, Unlocked());
}
