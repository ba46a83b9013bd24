#include "io/encoding.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "io/code_pages.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/unicode.hpp"
#include "system/encoding.hpp"

namespace spiraltorch::io {
namespace {

using namespace std::string_view_literals;

constexpr std::size_t kUtfHead = 4;

// Appends UTF-8 for as much of `in` as possible. It stops before a truncated or invalid sequence.
class Decoder {
 public:
  Decoder() = default;
  virtual ~Decoder() = default;
  Decoder(const Decoder&) = delete;
  Decoder& operator=(const Decoder&) = delete;
  virtual std::size_t decode(std::string_view in, std::string& out) = 0;
};

class OneByte final : public Decoder {
 public:
  explicit OneByte(CodePage page) : page_(page) {}
  std::size_t decode(std::string_view in, std::string& out) override {
    for (std::size_t i = 0; i < in.size(); ++i) {
      const std::string_view character = page_[static_cast<unsigned char>(in[i])];
      if (character.empty()) return i;
      out.append(character);
    }
    return in.size();
  }

 private:
  CodePage page_;
};

class Utf16 final : public Decoder {
 public:
  explicit Utf16(bool big) : big_(big) {}
  std::size_t decode(std::string_view in, std::string& out) override {
    std::size_t i = 0;
    for (; i + 2 <= in.size(); i += 2) {
      std::uint32_t code = unit(in, i);
      if (code >= 0xD800 && code < 0xE000) {
        const std::uint32_t low = i + 4 <= in.size() ? unit(in, i + 2) : 0;
        if (code >= 0xDC00 || low < 0xDC00 || low >= 0xE000) break;
        code = 0x10000 + ((code - 0xD800) << 10) + (low - 0xDC00);
        i += 2;
      }
      append_utf8(out, code);
    }
    return i;
  }

 private:
  [[nodiscard]] std::uint32_t unit(std::string_view in, std::size_t i) const {
    const auto byte = [&](std::size_t k) {
      return std::uint32_t{static_cast<unsigned char>(in[k])};
    };
    return big_ ? byte(i) << 8 | byte(i + 1) : byte(i + 1) << 8 | byte(i);
  }
  bool big_;
};

class OfSystem final : public Decoder {
 public:
  explicit OfSystem(const std::string& name) : encoding_(name) {}
  [[nodiscard]] bool is_known() const noexcept { return encoding_.is_known(); }
  std::size_t decode(std::string_view in, std::string& out) override {
    return encoding_.decode(in, out);
  }

 private:
  system::Encoding encoding_;
};

class Decoded final : public ByteSource {
 public:
  Decoded(const char* op, std::string path, std::string name, std::unique_ptr<Decoder> decoder,
          std::unique_ptr<ByteSource> from, Errc code)
      : op_(op),
        path_(std::move(path)),
        name_(std::move(name)),
        decoder_(std::move(decoder)),
        from_(std::move(from)),
        code_(code) {}

  std::string_view next() override {
    line_ += std::count(out_.begin(), out_.end(), '\n');
    out_.clear();
    while (out_.empty()) {
      const std::string_view more = from_->next();
      if (more.empty()) {
        if (!cut_.empty()) bad(cut_);
        return {};
      }
      const std::string_view in = cut_.empty() ? more : std::string_view(cut_.append(more));
      const std::size_t taken = decoder_->decode(in, out_);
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
             "' at byte ", place_, " of the file, expected ", name_,
             " text (the option encoding names another)"),
        code_);
  }

  const char* op_;
  std::string path_;
  std::string name_;
  std::unique_ptr<Decoder> decoder_;
  std::unique_ptr<ByteSource> from_;
  Errc code_;
  std::string cut_;  // the start of a character that continues in the next chunk
  std::string out_;
  std::uint64_t place_ = 0;  // offset of the next byte
  std::int64_t line_ = 1;
};

// Normalises an encoding's name, so that "UTF-8", "utf_8" and "utf8" are equal.
std::string simplified(std::string_view name) {
  std::string out;
  for (const char c : name) {
    if (c != '-' && c != '_' && c != ' ') out.push_back(small_letter(c));
  }
  return out;
}

enum class Utf : std::uint8_t { none, eight, little, big };

Utf utf16_of(std::string_view head) {
  if (head.starts_with("\xFF\xFE"sv)) return Utf::little;
  if (head.starts_with("\xFE\xFF"sv)) return Utf::big;
  if (head.size() < kUtfHead) return Utf::none;
  const bool even = head[0] == '\0' && head[2] == '\0';
  const bool odd = head[1] == '\0' && head[3] == '\0';
  if (even == odd) return Utf::none;
  return odd ? Utf::little : Utf::big;
}

Utf utf_of(const std::optional<std::string>& encoding, std::string_view head) {
  if (!encoding) {
    const Utf found = utf16_of(head);
    return found == Utf::none ? Utf::eight : found;
  }
  const std::string name = simplified(*encoding);
  if (name == "utf8" || name == "utf8sig" || name == "ascii") return Utf::eight;
  if (name == "utf16le") return Utf::little;
  if (name == "utf16be") return Utf::big;
  if (name != "utf16") return Utf::none;
  return utf16_of(head) == Utf::big ? Utf::big : Utf::little;
}

std::unique_ptr<Decoder> decoder_of(const char* op, const std::string& encoding) {
  if (const auto page = code_page(simplified(encoding))) return std::make_unique<OneByte>(*page);
  auto of_system = std::make_unique<OfSystem>(encoding);
  if (!of_system->is_known()) {
    fail(Errc::invalid_value, op,
         text("encoding: got '", encoding,
              "', expected utf-8, utf-16, latin-1, windows-1252, cp850 or the like"));
  }
  return of_system;
}

}  // namespace

bool is_plain(std::string_view head, const std::optional<std::string>& encoding) {
  return utf_of(encoding, head) == Utf::eight;
}

std::unique_ptr<ByteSource> decoded(const char* op, const std::string& path,
                                    std::unique_ptr<ByteSource> from,
                                    const std::optional<std::string>& encoding, Errc code) {
  auto bytes = std::make_unique<Lookahead>(std::move(from));
  const Utf utf = utf_of(encoding, bytes->ahead(kUtfHead));
  if (utf == Utf::eight) return bytes;
  std::unique_ptr<Decoder> decoder;
  if (utf == Utf::none) {
    decoder = decoder_of(op, *encoding);
  } else {
    decoder = std::make_unique<Utf16>(utf == Utf::big);
  }
  return std::make_unique<Decoded>(op, path, encoding.value_or("UTF-16"), std::move(decoder),
                                   std::move(bytes), code);
}

}  // namespace spiraltorch::io
