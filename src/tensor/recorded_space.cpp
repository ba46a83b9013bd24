// Finds the space of points, and reconciles it with the one that a caller states.
#include "spiraltorch/tensor/recorded_space.hpp"

#include <cmath>
#include <map>

#include "base/json.hpp"
#include "base/safetensors.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/mark.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {
namespace {

constexpr double kSameCurvature = 1e-6;  // relative; above the rounding error of float32

// Reads a matrix's number from the JSON object under a key of the metadata.
std::optional<double> stored_number(const SafetensorsFile& file, const char* key,
                                    const std::string& name) {
  const auto object = file.metadata.find(key);
  if (object == file.metadata.end()) {
    return {};
  }
  try {
    const auto numbers = Json::parse(object->second).get<std::map<std::string, double>>();
    return numbers.contains(name) ? std::optional(numbers.at(name)) : std::nullopt;
  } catch (const JsonError&) {  // another program uses this key
    return {};
  }
}

std::string space_text(std::string_view manifold, double curvature) {
  return manifold == "euclidean" ? "Euclidean space"
                                 : text("'", manifold, "' with curvature ", curvature);
}

}  // namespace

StatedSpace StatedSpace::unless_default(const std::string& manifold, double curvature) {
  return {manifold == "poincare" ? std::nullopt : std::optional(manifold),
          curvature == -1.0 ? std::nullopt : std::optional(curvature)};
}

std::string StatedSpace::manifold_for(const KnownSpace& recorded) const {
  return manifold.value_or(recorded.value_or(RecordedSpace()).manifold());
}

double StatedSpace::curvature_for(const KnownSpace& recorded) const {
  return curvature.value_or(recorded && manifold != "euclidean" ? recorded->curvature : -1.0);
}

std::pair<std::string, double> StatedSpace::settle(std::string_view op,
                                                   KnownSpace& recorded) const {
  std::pair out{manifold_for(recorded), curvature_for(recorded)};
  check_same_space(op, std::exchange(recorded, {}), out.first, out.second);
  return out;
}

KnownSpace space_of(const Tensor& points) noexcept {
  const Mark mark = mark_of(points);
  const bool are_points =
      mark.content == Content::points || mark.content == Content::computed_points;
  return are_points ? KnownSpace(mark.space) : std::nullopt;
}

KnownSpace space_of_some_rows(const Tensor& rows) noexcept {
  const Mark mark = mark_of(rows);
  const bool is_known = mark.content >= Content::points && mark.space.curvature != 0.0;
  return is_known ? KnownSpace(mark.space) : std::nullopt;
}

Tensor in_space(Tensor points, const KnownSpace& space) {
  return marked(std::move(points), space ? Mark{Content::points, *space} : Mark{});
}

KnownSpace stored_space(const SafetensorsFile& file, const std::string& name) {
  if (const auto curvature = stored_number(file, "manifolds", name)) {
    return RecordedSpace{false, *curvature, stored_number(file, "rims", name).value_or(kBallMax)};
  }
  if (const auto curvature = stored_number(file, "hyperboloids", name)) {
    return RecordedSpace{true, *curvature};
  }
  return {};
}

void check_same_space(std::string_view op, const KnownSpace& recorded, std::string_view manifold,
                      double curvature) {
  if (!recorded || (manifold == recorded->manifold() &&
                    std::abs(curvature / recorded->curvature - 1.0) <= kSameCurvature)) {
    return;
  }
  fail(Errc::curvature_mismatch, op,
       text("the points belong to ", space_text(recorded->manifold(), recorded->curvature),
            ", but would be read as points of ", space_text(manifold, curvature),
            ", which changes their distances. Use their own space, or convert them. To read a "
            "tensor's coordinates in another space on purpose, multiply it by 1"));
}

}  // namespace spiraltorch::detail
