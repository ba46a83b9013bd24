// Compares the layers of a module with those that a file describes. Layers with weights are matched
// by their weights' names, as in loading, and all layers by their places.
#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/shown.hpp"
#include "nn/description.hpp"
#include "nn/layer_types.hpp"
#include "nn/recorded/rows.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::nn {
namespace {

constexpr std::size_t kMostShownDifferences = 4;

using Positions = std::vector<std::size_t>;

bool is_built_in(const LayerRecord& layer, std::string_view type) {
  return !layer.is_custom && layer.type == type;
}

bool creates_its_parts(const LayerRecord& layer) {
  const LayerType* type = layer.is_custom ? nullptr : layer_type_named(layer.type);
  return type != nullptr && type->is_composite;
}

// Compares numbers with a tolerance, since one may have been rounded to float or computed
// differently.
bool settings_agree(const Json& a, const Json& b) {
  if (!a.is_number() || !b.is_number()) return a == b;
  constexpr double kTolerance = 1e-7;
  return std::abs(a.get<double>() - b.get<double>()) <= kTolerance * std::abs(a.get<double>());
}

// Whether a stored projector is equivalent to a `ManifoldMap`. Version 0.8.0 stored a ball's
// `expmap0` and `logmap0` as projectors.
bool stands_for_map(const LayerRecord& projector, const LayerRecord& map) {
  if (!is_built_in(projector, "ZSpaceProjector") || !is_built_in(map, "ManifoldMap")) return false;
  const auto setting = [](const Json& settings, std::string_view name) {
    return settings.contains(name) ? settings.at(name) : Json();
  };
  const Json ball{{"class", "PoincareBall"},
                  {"curvature", setting(projector.settings, "topos.curvature")},
                  {"rim", kBallMax}};
  const bool is_inverse = setting(projector.settings, "inverse") == true;
  return setting(projector.settings, "scale") == 1.0 && setting(map.settings, "manifold") == ball &&
         setting(map.settings, "method") == (is_inverse ? "logmap0" : "expmap0");
}

// Returns the name of one weight of each layer, if it has any. Containers have no weights of their
// own, and neither does a recorded module, which represents a user-defined class.
std::vector<std::string_view> weight_names(const Description& layers) {
  std::vector<std::string_view> out;
  for (const LayerRecord& layer : layers) {
    if (!layer.parameters.empty() && !is_built_in(layer, "RecordedModule")) {
      out.emplace_back(layer.parameters.rbegin()->second);
    } else if (creates_its_parts(layer) && !layer.parts.empty()) {
      out.push_back(out[layer.parts.front().second]);
    } else {
      out.emplace_back();
    }
  }
  return out;
}

// Returns the least name among the known weights of each module, at any depth. It tells which
// module stands at a place, whatever its class is.
std::vector<std::string_view> least_weights(const Description& layers) {
  std::vector<std::string_view> out = weight_names(layers);
  for (std::size_t i = 0; i < layers.size(); ++i) {
    for (const auto& [name, part] : layers[i].parts) {
      if (name == detail::kOuterMember || out[part].empty()) continue;
      if (out[i].empty() || out[part] < out[i]) out[i] = out[part];
    }
  }
  return out;
}

// The module whose parts have names that begin with `prefix`.
std::optional<std::size_t> module_at(const Description& layers, std::string_view prefix) {
  std::size_t position = layers.size() - 1;
  while (!prefix.empty()) {
    const auto& parts = layers[position].parts;
    const auto found = std::ranges::find_if(
        parts, [prefix](const auto& part) { return prefix.starts_with(part.first + '.'); });
    if (found == parts.end()) return {};
    prefix.remove_prefix(found->first.size() + 1);
    position = found->second;
  }
  return position;
}

// Returns the layers that a module applies in turn in evaluation mode. Nested `Sequential`s are
// opened, and a single layer is a chain of one.
Positions evaluated_layers(const Description& layers, std::size_t module) {
  constexpr int kMostVisits = 1'000'000;  // shared chains can multiply a small file's layers
  Positions out, pending{module};
  for (int visits = 0; !pending.empty() && visits < kMostVisits; ++visits) {
    const std::size_t next = pending.back();
    pending.pop_back();
    if (is_built_in(layers[next], "Sequential")) {
      for (const auto& [name, part] : layers[next].parts | std::views::reverse) {
        pending.push_back(part);
        ++visits;
      }
    } else if (!is_built_in(layers[next], "Dropout") && !is_built_in(layers[next], "Identity")) {
      out.push_back(next);
    }
  }
  return out;
}

// Whether only a program knows what the module does with its parts.
bool is_opaque(const LayerRecord& layer) {
  return layer.is_custom || layer.type == "RecordedModule" || layer.type == "ModuleList";
}

// Whether one module of the user's may compute what a chain of built-in layers does.
bool may_stand_for(const Description& layers, const Positions& single, const Description& others,
                   const Positions& chain) {
  return single.size() == 1 && is_opaque(layers[single.front()]) &&
         std::ranges::none_of(chain, [&](std::size_t i) { return is_opaque(others[i]); });
}

std::string shown_chain(const Description& layers, const Positions& chain) {
  constexpr std::size_t kMostShown = 12;
  std::string out;
  for (const std::size_t i : chain | std::views::take(kMostShown)) {
    out += text(out.empty() ? "" : ", ", shown(layers[i].type));
  }
  return text('[', out, chain.size() > kMostShown ? text(", … ", chain.size(), " layers") : "",
              ']');
}

std::map<std::string_view, Positions> by_class(const Description& layers, const Positions& some) {
  std::map<std::string_view, Positions> out;
  for (const std::size_t position : some) out[layers[position].type].push_back(position);
  return out;
}

bool is_one_of(const LayerRecord& layer, std::initializer_list<std::string_view> types) {
  return !layer.is_custom && std::ranges::count(types, layer.type) > 0;
}

bool is_flat(const LayerRecord& layer) {
  const Json* flat = layer.settings.find("flat");
  return flat == nullptr || *flat != false;
}

// Returns the columns that a layer takes, or null if it does not say.
const Json* input_width(const LayerRecord& layer) {
  const Json* width = layer.settings.find("input_dim");
  return width != nullptr || is_one_of(layer, {"Softmax", "LogSoftmax"})
             ? width
             : layer.settings.find("dim");
}

// Whether the layer at a place of a chain returns several pixels or tokens as one row, because it
// was stored up to 0.14.0. Only a later layer's width shows how many tokens an embedding gets.
bool joins_points(const Description& layers, std::span<const std::size_t> from_it) {
  const LayerRecord& layer = layers[from_it.front()];
  if (!is_flat(layer)) return false;
  if (is_one_of(layer, {"Conv2d", "MaxPool2d", "AvgPool2d"})) return true;
  if (!is_one_of(layer, {"Embedding", "PoincareEmbedding"})) return false;
  for (const std::size_t later : from_it.subspan(1)) {
    const Json* width = input_width(layers[later]);
    const Json* dim = input_width(layer);
    if (width != nullptr) return dim == nullptr || *width != *dim;
  }
  return false;
}

// Whether a layer maps whole rows of any width, so that it would silently accept single pixels.
bool maps_any_rows(const LayerRecord& layer) {
  return is_one_of(layer, {"Softmax", "LogSoftmax", "ManifoldMap", "ZSpaceProjector",
                           "LearnableBall", "LearnableLorentz"});
}

bool keeps_columns(const LayerRecord& layer) {
  return is_one_of(layer, {"Relu", "Gelu", "SiLU", "Tanh", "Sigmoid", "BatchNorm", "Residual"});
}

class SettingsComparison {
 public:
  // Without `is_whole`, it compares only the layers that get weights.
  SettingsComparison(const DescribedModel& own, const Description& saved, std::string_view prefix,
                     bool is_whole)
      : own_(own.layers),
        modules_(own.modules),
        saved_(saved),
        prefix_(prefix),
        own_weights_(weight_names(own.layers)),
        saved_weights_(weight_names(saved)),
        own_least_(least_weights(own.layers)),
        saved_least_(least_weights(saved)) {
    pair_by_weights();
    if (const auto root = module_at(saved, prefix); root && is_whole) {
      pair_chains(own_.size() - 1, *root);
      find_added_flatten();
    }
  }

