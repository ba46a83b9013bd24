#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/safetensors.hpp"
#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// Modules' metadata by their path in the one that is stored: "", "0.", "0.inner.".
using MetadataByPlace = std::map<std::string, std::map<std::string, std::string>>;

/// Tensors with what a state file records beside them. On disk: safetensors in canonical form, F32
/// of shape [rows, cols], with metadata `format` "spiraltorch", `format_version` "1", `kind` and
/// `manifolds`, a JSON object of the ball parameters' curvatures; `rims` has those of their rims
/// that are not the usual ones, `modules` the modules' own metadata, `hyperboloids` the
/// curvatures of the parameters on hyperboloids, and `layers` their classes and settings.
struct StateFile {
  std::map<std::string, double> manifolds{};
  std::map<std::string, double> rims{};
  StateDict tensors{};
  SafetensorsMetadata metadata{};  ///< further entries
  MetadataByPlace modules{};
  std::map<std::string, double> hyperboloids{};
};

/// Throws `non_finite` for an entry that readers refuse because it is not finite.
void check_finite_entry(std::string_view op, std::string_view name, const Tensor& value);
/// Throws for a parameter that loading would refuse, so that its file replaces no good one.
void check_before_writing(std::string_view op, const NamedParameters& named);

/// `kind` is "state_dict" or "checkpoint"; `io`.
SPIRALTORCH_API void write_state_file(std::string_view op, const std::string& path,
                                      std::string_view kind, const StateFile& file);
/// Reads a file that `write_state_file` wrote with this kind; `FormatError` for others.
[[nodiscard]] SPIRALTORCH_API StateFile read_state_file(std::string_view op,
                                                        const std::string& path,
                                                        std::string_view kind);

/// The curvatures of the parameters on balls, by name after `prefix`.
[[nodiscard]] SPIRALTORCH_API std::map<std::string, double> manifolds_of(
    const NamedParameters& named, std::string_view prefix = {});
/// Returns the curvatures of the parameters on hyperboloids, by name after `prefix`.
[[nodiscard]] SPIRALTORCH_API std::map<std::string, double> hyperboloids_of(
    const NamedParameters& named, std::string_view prefix = {});
/// Their balls' rims, of those that have one of their own.
[[nodiscard]] SPIRALTORCH_API std::map<std::string, double> rims_of(const NamedParameters& named,
                                                                    std::string_view prefix = {});
/// The metadata of a module and all below it.
[[nodiscard]] SPIRALTORCH_API MetadataByPlace metadata_of(const Module& module);
/// Adds it to the modules whose places, put behind `prefix`, are the recorded ones.
SPIRALTORCH_API void set_metadata_of(Module& module, const MetadataByPlace& metadata,
                                     std::string_view prefix = {});
/// `curvature_mismatch` where a recorded curvature is not the parameter's.
SPIRALTORCH_API void check_manifolds(std::string_view op,
                                     const std::map<std::string, double>& manifolds,
                                     const NamedParameters& named, std::string_view prefix = {});
/// Throws `curvature_mismatch` if a parameter is not on the hyperboloid that is recorded for it.
SPIRALTORCH_API void check_hyperboloids(std::string_view op,
                                        const std::map<std::string, double>& hyperboloids,
                                        const NamedParameters& named, std::string_view prefix = {});
/// `invalid_value` where a parameter's ball ends before a recorded rim, so that points would move.
SPIRALTORCH_API void check_rims(std::string_view op, const std::map<std::string, double>& rims,
                                const NamedParameters& named, std::string_view prefix = {});

/// Throws `shape_mismatch` unless a stored value fits a tensor. A file has a vector as one row.
void check_stored_sizes(std::string_view op, std::string_view name, const Tensor& value,
                        const Tensor& own);

}  // namespace spiraltorch::nn
