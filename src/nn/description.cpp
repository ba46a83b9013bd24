#include "nn/description.hpp"

#include <algorithm>
#include <cstdint>
#include <set>

#include "base/shown.hpp"
#include "base/type.hpp"
#include "nn/layer_types.hpp"
#include "nn/recorded/rows.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/open.hpp"

namespace spiraltorch::detail {

std::vector<std::pair<std::string, nn::ModulePtr>> ModuleParts::modules(const nn::Module& module) {
  std::vector<std::pair<std::string, nn::ModulePtr>> out;
  for (const auto& [name, part] : module.entries_) {
    if (const auto* child = std::get_if<nn::ModulePtr>(&part)) out.emplace_back(name, *child);
  }
  if (const auto* outer = RecordedLayers::outer(module)) out.emplace_back(kOuterMember, *outer);
  return out;
}

std::vector<std::string> ModuleParts::names(const nn::Module& module) {
  std::vector<std::string> out;
  out.reserve(module.entries_.size() + module.buffers_.size());
  for (const auto& [name, part] : module.entries_) out.push_back(name);
  for (const auto& [name, buffer] : module.buffers_) out.push_back(name);
  return out;
}

Member ModuleParts::member(const nn::Module& module, std::string_view name) {
  for (const auto& [own, part] : module.entries_) {
    if (own == name) return {std::get_if<nn::ModulePtr>(&part), std::get_if<nn::Parameter>(&part)};
  }
  for (const auto& [own, buffer] : module.buffers_) {
    if (own == name) return {.tensor = &buffer};
  }
  return name == kOuterMember ? Member{RecordedLayers::outer(module)} : Member{};
}

const Tensor* ModuleParts::first_parameter(const nn::Module& module) {
  for (const auto& [name, part] : module.entries_) {
    const auto* child = std::get_if<nn::ModulePtr>(&part);
    const Tensor* found = child != nullptr ? first_parameter(**child) : &std::get<0>(part);
    if (found != nullptr) return found;
  }
  return nullptr;
}

nn::NamedParameters ModuleParts::parameters(const nn::Module& module) {
  nn::NamedParameters out;
  for (const auto& [name, part] : module.entries_) {
    if (const auto* own = std::get_if<nn::Parameter>(&part)) out.emplace_back(name, *own);
  }
  return out;
}

}  // namespace spiraltorch::detail

namespace spiraltorch::nn {
namespace {

using detail::ModuleParts;

constexpr const char* kLayersKey = "layers";
constexpr const char* kFrozenKey = "frozen";
constexpr int kDescriptionVersion = 1;

// Returns the name of a user-defined class. Python classes report their own names. C++ classes
// usually do not, so their type's name is used.
std::string custom_class_name(const Module& module) {
  const std::string stated = ModuleParts::type_name(module);
  return stated == "Module" && has_type(module) ? short_class_name(typeid(module)) : stated;
}

class Describer {
 public:
  Describer(const Module& model, const NamedParameters& named) {
    for (const auto& [name, parameter] : named) names_.emplace(parameter.identity(), name);
    for (const auto& [name, buffer] : model.named_buffers())
      names_.emplace(buffer.identity(), name);
  }

  // Returns the position of the module's record.
  std::size_t add(const Module& module, DescribedModel& out) {
    if (const auto found = positions_.find(&module); found != positions_.end()) {
      return found->second;
    }
    const auto* replaceable = find_type<const detail::HasEquivalentLayer>(&module);
    if (const ModulePtr layer =
            replaceable != nullptr ? replaceable->equivalent_layer() : nullptr) {
      out.equivalents.push_back(layer);
      return positions_[&module] = add(*layer, out);
    }

    require(entered_.insert(&module).second, Errc::unsupported, "save",
            "a layer of a container calls a module that contains this container. Call that module "
            "outside the container");
    LayerRecord record = record_of(module);
    for (const auto& [name, part] : ModuleParts::modules(module)) {
      record.parts.emplace_back(name, add(*part, out));
    }
    out.layers.push_back(std::move(record));
    out.modules.push_back(&module);
    return positions_[&module] = out.layers.size() - 1;
  }

 private:
  [[nodiscard]] LayerRecord record_of(const Module& module) const {
    const LayerType* type = layer_type_of(module);
    if (type == nullptr) return {.type = custom_class_name(module), .is_custom = true};
    LayerRecord record;
    record.type = type->name;
    record.settings = type->settings(module).all();
    record.parameters = stored_names(ModuleParts::parameters(module));
    record.buffers = stored_names(ModuleParts::buffers(module));
    return record;
  }

  // Maps the tensors' own names to their names in the file. It skips tensors that the file lacks,
  // as happens if a class overrides `named_parameters`.
  template <class Tensors>
  [[nodiscard]] std::map<std::string, std::string> stored_names(const Tensors& tensors) const {
    std::map<std::string, std::string> out;
    for (const auto& [own, tensor] : tensors) {
      const auto found = names_.find(tensor.identity());
      if (found != names_.end()) out.emplace(own, found->second);
    }
    return out;
  }

