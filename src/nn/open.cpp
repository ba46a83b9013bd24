// A model is first built without values, and compared with its description. Only then is memory
// allocated, and no more than the file's tensors need.
#include "spiraltorch/nn/open.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "base/shown.hpp"
#include "base/stream_path.hpp"
#include "nn/coordinates.hpp"
#include "nn/description.hpp"
#include "nn/head_scaling.hpp"
#include "nn/init.hpp"
#include "nn/layer_types.hpp"
#include "nn/modes.hpp"
#include "nn/recorded/program.hpp"
#include "nn/running_statistics.hpp"
#include "nn/state_file.hpp"
#include "nn/stored_state.hpp"
#include "ops/launch.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/dimensions.hpp"

namespace spiraltorch::nn {
namespace {

// The maximum number of layers in a model. A shared layer counts once per occurrence, since calls
// and name listings visit each one.
constexpr std::size_t kMostLayers = 20'000;
constexpr std::size_t kMostLevels = 100;
constexpr std::size_t kMostOperations = 1'000'000;  // in one call of a model

void check_extent(const Description& layers) {
  std::vector<std::size_t> sizes, levels;
  for (const LayerRecord& layer : layers) {
    std::size_t size = 1, level = 1;
    for (const auto& [name, part] : layer.parts) {
      size += sizes[part];
      level = std::max(level, levels[part] + 1);
    }
    if (size > kMostLayers || sizes.size() == kMostLayers) {
      throw JsonError(text("more than ", kMostLayers, " layers"));
    }
    if (level > kMostLevels) throw JsonError(text("layers nested over ", kMostLevels, " deep"));
    sizes.push_back(size);
    levels.push_back(level);
  }
}

// Names the outermost module that is not built in, or returns nothing.
std::string custom_module_in(const Description& layers) {
  for (std::size_t i = layers.size(); i-- > 0;) {
    if (layers[i].is_custom) return shown_layer(layers, i);
  }
  return {};
}

constexpr std::string_view kUseLoad = "Create the model in your program, and call its load";

void refuse_custom_parts(const std::string& path, const Description& layers) {
  const auto refuse = [&](const std::string& what, std::string_view remedy) {
    fail(Errc::unsupported, "open", text("file '", path, "' has ", what, ". ", remedy));
  };
  const std::string custom = custom_module_in(layers);
  if (custom == "TableModel") refuse("a TableModel", "Use TableModel.load (C++: TableModel::open)");
  if (!custom.empty()) {
    refuse(text(custom, ", which is not a built-in layer"),
           "Save the model in Python with save(path, example=x), which records its forward. Or "
           "create the model in your program, and call its load");
  }
  for (std::size_t i = 0; i < layers.size(); ++i) {
    if (const Json* encoder = layers[i].settings.find("encoder.custom")) {
      refuse(text(shown_layer(layers, i), ", whose ", shown(encoder->string()), " is not stored"),
             kUseLoad);
    }
  }
}

Tensor placeholder_of(const Sizes& sizes) {
  return detail::relabelled(ops::placeholder(sizes.matrix(), default_device()), sizes);
}

// Builds the layers of a description without values. Throws `JsonError` if it is inconsistent, or
// does not fit the shapes of the model's tensors.
class ModelBuilder {
 public:
  ModelBuilder(const Description& layers, const std::map<std::string, Sizes>& shapes,
               const std::vector<const Module*>& originals = {})
      : layers_(layers), built_(layers.size()) {
    const SkipInitOfBuffers skip;
    for (std::size_t i = 0; i < layers.size(); ++i) {
      for_layer(i, [&] {
        make_layer(i, originals.empty() ? nullptr : originals[i]);
        connect_tensors(i, shapes);
      });
    }
    check_against_description();
  }

  [[nodiscard]] const std::vector<ModulePtr>& modules() const { return built_; }
  [[nodiscard]] const Tensor& tensor(const std::string& name) const { return tensors_.at(name); }

 private:
  // Runs `work`, and adds the layer's name to any error.
  template <class Work>
  void for_layer(std::size_t i, const Work& work) const {
    check_interrupt();
    try {
      work();
    } catch (const JsonError& error) {
      throw JsonError(text(shown_layer(layers_, i), " with ", error.what()));
    } catch (const InvalidArgument& error) {
      throw JsonError(text("an invalid ", shown_layer(layers_, i), " (", error.what(), ")"));
    }
  }

