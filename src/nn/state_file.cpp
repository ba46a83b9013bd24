#include "nn/state_file.hpp"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/json.hpp"
#include "base/shown.hpp"
#include "base/stream_path.hpp"
#include "nn/curvatures.hpp"
#include "nn/description.hpp"
#include "nn/head_scaling.hpp"
#include "nn/modes.hpp"
#include "nn/parameter_history.hpp"
#include "nn/preprocessing.hpp"
#include "nn/running_statistics.hpp"
#include "nn/state_facts.hpp"
#include "nn/state_names.hpp"
#include "nn/stated_scores.hpp"
#include "nn/stored_state.hpp"
#include "ops/launch.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/geometry/manifold.hpp"
#include "spiraltorch/nn/detail.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "tensor/stored_numbers.hpp"
#include "zspace/tape_rows.hpp"
#include "zspace/tape_step.hpp"

namespace spiraltorch::nn {
namespace {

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

// Throws unless a parameter can take these values as they are. Readers and writers both ask this.
void check_loadable(std::string_view op, const std::string& name, const Parameter& parameter,
                    const Tensor& value) {
  check_finite_entry(op, name, value);
  const auto* ball = std::get_if<PoincareBall>(&parameter.manifold());
  if (ball == nullptr) return;
  const Tensor points = detail::folded(value);
  if (points.norm(Axis::cols).max().item() < ball->rim() * ball->radius()) return;
  check_inside(
      std::string(op), name.c_str(), points, {.curvature = ball->curvature()},
      "Give the module the points' curvature, or move them inside with the ball's project");
  if (ball->rim() < kWidestRim && moves_inner_points(value, ball->project(value), *ball)) {
    fail(Errc::invalid_value, op,
         text(name, ": got points beyond the ball's rim, expected points within it. Make the ",
              "module with rim=", kWidestRim, ", or move them inside with the ball's project"));
  }
}

// What replaces a parameter's elements, after the checks of one entry.
Tensor checked_value(const std::string& name, const Parameter& parameter, const Tensor& value) {
  check_stored_sizes("load_state_dict", name, value, parameter);
  detail::check_same_manifold("load_state_dict", value, parameter.manifold());
  check_loadable("load_state_dict", name, parameter, value.detach());
  Tensor here = value.detach().to(parameter.device());
  if (const auto* hyperboloid = std::get_if<Lorentz>(&parameter.manifold())) {
    Tensor points = hyperboloid->project(here);
    return detail::is_rounding_of(points, here) ? here : points;
  }
  const auto* ball = std::get_if<PoincareBall>(&parameter.manifold());
  return ball != nullptr ? ball->project(here) : here;
}

using detail::StateOrigin;

std::shared_ptr<const StateOrigin> origin_of(const Tensor& value) {
  const auto parameter = Parameter::of(value);
  if (!parameter) return value.impl()->storage->valid_origin();
  return std::make_shared<StateOrigin>(
      StateOrigin{known_steps(*parameter), nullptr, coordinates_of(*parameter)});
}

// Returns a parameter's count of steps after it has got trained or initial values. A parameter that
// has taken no step is about to be fine-tuned, which the large first steps would disturb.
std::int64_t steps_after_loading(const Parameter& parameter, const StateOrigin* origin) {
  const std::int64_t own = detail::steps_taken(parameter);
  const std::optional<std::int64_t> loaded = origin != nullptr ? origin->steps : std::nullopt;
  if (loaded && (own > 0 || loaded == 0)) return *loaded;
  return std::max(loaded.value_or(own), detail::kStepsToLeastBound);
}

// Values without an origin, such as an average of weights, keep the parameter's statistics. Trained
// values in a new parameter are about to be fine-tuned, so new statistics must not change them.
Coordinates coordinates_after_loading(const Parameter& parameter, const StateOrigin* origin) {
  Coordinates out = origin != nullptr ? origin->coordinates : coordinates_of(parameter);
  out.is_young = out.is_young && origin != nullptr &&
                 (origin->steps == 0 || detail::steps_taken(parameter) > 0);
  return out;
}

// Whether the loaded tensors are the caller's, or were read for this call alone.
enum class Source : std::uint8_t { shared, temporary };

// How the entries of a state belong to a module.
struct Match {
  Match(std::string_view op, std::string_view what, const Module& module,
        const std::vector<StoredName>& stored, bool strict)
      : own(under_stored_names(op, module, stored)), facts(module, own.parameters) {
    std::vector<std::string> names;
    for (const StoredName& entry : stored) {
      if (!facts.has(entry.name)) names.push_back(entry.name);
    }
    left = compare_names(op, what, own.parameters, own.buffers, names, strict);
  }

