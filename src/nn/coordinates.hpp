// What the default step knows of the standard coordinates of a layer's parameter. It
// travels with the values: in copies, states, files and checkpoints.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/safetensors.hpp"
#include "nn/layer_statistics.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/nn/parameter.hpp"

namespace spiraltorch::nn {

struct Coordinates {
  /// Whether the values keep their standard coordinates when the statistics change. That begins
  /// with the layer's initial weight, and ends after enough rows or with any other write.
  bool is_young = false;
  std::shared_ptr<const detail::LayerStatistics> statistics{};  ///< only a weight has any
  /// What is known of the loss and its targets if the model has no exit. A model's first trained
  /// parameter keeps it.
  std::shared_ptr<const detail::LayerStatistics> loss{};
};

[[nodiscard]] Coordinates coordinates_of(const Parameter& parameter);
/// Sets the coordinates of the parameter's present values.
void set_coordinates(const Parameter& parameter, Coordinates coordinates);
/// Notes that the parameter has the values of its layer's initialiser, if it has any.
void mark_as_initial(const Parameter& parameter);

/// Stores the parameters' coordinates in the metadata of a file.
void store_coordinates(const NamedParameters& named, SafetensorsMetadata& metadata);

/// The coordinates in a file's metadata.
class StoredCoordinates {
 public:
  /// Throws `FormatError` if they are damaged.
  StoredCoordinates(std::string_view op, const std::string& path,
                    const SafetensorsMetadata& metadata);
  /// Returns those of a parameter. Throws `FormatError` if they do not fit its stored shape.
  [[nodiscard]] Coordinates of(const std::string& name, Shape shape) const;

 private:
  [[noreturn]] void refuse(std::string_view found) const;

  std::string op_, path_;
  std::map<std::string, Coordinates> by_name_;
};

}  // namespace spiraltorch::nn
