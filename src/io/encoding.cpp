#include "io/encoding.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "io/unpack.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "system/encoding.hpp"

namespace spiraltorch::io {
namespace {

using namespace std::string_view_literals;

constexpr std::string_view kUtf8 = "UTF-8";

// The converter's names, with their spellings in lower case and without '-', '_' and spaces. Stored
// models hold these spellings. Other names are passed on as they are.
constexpr std::pair<std::string_view, std::string_view> kEncodingNames[]{
    {kUtf8, "utf8 utf8sig ascii"},
    {"UTF-16LE", "utf16 utf16le"},
    {"UTF-16BE", "utf16be"},
    {"ISO-8859-1", "iso88591 latin1 l1"},
    {"ISO-8859-2", "iso88592 latin2"},
    {"ISO-8859-15", "iso885915 latin9"},
    {"CP437", "cp437 ibm437"},
    {"CP850", "cp850 ibm850"},
    {"CP852", "cp852 ibm852"},
    {"CP858", "cp858 ibm858"},
    {"CP866", "cp866 ibm866"},
    {"CP1250", "cp1250 windows1250"},
    {"CP1251", "cp1251 windows1251"},
    {"CP1252", "cp1252 windows1252"},
    {"CP1253", "cp1253 windows1253"},
    {"CP1254", "cp1254 windows1254"},
    {"CP1257", "cp1257 windows1257"},
    {"KOI8-R", "koi8r koi8"},
    {"MACINTOSH", "macintosh macroman"}};

// Byte order marks. That of UTF-32LE begins with that of UTF-16LE, so it comes first.
constexpr std::size_t kLongestMark = 4;
constexpr std::pair<std::string_view, std::string_view> kEncodingMarks[]{
    {kUtf8, kByteOrderMark},
    {"UTF-32LE", "\xFF\xFE\0\0"sv},
    {"UTF-32BE", "\0\0\xFE\xFF"sv},
    {"UTF-16LE", "\xFF\xFE"},
    {"UTF-16BE", "\xFE\xFF"}};

struct TextEncoding {
  std::string name;      // the converter's
  std::size_t mark = 0;  // the bytes of the byte order mark
};

TextEncoding encoding_of(std::string_view head, const std::optional<std::string>& given) {
  for (const auto& [name, mark] : kEncodingMarks) {
    if (head.starts_with(mark)) return {std::string(name), mark.size()};
  }
  return {given ? converter_name(*given) : std::string(kUtf8)};
}

class Decoded final : public ByteSource {
 public:
  Decoded(const char* op, std::string path, const TextEncoding& encoding,
          std::unique_ptr<ByteSource> from, Errc code)
      : op_(op),
        path_(std::move(path)),
        name_(encoding.name),
        converter_(name_),
        from_(std::move(from)),
        code_(code),
        place_(encoding.mark) {
    if (converter_.is_known()) return;
    fail(Errc::invalid_value, op,
         text("encoding: got '", shown(name_),
              "', expected one that this system can convert, such as windows-1252 or shift_jis (a "
              "minimal container may lack the C library's converters)"));
  }

  std::string_view next() override {
    line_ += std::count(out_.begin(), out_.end(), '\n');
    out_.clear();
    while (out_.empty()) {
      const std::string_view more = from_->next();
      if (more.empty()) {
        if (!cut_.empty()) bad(cut_);
        converter_.finish(out_);
        break;
      }
      const std::string_view in = cut_.empty() ? more : std::string_view(cut_.append(more));
      const std::size_t taken = converter_.decode(in, out_);
      place_ += taken;
      std::string left(in.substr(taken));
      if (left.size() >= kLongestCharacter) bad(left);
      cut_ = std::move(left);
    }
    return out_;
  }

 private:
  static constexpr std::size_t kLongestCharacter = 8;

  [[noreturn]] void bad(std::string_view left) const {
    const auto line = line_ + std::count(out_.begin(), out_.end(), '\n');
    throw FormatError(
        op_,
        text(path_, path_.empty() ? "" : ", ", "line ", line, ": got '", shown(left.substr(0, 1)),
             "' at byte ", place_, " of the file, expected ", shown(name_),
             " text (the option encoding names another)"),
        code_);
  }

  const char* op_;
  std::string path_;
  std::string name_;
  system::Encoding converter_;
  std::unique_ptr<ByteSource> from_;
  Errc code_;
  std::string cut_;  // the start of a character that continues in the next chunk
  std::string out_;
  std::uint64_t place_;  // offset of the next byte
  std::int64_t line_ = 1;
};

}  // namespace

std::string converter_name(std::string_view encoding) {
  std::string spelling = small_letters(encoding);
  std::erase_if(spelling, [](char c) { return c == '-' || c == '_' || c == ' '; });
  for (const auto& [name, spellings] : kEncodingNames) {
    if (is_listed(spellings, spelling)) return std::string(name);
  }

  // glibc's Shift JIS changes '~' and '\'. Its superset CP932 keeps them, but older musl lacks it.
  if (is_listed("shiftjis sjis", spelling) && system::Encoding("CP932").is_known()) return "CP932";
  std::string name(encoding);
  if (!system::Encoding(name).is_known()) std::ranges::replace(name, '_', '-');
  return name;
}

std::optional<std::size_t> utf8_offset(std::string_view head,
                                       const std::optional<std::string>& encoding) {
  const TextEncoding found = encoding_of(head, encoding);
  return found.name == kUtf8 ? std::optional(found.mark) : std::nullopt;
}

std::unique_ptr<ByteSource> decoded(const char* op, const std::string& path,
                                    std::unique_ptr<ByteSource> from,
                                    const std::optional<std::string>& encoding, Errc code) {
  auto bytes = std::make_unique<Lookahead>(std::move(from));
  const TextEncoding found = encoding_of(bytes->ahead(kLongestMark), encoding);
  bytes->skip(found.mark);
  if (found.name == kUtf8) return bytes;
  return std::make_unique<Decoded>(op, path, found, std::move(bytes), code);
}

std::unique_ptr<ByteSource> open_text(const char* op, const std::string& path,
                                      const std::optional<std::string>& encoding) {
  return decoded(op, path, open_bytes(op, path), encoding);
}

}  // namespace spiraltorch::io
