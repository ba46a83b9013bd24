#include "nn/state_names.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <utility>

#include "base/shown.hpp"
#include "nn/description.hpp"
#include "nn/running_statistics.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::nn {
namespace {

using Names = std::set<std::string, std::less<>>;

// Returns whether `name` is `path` without some or none of its positions.
bool omits_positions(std::string_view name, std::string_view path) {
  for (auto dot = path.find('.'); dot != std::string_view::npos; dot = path.find('.')) {
    const std::string_view part = path.substr(0, dot + 1);
    if (name.starts_with(part)) {
      name.remove_prefix(part.size());
    } else if (part.find_first_not_of("0123456789") != dot) {
      return false;
    }
    path.remove_prefix(part.size());
  }
  return name == path;
}

// The tensors of one layer, by the rest of their names, such as "::weight".
struct LayerTensors {
  std::string path{};  // with all positions; empty if they are unknown
  std::map<std::string, Shape, std::less<>> shapes{};

  // Returns whether the layers have a tensor in common, and each such tensor has one shape.
  [[nodiscard]] bool fits(const LayerTensors& other) const {
    bool has_any = false;
    for (const auto& [name, shape] : shapes) {
      const auto found = other.shapes.find(name);
      if (found == other.shapes.end()) continue;
      if (found->second != shape) return false;
      has_any = true;
    }
    return has_any;
  }
};

using LayersByName = std::map<std::string, LayerTensors, std::less<>>;

LayersByName layers_in(const std::vector<StoredName>& tensors) {
  LayersByName out;
  for (const auto& [name, shape, path] : tensors) {
    LayerTensors& layer = out[std::string(layer_of(name))];
    layer.path = layer_of(path);
    layer.shapes.emplace(name.substr(layer_of(name).size()), shape);
  }
  return out;
}

LayersByName layers_in(const Module& module, const NamedParameters& named) {
  std::map<std::uintptr_t, std::string> paths;
  const auto add_paths = [&paths](const std::string& path, const Module& layer) {
    for (const auto& [name, parameter] : detail::ModuleParts::parameters(layer)) {
      paths.emplace(parameter.identity(), path + name);
    }
  };
  add_paths("", module);
  for (const auto& [path, layer] : module.named_descendants()) add_paths(path, *layer);

  std::vector<StoredName> tensors;
  tensors.reserve(named.size());
  for (const auto& [name, parameter] : named) {
    tensors.push_back({name, parameter.shape(), paths[parameter.identity()]});
  }
  return layers_in(tensors);
}

// Returns the names of the module's layers that a stored layer may be. One at the stored place
// excludes the others.
std::vector<std::string> candidates_for(std::string_view name, const LayerTensors& stored,
                                        const LayersByName& own) {
  std::vector<std::string> out;
  for (const auto& [own_name, layer] : own) {
    if (!omits_positions(name, layer.path) || !layer.fits(stored)) continue;
    if (layer.path == stored.path || layer.path == name) return {own_name};
    out.push_back(own_name);
  }
  return out;
}

[[noreturn]] void refuse_ambiguous(std::string_view op, const std::vector<std::string>& stored,
                                   const std::vector<std::string>& own) {
  fail(Errc::invalid_value, op,
       text("names: it is ambiguous whether the stored ", shown_names(stored), " is the module's ",
            shown_names(own),
            ". Put the layer's position before the stored names, or give the layers names of "
            "their own"));
}

// The path that all of `inner`, put behind it, have in `outer`; the first one tells the candidates.
std::optional<std::string> path_to(const std::vector<std::string>& inner, const Names& outer) {
  if (inner.empty()) return {};
  for (const std::string& name : outer) {
    if (name.size() <= inner.front().size() || !name.ends_with(inner.front())) continue;
    const std::string path = name.substr(0, name.size() - inner.front().size());
    const bool all = std::all_of(inner.begin(), inner.end(),
                                 [&](const std::string& n) { return outer.contains(path + n); });
    if (all) return path;
  }
  return {};
}

// What makes the names fit, if something simple does.
std::string advice(const std::vector<std::string>& own, const Names& all_own,
                   const std::vector<std::string>& given) {
  if (const auto path = path_to(own, {given.begin(), given.end()})) {
    return text("; with prefix='", shown(*path), "' they fit");
  }
  if (const auto path = path_to(given, all_own)) {
    return text("; they fit the part '", shown(std::string_view(*path).substr(0, path->size() - 1)),
                "': load them into that");
  }
  return {};
}

// The name of a head's weight says whether the head clips. Both kinds have the same offsets.
void refuse_other_head(std::string_view op, const LoadReport& left) {
  const auto has_clipped = [](const std::vector<std::string>& names, const std::string& name) {
    constexpr std::string_view kEnd = "::unclipped_weight";
    return name.ends_with(kEnd) &&
           std::ranges::count(names, name.substr(0, name.size() - kEnd.size()) + "::weight") > 0;
  };
  const bool is_clipped = std::ranges::any_of(
      left.missing, [&](const std::string& name) { return has_clipped(left.unexpected, name); });
  const bool is_unclipped = std::ranges::any_of(
      left.unexpected, [&](const std::string& name) { return has_clipped(left.missing, name); });
  if (!is_clipped && !is_unclipped) return;
  fail(Errc::invalid_value, op,
       text("the weights are those of another kind of HyperbolicHead: make it with ",
            is_clipped ? "max_norm=1, or the max_norm that it was trained with" : "no max_norm"));
}

}  // namespace