  // Maps a layer's index to a description of how it differs, worded to follow the layer's name in a
  // sentence.
  [[nodiscard]] const std::map<std::size_t, std::string>& differences() const { return found_; }

 private:
  // Returns nothing if the two built-in layers agree.
  [[nodiscard]] std::string difference(std::size_t own, std::size_t saved) const {
    if (stands_for_map(own_[own], saved_[saved]) || stands_for_map(saved_[saved], own_[own])) {
      return "";
    }
    if (own_[own].type != saved_[saved].type) {
      return text("was saved as ", shown(saved_[saved].type));
    }
    if (const Json* program = own_[own].settings.find("program")) {
      const Json* stored = saved_[saved].settings.find("program");
      const bool are_recorded = !program->is_null() && stored != nullptr && !stored->is_null();
      // The versions of the format write the same forward differently.
      const bool are_comparable = are_recorded && stored->contains("version") &&
                                  stored->at("version") == program->at("version");
      return are_comparable && !(*program == *stored) ? "was saved with another forward" : "";
    }
    const Module& layer = *modules_[own];
    const Json compared = layer_type_of(layer)->settings(layer).compared;
    std::string has, had;
    for (const auto& [name, value] : compared.items()) {
      const Json* stored = saved_[saved].settings.find(name);
      if (stored == nullptr || settings_agree(value, *stored)) continue;
      has += text(has.empty() ? "" : ", ", name, '=', value.dump());
      had += text(had.empty() ? "" : ", ", name, '=', shown(stored->dump()));
    }
    return has.empty() ? "" : text("has ", has, ", but was saved with ", had);
  }

