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

/// The source that `open` makes of these files. It is opened again, with its header and index, when
/// its size is requested or an epoch starts after one of them has changed.
[[nodiscard]] SourcePtr follow_files(const char* op, const std::vector<std::string>& paths,
                                     OpenFiles open);

/// The source for one pass: the present version of followed files, or else `source` itself.
[[nodiscard]] SourcePtr current_version(const SourcePtr& source);

/// The number of rows to divide into parts, of a source that has `rows` now. For followed files it
/// stays what it was at the first call, because a row must never move from one part to another. It
/// warns if there are more rows now, and throws if there are fewer.
[[nodiscard]] std::int64_t rows_to_divide(const SampleSource& source, std::int64_t rows);

}  // namespace spiraltorch::data