  NamedTensors own;  // under the names of the state
  StateFacts facts;
  LoadReport left;
};

using Entries = std::map<std::string, Tensor, std::less<>>;

// Returns the value for a buffer. Statistics that come without a count of batches are old.
std::optional<Tensor> stored_buffer(const Entries& given, const std::string& name) {
  if (const auto found = given.find(name); found != given.end()) return found->second;
  if (!is_batch_count(name)) return {};
  const std::string mean = name.substr(0, name.size() - kBatchCount.size()) + "running_mean";
  return given.contains(mean) ? std::optional(count_of_old_statistics()) : std::nullopt;
}

// Weights without a scaling may be old ones, which need none, or an average of the head's own.
void check_neutral_scaling(const std::string& name, const Tensor& buffer) {
  if (buffer.data() == neutral_scaling(name, buffer).data()) return;
  fail(Errc::invalid_value, "load_state_dict",
       text("the buffer '", shown(name),
            "' is missing, and training has set it in this HyperbolicHead. Add the buffers of the "
            "head that the weights come from, or load weights without any into a new model"));
}

// A head's weight has statistics only if the default step has set the head's scaling.
void check_scaling_is_given(const std::string& name, const StateOrigin* origin,
                            const StateDict& unstored) {
  if (origin == nullptr || origin->coordinates.statistics == nullptr) return;
  for (const auto& [missing, buffer] : unstored) {
    if (layer_of(missing) != layer_of(name)) continue;
    fail(Errc::invalid_value, "load_state_dict",
         text("the buffer '", shown(missing), "' is missing, and '", shown(name),
              "' was trained with it. Load the head's whole state_dict"));
  }
}

// Checks all values, and then copies them into the module. Returns the encodings that they carry.
std::set<std::shared_ptr<const Preprocessing>> copy_values(const Match& match, const Entries& given,
                                                           Source source) {
  constexpr std::string_view kName = "load_state_dict";

  // A parameter without memory gets it here, so that nothing can fail after the first change.
  struct Change {
    Tensor own, value;
    std::int64_t steps = 0;
    Coordinates coordinates{};
  };
  std::vector<Change> changes;
  std::set<std::shared_ptr<const Preprocessing>> sources;
  for (const auto& [name, parameter] : match.own.parameters) {
    const auto found = given.find(name);
    if (found == given.end()) continue;
    const auto origin = origin_of(found->second);
    check_scaling_is_given(name, origin.get(), match.own.unstored_scaling);
    const Tensor value = checked_value(name, parameter, found->second);
    const bool needs_copy = ops::is_placeholder(parameter) && source == Source::shared;
    changes.push_back({parameter, needs_copy ? value.clone() : value,
                       steps_after_loading(parameter, origin.get()),
                       coordinates_after_loading(parameter, origin.get())});
    sources.insert(origin != nullptr ? origin->preprocessing : nullptr);
  }
  for (const auto& [name, buffer] : match.own.buffers) {
    const std::optional<Tensor> value = stored_buffer(given, name);
    if (!value) continue;
    check_stored_sizes(kName, name, *value, buffer);
    changes.push_back({buffer, value->detach().to(buffer.device())});
  }
  for (const auto& [name, buffer] : match.own.unstored_scaling) {
    if (ops::is_placeholder(buffer)) {
      changes.push_back({buffer, neutral_scaling(name, buffer)});
    } else {
      check_neutral_scaling(name, buffer);
    }
  }

  // This check outdates the graphs that have saved a parameter, so the parameters come last.
  for (auto change = changes.rbegin(); change != changes.rend(); ++change) {
    check_inplace(kName, change->own);
  }

  const NoInterrupt whole;
  for (auto& [own, value, steps, coordinates] : changes) {
    if (ops::is_placeholder(own)) {
      own.impl()->storage->buffer = value.buffer();
    } else {
      own.copy_(value);
    }
    if (const auto parameter = Parameter::of(own)) {
      detail::set_steps_taken(*parameter, steps);
      set_coordinates(*parameter, std::move(coordinates));
    }
  }
  return sources;
}

void load_state(Module& module, Match& match, const Entries& given, bool has_prefix,
                Source source) {
  const NoGrad guard;
  for (const auto& [name, value] : given) {
    if (match.facts.has(name)) match.facts.read("load_state_dict", name, value);
  }
  const auto sources = copy_values(match, given, source);
  if (!match.left.missing.empty()) return;
  if (match.left.unexpected.empty()) match.facts.restore_scores(module);

  // Trained weights need the encoding that they were trained with.
  if (!has_prefix && sources.size() == 1 && *sources.begin() != nullptr && !is_untrained(module)) {
    replace_encodings(module, **sources.begin());
  }
}

// Stores a state as a safetensors file.

constexpr const char* kManifolds = "manifolds";
constexpr const char* kHyperboloids = "hyperboloids";
constexpr const char* kRims = "rims";
constexpr const char* kModules = "modules";      // texts by module and key
constexpr const char* kSteps = "steps";          // the parameters' counts of steps, by name
constexpr const char* kUntrained = "untrained";  // version 0.9.0 lists those with a count of 0

std::string to_json(const std::map<std::string, double>& numbers) {
  std::string out = "{";
  for (const auto& [name, number] : numbers) {
    if (out.size() > 1) out += ',';
    out += text(Json(name).dump(), ':', number);
  }
  return out + "}";
}

// The JSON under a key of the metadata; empty without that key.
template <class T>
T json_in(std::string_view op, const std::string& path, const SafetensorsMetadata& metadata,
          const char* key, const char* expected) {
  const auto found = metadata.find(key);
  if (found == metadata.end()) return {};
  try {
    return Json::parse(found->second).get<T>();
  } catch (const JsonError& error) {
    throw FormatError(op, text("file '", path, "', metadata '", key, "': got ", error.what(),
                               ", expected ", expected));
  }
}

std::map<std::string, double> numbers_in(std::string_view op, const std::string& path,
                                         const SafetensorsFile& file, const char* key) {
  return json_in<std::map<std::string, double>>(op, path, file.metadata, key, "numbers by name");
}

// Returns the counts of steps by the parameters' names within the model.
std::map<std::string, std::int64_t> steps_in(std::string_view op, const std::string& path,
                                             const SafetensorsFile& file) {
  if (!file.metadata.contains(kManifolds)) return {};  // other programs use the same key
  auto out = json_in<std::map<std::string, std::int64_t>>(op, path, file.metadata, kSteps,
                                                          "counts by name");
  for (auto& [name, steps] : out) {
    steps = std::clamp<std::int64_t>(steps, 0, detail::kMostTapeSteps);
  }
  for (const std::string& name :
       json_in<std::vector<std::string>>(op, path, file.metadata, kUntrained, "a list of names")) {
    out.emplace(name, 0);
  }
  return out;
}

void check_type(std::string_view op, const SafetensorsEntry& entry, bool cast) {
  const bool is_float = entry.dtype == "F64" || entry.dtype == "F16" || entry.dtype == "BF16";
  if (entry.dtype == "F32" || (cast && is_float)) return;
  fail(Errc::dtype, op,
       text("entry '", entry.name, "': got ", entry.dtype, ", expected F32",
            is_float ? " (cast=True rounds it)" : ""));
}

// Returns the sizes of an entry, with a vector as one row, or nothing if no tensor has them.
std::optional<Sizes> stored_sizes_of(const SafetensorsEntry& entry) {
  const auto& dims = entry.shape;
  if (dims.empty() || dims.size() > kMostAxes || std::ranges::min(dims) < 1) return {};
  return dims.size() == 1 ? Sizes{1, dims[0]} : Sizes(dims);
}

Sizes shape_of(std::string_view op, const SafetensorsEntry& entry) {
  if (const auto sizes = stored_sizes_of(entry)) return *sizes;
  const auto& dims = entry.shape;
  std::string got;
  for (const std::int64_t d : dims) got += text(got.empty() ? "" : ", ", d);
  fail(Errc::shape_mismatch, op,
       text("entry '", entry.name, "': got shape [", got, "], expected 1 to ", kMostAxes,
            " axes with elements"));
}

// Adds the tensor of an entry to a state, and returns the function that fills it.
SafetensorsReader::Take add_entry(std::string_view op, const SafetensorsEntry& entry,
                                  const std::string& name, bool cast, StateDict& state) {
  const Sizes sizes = shape_of(op, entry);
  check_type(op, entry, cast);
  state.emplace_back(name, detail::empty_tensor(sizes, DeviceId{}));
  return detail::filler_of(state.back().second, entry.dtype);
}

template <class Space>
std::map<std::string, double> curvatures_on(const NamedParameters& named, std::string_view prefix) {
  std::map<std::string, double> out;
  for (const auto& [name, parameter] : named) {
    const auto* space = std::get_if<Space>(&parameter.manifold());
    if (space != nullptr) out.emplace(text(prefix, name), space->curvature());
  }
  return out;
}

template <class Space>
void check_curvatures_on(std::string_view op, const std::map<std::string, double>& recorded,
                         const NamedParameters& named, std::string_view prefix) {
  for (const auto& [name, parameter] : named) {
    const auto found = recorded.find(text(prefix, name));
    if (found == recorded.end()) continue;
    const double own = curvature_of(parameter.manifold());
    if (own != 0.0 && !std::holds_alternative<Space>(parameter.manifold())) {
      fail(Errc::curvature_mismatch, op,
           text("parameter '", name, "': got points of ",
                std::is_same_v<Space, Lorentz> ? "a hyperboloid" : "a ball", ", expected those of ",
                to_text(parameter.manifold())));
    }
    if (own != 0.0 && curvatures_match(found->second, own)) continue;
    fail(Errc::curvature_mismatch, op,
         text("parameter '", name, "': got recorded curvature ", found->second, ", expected ",
              own == 0.0 ? "none" : text(own)));
  }
}

}  // namespace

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
  const detail::ModelLock lock(*this, detail::ModelLock::Purpose::read);
  StateDict out;
  const auto preprocessing = std::make_shared<const Preprocessing>(input_preprocessing(*this));
  const NamedParameters named = named_parameters();
  for (const auto& [name, parameter] : named) {
    ops::check_loaded("state_dict", name, parameter);
    out.emplace_back(name, parameter.clone());
    out.back().second.impl()->storage->origin = std::make_shared<StateOrigin>(
        StateOrigin{known_steps(parameter), preprocessing, coordinates_of(parameter)});
  }
  for (const auto& [name, buffer] : named_buffers()) {
    out.emplace_back(name, buffer.clone());
  }
  StateFacts(*this, named).add_to(out);
  return out;
}

