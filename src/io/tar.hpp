// The tar reader.
#pragma once

#include <memory>

#include "io/archive_reader.hpp"

namespace spiraltorch::io {

/// Lists the members of a tar archive. Throws `FormatError` if it is damaged.
[[nodiscard]] std::shared_ptr<const Archive> open_tar(ArchiveBytes bytes);

}  // namespace spiraltorch::io
