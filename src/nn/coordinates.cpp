// Coordinates as JSON. Arrays are the Base64 of their float32 values, which keeps every bit.
#include "nn/coordinates.hpp"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <span>
#include <utility>
#include <vector>

#include "base/base64.hpp"
#include "base/json.hpp"
#include "ops/launch.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/detail.hpp"
#include "zspace/tape_rows.hpp"

namespace spiraltorch::nn {
namespace {

using detail::LayerStatistics;
using detail::RunningMoments;

constexpr const char* kCoordinates = "coordinates";
constexpr const char* kOtherShape = "statistics of a layer of another shape";

std::string base64_of(const Tensor& x) {
  const std::vector<float> values = x.data();
  return encode_base64({reinterpret_cast<const char*>(values.data()), 4 * values.size()});
}

// The row `unsigned_row` must have no negative entry.
Tensor tensor_in(const Json& json, std::int64_t rows, std::int64_t unsigned_row) {
  const std::string bytes = decode_base64(json.get<std::string>());
  const std::int64_t cols = std::ssize(bytes) / (4 * rows);
  if (cols == 0 || std::ssize(bytes) != 4 * rows * cols) throw JsonError("an incomplete array");
  std::vector<float> values(bytes.size() / 4);
  std::memcpy(values.data(), bytes.data(), bytes.size());
  const auto row = values.begin() + unsigned_row * cols;
  if (!std::ranges::all_of(values, [](float x) { return std::isfinite(x); }) ||
      *std::min_element(row, row + cols) < 0) {
    throw JsonError("statistics that no data have");
  }
  return {rows, cols, std::span<const float>(values), kOnHost};
}

std::int64_t row_count_in(const Json& json) {
  const auto count = json.get<std::int64_t>();
  if (count < 1 || count >= detail::kMostTapeSteps) throw JsonError("an impossible count of rows");
  return count;
}

RunningMoments moments_in(const Json* json) {
  if (json == nullptr) return {};
  const auto mass = json->at("mass").get<double>();
  if (!(mass > 0)) throw JsonError("a sum of weights that is not positive");
  return {row_count_in(json->at("rows")), mass,
          tensor_in(json->at("values"), RunningMoments::kKinds, 1)};
}

Json json_of_statistics(const LayerStatistics& known) {
  Json out = Json::object();
  for (const auto& [name, moments] :
       {std::pair("inputs", known.inputs), std::pair("targets", known.targets),
        std::pair("earlier_inputs", known.earlier_inputs)}) {
    if (moments.empty()) continue;
    out.set(name, Json{{"rows", moments.rows},
                       {"mass", moments.mass},
                       {"values", base64_of(moments.values)}});
  }
  if (known.slopes.defined()) {
    out.set("slopes", base64_of(known.slopes));
    out.set("probed_at", known.probed_at);
  }
  if (known.is_no_regression) out.set("is_no_regression", true);
  return out;
}

Json json_of_coordinates(const Coordinates& coordinates) {
  const auto& [is_young, statistics, loss] = coordinates;
  Json out = statistics != nullptr ? json_of_statistics(*statistics) : Json::object();
  if (is_young) out.set("is_young", true);
  if (loss != nullptr) out.set("loss", json_of_statistics(*loss));
  return out;
}

std::shared_ptr<const LayerStatistics> statistics_in(const Json& json) {
  if (!json.is_object()) throw JsonError(text(json.type_name(), " instead of object"));
  LayerStatistics known{.inputs = moments_in(json.find("inputs")),
                        .targets = moments_in(json.find("targets")),
                        .is_no_regression = json.value<bool>("is_no_regression", false),
                        .earlier_inputs = moments_in(json.find("earlier_inputs"))};
  if (const Json* slopes = json.find("slopes")) {
    known.slopes = tensor_in(*slopes, 1, 0);
    known.probed_at = row_count_in(json.at("probed_at"));
  }
  if (known.rows() == 0 && !known.is_no_regression) return nullptr;
  return std::make_shared<const LayerStatistics>(std::move(known));
}

Coordinates coordinates_in(const Json& json) {
  Coordinates out{.statistics = statistics_in(json)};
  out.is_young = json.value<bool>("is_young", false);
  if (const Json* loss = json.find("loss")) out.loss = statistics_in(*loss);
  return out;
}

bool fits_weight(const Coordinates& coordinates, Shape shape) {
  const auto has_width = [](const Tensor& x, std::int64_t cols) {
    return !x.defined() || x.cols() == cols;
  };
  if (const auto& loss = coordinates.loss; loss != nullptr && loss->slopes.defined()) {
    if (!has_width(loss->targets.values, loss->slopes.cols())) return false;
  }
  const auto& known = coordinates.statistics;
  return known == nullptr ||
         (has_width(known->inputs.values, shape.rows) &&
          has_width(known->earlier_inputs.values, shape.rows) &&
          has_width(known->targets.values, shape.cols) && has_width(known->slopes, shape.cols));
}

}  // namespace

void mark_as_initial(const Parameter& parameter) {
  set_coordinates(parameter, {.is_young = !ops::is_placeholder(parameter)});
}

void store_coordinates(const NamedParameters& named, SafetensorsMetadata& metadata) {
  std::map<std::string, Json> all;
  for (const auto& [name, parameter] : named) {
    if (Json own = json_of_coordinates(coordinates_of(parameter)); !own.empty()) {
      all.emplace(name, std::move(own));
    }
  }
  if (!all.empty()) metadata[kCoordinates] = Json(all).dump();
}

StoredCoordinates::StoredCoordinates(std::string_view op, const std::string& path,
                                     const SafetensorsMetadata& metadata)
    : op_(op), path_(path) {
  const auto found = metadata.find(kCoordinates);
  if (found == metadata.end() || !metadata.contains("manifolds")) return;  // another program's
  try {
    const Json all = Json::parse(found->second);
    for (const auto& [name, json] : all.items()) by_name_.emplace(name, coordinates_in(json));
  } catch (const JsonError& error) {
    refuse(error.what());
  }
}

Coordinates StoredCoordinates::of(const std::string& name, Shape shape) const {
  const auto found = by_name_.find(name);
  if (found == by_name_.end()) return {};
  if (!fits_weight(found->second, shape)) refuse(kOtherShape);
  return found->second;
}

void StoredCoordinates::refuse(std::string_view found) const {
  throw FormatError(op_, text("file '", path_, "', metadata '", kCoordinates, "': got ", found,
                              ", expected the statistics of Linear layers"));
}

}  // namespace spiraltorch::nn

namespace spiraltorch::detail {

std::string coordinates_text(const nn::Parameter& parameter) {
  return nn::json_of_coordinates(nn::coordinates_of(parameter)).dump();
}

void set_coordinates_text(const nn::Parameter& parameter, std::string_view json) try {
  nn::Coordinates coordinates = nn::coordinates_in(Json::parse(json));
  if (!nn::fits_weight(coordinates, parameter.shape())) throw JsonError(nn::kOtherShape);
  nn::set_coordinates(parameter, std::move(coordinates));
} catch (const JsonError& error) {
  fail(Errc::invalid_value, "Parameter", text("the stored statistics have ", error.what()));
}

}  // namespace spiraltorch::detail
