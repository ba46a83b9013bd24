#include "nn_collections.hpp"

#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/base/warning.hpp>
#include <spiraltorch/nn/regularise.hpp>
#include <string>
#include <utility>

#include "objects.hpp"

using st::nn::Module;
using st::nn::Parameter;

namespace {

// Only this many leading items of a collection are inspected.
constexpr int kLooked = 32;
thread_local std::set<std::uintptr_t> trained;  // parameters of active trainers' optimizers
thread_local int trainers = 0;                  // the number of active trainers

class Search {
 public:
  Search(const Module& module, const st::nn::NamedParameters& named)
      : root_(&module), parameters_(trained) {
    for (const auto& [name, parameter] : named) parameters_.insert(parameter.identity());
    modules_.insert(&module);
    for (const auto& part : module.descendants()) modules_.insert(part.get());
  }

  void look_at_all() const {
    for (const Module* module : modules_) look_at(nb::find(module));
  }

 private:
  void look_at(nb::handle object) const {
    if (!object.is_valid()) return;
    const nb::object attributes = nb::getattr(object, "__dict__", nb::none());
    if (attributes.is_none()) return;  // a native layer
    for (const auto [name, value] : nb::borrow<nb::dict>(attributes)) {
      int left = kLooked;
      const char* found = left_out(value, left);
      if (found == nullptr) continue;
      const auto type = class_name(object);
      const std::string message =
          st::text("attribute '", nb::cast<std::string>(nb::str(name)), "': got a ",
                   class_name(value), " with ", found,
                   " that would be neither trained nor saved, expected nn.ModuleList "
                   "or an attribute for each");
      // Without a trainer, only warn: the user may train and save the unregistered members by hand.
      if (trainers > 0) st::fail(st::Errc::invalid_value, type, message);
      st::warn_model(st::text("[", type, "] ", message));
    }
  }

  // Describes the first unregistered module or parameter in a collection, or returns null.
  const char* left_out(nb::handle collection, int& left) const {
    PyObject* object = collection.ptr();
    if (PyDict_Check(object)) return left_out(nb::borrow<nb::dict>(collection).values(), left);
    if (!PyList_Check(object) && !PyTuple_Check(object) && !nb::isinstance<nb::set>(collection))
      return nullptr;
    for (const nb::handle item : collection) {
      if (--left < 0) return nullptr;
      if (nb::isinstance<Parameter>(item)) {
        if (is_lost(nb::cast<const Parameter&>(item))) return "a parameter";
      } else if (nb::isinstance<Module>(item)) {
        if (is_lost(nb::cast<const Module&>(item))) return "a module";
      } else if (const char* found = left_out(item, left)) {
        return found;
      }
    }
    return nullptr;
  }

  [[nodiscard]] bool is_lost(const Parameter& parameter) const {
    return parameter.requires_grad() && !parameters_.contains(parameter.identity());
  }

  // Whether a module is wrongly unregistered. A back-reference to an enclosing module is allowed.
  [[nodiscard]] bool is_lost(const Module& module) const {
    if (modules_.contains(&module)) return false;
    const auto below = module.descendants();
    bool drops = is_lost_dropout(module);
    for (const auto& part : below) {
      if (part.get() == root_) return false;
      drops = drops || is_lost_dropout(*part);
    }
    const auto parameters = module.parameters();
    return drops || std::any_of(parameters.begin(), parameters.end(),
                                [this](const Parameter& p) { return is_lost(p); });
  }

  // Whether the module is a wrongly unregistered Dropout. If a trainer's optimizer has parameters,
  // the user is assumed to manage unregistered layers, and the result is false.
  [[nodiscard]] bool is_lost_dropout(const Module& module) const {
    return trained.empty() && !modules_.contains(&module) &&
           dynamic_cast<const st::nn::Dropout*>(&module) != nullptr;
  }

  const Module* root_;
  std::set<const Module*> modules_;
  std::set<std::uintptr_t> parameters_;
};

}  // namespace

TrainedBy::TrainedBy(const st::optim::Optimizer* optimizer) : before_(trained) {
  ++trainers;
  if (optimizer == nullptr) return;
  for (const Parameter& parameter : optimizer->parameters()) trained.insert(parameter.identity());
}

TrainedBy::~TrainedBy() {
  --trainers;
  trained = std::move(before_);
}

void check_collections(const Module& module, const st::nn::NamedParameters& named) {
  const Search search(module, named);
  const Lock lock;
  search.look_at_all();
}
