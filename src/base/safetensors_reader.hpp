// Reading a safetensors file piece by piece, so that it is never in memory beside its tensors.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/non_copyable.hpp"
#include "base/safetensors_types.hpp"
#include "spiraltorch/base/error.hpp"
#include "system/file_identity.hpp"

namespace spiraltorch {

/// Reads one consistent version of a file or throws `FormatError`, even if the file changes
/// meanwhile. The checksum covers exactly the bytes that the caller gets. The file is not
/// memory-mapped, because truncating a mapped file would kill the process. The constructor reads
/// a stream whole, and refuses a pipe.
class SafetensorsReader : NonCopyable {
 public:
  /// Receives the next piece of an entry. No element is split between pieces, whatever its type.
  using Take = std::function<void(std::span<const std::byte> piece)>;

  /// Reads the header.
  SafetensorsReader(std::string_view op, std::string path);

  /// Returns the metadata and the entries, whose `bytes` must not be used.
  [[nodiscard]] const SafetensorsFile& header() const noexcept { return layout_.file; }

  /// Passes each entry's bytes to the function that `taker_of` returns for it. An empty function
  /// skips the entry. The bytes are known to be intact only once this call has returned.
  void read(const std::function<Take(const SafetensorsEntry&)>& taker_of);

  /// Calls `use`, which examines the header and calls `read`. If `use` rejects a file that is
  /// damaged, the error about the damage is thrown instead.
  template <class Use>
  auto checked(const Use& use) {
    try {
      return use();
    } catch (const Error&) {
      if (!has_verdict_) read([](const SafetensorsEntry&) { return Take(); });
      throw;
    }
  }

 private:
  struct Descriptor : NonCopyable {
    int number = -1;
    ~Descriptor();
  };

  [[nodiscard]] bool read_header();
  void read_at(std::uint64_t offset, std::span<std::byte> to);
  void read_entries(const std::function<Take(const SafetensorsEntry&)>& taker_of, bool verifies);
  void check_unchanged();

  std::string_view op_;
  std::string path_;
  Descriptor file_;
  std::optional<system::FileStamp> stamp_;  // taken before the first byte was read
  std::vector<std::byte> start_;            // the bytes before the tensors
  SafetensorsLayout layout_;
  bool has_verdict_ = false;  // whether the file was found intact, damaged or changed
};

/// Throws the `FormatError` for a file that was written to while it was read.
[[noreturn]] void refuse_changed_file(std::string_view op, const std::string& path);

}  // namespace spiraltorch
