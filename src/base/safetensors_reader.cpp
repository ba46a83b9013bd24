#include "base/safetensors_reader.hpp"

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

#include "base/checksum.hpp"
#include "base/safetensors_header.hpp"
#include "base/stream_path.hpp"
#include "base/verified_files.hpp"
#include "spiraltorch/base/file_not_found.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "system/file.hpp"

namespace spiraltorch {
namespace {

// A piece stays in the processor's cache between reading, hashing and converting it.
constexpr std::uint64_t kPieceBytes = std::uint64_t{1} << 18;

}  // namespace

void refuse_changed_file(std::string_view op, const std::string& path) {
  throw FormatError(op, text("file '", path,
                             "' was changed while it was read. Try again, and replace such a file "
                             "by renaming another one, as save does"));
}

SafetensorsReader::Descriptor::~Descriptor() {
  if (number >= 0) (void)system::close(number);
}

SafetensorsReader::SafetensorsReader(std::string_view op, std::string path)
    : op_(op), path_(std::move(path)) {
  if (read_header()) return;

  // Read the whole file instead, which also reports the error for a bad path.
  layout_ = {.file = read_safetensors(op_, path_)};
  has_verdict_ = true;
}

// Returns false if the input must be read whole.
bool SafetensorsReader::read_header() {
  const bool is_file = StreamPath::input(path_) == nullptr &&
                       path_.find('\0') == std::string::npos &&
                       !system::is_device(path_);  // a pipe must not be opened twice
  if (!is_file) return false;
  file_.number = system::open_without_writers(path_);
  if (file_.number < 0) return false;  // also on Windows, if the file is still open for writing
  stamp_ = system::stamp_of(file_.number);
  const auto facts = system::facts_of(file_.number);
  if (!facts || !facts->is_regular) return false;

  start_.resize(std::min<std::uint64_t>(facts->size, kLengthBytes + kSealed.size()));
  read_at(0, start_);
  if (const auto size = start_of_tensors(start_, facts->size)) {
    start_.resize(*size);
    read_at(0, start_);
  }
  check_unchanged();

  // If the header's length is invalid, parsing the first bytes throws the appropriate error.
  layout_ = parse_layout(op_, path_, start_, facts->size);
  return !layout_.has_long_metadata;
}

void SafetensorsReader::read_at(std::uint64_t offset, std::span<std::byte> to) {
  while (!to.empty()) {
    check_interrupt();
    const std::int64_t got = system::read_at(file_.number, offset, to.data(), to.size());
    if (got > 0) {
      offset += static_cast<std::uint64_t>(got);
      to = to.subspan(static_cast<std::size_t>(got));
    } else if (got == 0 || system::is_stale(errno)) {
      has_verdict_ = true;
      refuse_changed_file(op_, path_);
    } else if (errno != EINTR) {
      has_verdict_ = true;
      fail_to_open(op_, path_, {errno, std::generic_category()});
    }
  }
}

// Ignores the status change time (ctime), which also changes when another file is renamed onto this
// one.
void SafetensorsReader::check_unchanged() {
  const auto now = stamp_ ? system::stamp_of(file_.number) : std::nullopt;
  if (!now || (now->size == stamp_->size && now->modified == stamp_->modified)) return;
  has_verdict_ = true;
  refuse_changed_file(op_, path_);
}

void SafetensorsReader::read_entries(const std::function<Take(const SafetensorsEntry&)>& taker_of,
                                     bool verifies) {
  std::vector<std::byte> buffer;
  std::uint64_t begin = start_.size();
  std::uint64_t sum = verifies ? header_checksum(start_) : 0;
  for (std::size_t i = 0; i < layout_.sizes.size(); begin += layout_.sizes[i++]) {
    const Take take = taker_of(layout_.file.entries[i]);
    if (!take && !verifies) continue;
    RunningChecksum running(sum);
    for (std::uint64_t done = 0; done < layout_.sizes[i]; done += kPieceBytes) {
      const std::size_t size = std::min(kPieceBytes, layout_.sizes[i] - done);
      buffer.resize(std::max(buffer.size(), size));
      const std::span piece(buffer.data(), size);
      read_at(begin + done, piece);
      if (verifies) running.add(piece);
      if (take) take(piece);
    }
    sum = running.value();
  }

  has_verdict_ = true;
  check_unchanged();
  if (verifies) compare_checksum(op_, path_, layout_.file, hex_digits(sum));
}

void SafetensorsReader::read(const std::function<Take(const SafetensorsEntry&)>& taker_of) {
  if (layout_.file.storage != nullptr) {
    for (const SafetensorsEntry& entry : layout_.file.entries) {
      const Take take = taker_of(entry);
      for (std::size_t done = 0; take && done < entry.bytes.size(); done += kPieceBytes) {
        check_interrupt();
        take(entry.bytes.subspan(done,
                                 std::min<std::size_t>(kPieceBytes, entry.bytes.size() - done)));
      }
    }
    return;
  }

  bool is_read = false;
  const auto read_and_verify = [&] {
    read_entries(taker_of, true);
    is_read = true;
  };
  if (layout_.has_checksum) {
    stamp_ ? verify_once(*stamp_, checksum_of(start_, 0), read_and_verify) : read_and_verify();
  }
  if (!is_read) read_entries(taker_of, false);
}

SafetensorsFile detail::read_safetensors_header(std::string_view op, const std::string& path) {
  const SafetensorsReader reader(op, path);
  SafetensorsFile file{.metadata = reader.header().metadata, .entries = reader.header().entries};
  for (SafetensorsEntry& entry : file.entries) entry.bytes = {};
  return file;
}

}  // namespace spiraltorch