LoadReport Module::load_state_dict(const StateDict& state, bool strict, std::string_view prefix) {
  const detail::ModelLock lock(*this, detail::ModelLock::Purpose::write);
  constexpr std::string_view kName = "load_state_dict";
  Entries given;
  std::vector<StoredName> stored;
  for (const auto& [name, value] : state) {
    stored.push_back({name, value.shape()});
    if (!name.starts_with(prefix) || given.emplace(name.substr(prefix.size()), value).second) {
      continue;
    }
    fail(Errc::invalid_value, kName,
         text("names: got '", name, "' twice, expected each name once"));
  }

  Match match(kName, "names", *this, names_below(kName, prefix, stored), strict);
  load_state(*this, match, given, !prefix.empty(), Source::shared);
  return std::move(match.left);
}

void check_stored_sizes(std::string_view op, std::string_view name, const Tensor& value,
                        const Tensor& own) {
  const bool are_matrices = value.ndim() <= 2 && own.ndim() <= 2;
  if (are_matrices) return check_same_shape(op, name, value.shape(), own.shape());
  if (value.sizes() == own.sizes()) return;
  fail(Errc::shape_mismatch, op,
       text(name, ": got ", to_text(value.sizes()), ", expected ", to_text(own.sizes())));
}

void check_finite_entry(std::string_view op, std::string_view name, const Tensor& value) {
  if (ops::first_non_finite(value) < 0) return;
  const bool is_written = op == "save" || op == "checkpoint";
  fail(Errc::non_finite, op,
       text(name, ": got a non-finite entry, expected finite ones",
            is_written ? ". The file could not be read again, so it was not written" : ""));
}

