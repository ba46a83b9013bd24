#include "io/zip.hpp"

#include <zlib.h>

#include <algorithm>
#include <new>
#include <utility>

#include "base/shown.hpp"
#include "base/unicode.hpp"
#include "spiraltorch/base/text.hpp"

// The record layouts are those of PKWARE's APPNOTE.TXT. minizip cannot replace this file: its
// version in Debian 12 misreads the ZIP64 fields of the directory.
namespace spiraltorch::io {
namespace {

using namespace std::string_view_literals;

constexpr unsigned kStored = 0, kDeflated = 8;

// Reads a little-endian integer of `bytes` bytes. The caller has checked the bounds.
std::uint64_t zip_number(std::string_view text, std::size_t at, std::size_t bytes) {
  std::uint64_t out = 0;
  for (std::size_t i = bytes; i > 0; --i) {
    out = out << 8U | static_cast<unsigned char>(text[at + i - 1]);
  }
  return out;
}

std::string_view zip_method_name(unsigned method) {
  constexpr std::pair<unsigned, std::string_view> kMethods[]{
      {9, "Deflate64"}, {12, "bzip2"}, {14, "LZMA"}, {93, "Zstandard"}, {95, "xz"}, {98, "PPMd"}};
  for (const auto& [number, name] : kMethods) {
    if (number == method) return name;
  }
  return "an unusual method";
}

// Inflates a member, and verifies its size and CRC against the directory.
class ZipBytes final : public ByteSource {
 public:
  ZipBytes(ArchiveBytes errors, std::unique_ptr<ByteSource> from, bool deflated, std::uint64_t size,
           std::uint32_t checksum)
      : errors_(std::move(errors)),
        from_(std::move(from)),
        deflated_(deflated),
        left_(size),
        checksum_(checksum) {
    if (!deflated_) return;
    out_.resize(kPiece);
    if (inflateInit2(&state_, -MAX_WBITS) != Z_OK) throw std::bad_alloc();
  }
  ~ZipBytes() override {
    if (deflated_) (void)inflateEnd(&state_);
  }

  std::string_view next() override {
    const std::string_view piece = deflated_ ? inflated() : from_->next();
    if (piece.size() > left_) refuse("more data than the archive's directory says");
    left_ -= piece.size();
    if (!piece.empty()) {
      sum_ = crc32_z(sum_, reinterpret_cast<const Bytef*>(piece.data()), piece.size());
    } else if (left_ > 0) {
      refuse("its end, too early");
    } else if (sum_ != checksum_) {
      refuse("data with another checksum");
    }
    return piece;
  }

 private:
  std::string_view inflated() {
    while (!ended_) {
      if (state_.avail_in == 0) {
        const std::string_view more = from_->next();
        if (more.empty()) refuse("its end, too early");
        state_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(more.data()));
        state_.avail_in = static_cast<uInt>(more.size());
      }
      state_.next_out = reinterpret_cast<Bytef*>(out_.data());
      state_.avail_out = static_cast<uInt>(out_.size());
      const int code = inflate(&state_, Z_NO_FLUSH);
      ended_ = code == Z_STREAM_END;
      if (code != Z_OK && !ended_ && code != Z_BUF_ERROR) refuse("damaged data");
      const std::size_t given = out_.size() - state_.avail_out;
      if (given > 0) return {out_.data(), given};
    }
    return {};
  }
  [[noreturn]] void refuse(std::string_view got) const {
    errors_.refuse(got, "the compressed data (the file may be damaged or truncated)");
  }

  ArchiveBytes errors_;
  std::unique_ptr<ByteSource> from_;
  bool deflated_;
  std::uint64_t left_;
  std::uint32_t checksum_;
  uLong sum_ = 0;
  z_stream state_{};
  bool ended_ = false;
  std::vector<char> out_;
};

}  // namespace

ZipArchive::ZipArchive(ArchiveBytes bytes) : Archive(std::move(bytes)) {
  const Directory directory = find_directory();
  const std::string text = bytes_.read(directory.begin, directory.size);
  for (std::string_view rest = text; !rest.empty();) rest.remove_prefix(take_entry(rest));
}

