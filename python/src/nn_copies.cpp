// What copying and saving in Python need of a module, beyond its public attributes.
#include <optional>
#include <spiraltorch/nn/detail.hpp>
#include <utility>

#include "bind.hpp"
#include "nn.hpp"

namespace {

// Keeps other threads from changing a model's weights until it is released or freed.
class ReadLock {
 public:
  explicit ReadLock(st::nn::ModulePtr model) : model_(std::move(model)) {
    const Unlock unlock;
    lock_.emplace(*model_, st::detail::ModelLock::Purpose::read);
  }
  void release() { lock_.reset(); }

 private:
  st::nn::ModulePtr model_;
  std::optional<st::detail::ModelLock> lock_;
};

}  // namespace

void bind_nn_copies(nb::module_& m) {
  using st::detail::ModeAccess;
  nb::class_<ReadLock>(m, "_ReadLock", "Keeps other threads from changing a model's weights.")
      .def(nb::init<st::nn::ModulePtr>(), "module"_a)
      .def("release", &ReadLock::release, "Lets them go on.");
  m.def("_own_buffers", &st::detail::own_buffers, "module"_a,
        "The (name, tensor) pairs that are registered in this module itself.");
  m.def(
      "_set_is_flat",
      [](st::nn::Module& layer, bool is_flat) {
        if (auto* own = dynamic_cast<st::detail::FlatSetting*>(&layer)) own->is_flat = is_flat;
      },
      "layer"_a, "is_flat"_a, "Gives an embedding or an image layer its stored setting `flat`.");
  m.def(
      "_mark_as_initial",
      [](const st::nn::Parameter& parameter) {
        st::detail::set_steps_taken(parameter, 0);
        st::detail::set_coordinates_text(parameter, R"({"is_young": true})");
      },
      "parameter"_a, "Makes the default step treat the values as if their layer had drawn them.");
  m.def(
      "_replace_module",
      [](st::nn::Module& layer, const std::string& name, const st::nn::ModulePtr& part) {
        layer.replace_module(name, part);
      },
      "layer"_a, "name"_a, "part"_a, "Replaces a part that a built-in layer has created.");
  m.def("_is_mode_default", &ModeAccess::is_default, "module"_a,
        "Whether the library chose the module's evaluation mode, so that trainers do not keep it.");
  m.def("_set_is_mode_default", &ModeAccess::set_is_default, "module"_a, "is_default"_a,
        "Sets what `_is_mode_default` returns.");
  m.def(
      "_in_evaluation",
      [](st::nn::Module& module, const nb::callable& work) {
        const auto parts = module.descendants();  // `work` may replace one
        const Unlock unlock;
        st::detail::in_evaluation(module, [&work] {
          const Lock lock;
          work();
        });
      },
      "module"_a, "work"_a, "Calls `work` while the module is in evaluation mode.");
}