void check_before_writing(std::string_view op, const NamedParameters& named) {
  const NoGrad guard;
  for (const auto& [name, parameter] : named) {
    ops::check_loaded(op, name, parameter);
    check_loadable(op, name, parameter, parameter.detach());
  }
}

void write_state_file(std::string_view op, const std::string& path, std::string_view kind,
                      const StateFile& file) {
  SafetensorsMetadata metadata = file.metadata;
  metadata["format"] = "spiraltorch";
  metadata.insert_or_assign("format_version", std::string(1, '1'));
  metadata["kind"] = std::string(kind);
  metadata[kSafetensorsChecksum];  // filled in on writing
  metadata[kManifolds] = to_json(file.manifolds);
  if (!file.hyperboloids.empty()) metadata[kHyperboloids] = to_json(file.hyperboloids);
  if (!file.rims.empty()) metadata[kRims] = to_json(file.rims);
  if (!file.modules.empty()) metadata[kModules] = Json(file.modules).dump();
  std::vector<SafetensorsEntry> entries;
  std::vector<std::shared_ptr<const float>> kept;
  for (const auto& [name, tensor] : file.tensors) {
    ops::check_loaded(op, name, tensor);
    kept.push_back(tensor.host());
    const std::span values(kept.back().get(), static_cast<std::size_t>(tensor.size()));
    const Sizes sizes = tensor.ndim() > 2 ? tensor.sizes() : Sizes(tensor.shape());
    entries.push_back({name, "F32", {sizes.begin(), sizes.end()}, std::as_bytes(values)});
  }
  write_safetensors(op, path, std::move(entries), metadata);
}