  // Compares a layer with the saved layers that share its weight. It suffices that one agrees.
  void compare(std::size_t own, const Positions& candidates) {
    const auto agrees = [&](std::size_t saved) { return difference(own, saved).empty(); };
    if (std::ranges::none_of(candidates, agrees)) {
      found_.emplace(own, difference(own, candidates.front()));
    }
  }

  void pair_by_weights() {
    std::map<std::string_view, Positions> owners;
    for (std::size_t i = 0; i < saved_.size(); ++i) {
      if (!saved_weights_[i].empty()) owners[saved_weights_[i]].push_back(i);
    }

    // The settings of a composite layer determine those of its parts, which need no second report.
    std::vector<bool> is_covered(own_.size());
    for (std::size_t i = own_.size(); i-- > 0;) {
      const auto found = owners.find(text(prefix_, own_weights_[i]));
      if (own_weights_[i].empty() || found == owners.end()) continue;
      const Positions namesakes = by_class(saved_, found->second)[own_[i].type];
      const bool is_composite = creates_its_parts(own_[i]);
      if (is_composite && namesakes.empty()) continue;
      if (!is_covered[i]) compare(i, namesakes.empty() ? found->second : namesakes);
      for (const auto& [name, part] : own_[i].parts) is_covered[part] = is_composite;
    }
  }

  // A module of the user's may replace a built-in layer, but not change places with one.
  [[nodiscard]] bool has_moved_opaque(const Positions& own, const Positions& saved) const {
    bool has_new = false, has_lost = false;
    for (std::size_t i = 0; i < own.size(); ++i) {
      const bool is = is_opaque(own_[own[i]]), was = is_opaque(saved_[saved[i]]);
      has_new = has_new || (is && !was);
      has_lost = has_lost || (was && !is);
    }
    return has_new && has_lost;
  }

  // No chain shows a `Flatten` that a module of the user's calls, but it reorders the features.
  void find_added_flatten() {
    const auto is_flatten = [](const LayerRecord& layer) { return is_built_in(layer, "Flatten"); };
    const auto added = std::ranges::find_if(own_, is_flatten);
    if (added == own_.end() || !found_.empty() || std::ranges::any_of(saved_, is_flatten)) return;
    found_.emplace(added - own_.begin(), "is not among the saved layers");
  }

  void find_maps_of_whole_samples(const Positions& mine, const Positions& theirs) {
    bool are_joined = false;
    for (std::size_t i = 0; i < mine.size(); ++i) {
      const LayerRecord& layer = saved_[theirs[i]];
      if (are_joined && maps_any_rows(layer)) {
        found_.emplace(mine[i],
                       "acts on each pixel or token, but was saved acting on whole samples");
      }
      if (keeps_columns(layer)) continue;
      are_joined = !is_flat(own_[mine[i]]) && joins_points(saved_, std::span(theirs).subspan(i));
    }
  }

