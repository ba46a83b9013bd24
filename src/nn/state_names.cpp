#include "nn/state_names.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/shown.hpp"
#include "base/type.hpp"
#include "nn/description.hpp"
#include "nn/head_scaling.hpp"
#include "nn/running_statistics.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/regularise.hpp"
#include "spiraltorch/nn/sequential.hpp"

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
  std::string path{};                  // of a module's layer, with all positions
  std::optional<std::string> place{};  // as in `stored_places`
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

// Returns the part of a tensor's name that all tensors of its layer have.
using Stem = std::string_view (*)(std::string_view);

std::string_view layer_of_buffer(std::string_view name) {
  return name.substr(0, name.rfind('.') + 1);
}

// Where a module holds a tensor.
struct Position {
  std::string path, place;
};
using PositionsByTensor = std::map<std::uintptr_t, Position>;

void add_positions(const Module& module, const Position& at, std::set<const Module*>& seen,
                   PositionsByTensor& out) {
  if (!seen.insert(&module).second) return;
  const auto add = [&](const auto& tensors) {
    for (const auto& [name, tensor] : tensors) {
      out.emplace(tensor.identity(), Position{at.path + name, at.place + name});
    }
  };
  add(detail::ModuleParts::parameters(module));
  add(detail::ModuleParts::buffers(module));

  const bool is_chain = exact_type<Sequential>(module) != nullptr;
  int step = 0;
  for (const auto& [name, part] : detail::ModuleParts::modules(module)) {
    if (exact_type<Dropout>(*part) != nullptr) continue;
    const std::string place = is_chain ? text(step++) : name;
    add_positions(*part, {text(at.path, name, '.'), text(at.place, place, '.')}, seen, out);
  }
}

// How a stored layer is related to one of the module's, from the strongest evidence on.
enum class Evidence : std::uint8_t { same_place, same_name, same_path, same_end, some_positions };

bool are_related(Evidence evidence, const LayersByName::value_type& own,
                 const LayersByName::value_type& stored) {
  const std::string_view path = own.second.path, name = stored.first;
  if (evidence == Evidence::same_name) return own.first == name;
  const bool is_named_alike = [&] {
    if (evidence == Evidence::same_place) return own.second.place == stored.second.place;
    if (evidence == Evidence::same_path) return path == name;
    if (evidence == Evidence::some_positions) return omits_positions(name, path);
    return (path.ends_with(name) && omits_positions(name, path)) ||
           (name.ends_with(path) && omits_positions(path, name));
  }();
  return is_named_alike && own.second.fits(stored.second);
}

[[noreturn]] void refuse_ambiguous(std::string_view op, const std::vector<std::string>& stored,
                                   const std::vector<std::string>& own) {
  fail(Errc::invalid_value, op,
       text("names: it is ambiguous whether the stored ", shown_names(stored), " is the module's ",
            shown_names(own),
            ". Put the layer's position before the stored names, or give the layers names of "
            "their own"));
}

// Maps the names of the module's layers to those of the stored ones.
std::map<std::string, std::string, std::less<>> pair_layers(std::string_view op, LayersByName own,
                                                            LayersByName stored) {
  using enum Evidence;
  std::map<std::string, std::string, std::less<>> out;
  for (const Evidence evidence : {same_place, same_name, same_path, same_end, some_positions}) {
    for (const auto& theirs : stored) {
      std::vector<std::string> found;
      for (const auto& mine : own) {
        if (are_related(evidence, mine, theirs)) found.push_back(mine.first);
      }
      if (found.empty()) continue;
      if (found.size() > 1) refuse_ambiguous(op, {theirs.first}, found);
      const auto [first, is_new] = out.emplace(found.front(), theirs.first);
      if (!is_new) refuse_ambiguous(op, {first->second, theirs.first}, found);
    }
    for (const auto& [mine, theirs] : out) {
      own.erase(mine);
      stored.erase(theirs);
    }
  }
  return out;
}

// Gives tensors the names of their stored layers.
template <class Tensors>
void rename_tensors(std::string_view op, Tensors& tensors, const PositionsByTensor& positions,
                    const std::vector<StoredName>& stored, Stem stem) {
  LayersByName own, theirs;
  for (const auto& [name, tensor] : tensors) {
    const auto found = positions.find(tensor.identity());
    const Position at = found != positions.end() ? found->second : Position{name, name};
    LayerTensors& layer = own[std::string(stem(name))];
    layer.path = stem(at.path);
    layer.place = stem(at.place);
    layer.shapes.emplace(name.substr(stem(name).size()), tensor.shape());
  }
  for (const auto& [name, shape, place] : stored) {
    LayerTensors& layer = theirs[std::string(stem(name))];
    if (!place.empty()) layer.place = stem(place);
    layer.shapes.emplace(name.substr(stem(name).size()), shape);
  }

  // A layer whose name another one has taken is called by its path.
  const auto pairs = pair_layers(op, own, theirs);
  for (auto& [name, tensor] : tensors) {
    const std::string layer(stem(name));
    if (const auto found = pairs.find(layer); found != pairs.end()) {
      name.replace(0, layer.size(), found->second);
    } else if (theirs.contains(layer)) {
      const std::string& path = own.at(layer).path;
      name.replace(0, layer.size(), theirs.contains(path) ? "new:" + path : path);
    }
  }
}

