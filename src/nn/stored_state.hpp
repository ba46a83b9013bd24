// Loading a module from a file that is already open.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/safetensors.hpp"
#include "base/safetensors_reader.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// The first three options match the parameters of `Module::load`.
struct LoadOptions {
  bool strict = true;
  bool cast = false;
  std::string_view prefix{};
  bool compares_settings = true;
};

/// Returns the prefix of the model's tensor names, which is "model/" in a checkpoint.
[[nodiscard]] std::string_view scope_of_model(const SafetensorsFile& raw);

/// Returns the shapes of the model's tensors, keyed by their names within the model.
[[nodiscard]] std::map<std::string, Sizes> shapes_of_model(std::string_view op,
                                                           const SafetensorsFile& raw);

/// Implements `Module::load`. `op` and `path` are for messages.
LoadReport load_stored_state(std::string_view op, const std::string& path,
                             SafetensorsReader& reader, Module& module, const LoadOptions& options);

}  // namespace spiraltorch::nn
