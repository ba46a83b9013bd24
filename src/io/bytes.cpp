#include "io/bytes.hpp"

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <istream>
#include <optional>
#include <vector>

#include "base/interruptions.hpp"
#include "base/long_call.hpp"
#include "base/stream_path.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/file_not_found.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "system/file.hpp"

namespace spiraltorch::io {
namespace {

[[noreturn]] void cannot_open(const char* op, const std::string& path) {
  fail_to_open(op, path, {errno, std::generic_category()});
}

[[noreturn]] void cannot_read(const char* op, const std::string& path) {
  fail(Errc::io, op,
       text("file: got a read error in '", path, "' (", std::strerror(errno), "), expected data"));
}

// Rejects a NUL in the path, at which the system would truncate it and open another file.
int open_to_read(const std::string& path) {
  if (path.find('\0') != std::string::npos) {
    errno = EINVAL;
    return -1;
  }
  for (;;) {
    const int opened = system::open_to_read(path);
    if (opened >= 0 || errno != EINTR) return opened;
    check_interrupt_now();  // opening a pipe blocks until it has a writer
  }
}

// Reads sequentially, which works for pipes and devices too. A regular file is read by offset,
// because a forked process shares the descriptor's position.
class Stream final : public ByteSource {
 public:
  Stream(const char* op, std::string path)
      : op_(op),
        path_(std::move(path)),
        descriptor_(path_ == kStandardInput ? system::kInput : open_to_read(path_)) {
    if (descriptor_ < 0) cannot_open(op_, path_);
    buffer_.resize(kPiece);
    if (is_regular(path_) && system::own_file(path_) < 0) offset_ = 0;
  }
  ~Stream() override {
    if (descriptor_ != system::kInput) system::close(descriptor_);
  }

  std::string_view next() override {
    for (;;) {
      check_interrupt();
      if (is_interruptible() && !system::is_ready(descriptor_, system::Ready::to_read)) {
        continue;
      }
      const std::int64_t got =
          offset_ ? system::read_at(descriptor_, *offset_, buffer_.data(), buffer_.size())
                  : system::read(descriptor_, buffer_.data(), buffer_.size());
      if (got >= 0) {
        if (offset_) *offset_ += static_cast<std::uint64_t>(got);
        LongCall::read(static_cast<std::size_t>(got));
        return {buffer_.data(), static_cast<std::size_t>(got)};
      }
      if (errno != EINTR) cannot_read(op_, path_);
    }
  }

 private:
  const char* op_;
  std::string path_;
  int descriptor_;
  std::optional<std::uint64_t> offset_;
  std::vector<char> buffer_;
};

class Range final : public ByteSource {
 public:
  Range(std::shared_ptr<const File> file, std::uint64_t begin, std::uint64_t end)
      : file_(std::move(file)), at_(begin), end_(end) {
    buffer_.resize(static_cast<std::size_t>(std::min<std::uint64_t>(kPiece, end - begin)));
  }
  std::string_view next() override {
    check_interrupt();
    const auto want = static_cast<std::size_t>(std::min<std::uint64_t>(buffer_.size(), end_ - at_));
    const std::size_t got = file_->read(at_, buffer_.data(), want);
    at_ += got;
    LongCall::read(got);
    return {buffer_.data(), got};
  }

 private:
  std::shared_ptr<const File> file_;
  std::uint64_t at_;
  std::uint64_t end_;
  std::vector<char> buffer_;
};

class StreamBytes final : public ByteSource {
 public:
  StreamBytes(const char* op, std::istream& in) : in_(in), buffer_(kPiece) {
    require(in.good() && in.rdbuf() != nullptr, Errc::io, op,
            "cannot read the stream: it has failed or ended");
  }
  std::string_view next() override {
    check_interrupt();
    const auto got = in_.rdbuf()->sgetn(buffer_.data(), std::ssize(buffer_));
    return {buffer_.data(), static_cast<std::size_t>(got)};
  }