namespace {

StateFile read_state(std::string_view op, const std::string& path, std::string_view kind,
                     SafetensorsReader& reader) {
  const SafetensorsFile& raw = reader.header();
  const auto expect = [&](const char* key, std::string_view value) {
    const auto found = raw.metadata.find(key);
    if (found != raw.metadata.end() && found->second == value) return;
    throw FormatError(
        op, text("file '", path, "', metadata '", key, "': got ",
                 found == raw.metadata.end() ? "none" : found->second, ", expected '", value, "'"));
  };
  expect("format", "spiraltorch");
  expect("format_version", "1");
  expect("kind", kind);
  StateFile out;
  out.manifolds = numbers_in(op, path, raw, kManifolds);
  out.hyperboloids = numbers_in(op, path, raw, kHyperboloids);
  out.rims = numbers_in(op, path, raw, kRims);
  out.modules =
      json_in<MetadataByPlace>(op, path, raw.metadata, kModules, "texts by module and key");
  reader.read([&](const SafetensorsEntry& entry) {
    return add_entry(op, entry, entry.name, false, out.tensors);
  });
  out.metadata = raw.metadata;
  return out;
}

}  // namespace

StateFile read_state_file(std::string_view op, const std::string& path, std::string_view kind) {
  SafetensorsReader reader(op, path);
  return reader.checked([&] { return read_state(op, path, kind, reader); });
}

std::map<std::string, double> manifolds_of(const NamedParameters& named, std::string_view prefix) {
  return curvatures_on<PoincareBall>(named, prefix);
}

std::map<std::string, double> hyperboloids_of(const NamedParameters& named,
                                              std::string_view prefix) {
  return curvatures_on<Lorentz>(named, prefix);
}

std::map<std::string, double> rims_of(const NamedParameters& named, std::string_view prefix) {
  std::map<std::string, double> out;
  for (const auto& [name, parameter] : named) {
    const auto* ball = std::get_if<PoincareBall>(&parameter.manifold());
    if (ball != nullptr && ball->rim() != kBallMax) out.emplace(text(prefix, name), ball->rim());
  }
  return out;
}

void check_rims(std::string_view op, const std::map<std::string, double>& rims,
                const NamedParameters& named, std::string_view prefix) {
  for (const auto& [name, parameter] : named) {
    const auto found = rims.find(text(prefix, name));
    if (found == rims.end() || found->second <= rim_of(parameter.manifold())) continue;
    fail(Errc::invalid_value, op,
         text("parameter '", name, "': got points of a ball with rim ", found->second,
              ", expected one of ", rim_of(parameter.manifold()),
              " at most (make the module with that rim)"));
  }
}

void check_manifolds(std::string_view op, const std::map<std::string, double>& manifolds,
                     const NamedParameters& named, std::string_view prefix) {
  check_curvatures_on<PoincareBall>(op, manifolds, named, prefix);
}