// Finds the central directory through the end record, or through the ZIP64 record before it.
ZipArchive::Directory ZipArchive::find_directory() const {
  constexpr std::string_view kEndMark = "PK\x05\x06", kWideMark = "PK\x06\x06",
                             kLocator = "PK\x06\x07";
  constexpr std::size_t kEndSize = 22, kLocatorSize = 20, kWideSize = 56, kLongestComment = 0xFFFF;
  constexpr std::uint64_t kWide = 0xFFFFFFFF;
  constexpr std::string_view kDirectory = "the directory of a zip archive (it may be cut)";
  const std::uint64_t size = bytes_.file->size();
  const std::uint64_t tail =
      std::min<std::uint64_t>(size, kEndSize + kLongestComment + kLocatorSize);
  const std::string text = bytes_.read(size - tail, tail);
  const std::size_t at =
      text.size() < kEndSize ? std::string::npos : text.rfind(kEndMark, text.size() - kEndSize);
  if (at == std::string::npos) bytes_.refuse("no end", kDirectory);
  Directory out{zip_number(text, at + 16, 4), zip_number(text, at + 12, 4)};
  std::uint64_t end = size - tail + at;
  const bool wide =
      out.begin == kWide || out.size == kWide || zip_number(text, at + 8, 2) == 0xFFFF;
  if (wide && at >= kLocatorSize && text.compare(at - kLocatorSize, 4, kLocator) == 0) {
    end = zip_number(text, at - kLocatorSize + 8, 8);
    const std::string record = bytes_.read(end, kWideSize);
    if (!record.starts_with(kWideMark)) bytes_.refuse("another offset", kDirectory);
    out = {zip_number(record, 48, 8), zip_number(record, 40, 8)};
  }
  if (out.begin > end || out.size > end - out.begin) bytes_.refuse("another offset", kDirectory);
  return out;
}

// Reads the first entry of `directory`, and returns its length.
std::size_t ZipArchive::take_entry(std::string_view directory) {
  constexpr std::size_t kFixedBytes = 46;
  constexpr std::uint64_t kWide = 0xFFFFFFFF;
  constexpr unsigned kWideField = 1, kEncrypted = 1;
  const auto number = [&](std::size_t at, std::size_t bytes) {
    return zip_number(directory, at, bytes);
  };
  const bool whole = directory.starts_with("PK\x01\x02") && directory.size() >= kFixedBytes;
  const std::size_t name = whole ? number(28, 2) : 0, more = whole ? number(30, 2) : 0;
  const std::size_t size = kFixedBytes + name + more + (whole ? number(32, 2) : 0);
  if (!whole || size > directory.size()) {
    bytes_.refuse("damaged data in the directory", "a record for each file");
  }
  Entry entry{.method = static_cast<unsigned>(number(10, 2)),
              .encrypted = (number(8, 2) & kEncrypted) != 0,
              .checksum = static_cast<std::uint32_t>(number(16, 4)),
              .packed = number(20, 4),
              .size = number(24, 4),
              .header = number(42, 4)};
  // The ZIP64 extra field holds, in this order, the numbers that do not fit 32 bits.
  for (std::string_view rest = directory.substr(kFixedBytes + name, more); rest.size() >= 4;) {
    std::string_view field = rest.substr(4, zip_number(rest, 2, 2));
    const bool wide = zip_number(rest, 0, 2) == kWideField;
    rest.remove_prefix(4 + field.size());
    for (std::uint64_t* value : {&entry.size, &entry.packed, &entry.header}) {
      if (!wide || *value != kWide || field.size() < 8) continue;
      *value = zip_number(field, 0, 8);
      field.remove_prefix(8);
    }
  }
  std::string own(directory.substr(kFixedBytes, name));
  std::replace(own.begin(), own.end(), '\\', '/');
  if (find_invalid_utf8(own)) own = printable(own);
  if (!own.empty() && own.back() != '/') {
    names_.push_back(std::move(own));
    entries_.push_back(entry);
  }
  return size;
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
  if (entry.size > most_unpacked(entry.packed)) {
    refuse(
        text(entry.packed, " bytes that become ", entry.size),
        text("at most ", most_unpacked(entry.packed), ": extract it first if the size is correct"));
  }
}

std::unique_ptr<ByteSource> ZipArchive::open(std::size_t file) const {
  constexpr std::size_t kFixedBytes = 30;
  check(file);
  const Entry& entry = entries_[file];
  const std::string header = bytes_.read(entry.header, kFixedBytes);
  const std::uint64_t begin =
      entry.header + kFixedBytes + zip_number(header, 26, 2) + zip_number(header, 28, 2);
  const std::uint64_t size = bytes_.file->size();
  if (!header.starts_with(kBeginning) || begin > size || entry.packed > size - begin) {
    bytes_.refuse(text("no data of '", names_[file], "' where its directory says"), "them there");
  }
  return std::make_unique<ZipBytes>(ArchiveBytes{bytes_.op, path_of(file), bytes_.code, nullptr},
                                    open_range(bytes_.file, begin, begin + entry.packed),
                                    entry.method == kDeflated, entry.size, entry.checksum);
}

}  // namespace spiraltorch::io
