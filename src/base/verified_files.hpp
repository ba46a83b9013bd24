// The files whose checksum this process has verified, so that reading a part costs only that part.
#pragma once

#include <cstdint>
#include <functional>

#include "system/file_identity.hpp"

namespace spiraltorch {

/// Calls `verify`, which throws for a damaged file, unless it has already succeeded for a file with
/// the same stamp and header hash. The stamp must have been taken before the file was read.
void verify_once(const system::FileStamp& stamp, std::uint64_t header_hash,
                 const std::function<void()>& verify);

}  // namespace spiraltorch