  [[nodiscard]] const LayerType& type_at(std::size_t i) const {
    const LayerType* type = layer_type_named(layers_[i].type);
    if (type != nullptr) return *type;
    throw JsonError(text(shown_layer(layers_, i), ", a class that this release does not have"));
  }

  void make_layer(std::size_t i, const Module* original) {
    LayerArguments arguments{.settings = &layers_[i].settings, .original = original};
    for (const auto& [name, part] : layers_[i].parts) {
      arguments.parts.emplace_back(name, built_[part]);
    }
    built_[i] = type_at(i).make(arguments);
    if (detail::ModuleParts::modules(*built_[i]).size() != arguments.parts.size()) {
      throw JsonError("other parts than such a layer has");
    }

    // The user may have replaced the parts that a composite layer creates.
    if (!type_at(i).is_composite) return;
    for (const auto& [name, part] : arguments.parts) built_[i]->replace_module(name, part);
  }

  // The first layer that names a tensor provides it, and later ones share it.
  void connect_tensors(std::size_t i, const std::map<std::string, Sizes>& shapes) {
    Module& layer = *built_[i];
    const auto stored_shape = [&](const std::string& name) {
      const auto found = shapes.find(name);
      if (found == shapes.end()) throw JsonError(text("the missing tensor '", shown(name), "'"));
      return found->second;
    };
    const auto first_of_name = [&](const std::string& name, const Tensor& own) {
      check_same_shape("open", shown(name), stored_shape(name).matrix(), own.shape());
      return tensors_.emplace(name, own).first->second;
    };

    for (const auto& [own, parameter] : detail::ModuleParts::parameters(layer)) {
      const auto name = layers_[i].parameters.find(own);
      if (name == layers_[i].parameters.end()) throw JsonError(text("no '", shown(own), "'"));
      const auto shared = Parameter::of(first_of_name(name->second, parameter));
      if (!shared) throw JsonError("a buffer as its parameter");
      layer.share_parameter(own, *shared);
    }

    // Users may have added buffers to those that the layer creates.
    const StateDict created = detail::ModuleParts::buffers(layer);
    for (const auto& [own, name] : layers_[i].buffers) {
      const auto found = std::ranges::find(created, own, &StateDict::value_type::first);
      const Tensor buffer = first_of_name(
          name, found != created.end() ? found->second : placeholder_of(stored_shape(name)));
      if (Parameter::of(buffer)) throw JsonError("a parameter as its buffer");
      layer.register_buffer(own, buffer);
    }
  }

  // Checks that describing the built model reproduces the stored description, so that nothing in
  // the file is ignored.
  void check_against_description() const {
    const Module& model = *built_.back();
    const Description made = describe_model(model, model.named_parameters()).layers;
    if (made.size() != layers_.size()) throw JsonError("parts that its model does not have");
    for (std::size_t i = 0; i < made.size(); ++i) {
      for_layer(i, [&] { check_same_layer(layers_[i], made[i]); });
    }
  }

  static void check_same_layer(const LayerRecord& stored, LayerRecord made) {
    // The batch norms of files up to 0.14.0 do not count their batches, and heads have no scaling.
    if (const std::string count(kBatchCount); !stored.buffers.contains(count)) {
      made.buffers.erase(count);
    }
    std::erase_if(made.buffers, [&](const auto& own) {
      return is_head_scaling(own.first) && !stored.buffers.contains(own.first);
    });
    if (stored.type != made.type || stored.parts != made.parts) throw JsonError("misplaced parts");
    if (stored.parameters != made.parameters || stored.buffers != made.buffers) {
      throw JsonError("tensors that are not its own");
    }
    for (const auto& [name, value] : stored.settings.items()) {
      const Json* own = made.settings.find(name);
      if (own == nullptr) throw JsonError(text("the unknown setting '", shown(name), "'"));
      if (!(*own == value)) throw JsonError(text("an inconsistent '", name, "'"));
    }
  }