  std::map<std::uintptr_t, std::string> names_;
  std::map<const Module*, std::size_t> positions_;
  std::set<const Module*> entered_;
};

Json record_as_json(const LayerRecord& record) {
  Json out = Json::object();
  out.set(record.is_custom ? "custom" : "class", record.type);
  if (!record.settings.empty()) out.set("settings", record.settings);
  if (!record.parameters.empty()) out.set("parameters", record.parameters);
  if (!record.buffers.empty()) out.set("buffers", record.buffers);

  Json parts = Json::array();
  for (const auto& [name, position] : record.parts) parts.push_back(Json::array({name, position}));
  if (!parts.empty()) out.set("parts", std::move(parts));
  return out;
}

// Reads a module's submodules. Their records must precede the module's, which rules out cycles.
std::vector<std::pair<std::string, std::size_t>> parts_from_json(const Json& parts,
                                                                 std::size_t position) {
  std::vector<std::pair<std::string, std::size_t>> out;
  for (const Json& part : parts) {
    out.emplace_back(part.at(0).string(), part.at(1).get<std::size_t>());
    if (out.back().second >= position) throw JsonError("a part that does not precede its module");
  }
  return out;
}

LayerRecord record_from_json(const Json& stored, std::size_t position) {
  LayerRecord record;
  const std::string_view key_of_type = stored.contains("custom") ? "custom" : "class";
  // Stored files may list a built-in layer under "custom", but then with its settings.
  record.is_custom = key_of_type == "custom" && !stored.contains("settings");
  record.type = stored.at(key_of_type).string();
  for (const auto& [key, value] : stored.items()) {
    if (key == "settings" && value.is_object()) {
      record.settings = value;
    } else if (key == "parameters") {
      value.get_to(record.parameters);
    } else if (key == "buffers") {
      value.get_to(record.buffers);
    } else if (key == "parts") {
      record.parts = parts_from_json(value, position);
    } else if (key != key_of_type) {
      throw JsonError(text("an unexpected '", shown(key), "'"));
    }
  }
  return record;
}

}  // namespace

DescribedModel describe_model(const Module& model, const NamedParameters& named) {
  DescribedModel out;
  Describer(model, named).add(model, out);
  return out;
}

void store_description(const Module& model, const NamedParameters& named,
                       SafetensorsMetadata& metadata) {
  const DescribedModel described = describe_model(model, named);
  Json layers = Json::array();
  for (const LayerRecord& record : described.layers) layers.push_back(record_as_json(record));
  const Json whole{{"version", kDescriptionVersion}, {"layers", std::move(layers)}};
  metadata[kLayersKey] = whole.dump({.repair = true});

  Json frozen = Json::array();
  for (const auto& [name, parameter] : named) {
    if (!parameter.requires_grad()) frozen.push_back(name);
  }
  if (!frozen.empty()) metadata[kFrozenKey] = frozen.dump({.repair = true});
}

void restore_frozen(const std::string& path, const SafetensorsMetadata& metadata,
                    Module& model) try {
  const auto found = metadata.find(kFrozenKey);
  if (found == metadata.end()) return;
  const auto names = Json::parse(found->second).get<std::vector<std::string>>();
  const std::set<std::string> frozen(names.begin(), names.end());
  for (auto& [name, parameter] : model.named_parameters()) {
    if (frozen.contains(name)) parameter.requires_grad_(false);
  }
} catch (const JsonError& error) {
  throw FormatError("open", text("file '", path, "', metadata '", kFrozenKey, "': got ",
                                 error.what(), ", expected a list of names"));
}

std::optional<Description> stored_description(const SafetensorsMetadata& metadata) {
  // Another program may store unrelated data under this key.
  const auto found = metadata.find(kLayersKey);
  const auto format = metadata.find("format");
  if (found == metadata.end() || format == metadata.end() || format->second != "spiraltorch") {
    return {};
  }

  const Json whole = Json::parse(found->second, JsonNames::unique);
  if (const int version = whole.at("version").get<int>(); version != kDescriptionVersion) {
    throw JsonError(text("version ", version, ", which needs a later release"));
  }
  Description layers;
  for (const Json& stored : whole.at("layers")) {
    layers.push_back(record_from_json(stored, layers.size()));
  }
  if (layers.empty()) throw JsonError("no layer");
  return layers;
}

std::map<std::string, std::string> stored_places(const SafetensorsMetadata& metadata) try {
  constexpr std::size_t kLongestPath = 4096;  // keeps the memory linear in a file's size
  const Description layers = stored_description(metadata).value_or(Description());
  std::vector<std::string> places(layers.size());
  std::map<std::string, std::string> out;
  for (std::size_t i = layers.size(); i-- > 0;) {
    if (places[i].size() > kLongestPath) continue;
    for (const auto& [own, name] : layers[i].parameters) out[name] = places[i] + own;
    for (const auto& [own, name] : layers[i].buffers) out[name] = places[i] + own;

    const bool is_chain = !layers[i].is_custom && layers[i].type == "Sequential";
    int step = 0;
    for (const auto& [name, part] : layers[i].parts) {
      if (!layers[part].is_custom && layers[part].type == "Dropout") continue;
      const std::string place = text(places[i], is_chain ? text(step++) : name, '.');
      if (places[part].empty()) places[part] = place;
    }
  }
  return out;
} catch (const JsonError&) {
  return {};  // `compare_settings` reports it
}

std::string shown_layer(const Description& layers, std::size_t position) {
  std::vector<std::string_view> upwards;
  for (std::size_t inner = position, outer = position + 1; outer < layers.size(); ++outer) {
    const auto& parts = layers[outer].parts;
    const auto found =
        std::ranges::find_if(parts, [inner](const auto& part) { return part.second == inner; });
    if (found == parts.end()) continue;
    upwards.push_back(found->first);
    inner = outer;
  }

  std::string path;
  for (auto name = upwards.rbegin(); name != upwards.rend(); ++name) {
    path += text(path.empty() ? "" : ".", *name);
  }
  return text(shown(layers[position].type), path.empty() ? "" : text(" '", shown(path), "'"));
}

}  // namespace spiraltorch::nn
