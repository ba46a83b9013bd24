#include "spiraltorch/zspace/resonance.hpp"

#include <algorithm>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

constexpr std::string_view kNoDeformation = "the trace has no deformation: call deform";
constexpr std::string_view kNoModel = "the trace has no kernel or module: call via";
constexpr std::string_view kNoPath = "the trace has no path: call via or compared_with";

// Explains which part of a trace is missing if the value `name` is unavailable.
std::string_view lacking(std::string_view name, bool has_path, bool has_model) {
  if (name == "homotopy_flow" || name == "commutator") return kNoDeformation;
  if (name == "functor_value") return kNoModel;
  if (name == "functor_linearisation") {
    return "the derivative needs a deformation and a model (deform, via)";
  }
  if (name == "recursive_objective") {
    return "the trace has no barycenter: call with_barycenter";
  }
  if (name.starts_with("infinity_")) {
    return "the trace has neither levels nor a barycenter: call with_infinity";
  }
  if (!has_path) return has_model ? "the trace has no path: call compared_with" : kNoPath;
  if (name == "path_barycenter_distances") {
    return "the trace has no barycenter of the seed's shape: call with_barycenter";
  }
  if (name == "path_tower_distances") {
    return "the trace has no levels of the seed's shape: call with_infinity";
  }
  return kNoModel;
}

}  // namespace

const Tensor* DifferentialResonance::find(std::string_view name) const {
  const auto found = std::find_if(values_.begin(), values_.end(),
                                  [name](const auto& entry) { return entry.first == name; });
  return found == values_.end() ? nullptr : &found->second;
}

Tensor DifferentialResonance::value(std::string_view name) const {
  const Tensor* found = find(name);
  if (found == nullptr) {
    fail(Errc::empty_input, name,
         lacking(name, find("path_points") != nullptr, find("functor_value") != nullptr));
  }
  return found->clone();
}

double DifferentialResonance::unexplained() const {
  if (find("contributions") == nullptr) (void)value("contributions");
  return unexplained_;
}

bool DifferentialResonance::mixes_rows() const {
  if (find("contributions") == nullptr) (void)value("contributions");
  return mixes_rows_;
}

std::vector<std::int64_t> DifferentialResonance::outputs() const {
  if (find("contributions") == nullptr) (void)value("contributions");
  return outputs_;
}

std::vector<std::pair<std::string, Tensor>> DifferentialResonance::as_dict() const {
  std::vector<std::pair<std::string, Tensor>> out;
  for (const auto& [name, tensor] : values_) out.emplace_back(name, tensor.clone());
  return out;
}

std::string DifferentialResonance::repr() const {
  const Tensor* energy = find("infinity_energy");
  const Tensor* positions = find("path_positions");
  return text("DifferentialResonance(rows=", seed_.rows(), ", cols=", seed_.cols(),
              ", levels=", energy == nullptr ? 0 : energy->cols(),
              positions == nullptr ? "" : text(", points=", positions->rows()), ")");
}

}  // namespace spiraltorch
