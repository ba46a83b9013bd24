#include "io/zip.hpp"

#include <minizip/unzip.h>

#include <algorithm>
#include <exception>
#include <utility>

#include "base/shown.hpp"
#include "base/unicode.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

constexpr unsigned kStored = 0, kDeflated = 8;

std::string_view zip_method_name(std::uint64_t method) {
  constexpr std::pair<unsigned, std::string_view> kMethods[]{
      {9, "Deflate64"}, {12, "bzip2"}, {14, "LZMA"}, {93, "Zstandard"}, {95, "xz"}, {98, "PPMd"}};
  for (const auto& [number, name] : kMethods) {
    if (number == method) return name;
  }
  return "an unusual method";
}

// A handle of minizip that reads an archive's `File`. Each member that is read has its own.
class Unzip : NonCopyable {
 public:
  explicit Unzip(ArchiveBytes bytes) : bytes_(std::move(bytes)), size_(bytes_.file->size()) {
    zlib_filefunc64_def calls{};
    calls.opaque = this;
    calls.zopen64_file = [](voidpf self, const void*, int) { return self; };
    calls.zread_file = [](voidpf self, voidpf, void* to, uLong size) {
      return static_cast<uLong>(of(self).read(static_cast<char*>(to), size));
    };
    calls.ztell64_file = [](voidpf self, voidpf) -> ZPOS64_T { return of(self).at_; };
    calls.zseek64_file = [](voidpf self, voidpf, ZPOS64_T offset, int origin) {
      Unzip& zip = of(self);
      if (origin == ZLIB_FILEFUNC_SEEK_CUR) offset += zip.at_;
      if (origin == ZLIB_FILEFUNC_SEEK_END) offset += zip.size_;
      zip.at_ = offset;
      return offset <= zip.size_ ? 0L : -1L;
    };
    calls.zclose_file = calls.zerror_file = [](voidpf, voidpf) { return 0; };
    handle_.reset(unzOpen2_64("", &calls));
    check(handle_ != nullptr, "no directory");
  }

  [[nodiscard]] unzFile get() const noexcept { return handle_.get(); }

  // Throws the file's error, if there was one, or else a FormatError unless the call succeeded.
  void check(bool has_succeeded, std::string_view got) const {
    if (thrown_) std::rethrow_exception(thrown_);
    if (!has_succeeded) bytes_.refuse(got, "a whole zip archive (it may be damaged or truncated)");
  }

 private:
  static Unzip& of(voidpf self) { return *static_cast<Unzip*>(self); }

  // minizip reads its records byte by byte, hence the buffer. No exception may unwind through it.
  std::size_t read(char* to, std::size_t size) noexcept try {
    constexpr std::size_t kBuffered = 4096;
    if (at_ < buffer_begin_ || at_ + size > buffer_begin_ + buffer_.size()) {
      buffer_begin_ = at_;
      buffer_.resize(std::max(size, kBuffered));
      buffer_.resize(bytes_.file->read(at_, buffer_.data(), buffer_.size()));
    }
    const std::size_t copied = buffer_.copy(to, size, at_ - buffer_begin_);
    at_ += copied;
    return copied;
  } catch (...) {
    thrown_ = std::current_exception();
    return 0;
  }

  ArchiveBytes bytes_;
  std::uint64_t size_;
  std::uint64_t at_ = 0;
  std::uint64_t buffer_begin_ = 0;
  std::string buffer_;
  std::exception_ptr thrown_;
  std::unique_ptr<std::remove_pointer_t<unzFile>, int (*)(unzFile)> handle_{nullptr, unzClose};
};

// The bytes of a member, whose size and CRC are verified at their end.
class ZipBytes final : public ByteSource {
 public:
  ZipBytes(ArchiveBytes bytes, std::uint64_t record, std::uint64_t size)
      : zip_(std::move(bytes)), left_(size), piece_(std::min<std::uint64_t>(size, kPiece), '\0') {
    zip_.check(
        unzSetOffset64(zip_.get(), record) == UNZ_OK && unzOpenCurrentFile(zip_.get()) == UNZ_OK,
        "no data where the directory says");
  }

  std::string_view next() override {
    if (left_ == 0) return {};
    const int size =
        unzReadCurrentFile(zip_.get(), piece_.data(), static_cast<unsigned>(piece_.size()));
    zip_.check(size > 0, size == 0 ? "its end, too early" : "damaged data");
    left_ -= static_cast<std::uint64_t>(size);
    if (left_ == 0) {
      zip_.check(unzCloseCurrentFile(zip_.get()) == UNZ_OK, "data with another checksum");
    }
    return {piece_.data(), static_cast<std::size_t>(size)};
  }

 private:
  Unzip zip_;
  std::uint64_t left_;
  std::string piece_;
};

}  // namespace

ZipArchive::ZipArchive(ArchiveBytes bytes) : Archive(std::move(bytes)) {
  constexpr std::size_t kLongestName = 0xFFFF;
  constexpr unsigned kEncrypted = 1;
  const Unzip zip(bytes_);
  unz_global_info64 whole{};
  zip.check(unzGetGlobalInfo64(zip.get(), &whole) == UNZ_OK, "no directory");

  std::string buffer(kLongestName, '\0');
  for (std::uint64_t i = 0; i < whole.number_entry; ++i) {
    unz_file_info64 info{};
    zip.check((i == 0 ? unzGoToFirstFile(zip.get()) : unzGoToNextFile(zip.get())) == UNZ_OK &&
                  unzGetCurrentFileInfo64(zip.get(), &info, buffer.data(), kLongestName, nullptr, 0,
                                          nullptr, 0) == UNZ_OK,
              "damaged data in the directory");
    std::string name = buffer.substr(0, info.size_filename);
    std::ranges::replace(name, '\\', '/');
    if (name.empty() || name.back() == '/') continue;
    names_.push_back(find_invalid_utf8(name) ? printable(name) : name);
    entries_.push_back({info.compression_method, (info.flag & kEncrypted) != 0,
                        info.compressed_size, info.uncompressed_size, unzGetOffset64(zip.get())});
  }
}

void ZipArchive::check(std::size_t file) const {
  const Entry& entry = entries_[file];
  const auto refuse = [&](std::string_view got, std::string_view expected) {
    ArchiveBytes{bytes_.op, path_of(file), bytes_.code, nullptr}.refuse(got, expected);
  };
  if (entry.encrypted) refuse("a file with a password", "one without: unpack it first");
  if (entry.method != kStored && entry.method != kDeflated) {
    refuse(
        text("data compressed by ", zip_method_name(entry.method), " (method ", entry.method, ")"),
        "deflated data: unpack it first");
  }
  if (entry.packed > bytes_.file->size()) {
    refuse("more compressed bytes than the archive has", "a whole zip archive");
  }
  if (entry.size > most_unpacked(entry.packed)) {
    refuse(
        text(entry.packed, " bytes that become ", entry.size),
        text("at most ", most_unpacked(entry.packed), ": extract it first if the size is correct"));
  }
}

std::unique_ptr<ByteSource> ZipArchive::open(std::size_t file) const {
  check(file);
  return std::make_unique<ZipBytes>(
      ArchiveBytes{bytes_.op, path_of(file), bytes_.code, bytes_.file}, entries_[file].record,
      entries_[file].size);
}

}  // namespace spiraltorch::io
