#include "spiraltorch/nn/state_file.hpp"

#include <algorithm>
#include <cmath>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/json.hpp"
#include "base/stream_path.hpp"
#include "nn/loading.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/geometry/manifold.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/exchange.hpp"

namespace spiraltorch::nn {
namespace {

constexpr const char* kManifolds = "manifolds";
constexpr const char* kRims = "rims";
constexpr const char* kModules = "modules";  // texts by module and key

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

NumberType type_of(std::string_view op, const SafetensorsEntry& entry, bool cast) {
  if (entry.dtype == "F32") return NumberType::float32;
  if (cast && entry.dtype == "F64") return NumberType::float64;
  if (cast && entry.dtype == "F16") return NumberType::float16;
  if (cast && entry.dtype == "BF16") return NumberType::bfloat16;
  const bool is_float = entry.dtype == "F64" || entry.dtype == "F16" || entry.dtype == "BF16";
  fail(Errc::dtype, op,
       text("entry '", entry.name, "': got ", entry.dtype, ", expected F32",
            is_float ? " (cast=True rounds it)" : ""));
}

Shape shape_of(std::string_view op, const SafetensorsEntry& entry) {
  const auto& dims = entry.shape;
  if (dims.size() == 1 && dims[0] > 0) return {1, dims[0]};
  if (dims.size() == 2 && dims[0] > 0 && dims[1] > 0) return {dims[0], dims[1]};
  std::string got;
  for (const std::int64_t d : dims) got += text(got.empty() ? "" : ", ", d);
  fail(Errc::shape_mismatch, op,
       text("entry '", entry.name, "': got shape [", got, "], expected [rows, cols]"));
}

Tensor tensor_of(std::string_view op, const SafetensorsEntry& entry, bool cast) {
  const Shape shape = shape_of(op, entry);
  return from_array({entry.bytes.data(), type_of(op, entry, cast), shape.rows, shape.cols},
                    kOnHost);
}

}  // namespace

void write_state_file(std::string_view op, const std::string& path, std::string_view kind,
                      const StateFile& file) {
  SafetensorsMetadata metadata = file.metadata;
  metadata["format"] = "spiraltorch";
  metadata.insert_or_assign("format_version", std::string(1, '1'));
  metadata["kind"] = std::string(kind);
  metadata[kSafetensorsChecksum];  // filled in on writing
  metadata[kManifolds] = to_json(file.manifolds);
  if (!file.rims.empty()) metadata[kRims] = to_json(file.rims);
  if (!file.modules.empty()) metadata[kModules] = Json(file.modules).dump();
  std::vector<SafetensorsEntry> entries;
  std::vector<std::shared_ptr<const float>> kept;
  for (const auto& [name, tensor] : file.tensors) {
    kept.push_back(tensor.host());
    const std::span values(kept.back().get(), static_cast<std::size_t>(tensor.size()));
    entries.push_back({name, "F32", {tensor.rows(), tensor.cols()}, std::as_bytes(values)});
  }
  write_safetensors(op, path, std::move(entries), metadata);
}

StateFile read_state_file(std::string_view op, const std::string& path, std::string_view kind) {
  const SafetensorsFile raw = read_safetensors(op, path);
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
  out.manifolds =
      json_in<std::map<std::string, double>>(op, path, raw.metadata, kManifolds, "numbers by name");
  out.rims =
      json_in<std::map<std::string, double>>(op, path, raw.metadata, kRims, "numbers by name");
  out.modules =
      json_in<MetadataByPlace>(op, path, raw.metadata, kModules, "texts by module and key");
  for (const SafetensorsEntry& entry : raw.entries) {
    out.tensors.emplace_back(entry.name, tensor_of(op, entry, false));
  }
  out.metadata = raw.metadata;
  return out;
}

std::map<std::string, double> manifolds_of(const NamedParameters& named, std::string_view prefix) {
  std::map<std::string, double> out;
  for (const auto& [name, parameter] : named) {
    const double curvature = curvature_of(parameter.manifold());
    if (curvature != 0.0) out.emplace(text(prefix, name), curvature);
  }
  return out;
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
  for (const auto& [name, parameter] : named) {
    const auto found = manifolds.find(text(prefix, name));
    if (found == manifolds.end()) continue;
    const double own = curvature_of(parameter.manifold());
    if (own != 0.0 && curvatures_match(found->second, own)) continue;
    fail(Errc::curvature_mismatch, op,
         text("parameter '", name, "': got recorded curvature ", found->second, ", expected ",
              own == 0.0 ? "none" : text(own)));
  }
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
  take("", module);
  for (const auto& [path, part] : module.named_descendants()) take(path, *part);
}

void Module::save(const std::string& path) const {
  const NoGrad guard;
  const NamedParameters named = named_parameters();
  StateFile file{.manifolds = manifolds_of(named), .rims = rims_of(named)};
  for (const auto& [name, parameter] : named) file.tensors.emplace_back(name, parameter);
  for (const auto& [name, buffer] : named_buffers()) file.tensors.emplace_back(name, buffer);
  file.modules = metadata_of(*this);
  write_state_file("save", path, "state_dict", file);
}

void Module::save(std::ostream& out) const { save(StreamPath(out)); }

LoadReport Module::load(std::istream& in, bool strict, bool cast, std::string_view prefix) {
  return load(StreamPath(in), strict, cast, prefix);
}

LoadReport Module::load(const std::string& path, bool strict, bool cast, std::string_view prefix) {
  const NoGrad guard;
  const SafetensorsFile raw = read_safetensors("load", path);
  const auto has = [&](const char* key, std::string_view value) {
    const auto found = raw.metadata.find(key);
    return found != raw.metadata.end() && found->second == value;
  };
  const bool checkpoint = has("format", "spiraltorch") && has("kind", "checkpoint");
  const std::string scope = text(checkpoint ? "model/" : "", prefix);
  std::vector<std::string> names;
  for (const SafetensorsEntry& entry : raw.entries) names.push_back(entry.name);
  const OwnNames own(*this);
  LoadReport left = compare_names("load", text("file '", path, "', names"), own,
                                  names_below("load", scope, names), strict);
  const NamedParameters named = named_parameters();
  check_manifolds("load",
                  json_in<std::map<std::string, double>>("load", path, raw.metadata, kManifolds,
                                                         "numbers by name"),
                  named, scope);
  check_rims(
      "load",
      json_in<std::map<std::string, double>>("load", path, raw.metadata, kRims, "numbers by name"),
      named, scope);
  const std::set<std::string, std::less<>> foreign(left.unexpected.begin(), left.unexpected.end());
  StateDict state;
  for (const SafetensorsEntry& entry : raw.entries) {
    if (!entry.name.starts_with(scope)) continue;
    const std::string name = entry.name.substr(scope.size());
    if (!foreign.contains(name)) state.emplace_back(name, tensor_of("load", entry, cast));
  }
  const MetadataByPlace texts =
      json_in<MetadataByPlace>("load", path, raw.metadata, kModules, "texts by module and key");
  if (!state.empty()) (void)load_state_dict(state, strict);
  set_metadata_of(*this, texts, prefix);
  return left;
}

}  // namespace spiraltorch::nn