void check_hyperboloids(std::string_view op, const std::map<std::string, double>& hyperboloids,
                        const NamedParameters& named, std::string_view prefix) {
  check_curvatures_on<Lorentz>(op, hyperboloids, named, prefix);
}

MetadataByPlace metadata_of(const Module& module) {
  MetadataByPlace all;
  if (!module.metadata().empty()) all.emplace("", module.metadata());
  for (const auto& [path, part] : module.named_descendants()) {
    if (!part->metadata().empty()) all.emplace(path, part->metadata());
  }
  return all;
}

void set_metadata_of(Module& module, const MetadataByPlace& metadata, std::string_view prefix) {
  const auto take = [&](const std::string& path, Module& part) {
    const auto found = metadata.find(text(prefix, path));
    if (found == metadata.end()) return;
    for (const auto& [key, value] : found->second) part.set_metadata(key, value);
  };

  // The encoding of a later training would hide the one that the file has for a part.
  for (const std::string key : {detail::kTableKey, detail::kTextsKey}) {
    const auto has_key = [&](const auto& place) { return place.second.contains(key); };
    const auto saved = std::ranges::find_if(metadata, has_key);
    if (!prefix.empty() || saved == metadata.end() || !module.metadata().contains(key)) continue;
    if (saved->first.empty() || saved->second.at(key) == module.metadata().at(key)) continue;
    module.set_metadata(key, "");
    if (key == detail::kTableKey) module.set_metadata(detail::kClassesKey, "");
  }
  take("", module);
  for (const auto& [path, part] : module.named_descendants()) take(path, *part);
}

void store_steps(const NamedParameters& named, SafetensorsMetadata& metadata) {
  std::map<std::string, std::int64_t> counts;
  for (const auto& [name, parameter] : named) {
    // Loading gives the least bound's count to a parameter without an entry.
    const std::int64_t steps = known_steps(parameter).value_or(detail::kStepsToLeastBound);
    if (steps != detail::kStepsToLeastBound) counts.emplace(name, steps);
  }
  if (!counts.empty()) metadata[kSteps] = Json(counts).dump();
}

namespace {

// The values are copied, so that training can continue while the file is written.
StateFile state_file_of(const Module& module) {
  const NoGrad guard;
  const detail::ModelLock lock(module, detail::ModelLock::Purpose::read);
  const NamedParameters named = module.named_parameters();
  check_before_writing("save", named);
  StateFile file{.manifolds = manifolds_of(named), .rims = rims_of(named)};
  const auto add_copy = [&file](const std::string& name, const Tensor& x) {
    ops::check_loaded("save", name, x);
    file.tensors.emplace_back(name, x.device().is_cpu() ? x.clone() : x.to({}));
  };
  for (const auto& [name, parameter] : named) add_copy(name, parameter);
  for (const auto& [name, buffer] : module.named_buffers()) add_copy(name, buffer);
  file.modules = metadata_of(module);
  file.hyperboloids = hyperboloids_of(named);
  store_description(module, named, file.metadata);
  store_steps(named, file.metadata);
  store_coordinates(named, file.metadata);
  return file;
}

}  // namespace

void Module::save(const std::string& path) const {
  write_state_file("save", path, "state_dict", state_file_of(*this));
}

void Module::save(std::ostream& out) const { save(StreamPath(out)); }

LoadReport Module::load(std::istream& in, bool strict, bool cast, std::string_view prefix) {
  return load(StreamPath(in), strict, cast, prefix);
}

LoadReport Module::load(const std::string& path, bool strict, bool cast, std::string_view prefix) {
  SafetensorsReader reader("load", path);
  return reader.checked([&] {
    return load_stored_state("load", path, reader, *this,
                             {.strict = strict, .cast = cast, .prefix = prefix});
  });
}

std::string_view scope_of_model(const SafetensorsFile& raw) {
  const auto has = [&](const char* key, std::string_view value) {
    const auto found = raw.metadata.find(key);
    return found != raw.metadata.end() && found->second == value;
  };
  return has("format", "spiraltorch") && has("kind", "checkpoint") ? "model/" : "";
}