void take_stored_names(std::string_view op, const Module& module,
                       const std::vector<StoredName>& stored, NamedTensors& own) {
  // The usual case of equal names needs no search.
  Names given;
  for (const StoredName& entry : stored) given.insert(entry.name);
  const auto is_given = [&](const auto& tensor) {
    return given.contains(tensor.first) || is_batch_count(tensor.first);
  };
  if (std::ranges::all_of(own.parameters, is_given) && std::ranges::all_of(own.buffers, is_given)) {
    return;
  }

  PositionsByTensor positions;
  std::set<const Module*> seen;
  add_positions(module, {}, seen, positions);
  rename_tensors(op, own.parameters, positions, stored, layer_of);

  // The names of buffers have all positions, so their layers are paired on their own.
  std::vector<StoredName> others = stored;
  Names of_parameters, of_buffers;
  for (const auto& [name, parameter] : own.parameters) of_parameters.insert(name);
  for (const auto& [name, buffer] : own.buffers) of_buffers.insert(name);
  std::erase_if(others, [&](const StoredName& entry) {
    return of_parameters.contains(entry.name) ||
           (entry.name.contains("::") && !of_buffers.contains(entry.name));
  });
  rename_tensors(op, own.buffers, positions, others, layer_of_buffer);
}

// Adds the buffers of a head whose weight is stored. Their names have all positions, which that of
// the weight may lack.
void add_scaling(std::string_view op, const Module& layer, const std::vector<StoredName>& stored,
                 NamedTensors& own) {
  const auto* head = exact_type<HyperbolicHead>(layer);
  if (head == nullptr) return;
  const auto is_weight = [head](const auto& one) { return one.second.is_same(head->weight()); };
  const auto weight = std::ranges::find_if(own.parameters, is_weight);
  if (weight == own.parameters.end()) return;
  if (!std::ranges::contains(stored, weight->first, &StoredName::name)) return;

  const HeadScaling buffers = scaling_of(*head);
  for (std::size_t i = 0; i < buffers.size(); ++i) {
    const std::string name = text(layer_of(weight->first), kScalingNames[i]);
    std::vector<std::string> found;
    for (const StoredName& entry : stored) {
      if (omits_positions(name, entry.name)) found.push_back(entry.name);
    }
    if (std::ranges::contains(found, name)) found = {name};
    if (found.size() > 1) refuse_ambiguous(op, found, {name});
    if (found.empty()) {
      own.unstored_scaling.emplace_back(name, buffers[i]);
    } else {
      own.buffers.emplace_back(found.front(), buffers[i]);
    }
  }
}

// The path that all of `inner`, put behind it, have in `outer`; the first one tells the candidates.
std::optional<std::string> path_to(const std::vector<std::string>& inner, const Names& outer) {
  if (inner.empty()) return {};
  for (const std::string& name : outer) {
    if (name.size() <= inner.front().size() || !name.ends_with(inner.front())) continue;
    std::string path = name.substr(0, name.size() - inner.front().size());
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

NamedTensors under_stored_names(std::string_view op, const Module& module,
                                const std::vector<StoredName>& stored) {
  // A head's scaling belongs to its weight, so it is paired after the parameters.
  NamedTensors own{module.named_parameters(), module.named_buffers()};
  std::erase_if(own.buffers, [](const auto& buffer) { return is_head_scaling(buffer.first); });
  std::vector<StoredName> others = stored;
  std::erase_if(others, [](const StoredName& entry) { return is_head_scaling(entry.name); });
  take_stored_names(op, module, others, own);

  add_scaling(op, module, stored, own);
  for (const ModulePtr& part : module.descendants()) add_scaling(op, *part, stored, own);
  return own;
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
  for (const auto& [name, shape, place] : stored) {
    names.push_back(name);
    if (!name.starts_with(prefix)) continue;
    out.push_back({name.substr(prefix.size()), shape,
                   place.starts_with(prefix) ? place.substr(prefix.size()) : ""});
  }
  if (!out.empty() || prefix.empty()) return out;
  fail(Errc::invalid_value, op,
       text("prefix: got '", shown(prefix), "', expected the beginning of one of ",
            names.empty() ? "the names, of which there is none" : shown_names(names)));
}

}  // namespace spiraltorch::nn
