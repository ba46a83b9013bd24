#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <optional>
#include <ostream>
#include <utility>

#include "base/interruptions.hpp"
#include "base/non_copyable.hpp"
#include "base/partial_files.hpp"
#include "base/safetensors.hpp"
#include "base/stream_path.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/file_not_found.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "system/file.hpp"

namespace spiraltorch {
namespace {

namespace fs = std::filesystem;

// Where a path leads: a link stays, and the file behind it is replaced, or made.
fs::path behind_links(fs::path path) {
  std::error_code error;
  if (!fs::is_symlink(path, error)) return path;
  if (fs::exists(path, error)) {
    const fs::path real = fs::canonical(path, error);
    return error ? path : real;
  }
  constexpr int kMostLinks = 40;  // as Linux has it
  for (int i = 0; i < kMostLinks && fs::is_symlink(path, error); ++i) {
    path = path.parent_path() / fs::read_symlink(path, error);
  }
  return path;
}

// An open file that is closed, and a temporary one that is removed, whatever happens. What cannot
// be replaced is written to: a pipe, a device, an open file of this process, a file that is mounted
// by itself or whose folder takes no other.
class Target : NonCopyable {
 public:
  Target(std::string_view op, const std::string& path)
      : op_(op), path_(path), place_(behind_links(system::path_of(path))) {
    // What stands there was written by others, who may go on.
    if (const int own = system::own_file(path); own >= 0) {
      is_pipe_ = done_ = true;
      file_ = system::duplicate(own);
      if (file_ < 0) refuse();
      return;
    }
    if (system::is_device(path)) {
      is_pipe_ = true;
      open_in_place();
      return;
    }
    const std::string place = system::text_of(place_);
    const auto former = system::facts_of(place);
    for (int attempt = 0; attempt < 1000 && file_ < 0; ++attempt) {
      name_ = partial_name(place_);
      // Nobody else opens it before it has the former file's rights.
      file_ = system::create(system::text_of(name_), former.has_value());
      if (file_ < 0 && errno != EEXIST) break;
    }
    if (file_ >= 0) {
      if (former) system::give_rights(file_, place, *former);
      if (const auto now = system::facts_of(file_)) remove_leftovers(place_, now->modified);
      return;
    }
    const int cause = errno;
    const bool closed = cause == EACCES || cause == EPERM || cause == EROFS;
    if (closed && former) {
      open_in_place();
      return;
    }
    errno = cause;
    refuse();
  }
  ~Target() {
    if (file_ >= 0) system::close(file_);
    std::error_code ignored;
    if (!done_) fs::remove(name_, ignored);
  }

  /// Whether what is there is lost once writing begins, as far as it is a regular file.
  [[nodiscard]] bool overwrites() const noexcept { return is_regular_ && done_; }

  /// Room for so many bytes, before anything is overwritten.
  void reserve(std::uint64_t bytes) {
    if (!system::make_room(file_, bytes)) refuse();
  }

  void write(std::span<const std::byte> bytes) {
    written_ += bytes.size();
    while (!bytes.empty()) {
      check_interrupt();
      if (is_pipe_ && is_interruptible() && !system::is_ready(file_, system::Ready::to_write)) {
        continue;
      }
      // A pipe that takes more takes so much of it at once.
      const std::size_t most = is_pipe_ && is_interruptible() ? system::pipe_part() : kPart;
      const std::int64_t written = system::write(file_, bytes.data(), std::min(bytes.size(), most));
      if (written < 0 && errno == EINTR) continue;
      if (written <= 0) refuse();
      bytes = bytes.subspan(static_cast<std::size_t>(written));
    }
  }

  // False: all is to be written again, into the file itself.
  [[nodiscard]] bool finish() {
    if (overwrites() && !system::cut(file_, written_)) refuse();
    if (!system::flush(file_)) refuse();
    if (!system::close(std::exchange(file_, -1))) refuse();
    if (done_) return true;
    if (!system::replace(system::text_of(name_), system::text_of(place_))) {
      if (errno != EBUSY) refuse();
      std::error_code ignored;
      fs::remove(name_, ignored);
      open_in_place();
      return false;
    }
    done_ = true;
    system::flush_folder(place_.parent_path());
    return true;
  }

 private:
  static constexpr std::size_t kPart = std::size_t{1} << 23;  // bytes written at once

  [[noreturn]] void refuse() const {
    const std::error_code reason(errno, std::generic_category());
    fail_to_open(op_, path_, reason, "write");
  }

  void open_in_place() {
    done_ = true;
    written_ = 0;
    while ((file_ = system::open_to_write(path_)) < 0) {
      if (errno != EINTR) refuse();
      check_interrupt_now();  // a pipe waits for its reader
    }
    const auto found = system::facts_of(file_);
    is_regular_ = found && found->is_regular;
  }

  std::string_view op_;
  const std::string& path_;
  fs::path place_;
  fs::path name_;
  std::uint64_t written_ = 0;
  int file_ = -1;
  bool is_regular_ = false;  // and written in place
  bool done_ = false;
  bool is_pipe_ = false;  // or a device
};

}  // namespace

void write_file(std::string_view op, const std::string& path, const ProduceBytes& produce) {
  if (path.find('\0') != std::string::npos) {
    fail(Errc::invalid_value, op, text("path: got '", path, "', expected one without NULs"));
  }
  if (std::ostream* out = StreamPath::output(path)) {
    produce([out](std::span<const std::byte> bytes) {
      out->write(reinterpret_cast<const char*>(bytes.data()),
                 static_cast<std::streamsize>(bytes.size()));
    });
    out->flush();
    require(out->good(), Errc::io, op, "cannot write to the stream");
    return;
  }
  Target file(op, path);
  std::optional<NoInterrupt> whole;  // of a file that is not replaced half would be lost
  do {
    if (file.overwrites()) {
      whole.emplace();
      std::uint64_t size = 0;
      produce([&size](std::span<const std::byte> bytes) { size += bytes.size(); });
      file.reserve(size);
    }
    produce([&file](std::span<const std::byte> bytes) { file.write(bytes); });
  } while (!file.finish());
}

void write_file(std::string_view op, const std::string& path,
                std::span<const std::span<const std::byte>> parts) {
  write_file(op, path, [parts](const PutBytes& put) {
    for (const auto part : parts) put(part);
  });
}

}  // namespace spiraltorch