std::map<std::string, Sizes> shapes_of_model(std::string_view op, const SafetensorsFile& raw) {
  const std::string_view scope = scope_of_model(raw);
  std::map<std::string, Sizes> out;
  for (const SafetensorsEntry& entry : raw.entries) {
    if (!entry.name.starts_with(scope)) continue;
    out.emplace(entry.name.substr(scope.size()), shape_of(op, entry));
  }
  return out;
}

namespace {

// Returns the names and shapes of the model's tensors in a file.
std::vector<StoredName> stored_names_in(const SafetensorsFile& raw) {
  const std::string_view scope = scope_of_model(raw);
  std::map<std::string, std::string> places = stored_places(raw.metadata);
  std::vector<StoredName> out;
  for (const SafetensorsEntry& entry : raw.entries) {
    if (!entry.name.starts_with(scope)) continue;
    const std::optional<Sizes> sizes = stored_sizes_of(entry);
    const Shape shape = sizes ? sizes->matrix() : Shape{};
    const std::string name = entry.name.substr(scope.size());
    out.push_back({name, shape, std::move(places[name])});
  }
  return out;
}

// Returns the modules' metadata. A file that is read only in part does not describe the outputs.
MetadataByPlace metadata_to_load(std::string_view op, const std::string& path,
                                 const SafetensorsFile& raw, bool is_read_whole) {
  auto texts =
      json_in<MetadataByPlace>(op, path, raw.metadata, kModules, "texts by module and key");
  for (auto& [place, kept] : texts) {
    kept.erase(kFollowedVariance);  // only `resume` restores it
    if (is_read_whole) continue;
    kept.erase(detail::kClassesKey);
    kept.erase(kScoresKey);
  }
  return texts;
}

// Gives the tensors what the file knows of their training.
void attach_origins(std::string_view op, const std::string& path, const SafetensorsFile& raw,
                    std::string_view prefix, const StateDict& state) {
  const auto steps = steps_in(op, path, raw);
  const StoredCoordinates coordinates(op, path, raw.metadata);
  for (const auto& [name, value] : state) {
    const std::string stored = text(prefix, name);
    StateOrigin origin{.coordinates = coordinates.of(stored, value.shape())};
    if (const auto found = steps.find(stored); found != steps.end()) origin.steps = found->second;
    value.impl()->storage->origin = std::make_shared<StateOrigin>(std::move(origin));
  }
}

}  // namespace

LoadReport load_stored_state(std::string_view op, const std::string& path,
                             SafetensorsReader& reader, Module& module,
                             const LoadOptions& options) {
  // Match the file with the module.
  const NoGrad guard;
  const SafetensorsFile& raw = reader.header();
  const std::string scope = text(scope_of_model(raw), options.prefix);
  Match match(op, text("file '", path, "', names"), module,
              names_below(op, options.prefix, stored_names_in(raw)), options.strict);
  const NamedParameters& named = match.own.parameters;
  check_manifolds(op, numbers_in(op, path, raw, kManifolds), named, scope);
  check_hyperboloids(op, numbers_in(op, path, raw, kHyperboloids), named, scope);
  check_rims(op, numbers_in(op, path, raw, kRims), named, scope);

  // Read what the module has a use for.
  const std::set<std::string> foreign(match.left.unexpected.begin(), match.left.unexpected.end());
  StateDict state;
  reader.read([&](const SafetensorsEntry& entry) -> SafetensorsReader::Take {
    if (!entry.name.starts_with(scope)) return {};
    const std::string name = entry.name.substr(scope.size());
    if (foreign.contains(name)) return {};
    return add_entry(op, entry, name, options.cast, state);
  });
  attach_origins(op, path, raw, options.prefix, state);
  const MetadataByPlace texts = metadata_to_load(op, path, raw, match.left.unexpected.empty());

  // The file has been read by now, so predictions wait only while the values are copied.
  const detail::ModelLock lock(module, detail::ModelLock::Purpose::write);
  if (options.compares_settings) {
    compare_settings(op, path, raw.metadata, describe_model(module, named), options.prefix,
                     options.strict);
  }
  load_state(module, match, {state.begin(), state.end()}, true, Source::temporary);
  if (options.strict && raw.metadata.contains(kManifolds)) state_scores(module, "");
  set_metadata_of(module, texts, options.prefix);
  return std::move(match.left);
}

}  // namespace spiraltorch::nn