std::string_view layer_of(std::string_view name) { return name.substr(0, name.rfind("::")); }

NamedParameters under_stored_names(std::string_view op, const Module& module,
                                   const std::vector<StoredName>& stored) {
  NamedParameters named = module.named_parameters();

  // Layers whose names are equal need no search.
  LayersByName theirs = layers_in(stored);
  const auto is_stored = [&](const auto& own) { return theirs.contains(layer_of(own.first)); };
  if (std::ranges::all_of(named, is_stored)) return named;
  LayersByName own = layers_in(module, named);
  std::erase_if(own, [&](const auto& layer) { return theirs.erase(layer.first) > 0; });

  // Each other stored layer goes to its one candidate.
  std::map<std::string, std::string, std::less<>> stored_names;
  for (const auto& [name, layer] : theirs) {
    const std::vector<std::string> found = candidates_for(name, layer, own);
    if (found.empty()) continue;
    if (found.size() > 1) refuse_ambiguous(op, {name}, found);
    const auto [first, is_new] = stored_names.emplace(found.front(), name);
    if (!is_new) refuse_ambiguous(op, {first->second, name}, found);
  }

  for (std::string& name : named | std::views::keys) {
    const auto found = stored_names.find(layer_of(name));
    if (found != stored_names.end()) name.replace(0, found->first.size(), found->second);
  }
  return named;
}

LoadReport compare_names(std::string_view op, std::string_view what,
                         const NamedParameters& parameters, const StateDict& buffers,
                         const std::vector<std::string>& given, bool strict) {
  const Names known_given(given.begin(), given.end());
  std::vector<std::string> own;
  for (const auto& [name, parameter] : parameters) own.push_back(name);
  Names known(own.begin(), own.end());
  for (const auto& [name, buffer] : buffers) {
    if (!is_batch_count(name) || known_given.contains(name)) known.insert(name);
  }

  // List what either side lacks.
  LoadReport left;
  for (const std::string& name : own) {
    if (!known_given.contains(name)) left.missing.push_back(name);
  }
  const bool lacks_parameter = !left.missing.empty();
  bool has_buffer = false;
  for (const auto& [name, buffer] : buffers) {
    has_buffer = has_buffer || known_given.contains(name);
    if (known.contains(name) && !known_given.contains(name)) left.missing.push_back(name);
  }
  for (const std::string& name : given) {
    if (!known.contains(name)) left.unexpected.push_back(name);
  }

  refuse_other_head(op, left);
  if (!strict) {
    if (left.missing.size() < known.size() || known.empty()) return left;
    fail(Errc::invalid_value, op,
         text(what, ": got ", given.empty() ? "none" : shown_names(given),
              ", of which none is the module's, expected one of ", shown_names(left.missing),
              advice(own, known, given)));
  }

  // Files from before a module had buffers leave them as they are.
  if (lacks_parameter || (!left.missing.empty() && has_buffer)) {
    fail(Errc::invalid_value, op,
         text(what, ": the parameter '", left.missing.front(), "' is missing",
              advice(own, known, given)));
  }
  if (!left.unexpected.empty()) {
    fail(Errc::invalid_value, op,
         text(what, ": got '", shown(left.unexpected.front()),
              "', expected only the parameters' names", advice(own, known, given)));
  }
  return left;
}

std::vector<StoredName> names_below(std::string_view op, std::string_view prefix,
                                    const std::vector<StoredName>& stored) {
  std::vector<StoredName> out;
  std::vector<std::string> names;
  for (const auto& [name, shape, path] : stored) {
    names.push_back(name);
    if (!name.starts_with(prefix)) continue;
    out.push_back({name.substr(prefix.size()), shape,
                   path.starts_with(prefix) ? path.substr(prefix.size()) : ""});
  }
  if (!out.empty() || prefix.empty()) return out;
  fail(Errc::invalid_value, op,
       text("prefix: got '", shown(prefix), "', expected the beginning of one of ",
            names.empty() ? "the names, of which there is none" : shown_names(names)));
}

}  // namespace spiraltorch::nn
