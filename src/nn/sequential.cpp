#include "spiraltorch/nn/sequential.hpp"

#include <set>
#include <variant>

#include "base/type.hpp"
#include "nn/repr.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/activation.hpp"
#include "spiraltorch/nn/linear.hpp"
#include "spiraltorch/nn/module_list.hpp"
#include "spiraltorch/nn/vectors.hpp"
#include "spiraltorch/tensor/dimensions.hpp"

namespace spiraltorch::nn {

Sequential::Sequential(const std::vector<ModulePtr>& layers) {
  for (const ModulePtr& layer : layers) append(layer);
}

// Linear and a Relu behind it are one operation: the same bits, without the sums in between.
Tensor Sequential::forward(const Tensor& input) {
  check_not_moved_from();
  const detail::ModuleInput checked(*this, input);
  Tensor x = input;
  for (std::size_t i = 0; i < size(); ++i) {
    const ModulePtr layer = std::get<ModulePtr>(entries()[i].part);
    const auto* linear = find_type<const Linear>(layer.get());
    if (linear == nullptr || detail::ndim_of(x) < 2) {
      x = detail::forward_of(*layer, x);
      continue;
    }
    const bool relu =
        i + 1 < size() &&
        find_type<const Relu>(std::get<ModulePtr>(entries()[i + 1].part).get()) != nullptr;
    x = linear->forward(x, relu);
    if (relu) ++i;
  }
  return detail::as_samples(std::move(x));
}

Sequential& Sequential::append(const ModulePtr& layer) {
  check_child("append", layer);
  register_module(text(size()), layer);
  return *this;
}

const ModulePtr& Sequential::operator[](std::size_t i) const {
  if (i >= size()) {
    fail(Errc::out_of_range, "Sequential", text("layer: got ", i, ", expected one of ", size()));
  }
  return std::get<ModulePtr>(entries()[i].part);
}

std::vector<ModulePtr> Sequential::layers() const {
  std::vector<ModulePtr> out;
  for (const Entry& entry : entries()) out.push_back(std::get<ModulePtr>(entry.part));
  return out;
}

NamedParameters Sequential::named_parameters() const {
  NamedParameters plain;
  NamedParameters prefixed;
  std::set<std::uintptr_t> seen;
  std::set<std::string> names;
  for (const Entry& entry : entries()) {
    for (const auto& [name, parameter] : std::get<ModulePtr>(entry.part)->named_parameters()) {
      if (!seen.insert(parameter.identity()).second) continue;
      names.insert(name);
      plain.emplace_back(name, parameter);
      prefixed.emplace_back(text(entry.name, '.', name), parameter);
    }
  }
  return names.size() == plain.size() ? plain : prefixed;
}

std::string Sequential::repr() const { return listed("Sequential", layers()); }

ModuleList::ModuleList(const std::vector<ModulePtr>& modules) {
  for (const ModulePtr& module : modules) append(module);
}

Tensor ModuleList::forward(const Tensor& /*input*/) {
  fail(Errc::unsupported, "ModuleList",
       "forward: got a call of the list, expected calls of its modules (Sequential applies them in "
       "order)");
}

ModuleList& ModuleList::append(const ModulePtr& module) {
  check_child("append", module);
  register_module(text(size()), module);
  return *this;
}

ModulePtr ModuleList::at(std::size_t i) const {
  if (i >= size()) {
    fail(Errc::out_of_range, "ModuleList", text("module: got ", i, ", expected one of ", size()));
  }
  return std::get<ModulePtr>(entries()[i].part);
}

std::vector<ModulePtr> ModuleList::modules() const {
  std::vector<ModulePtr> out;
  for (const Entry& entry : entries()) out.push_back(std::get<ModulePtr>(entry.part));
  return out;
}

std::string ModuleList::repr() const { return listed("ModuleList", modules()); }

}  // namespace spiraltorch::nn