  const Description& layers_;
  std::vector<ModulePtr> built_;
  std::map<std::string, Tensor> tensors_;
};

// Limits the operations per call, which nested recorded modules could multiply at each level.
void check_operations(const Module& model) {
  if (detail::count_operations(model, kMostOperations) > kMostOperations) {
    throw JsonError(text("more than ", kMostOperations, " operations in one call"));
  }
}

ModulePtr model_without_values(const std::string& path, const SafetensorsFile& raw) try {
  const std::optional<Description> layers = stored_description(raw.metadata);
  if (!layers) {
    throw FormatError("open", text("file '", path, "' does not describe its layers: it was not ",
                                   "saved by a module, or before version 0.8.0. ", kUseLoad));
  }
  refuse_custom_parts(path, *layers);
  check_extent(*layers);
  ModulePtr model = ModelBuilder(*layers, shapes_of_model("open", raw)).modules().back();
  check_operations(*model);
  return model;
} catch (const JsonError& error) {
  throw FormatError("open", text("file '", path, "', metadata 'layers': got ", error.what(),
                                 ", expected the description of a model"));
}

ModelBuilder builder_of_copy(const DescribedModel& described,
                             const std::map<std::string, Sizes>& shapes) try {
  return {described.layers, shapes, described.modules};
} catch (const JsonError& error) {
  fail(Errc::unsupported, "deep_copy",
       text("the parts of a built-in layer were changed: got ", error.what()));
}

void copy_parameter(const Parameter& from, Parameter to) {
  to.move_to(from.device());
  if (!ops::is_placeholder(from)) to.copy_(from.detach());
  to.requires_grad_(from.requires_grad());
  detail::set_steps_taken(to, detail::steps_taken(from));
  set_coordinates(to, coordinates_of(from));
}

}  // namespace

ModulePtr open(const std::string& path) {
  SafetensorsReader reader("open", path);
  return reader.checked([&] {
    ModulePtr model = model_without_values(path, reader.header());
    load_stored_state("open", path, reader, *model, {.cast = true, .compares_settings = false});
    restore_frozen(path, reader.header().metadata, *model);
    evaluate_by_default(*model);
    return model;
  });
}

ModulePtr open(std::istream& in) { return open(StreamPath(in)); }

}  // namespace spiraltorch::nn

namespace spiraltorch::detail {

nn::ModulePtr deep_copy_of(const nn::Module* module) {
  require(module != nullptr, Errc::invalid_value, "deep_copy", "module is required");
  const nn::NamedParameters parameters = module->named_parameters();
  const nn::StateDict buffers = module->named_buffers();
  const nn::DescribedModel described = nn::describe_model(*module, parameters);
  if (const std::string custom = nn::custom_module_in(described.layers); !custom.empty()) {
    fail(Errc::unsupported, "deep_copy",
         text(custom, " is not a built-in layer. Create a second model, and call its ",
              "load_state_dict with the state_dict of this one"));
  }

  // Build the same layers.
  std::map<std::string, Sizes> shapes;
  for (const auto& [name, parameter] : parameters) shapes.emplace(name, parameter.sizes());
  for (const auto& [name, buffer] : buffers) shapes.emplace(name, buffer.sizes());
  const nn::ModelBuilder copy = nn::builder_of_copy(described, shapes);

  // Copy the state of the layers.
  const NoGrad guard;
  for (const auto& [name, parameter] : parameters) {
    nn::copy_parameter(parameter, *nn::Parameter::of(copy.tensor(name)));
  }
  for (const auto& [name, buffer] : buffers) {
    copy.tensor(name).impl()->storage = buffer.clone().impl()->storage;
  }
  for (std::size_t i = 0; i < described.modules.size(); ++i) {
    nn::Module& layer = *copy.modules()[i];
    ModuleParts::set_own_mode(layer, described.modules[i]->training());
    ModeAccess::set_is_default(layer, ModeAccess::is_default(*described.modules[i]));
    for (const auto& [key, value] : described.modules[i]->metadata())
      layer.set_metadata(key, value);
  }
  return copy.modules().back();
}

nn::ModulePtr as_opened(const nn::Module& module) try {
  const nn::Description layers = nn::describe_model(module, module.named_parameters()).layers;
  for (std::size_t i = 0; i < layers.size(); ++i) {
    if (!layers[i].is_custom && !layers[i].settings.contains("encoder.custom")) continue;
    fail(Errc::unsupported, "save",
         text("nn.open cannot rebuild ", nn::shown_layer(layers, i),
              ", so an example is of no use. Save the model without one, and load it"));
  }
  nn::check_extent(layers);
  nn::ModulePtr copy = deep_copy_of(&module);
  nn::set_metadata_of(*copy, nn::metadata_of(module));
  nn::check_operations(*copy);
  copy->eval();
  return copy;
} catch (const JsonError& error) {
  fail(Errc::unsupported, "save", text("nn.open refuses a model of ", error.what()));
}

std::string layer_settings_json(const nn::Module& layer) {
  const nn::LayerType* type = nn::layer_type_of(layer);
  require(type != nullptr, Errc::unsupported, "settings", "the module is not a built-in layer");
  return type->settings(layer).all().dump();
}

}  // namespace spiraltorch::detail
