// Sources over files that may change while a loader exists.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "spiraltorch/data/sample.hpp"

namespace spiraltorch::data {

using SourcePtr = std::shared_ptr<const SampleSource>;
using OpenFiles = std::function<SourcePtr(const std::vector<std::string>& paths)>;

/// Returns the source that `open` creates from these files. If a file changes, the source is
/// reopened, including its header and index, when its size is next requested or an epoch starts.
[[nodiscard]] SourcePtr follow_files(const char* op, const std::vector<std::string>& paths,
                                     OpenFiles open);

/// Returns the source to use for one pass: the current version of a `follow_files` source, or else
/// `source` itself.
[[nodiscard]] SourcePtr current_version(const SourcePtr& source);

/// Returns the row count on which splits are based, given the source's current count `rows`. For a
/// `follow_files` source, the count is fixed at the first call, so that no row moves between
/// splits. Later calls warn if the source has grown, and throw if it has shrunk.
[[nodiscard]] std::int64_t rows_to_divide(const SampleSource& source, std::int64_t rows);

}  // namespace spiraltorch::data