  // Compares the layers that two modules apply in turn.
  void pair_chains(std::size_t own, std::size_t saved) {
    if (!visited_.emplace(own, saved).second) return;
    const Positions mine = evaluated_layers(own_, own), theirs = evaluated_layers(saved_, saved);
    if (mine.size() == theirs.size() && !has_moved_opaque(mine, theirs)) {
      for (std::size_t i = 0; i < mine.size(); ++i) pair_layers(mine[i], theirs[i]);
      find_maps_of_whole_samples(mine, theirs);
    } else if (!may_stand_for(own_, mine, saved_, theirs) &&
               !may_stand_for(saved_, theirs, own_, mine)) {
      found_.emplace(own, text("applies ", shown_chain(own_, mine), ", but was saved as ",
                               shown_chain(saved_, theirs)));
    }
  }

  // Compares two layers at one place, and then their parts that have one name.
  void pair_layers(std::size_t own, std::size_t saved) {
    const LayerRecord& mine = own_[own];
    const LayerRecord& theirs = saved_[saved];
    const bool are_recorded =
        is_built_in(mine, "RecordedModule") && is_built_in(theirs, "RecordedModule");
    if (are_recorded || (!is_opaque(mine) && !is_opaque(theirs))) compare(own, {saved});
    if (is_built_in(mine, "ModuleList") && is_built_in(theirs, "ModuleList") &&
        mine.parts.size() != theirs.parts.size()) {
      found_.emplace(own, text("was saved with ", theirs.parts.size(), " modules"));
    }
    if (found_.contains(own)) return;

    const std::string_view weight = own_least_[own], stored = saved_least_[saved];
    if (!weight.empty() && !stored.empty() && text(prefix_, weight) != stored) {
      found_.emplace(own, text("stands in the place of the saved '", shown(stored), "'"));
      return;
    }

    const std::map<std::string_view, std::size_t> named(theirs.parts.begin(), theirs.parts.end());
    for (const auto& [name, part] : mine.parts) {
      if (const auto found = named.find(name); found != named.end()) {
        pair_chains(part, found->second);
      }
    }
  }

  const Description& own_;
  const std::vector<const Module*>& modules_;
  const Description& saved_;
  std::string_view prefix_;
  std::vector<std::string_view> own_weights_;
  std::vector<std::string_view> saved_weights_;
  std::vector<std::string_view> own_least_;
  std::vector<std::string_view> saved_least_;
  std::set<std::pair<std::size_t, std::size_t>> visited_;
  std::map<std::size_t, std::string> found_;
};

}  // namespace

void compare_settings(std::string_view op, const std::string& path,
                      const SafetensorsMetadata& metadata, const DescribedModel& model,
                      std::string_view prefix, bool strict) {
  const char* on_purpose =
      op == "load" && strict ? ". To use the weights in other layers, pass strict=False" : "";
  std::optional<Description> saved;
  try {
    saved = stored_description(metadata);
  } catch (const JsonError& error) {
    if (!strict) return;
    throw FormatError(op, text("file '", path, "', metadata 'layers': got ", shown(error.what()),
                               ", expected the description of a model", on_purpose));
  }
  if (!saved) return;

  // List the first differences.
  const SettingsComparison comparison(model, *saved, prefix, strict);
  const std::size_t count = comparison.differences().size();
  if (count == 0) return;
  std::string list;
  for (const auto& [position, difference] :
       comparison.differences() | std::views::take(kMostShownDifferences)) {
    list += text(list.empty() ? "" : "; ", shown_layer(model.layers, position), ' ', difference);
  }
  if (count > kMostShownDifferences) list += text("; and ", count - kMostShownDifferences, " more");

  const std::string message =
      text("the module would give other outputs than the one in '", path, "': ", list,
           ". Create it with the saved settings, or rebuild it with nn.open", on_purpose);
  if (strict) fail(Errc::invalid_value, op, message);
  warn_model(text('[', op, "] ", message));
}

}  // namespace spiraltorch::nn