 private:
  std::istream& in_;
  std::vector<char> buffer_;
};

int nameless_file(const char* op) {
  std::error_code error;
  const std::string name =
      system::text_of(std::filesystem::temp_directory_path(error) / "spiraltorch-");
  const int descriptor = error ? -1 : system::create_nameless(name);
  if (descriptor < 0) {
    fail(Errc::io, op,
         text("temporary file: got '", name, "' (", std::strerror(errno),
              "), expected room for an unpacked copy (TMPDIR names another folder)"));
  }
  return descriptor;
}

}  // namespace

std::string_view Lookahead::next() {
  if (coming_.empty()) return from_->next();
  return std::exchange(coming_, {});
}

std::string_view Lookahead::ahead(std::size_t bytes) {
  while (coming_.size() < bytes) {
    if (coming_.data() != gathered_.data()) coming_ = gathered_.assign(coming_);
    const std::string_view more = from_->next();
    if (gathered_.empty() && more.size() >= bytes) return coming_ = more;
    gathered_.append(more);
    coming_ = gathered_;
    if (more.empty()) break;
  }
  return coming_;
}

File::File(const char* op, std::string path)
    : op_(op), path_(std::move(path)), descriptor_(open_to_read(path_)) {
  if (descriptor_ < 0) cannot_open(op, path_);
  const auto facts = system::facts_of(descriptor_);
  if (facts && facts->is_regular) return;
  system::close(descriptor_);
  fail(Errc::io, op, text("cannot open '", path_, "': not a regular file"));
}

File::File(const char* op, ByteSource& from)
    : op_(op), path_("temporary file"), descriptor_(nameless_file(op)) {
  try {
    for (std::string_view piece = from.next(); !piece.empty(); piece = from.next()) {
      while (!piece.empty()) {
        const std::int64_t written = system::write(descriptor_, piece.data(), piece.size());
        if (written < 0 && errno == EINTR) continue;
        if (written < 0) {
          fail(Errc::io, op_,
               text("temporary file: got a write error (", std::strerror(errno),
                    "), expected room for an unpacked copy (TMPDIR names another folder)"));
        }
        piece.remove_prefix(static_cast<std::size_t>(written));
      }
    }
  } catch (...) {
    system::close(descriptor_);
    throw;
  }
}

File::~File() { system::close(descriptor_); }

std::uint64_t File::size() const {
  const auto facts = system::facts_of(descriptor_);
  if (!facts) cannot_read(op_, path_);
  return facts->size;
}

std::size_t File::read(std::uint64_t offset, char* to, std::size_t bytes) const {
  std::size_t done = 0;
  while (done < bytes) {
    const std::int64_t got = system::read_at(descriptor_, offset + done, to + done, bytes - done);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) cannot_read(op_, path_);
    if (got == 0) break;
    done += static_cast<std::size_t>(got);
  }
  return done;
}

bool is_regular(const std::string& path) {
  if (path == kStandardInput || StreamPath::input(path) != nullptr) return false;
  const auto facts = system::facts_of(path);
  return facts && facts->is_regular;
}

std::int64_t size_to_read(const std::string& path) {
  const auto facts = is_regular(path) ? system::facts_of(path) : std::nullopt;
  return facts ? static_cast<std::int64_t>(facts->size) : 0;
}

std::unique_ptr<ByteSource> open_file(const char* op, const std::string& path) {
  if (std::istream* in = StreamPath::input(path)) return std::make_unique<StreamBytes>(op, *in);
  return std::make_unique<Stream>(op, path);
}

std::unique_ptr<ByteSource> open_range(std::shared_ptr<const File> file, std::uint64_t begin,
                                       std::uint64_t end) {
  return std::make_unique<Range>(std::move(file), begin, end);
}

std::string first_bytes(const std::string& path) {
  if (const auto facts = system::facts_of(path); !facts || !facts->is_regular) return {};
  std::string start(4096, '\0');
  std::ifstream file(system::path_of(path), std::ios::binary);
  start.resize(static_cast<std::size_t>(file.read(start.data(), std::ssize(start)).gcount()));
  return start;
}

// A safetensors file begins with an 8-byte little-endian length, followed by JSON. The top three
// bytes of the length are NUL, which rules out a text file.
bool is_safetensors(const std::string& path) {
  const std::string start = first_bytes(path);
  return start.size() > 8 && start[8] == '{' && start[7] == 0 && start[6] == 0 && start[5] == 0;
}

bool has_format(const std::string& path, std::string_view name) {
  const std::string mark = spiraltorch::text(R"("format":"spiraltorch.)", name, '/');
  return is_safetensors(path) && first_bytes(path).find(mark) != std::string::npos;
}

}  // namespace spiraltorch::io
