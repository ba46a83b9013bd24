#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "base/arrow.hpp"
#include "spiraltorch/base/api.hpp"
#include "spiraltorch/data/sources.hpp"

/// What readers of Arrow streams share.
namespace spiraltorch::data {

/// The name that errors of Arrow sources carry.
inline constexpr const char* kFromArrow = "from_arrow";

/// `invalid_value` for a stream that is released.
SPIRALTORCH_API void check_live(const ArrowArrayStream* stream);
/// The schema of record batches; FormatError for a stream of something else, `io` where it fails.
[[nodiscard]] SPIRALTORCH_API ArrowOwned<ArrowSchema> batch_schema(ArrowArrayStream* stream);
/// Number of a column; `out_of_range` for one that the schema lacks. `what` names the argument.
[[nodiscard]] SPIRALTORCH_API std::vector<std::int64_t> places_of(
    const ArrowSchema& schema, std::span<const dataset::Column> columns, const char* what);
/// Fetches the next batch; false at the end. FormatError for one that is no struct of rows.
[[nodiscard]] SPIRALTORCH_API bool next_batch(ArrowArrayStream* stream,
                                              ArrowOwned<ArrowArray>& batch);
/// Map of the rows of a batch that are there; null: all.
[[nodiscard]] SPIRALTORCH_API const unsigned char* valid_rows(const ArrowArray& batch);

}  // namespace spiraltorch::data
