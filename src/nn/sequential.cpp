#include "spiraltorch/nn/sequential.hpp"

#include <set>
#include <variant>

#include "base/type.hpp"
#include "nn/fused_relu.hpp"
#include "nn/repr.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/activation.hpp"
#include "spiraltorch/nn/module_list.hpp"

namespace spiraltorch::nn {

Sequential::Sequential(const std::vector<ModulePtr>& layers) {
  for (const ModulePtr& layer : layers) append(layer);
}

// A Relu joins the operation before it, if that has the same bits without the values in between.
Tensor Sequential::forward(const Tensor& input) {
  check_not_moved_from();
  const detail::ModuleInput checked(*this, input);
  Tensor x = input;
  for (std::size_t i = 0; i < size(); ++i) {
    const ModulePtr layer = (*this)[i];
    const bool precedes_relu = i + 1 < size() && exact_type<Relu>(*(*this)[i + 1]) != nullptr;
    Tensor fused = precedes_relu ? with_fused_relu(*layer, x) : Tensor();
    i += fused.defined() ? 1 : 0;
    x = fused.defined() ? std::move(fused) : layer->forward(x);
  }
  return x;
}

Sequential& Sequential::append(const ModulePtr& layer) {
  replace(size(), layer);
  return *this;
}

void Sequential::replace(std::size_t i, const ModulePtr& layer) {
  check_child(i == size() ? "append" : "replace", layer);
  if (i > size()) (void)(*this)[i];
  i == size() ? push_module(layer) : replace_module(text(i), layer);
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
  push_module(module);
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
