#include "io/stored_text.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "io/encoding.hpp"
#include "io/formats.hpp"
#include "io/unpack.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {

StoredText::StoredText(const char* op, std::string path, std::optional<std::string> encoding)
    : op_(op), path_(std::move(path)), encoding_(std::move(encoding)) {
  if (!is_regular(path_)) {
    file_ = std::make_shared<File>(op_, *stream());
    return;
  }
  auto file = std::make_shared<File>(op_, path_);
  std::array<char, 8> bytes{};
  const std::string_view head(bytes.data(), file->read(0, bytes.data(), bytes.size()));
  for (const Format& f : formats()) {
    if (f.text || f.graph || f.begins == nullptr || !f.begins(head)) continue;
    throw FormatError(
        op_, text(path_, ": got ", f.title, ", expected a text: save its table as CSV"), Errc::io);
  }
  const auto offset = utf8_offset(head, encoding_);
  if (is_packed(path_, head) || !offset) return;
  file_ = std::move(file);
  offset_ = *offset;
}

std::unique_ptr<ByteSource> StoredText::stream() const { return open_text(op_, path_, encoding_); }

std::unique_ptr<ByteSource> StoredText::whole() const {
  const std::lock_guard lock(mutex_);
  return file_ ? open_range(file_, offset_, std::numeric_limits<std::uint64_t>::max()) : stream();
}

std::unique_ptr<ByteSource> StoredText::part(std::uint64_t begin, std::uint64_t end) const {
  std::unique_lock lock(mutex_);
  if (!file_) {
    lock.unlock();  // copying may take long, and an interrupt handler may request a part too
    auto file = std::make_shared<File>(op_, *stream());
    lock.lock();
    if (!file_) file_ = std::move(file);
  }
  return open_range(file_, offset_ + begin, std::max(end, offset_ + end));
}

}  // namespace spiraltorch::io
