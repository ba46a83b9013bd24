#include "nn/loading.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/shown.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch::nn {
namespace {

using Names = std::set<std::string, std::less<>>;

// Whether the ball's rim, and not only its edge, draws points inwards.
bool moves_inner_points(const Tensor& given, const Tensor& projected, const PoincareBall& ball) {
  const auto before = given.data();
  const auto after = projected.data();
  if (before == after) return false;
  const auto cols = static_cast<std::size_t>(given.cols());
  for (std::size_t i = 0; i < before.size(); i += cols) {
    double square = 0.0;
    for (std::size_t j = i; j < i + cols; ++j) square += before[j] * double{before[j]};
    const double norm = std::sqrt(square) / ball.radius();
    if (norm > ball_edge(ball.rim()) && norm < 1.0) return true;
  }
  return false;
}

// What replaces a parameter's elements, after the checks of one entry.
Tensor checked_value(const std::string& name, const Parameter& parameter, const Tensor& value) {
  check_same_shape("load_state_dict", name, value.shape(), parameter.shape());
  if (ops::first_non_finite(value) >= 0) {
    fail(Errc::non_finite, "load_state_dict",
         text(name, ": got a non-finite entry, expected finite ones"));
  }
  check_inplace("load_state_dict", parameter);
  Tensor here = value.detach().to(parameter.device());
  const auto* ball = std::get_if<PoincareBall>(&parameter.manifold());
  if (ball == nullptr) return here;
  Tensor points = ball->project(here);
  if (ball->rim() < kWidestRim && moves_inner_points(here, points, *ball)) {
    warn(text("load_state_dict: ", name,
              ": got points beyond the boundary, which are projected to it: a module ",
              "made with rim=", kWidestRim, " keeps them"));
  }
  return points;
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

// Whether all begin with a position, as a Sequential's names do where two layers have one name.
bool begin_with_positions(const std::vector<std::string>& names) {
  return !names.empty() && std::all_of(names.begin(), names.end(), [](const std::string& name) {
    const auto digits = name.find_first_not_of("0123456789");
    return digits != std::string::npos && digits > 0 && name[digits] == '.';
  });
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
  if (begin_with_positions(own) != begin_with_positions(given)) {
    return "; layers of a Sequential that share a name have their positions before all names: give "
           "new layers names of their own";
  }
  return {};
}

}  // namespace

OwnNames::OwnNames(const Module& module) {
  for (const auto& [name, parameter] : module.named_parameters()) parameters.push_back(name);
  for (const auto& [name, buffer] : module.named_buffers()) buffers.push_back(name);
}

LoadReport compare_names(std::string_view op, std::string_view what, const OwnNames& own,
                         const std::vector<std::string>& given, bool strict) {
  const Names known_given(given.begin(), given.end());
  Names known(own.parameters.begin(), own.parameters.end());
  known.insert(own.buffers.begin(), own.buffers.end());
  LoadReport left;
  const auto miss = [&](const std::vector<std::string>& names) {
    for (const std::string& name : names) {
      if (!known_given.contains(name)) left.missing.push_back(name);
    }
    return left.missing.size();
  };
  const std::size_t parameters = miss(own.parameters);
  const std::size_t all = miss(own.buffers);
  for (const std::string& name : given) {
    if (!known.contains(name)) left.unexpected.push_back(name);
  }
  if (!strict) {
    if (all < known.size() || known.empty()) return left;
    fail(Errc::invalid_value, op,
         text(what, ": got ", given.empty() ? "none" : shown_names(given),
              ", of which none is the module's, expected one of ", shown_names(left.missing),
              advice(own.parameters, known, given)));
  }
  // Files from before a module had buffers leave them as they are.
  const bool has_buffers = all - parameters < own.buffers.size();
  if (parameters > 0 || (all > 0 && has_buffers)) {
    fail(Errc::invalid_value, op,
         text(what, ": the parameter '", left.missing.front(), "' is missing",
              advice(own.parameters, known, given)));
  }
  if (!left.unexpected.empty()) {
    fail(Errc::invalid_value, op,
         text(what, ": got '", shown(left.unexpected.front()),
              "', expected only the parameters' names", advice(own.parameters, known, given)));
  }
  return left;
}

std::vector<std::string> names_below(std::string_view op, std::string_view prefix,
                                     const std::vector<std::string>& names) {
  std::vector<std::string> out;
  for (const std::string& name : names) {
    if (name.starts_with(prefix)) out.push_back(name.substr(prefix.size()));
  }
  if (!out.empty() || prefix.empty()) return out;
  fail(Errc::invalid_value, op,
       text("prefix: got '", shown(prefix), "', expected the beginning of one of ",
            names.empty() ? "the names, of which there is none" : shown_names(names)));
}

std::string LoadReport::repr() const {
  if (missing.empty() && unexpected.empty()) return "LoadReport(all names fit)";
  const auto list = [](const std::vector<std::string>& names) {
    std::string out;
    for (const std::string& name : names) out += text(out.empty() ? "'" : ", '", name, "'");
    return text("[", out, "]");
  };
  return text("LoadReport(missing=", list(missing), ", unexpected=", list(unexpected), ")");
}

StateDict Module::state_dict() const {
  const NoGrad guard;
  StateDict out;
  for (const auto& [name, parameter] : named_parameters()) {
    out.emplace_back(name, parameter.clone());
  }
  for (const auto& [name, buffer] : named_buffers()) out.emplace_back(name, buffer.clone());
  return out;
}

LoadReport Module::load_state_dict(const StateDict& state, bool strict, std::string_view prefix) {
  constexpr std::string_view kName = "load_state_dict";
  const NoGrad guard;
  std::map<std::string_view, const Tensor*> given;
  std::vector<std::string> names;
  for (const auto& [name, value] : state) {
    names.push_back(name);
    if (!name.starts_with(prefix)) continue;
    if (given.emplace(std::string_view(name).substr(prefix.size()), &value).second) continue;
    fail(Errc::invalid_value, kName,
         text("names: got '", name, "' twice, expected each name once"));
  }
  LoadReport left =
      compare_names(kName, "names", OwnNames(*this), names_below(kName, prefix, names), strict);
  std::vector<std::pair<Tensor, Tensor>> changes;
  for (const auto& [name, parameter] : named_parameters()) {
    const auto found = given.find(name);
    if (found == given.end()) continue;
    changes.emplace_back(parameter, checked_value(name, parameter, *found->second));
  }
  for (const auto& [name, buffer] : named_buffers()) {
    const auto found = given.find(name);
    if (found == given.end()) continue;
    check_same_shape(kName, name, found->second->shape(), buffer.shape());
    check_inplace(kName, buffer);
    changes.emplace_back(buffer, found->second->detach().to(buffer.device()));
  }
  const NoInterrupt whole;
  for (auto& [own, value] : changes) own.copy_(value);
  return left;
}

}  // namespace spiraltorch::nn
