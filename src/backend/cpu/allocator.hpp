#pragma once

#include <cstddef>
#include <cstdint>

#include "base/non_copyable.hpp"

namespace spiraltorch::cpu {

/// Memory aligned to 64 bytes. Released blocks are cached, since fresh pages cost more than most
/// elementwise kernels; the peak of the memory in use bounds the cache (`PageCache`). Throws
/// `out_of_memory`; sizes beyond what this process may use are refused before anything is touched.
[[nodiscard]] void* allocate(std::size_t bytes);
void release(void* memory, std::size_t bytes) noexcept;
/// Gives kept blocks back to the system; returns how many bytes.
std::size_t trim();
/// Memory that this process may use, of the machine and of its container.
[[nodiscard]] std::size_t whole_memory();

/// Memory of one call.
class Temporary : NonCopyable {
 public:
  explicit Temporary(std::int64_t floats)
      : bytes_(static_cast<std::size_t>(floats) * sizeof(float)), data_(allocate(bytes_)) {}
  ~Temporary() { release(data_, bytes_); }
  [[nodiscard]] float* get() const { return static_cast<float*>(data_); }

 private:
  std::size_t bytes_;
  void* data_;
};

}  // namespace spiraltorch::cpu
