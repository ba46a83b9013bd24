#pragma once

// Writes a text file record by record, with about a megabyte in memory. The exports of an embedding
// share it.

#include <cstddef>
#include <span>
#include <string>

#include "base/safetensors.hpp"
#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch {

/// Writes `buffer`, and then what `append(buffer, i)` adds for each i below `count`.
template <class Append>
void write_records(const char* op, const std::string& path, std::string buffer, std::size_t count,
                   const Append& append) {
  constexpr std::size_t kBufferBytes = std::size_t{1} << 20;
  write_file(op, path, [&](const PutBytes& put) {
    for (std::size_t i = 0; i < count; ++i) {
      check_interrupt();
      append(buffer, i);
      if (buffer.size() < kBufferBytes) continue;
      put(std::as_bytes(std::span(buffer)));
      buffer.clear();
    }
    put(std::as_bytes(std::span(buffer)));
  });
}

}  // namespace spiraltorch
