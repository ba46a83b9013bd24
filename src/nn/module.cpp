#include "spiraltorch/nn/module.hpp"

#include <algorithm>
#include <atomic>
#include <set>
#include <utility>

#include "base/shown.hpp"
#include "nn/description.hpp"
#include "nn/init.hpp"
#include "nn/modes.hpp"
#include "nn/preprocessing.hpp"
#include "nn/repr.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/nn/detail.hpp"
#include "spiraltorch/ops/creation.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/recording.hpp"

namespace spiraltorch::nn {
namespace {

// In `Linear(4, 4, {false})`, the braces make a name of one character, and not the options.
void warn_of_options_as_name(std::string_view name) {
  if (!name.ends_with("::weight") || static_cast<unsigned char>(name.front()) >= '\t') return;
  warn_usage(
      text("[register_parameter] the name '", shown(name),
           "' begins with a control character. If that was meant as a layer's options, they have "
           "no effect: name them, as in Linear(4, 4, {.bias = false})"));
}

std::uintptr_t identity_of(const std::variant<Parameter, ModulePtr>& part) {
  const auto* module = std::get_if<ModulePtr>(&part);
  return module != nullptr ? reinterpret_cast<std::uintptr_t>(module->get())
                           : std::get<Parameter>(part).identity();
}

// Throws unless the parameter can take the place of the former one in a layer.
void check_like(std::string_view op, std::string_view name, const Parameter& parameter,
                const Parameter& before) {
  detail::check_same_sizes(op, name, parameter.sizes(), before.sizes());
  if (parameter.manifold() == before.manifold()) return;
  fail(Errc::curvature_mismatch, op,
       text("'", name, "': got a parameter on ", to_text(parameter.manifold()), ", expected ",
            to_text(before.manifold())));
}

// Makes a layer's handle refer to another parameter, which then has that layer's layout.
void take_over(Parameter& handle, const Parameter& successor) {
  if (detail::filter_taps(successor) == 0) set_filter_taps(successor, detail::filter_taps(handle));
  handle = successor;
}

}  // namespace

Lambda::Lambda(std::function<Tensor(const Tensor&)> function) : function_(std::move(function)) {
  require(function_ != nullptr, Errc::invalid_value, "Lambda", "function is required");
}

Tensor Lambda::forward(const Tensor& input) {
  check_not_moved_from();
  return function_(input);
}

std::vector<ModulePtr> modules_of(std::initializer_list<AnyModule> modules) {
  std::vector<ModulePtr> out;
  for (const AnyModule& module : modules) out.push_back(module.get());
  return out;
}

std::string indented(std::string_view block) {
  std::string out;
  for (const char c : block) {
    out.push_back(c);
    if (c == '\n') out.append("  ");
  }
  return out;
}

std::string listed(std::string_view type, const std::vector<ModulePtr>& modules) {
  if (modules.empty()) return text(type, "()");
  std::string out = text(type, "([");
  for (const ModulePtr& module : modules) out += text("\n  ", indented(module->repr()), ",");
  return out + "\n])";
}

std::uint64_t Module::next_instance_number() noexcept {
  static std::atomic<std::uint64_t> count{0};
  return ++count;
}

Module::Module(Module&& other) noexcept
    : entries_(std::move(other.entries_)),
      buffers_(std::move(other.buffers_)),
      metadata_(std::move(other.metadata_)),
      preprocessing_(std::move(other.preprocessing_)),
      fixed_entries_(std::exchange(other.fixed_entries_, 0)),
      needed_entries_(std::exchange(other.needed_entries_, 0)),
      training_(other.training_.load()),
      is_mode_default_(other.is_mode_default_.load()),
      is_moved_from_(std::exchange(other.is_moved_from_, true)),
      instance_number_(other.instance_number_) {}

void Module::check_not_moved_from() const {
  require(!is_moved_from_, Errc::invalid_value, "Module",
          "the module was moved from, and has lost its parts: use the module that it was moved to, "
          "or share it with std::make_shared");
}

std::vector<Parameter> Module::parameters() const {
  std::vector<Parameter> out;
  for (const auto& [name, parameter] : named_parameters()) out.push_back(parameter);
  return out;
}

NamedParameters Module::named_parameters() const {
  NamedParameters out;
  std::set<std::uintptr_t> seen;
  const auto take = [&](std::string name, const Parameter& parameter) {
    if (seen.insert(parameter.identity()).second) out.emplace_back(std::move(name), parameter);
  };
  for (const Entry& entry : entries_) {
    if (const auto* parameter = std::get_if<Parameter>(&entry.part)) {
      take(entry.name, *parameter);
      continue;
    }
    for (const auto& [name, parameter] : std::get<ModulePtr>(entry.part)->named_parameters()) {
      take(text(entry.name, '.', name), parameter);
    }
  }
  return out;
}

std::vector<ModulePtr> Module::children() const {
  check_not_moved_from();
  std::vector<ModulePtr> out;
  for (const Entry& entry : entries_) {
    const auto* module = std::get_if<ModulePtr>(&entry.part);
    if (module != nullptr && std::ranges::count(out, *module) == 0) out.push_back(*module);
  }
  return out;
}

std::vector<Module*> Module::exclusive_children() const {
  std::vector<Module*> out;
  for (const Entry& entry : entries_) {
    const auto* module = std::get_if<ModulePtr>(&entry.part);
    if (module != nullptr && module->use_count() == 1) out.push_back(module->get());
  }
  return out;
}

std::vector<ModulePtr> Module::descendants() const {
  std::vector<ModulePtr> out;
  for (const auto& [path, module] : named_descendants()) out.push_back(module);
  return out;
}

bool Module::training() const noexcept {
  const bool* of_thread = mode_of_thread(*this);
  return of_thread != nullptr ? *of_thread : training_.load();
}

void Module::train(bool mode) {
  if (stays_in_evaluation(*this)) return;
  if (bool* of_thread = mode_of_thread(*this)) {
    *of_thread = mode;
  } else {
    training_ = mode;
    is_mode_default_ = false;
  }
  for (const ModulePtr& child : children()) {
    if (!stays_in_evaluation(*child)) child->train(mode);
  }
}

void Module::zero_grad() {
  for (Parameter& parameter : parameters()) parameter.zero_grad();
}

void Module::requires_grad_(bool requires_grad) {
  for (Parameter& parameter : parameters()) parameter.requires_grad_(requires_grad);
}

Tensor Module::backward(const Tensor& input, const Tensor& grad_output) {
  const Recording recording;
  Tensor leaf = input.detach();
  leaf.requires_grad_();
  const Tensor output = forward(leaf);
  detail::check_same_sizes("backward", "grad_output", grad_output.sizes(), output.sizes());
  if (output.requires_grad()) output.backward(grad_output.detach());
  const auto gradient = leaf.grad();
  return gradient ? *gradient : ops::zeros(input.sizes(), {.device = input.device()});
}

std::string Module::repr() const {
  std::string parts;
  for (const Entry& entry : entries_) {
    const auto* module = std::get_if<ModulePtr>(&entry.part);
    if (module == nullptr) continue;
    parts += text("\n  ", entry.name, "=", indented((*module)->repr()), ",");
  }
  return text(type_name(), "(", parts, parts.empty() ? ")" : "\n)");
}

void Module::check_child(std::string_view op, const ModulePtr& module) const {
  require(module != nullptr, Errc::invalid_value, op, "module is required");
  const auto below = module->descendants();
  const bool cycle =
      module.get() == this || std::any_of(below.begin(), below.end(),
                                          [this](const ModulePtr& m) { return m.get() == this; });
  require(!cycle, Errc::invalid_value, op, "a module cannot contain itself");
}

// Prepares for an entry's part to go. Either the layer then computes with its successor, or this
// throws, so that a layer never saves other weights than it computes with.
void Module::release_part(std::string_view op, const Entry& entry,
                          const std::variant<Parameter, ModulePtr>* next) {
  const auto* successor = std::get_if<Parameter>(next);
  const auto* before = std::get_if<Parameter>(&entry.part);
  std::vector<Parameter*> handles = kept_parameters();
  std::erase_if(handles, [before](const Parameter* kept) {
    return before == nullptr || kept->identity() != before->identity();
  });
  const bool gets_module = std::get_if<ModulePtr>(next) != nullptr;
  const bool is_fixed_module =
      before == nullptr &&
      std::cmp_less(&entry - entries_.data(), gets_module ? fixed_entries_ : needed_entries_);
  if (is_fixed_module || (!handles.empty() && successor == nullptr)) {
    fail(Errc::unsupported, op,
         text("the part '", shown(entry.name),
              "' cannot be replaced or removed, because its layer computes with it. Load other "
              "weights into it, or write a module of your own"));
  }

  if (!handles.empty()) check_like(op, entry.name, *successor, *before);
  for (Parameter* handle : handles) take_over(*handle, *successor);
}

void Module::put(std::string_view op, std::string_view name,
                 std::variant<Parameter, ModulePtr> part) {
  require(!name.empty(), Errc::invalid_value, op, "the name is empty");
  const auto same = [&](const Entry& entry) { return entry.name == name; };
  const auto found = std::find_if(entries_.begin(), entries_.end(), same);
  if (found != entries_.end() && identity_of(found->part) != identity_of(part)) {
    release_part(op, *found, &part);
  }
  std::erase_if(buffers_, [&](const auto& buffer) { return buffer.first == name; });
  if (found != entries_.end()) {
    found->part = std::move(part);
  } else {
    entries_.push_back({std::string(name), std::move(part)});
  }
  is_moved_from_ = false;  // a container can be filled again
}

void Module::check_free_name(std::string_view op, std::string_view name,
                             const std::variant<Parameter, ModulePtr>& part) const {
  const auto found = std::ranges::find(entries_, name, &Entry::name);
  const bool is_buffer = std::ranges::count(buffers_, name, &StateDict::value_type::first) > 0;
  if (!is_buffer && (found == entries_.end() || identity_of(found->part) == identity_of(part)))
    return;
  fail(Errc::invalid_value, op,
       text("the name '", shown(name),
            "' is registered twice, so its former part would be neither trained nor saved. Give "
            "each part its own name, or call replace_module or replace_parameter"));
}

Parameter Module::register_parameter(std::string_view name, const Parameter& parameter) {
  warn_of_options_as_name(name);
  check_free_name("register_parameter", name, parameter);
  put("register_parameter", name, parameter);
  return parameter;
}

void Module::replace_parameter(std::string_view name, const Parameter& parameter) {
  put("replace_parameter", name, parameter);
}

void Module::share_parameter(std::string_view name, const Parameter& parameter) {
  constexpr std::string_view kName = "share_parameter";
  const auto found = std::find_if(entries_.begin(), entries_.end(), [name](const Entry& entry) {
    return entry.name == name && std::holds_alternative<Parameter>(entry.part);
  });
  if (found == entries_.end()) {
    fail(Errc::out_of_range, kName,
         text("name: got '", name, "', expected that of a parameter of this module itself"));
  }
  const Parameter before = std::get<Parameter>(found->part);
  check_like(kName, name, parameter, before);
  for (Parameter* kept : kept_parameters()) {
    if (kept->identity() == before.identity()) take_over(*kept, parameter);
  }
  found->part = parameter;
}

ModulePtr Module::register_module(std::string_view name, const ModulePtr& module) {
  check_child("register_module", module);
  check_free_name("register_module", name, module);
  put("register_module", name, module);
  return module;
}

void Module::replace_module(std::string_view name, const ModulePtr& module) {
  check_child("register_module", module);
  put("replace_module", name, module);
}

// The search for the name is needed only if parts were registered or removed by hand.
void Module::push_module(const ModulePtr& module) {
  const std::size_t count = entries_.size();
  if (count == 0 || entries_.back().name != text(count - 1) || !buffers_.empty()) {
    register_module(text(count), module);
    return;
  }
  entries_.push_back({text(count), module});
}

ModulePtr Module::get_submodule(std::string_view name) const {
  check_not_moved_from();
  for (const Entry& entry : entries_) {
    const auto* module = std::get_if<ModulePtr>(&entry.part);
    if (module != nullptr && entry.name == name) return *module;
  }
  fail(Errc::out_of_range, "get_submodule",
       text("name: got '", shown(name), "', expected that of a module in this one"));
}

Tensor Module::register_buffer(std::string_view name, const Tensor& buffer) {
  constexpr std::string_view kName = "register_buffer";
  require(!name.empty(), Errc::invalid_value, kName, "the name is empty");
  const auto same = [&](const auto& entry) { return entry.name == name; };
  if (std::any_of(entries_.begin(), entries_.end(), same)) {
    fail(Errc::invalid_value, kName,
         text("name: got '", name, "', a parameter's or module's, expected one of its own"));
  }
  require(!buffer.requires_grad(), Errc::unsupported, kName,
          "buffer: got a tracked tensor, expected a constant (detach)");
  const auto found = std::find_if(buffers_.begin(), buffers_.end(),
                                  [&](const auto& own) { return own.first == name; });
  for (auto own = buffers_.begin(); own != buffers_.end(); ++own) {
    if (own == found || own->second.identity() != buffer.identity()) continue;
    fail(Errc::invalid_value, kName,
         text("buffer '", name, "': got the tensor that is '", own->first,
              "' already, expected one of its own (clone)"));
  }
  if (found != buffers_.end()) {
    found->second = buffer;
  } else {
    buffers_.emplace_back(name, buffer);
  }
  return buffer;
}

std::vector<std::pair<std::string, ModulePtr>> Module::named_descendants() const {
  check_not_moved_from();
  std::vector<std::pair<std::string, ModulePtr>> out;
  std::set<const Module*> seen;
  std::vector<std::pair<std::string, ModulePtr>> pending;
  const auto add_parts = [&](const std::string& path, const Module& module) {
    for (auto entry = module.entries_.rbegin(); entry != module.entries_.rend(); ++entry) {
      const auto* part = std::get_if<ModulePtr>(&entry->part);
      if (part != nullptr) pending.emplace_back(text(path, entry->name, '.'), *part);
    }
  };
  add_parts("", *this);
  while (!pending.empty()) {
    const auto next = std::move(pending.back());
    pending.pop_back();
    if (!seen.insert(next.second.get()).second) continue;
    out.push_back(next);
    add_parts(next.first, *next.second);
  }
  return out;
}

StateDict Module::named_buffers() const {
  StateDict out;
  std::set<std::uintptr_t> seen;
  const auto take = [&](const std::string& path, const Module& module) {
    for (const auto& [name, buffer] : module.buffers_) {
      if (seen.insert(buffer.identity()).second) out.emplace_back(path + name, buffer);
    }
  };
  take("", *this);
  for (const auto& [path, module] : named_descendants()) take(path, *module);
  return out;
}

void Module::move_buffers(DeviceId device) {
  for (auto& [name, buffer] : named_buffers()) {
    if (buffer.device() == device) continue;
    check_inplace("move_buffers", buffer);
    buffer.impl()->storage = buffer.to(device).impl()->storage;
  }
}

void Module::set_metadata(std::string_view key, std::string value) {
  require(!key.empty(), Errc::invalid_value, "set_metadata", "the key is empty");
  for (const auto& [name, entry] : Preprocessing::kEntries) {
    if (key != name) continue;
    Preprocessing changed = PreprocessingAccess::of(*this);
    if (changed.*entry == nullptr || (changed.*entry)->text != value) {
      changed.*entry =
          value.empty() ? nullptr : std::make_shared<detail::StoredEntry>(std::move(value));
    }
    return PreprocessingAccess::set(*this, std::move(changed));
  }
  if (value.empty()) {
    metadata_.erase(std::string(key));
  } else {
    metadata_.insert_or_assign(std::string(key), std::move(value));
  }
}

bool Module::unregister(std::string_view name) {
  if (const auto found = std::ranges::find(entries_, name, &Entry::name); found != entries_.end()) {
    release_part("unregister", *found, nullptr);
  }
  const auto buffers = std::erase_if(buffers_, [&](const auto& own) { return own.first == name; });
  const auto parts = std::erase_if(entries_, [&](const Entry& own) { return own.name == name; });
  return buffers + parts > 0;
}

}  // namespace spiraltorch::nn

spiraltorch::nn::StateDict spiraltorch::detail::own_buffers(const nn::Module& module) {
  return ModuleParts::buffers(module);
}

void spiraltorch::detail::describe_slice(nn::Module& slice, const nn::Module& model,
                                         bool takes_input) {
  ModuleParts::set_own_mode(slice, model.training());
  ModeAccess::set_is_default(slice, ModeAccess::is_default(model));
  if (!takes_input) return;
  Preprocessing inputs = PreprocessingAccess::of(model);
  inputs.classes = nullptr;
  PreprocessingAccess::set(slice, std::move(inputs));
}
