// Compares the layers of a module with those that a file describes. Layers with weights are matched
// by their weights' names, as in loading, and the others by position.
#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/shown.hpp"
#include "nn/description.hpp"
#include "nn/layer_types.hpp"
#include "spiraltorch/base/error.hpp"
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

// The layers of a `Sequential` that take part in evaluation.
Positions evaluated_layers(const Description& layers, const LayerRecord& chain) {
  Positions out;
  for (const auto& [name, position] : chain.parts) {
    if (!is_built_in(layers[position], "Dropout")) out.push_back(position);
  }
  return out;
}

std::map<std::string_view, Positions> by_class(const Description& layers, const Positions& some) {
  std::map<std::string_view, Positions> out;
  for (const std::size_t position : some) out[layers[position].type].push_back(position);
  return out;
}

class SettingsComparison {
 public:
  SettingsComparison(const DescribedModel& own, const Description& saved, std::string_view prefix)
      : own_(own.layers),
        modules_(own.modules),
        saved_(saved),
        own_weights_(weight_names(own.layers)),
        saved_weights_(weight_names(saved)) {
    pair_by_weights(prefix);
    skip_layers_before_new_weights(prefix);
    if (const auto root = module_at(saved, prefix)) pair_by_place(own_.size() - 1, *root);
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

  void pair_by_weights(std::string_view prefix) {
    std::map<std::string_view, Positions> owners;
    for (std::size_t i = 0; i < saved_.size(); ++i) {
      if (!saved_weights_[i].empty()) owners[saved_weights_[i]].push_back(i);
    }

    // The settings of a composite layer determine those of its parts, which need no second report.
    std::vector<bool> is_covered(own_.size());
    for (std::size_t i = own_.size(); i-- > 0;) {
      const auto found = owners.find(text(prefix, own_weights_[i]));
      if (own_weights_[i].empty() || found == owners.end()) continue;
      const Positions namesakes = by_class(saved_, found->second)[own_[i].type];
      const bool is_composite = creates_its_parts(own_[i]);
      if (is_composite && namesakes.empty()) continue;
      if (!is_covered[i]) compare(i, namesakes.empty() ? found->second : namesakes);
      for (const auto& [name, part] : own_[i].parts) is_covered[part] = is_composite;
    }
  }

  // Excludes from the comparison all layers that precede a new layer, such as a head that the file
  // lacks. The new layer will be trained on whatever they compute.
  void skip_layers_before_new_weights(std::string_view prefix) {
    const std::set<std::string_view> stored(saved_weights_.begin(), saved_weights_.end());

    // For each layer with weights at any depth, whether the file lacks its first weights.
    std::vector<std::optional<bool>> is_new(own_.size());
    for (std::size_t i = 0; i < own_.size(); ++i) {
      const bool is_chain = is_built_in(own_[i], "Sequential");
      for (std::size_t k = own_[i].parts.size(); k-- > 0;) {
        const std::size_t part = own_[i].parts[k].second;
        if (is_new[part].has_value()) {
          is_new[i] = is_new[part];
        } else if (is_chain && is_new[i].value_or(false)) {
          visited_.insert(part);
        }
      }
      if (!own_weights_[i].empty()) is_new[i] = !stored.contains(text(prefix, own_weights_[i]));
    }
  }

  void pair_by_place(std::size_t own, std::size_t saved) {
    const LayerRecord& mine = own_[own];
    const LayerRecord& theirs = saved_[saved];
    if (!own_weights_[own].empty() || !saved_weights_[saved].empty()) return;
    if (!visited_.insert(own).second) return;
    const bool has_one_recording =
        is_built_in(mine, "RecordedModule") != is_built_in(theirs, "RecordedModule");
    if (!mine.is_custom && !theirs.is_custom && !has_one_recording &&
        (mine.type == theirs.type || (mine.parts.empty() && theirs.parts.empty()))) {
      compare(own, {saved});
    }

    if (is_built_in(mine, "Sequential") && is_built_in(theirs, "Sequential")) {
      pair_chains(evaluated_layers(own_, mine), evaluated_layers(saved_, theirs));
      return;
    }
    const std::map<std::string_view, std::size_t> named(theirs.parts.begin(), theirs.parts.end());
    for (const auto& [name, part] : mine.parts) {
      if (const auto found = named.find(name); found != named.end()) {
        pair_by_place(part, found->second);
      }
    }
  }

  // Pairs the layers of two chains by position. If the lengths differ, it pairs the layers of each
  // class that occurs equally often in both.
  void pair_chains(const Positions& own, const Positions& saved) {
    const auto pair_in_order = [this](const Positions& a, const Positions& b) {
      for (std::size_t i = 0; a.size() == b.size() && i < a.size(); ++i) pair_by_place(a[i], b[i]);
    };
    if (own.size() == saved.size()) {
      pair_in_order(own, saved);
      return;
    }
    auto saved_classes = by_class(saved_, saved);
    for (const auto& [type, layers] : by_class(own_, own))
      pair_in_order(layers, saved_classes[type]);
  }

  const Description& own_;
  const std::vector<const Module*>& modules_;
  const Description& saved_;
  std::vector<std::string_view> own_weights_;
  std::vector<std::string_view> saved_weights_;
  std::set<std::size_t> visited_;
  std::map<std::size_t, std::string> found_;
};

}  // namespace

void warn_of_other_settings(std::string_view op, const std::string& path,
                            const SafetensorsMetadata& metadata, const Module& model,
                            const NamedParameters& named, std::string_view prefix) {
  std::optional<Description> saved;
  try {
    saved = stored_description(metadata);
  } catch (const JsonError& error) {
    warn_model(text('[', op, "] file '", path,
                    "': the settings of its layers were not compared, since ",
                    "their description has ", shown(error.what())));
  }
  if (!saved) return;

  const DescribedModel own = describe_model(model, named);
  const SettingsComparison comparison(own, *saved, prefix);
  std::string list;
  std::size_t count = 0;
  for (const auto& [position, difference] : comparison.differences()) {
    // Stored models had the default scale 1, so this mismatch arises without a change of a program.
    const LayerRecord& layer = own.layers[position];
    if (is_built_in(layer, "ZSpaceProjector") && layer.settings.at("scale").is_null() &&
        difference.find("scale=") != std::string::npos) {
      fail(Errc::invalid_value, op,
           text("'", path, "': ", shown_layer(own.layers, position), ' ', difference,
                ". Create the projector with that scale, or rebuild the module with nn.open"));
    }
    if (++count > kMostShownDifferences) continue;
    list += text(list.empty() ? "" : "; ", shown_layer(own.layers, position), ' ', difference);
  }
  if (count == 0) return;
  if (count > kMostShownDifferences) list += text("; and ", count - kMostShownDifferences, " more");
  warn_model(text('[', op, "] the module will give other outputs than the one in '", path,
                  "': ", list, ". Create it with the saved settings, or rebuild it with nn.open"));
}

}  // namespace spiraltorch::nn
