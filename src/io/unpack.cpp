#include "io/unpack.hpp"

#include <lzma.h>
#include <zlib.h>
#include <zstd.h>

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>
#include <vector>

#include "base/non_copyable.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

using namespace std::string_view_literals;

// The largest decompression window. It is zstd's default limit, and twice what xz -9 needs.
constexpr std::size_t kLookBack = std::size_t{1} << 27;

// The bytes that one decompression step consumed and produced.
struct Step {
  std::size_t taken = 0;
  std::size_t given = 0;
  bool whole = false;  // whether the stream may end here
  std::string_view fault{};
};

class Method : NonCopyable {
 public:
  virtual ~Method() = default;
  virtual Step step(std::string_view in, std::span<char> out, bool last) = 0;
};

class Gzip final : public Method {
 public:
  Gzip() {
    constexpr int kGzipOnly = 16 + MAX_WBITS;
    require(inflateInit2(&state_, kGzipOnly) == Z_OK, Errc::out_of_memory, "read",
            "gzip: out of memory");
  }
  ~Gzip() override { (void)inflateEnd(&state_); }

  Step step(std::string_view in, std::span<char> out, bool) override {
    if (between_) {  // zero padding or another member may follow a member
      const std::size_t zeros = std::min(in.find_first_not_of('\0'), in.size());
      if (zeros > 0 || in.empty()) return {.taken = zeros, .whole = true};
      if (in[0] != '\x1F') return {.fault = "more after the end of the compressed data"};
      (void)inflateReset(&state_);
    }
    state_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(in.data()));
    state_.avail_in = static_cast<uInt>(in.size());
    state_.next_out = reinterpret_cast<Bytef*>(out.data());
    state_.avail_out = static_cast<uInt>(out.size());
    const int code = inflate(&state_, Z_NO_FLUSH);
    between_ = code == Z_STREAM_END;
    Step done{.taken = in.size() - state_.avail_in,
              .given = out.size() - state_.avail_out,
              .whole = between_};
    if (code != Z_OK && code != Z_STREAM_END && code != Z_BUF_ERROR) {
      done.fault = state_.msg == nullptr ? "damaged data"sv : state_.msg;
    }
    return done;
  }

 private:
  z_stream state_{};
  bool between_ = false;
};

class Zstd final : public Method {
 public:
  Zstd() : state_(ZSTD_createDStream()) {
    if (state_ == nullptr) fail(Errc::out_of_memory, "read", "zstd: out of memory");
  }
  ~Zstd() override { ZSTD_freeDStream(state_); }

  Step step(std::string_view in, std::span<char> out, bool) override {
    ZSTD_inBuffer from{in.data(), in.size(), 0};
    ZSTD_outBuffer to{out.data(), out.size(), 0};
    const std::size_t code = ZSTD_decompressStream(state_, &to, &from);
    if (ZSTD_isError(code) != 0) return {.taken = from.pos, .fault = ZSTD_getErrorName(code)};
    if (from.pos > 0 || to.pos > 0) whole_ = code == 0;
    return {.taken = from.pos, .given = to.pos, .whole = whole_};
  }

 private:
  ZSTD_DStream* state_;
  bool whole_ = false;
};

class Xz final : public Method {
 public:
  Xz() {
    if (lzma_stream_decoder(&state_, kLookBack, LZMA_CONCATENATED) != LZMA_OK) {
      fail(Errc::out_of_memory, "read", "xz: out of memory");
    }
  }
  ~Xz() override { lzma_end(&state_); }

  Step step(std::string_view in, std::span<char> out, bool last) override {
    if (ended_) return {.whole = true};
    state_.next_in = reinterpret_cast<const std::uint8_t*>(in.data());
    state_.avail_in = in.size();
    state_.next_out = reinterpret_cast<std::uint8_t*>(out.data());
    state_.avail_out = out.size();
    const lzma_ret code = lzma_code(&state_, last ? LZMA_FINISH : LZMA_RUN);
    ended_ = code == LZMA_STREAM_END;
    return {.taken = in.size() - state_.avail_in,
            .given = out.size() - state_.avail_out,
            .whole = ended_,
            .fault = fault_of(code)};
  }

 private:
  static std::string_view fault_of(lzma_ret code) {
    switch (code) {
      case LZMA_OK:
      case LZMA_STREAM_END:
      case LZMA_BUF_ERROR:
        return {};
      case LZMA_FORMAT_ERROR:
        return "more after the end of the compressed data";
      case LZMA_MEMLIMIT_ERROR:
        return "a need of over 128 MiB";
      case LZMA_OPTIONS_ERROR:
        return "an unknown method or flag";
      default:
        return "damaged data";
    }
  }

  lzma_stream state_ = LZMA_STREAM_INIT;
  bool ended_ = false;
};

template <class T>
std::unique_ptr<Method> make() {
  return std::make_unique<T>();
}

struct Packing {
  std::string_view name;
  std::string_view suffix;
  std::string_view begins;
  std::unique_ptr<Method> (*method)();

  [[nodiscard]] bool is_at(std::string_view head) const {
    // zstd may begin with a skippable frame, 0x184D2A50 to 0x184D2A5F, as pzstd writes it.
    const bool is_skippable =
        head.size() > 3 && (head[0] & 0xF0) == 0x50 && head.substr(1, 3) == "\x2A\x4D\x18";
    return head.starts_with(begins) || (name == "zstd" && is_skippable);
  }
};
constexpr Packing kPackings[]{{"gzip", ".gz", "\x1F\x8B"sv, make<Gzip>},
                              {"zstd", ".zst", "\x28\xB5\x2F\xFD"sv, make<Zstd>},
                              {"xz", ".xz", "\xFD\x37zXZ\0"sv, make<Xz>}};
constexpr std::size_t kLongestBeginning = 6;

class Unpacked final : public ByteSource {
 public:
  Unpacked(const char* op, std::string path, const Packing& packing,
           std::unique_ptr<ByteSource> from)
      : op_(op),
        path_(std::move(path)),
        name_(packing.name),
        method_(packing.method()),
        from_(std::move(from)),
        out_(kPiece) {}

  std::string_view next() override {
    std::size_t given = 0;
    while (given == 0) {
      if (in_.empty() && !last_) {
        in_ = from_->next();
        read_ += in_.size();
        last_ = in_.empty();
      }
      const Step done = method_->step(in_, out_, last_);
      in_.remove_prefix(done.taken);
      given = done.given;
      if (!done.fault.empty()) bad(done.fault);
      if (!last_ || done.taken > 0 || given > 0) continue;
      if (done.whole) return {};
      bad("its end, too early,");
    }
    return {out_.data(), given};
  }

 private:
  [[noreturn]] void bad(std::string_view what) const {
    throw FormatError(op_, text("file: got ", what, " at byte ", read_ - in_.size(), " of '", path_,
                                "', expected ", name_, " data"));
  }

  const char* op_;
  std::string path_;
  std::string_view name_;
  std::unique_ptr<Method> method_;
  std::unique_ptr<ByteSource> from_;
  std::string_view in_;
  std::uint64_t read_ = 0;
  bool last_ = false;
  std::vector<char> out_;
};

}  // namespace

bool is_packed(const std::string& path, std::string_view head) {
  return std::any_of(std::begin(kPackings), std::end(kPackings), [&](const Packing& packing) {
    return packing.is_at(head) || path.ends_with(packing.suffix);
  });
}

std::string_view without_packing(std::string_view path) {
  for (const Packing& packing : kPackings) {
    if (path.ends_with(packing.suffix)) return path.substr(0, path.size() - packing.suffix.size());
  }
  return path;
}

std::unique_ptr<ByteSource> unpacked(const char* op, const std::string& path,
                                     std::unique_ptr<ByteSource> from) {
  auto bytes = std::make_unique<Lookahead>(std::move(from));
  const std::string_view head = bytes->ahead(kLongestBeginning);
  for (const Packing& packing : kPackings) {
    if (packing.is_at(head)) {
      return std::make_unique<Unpacked>(op, path, packing, std::move(bytes));
    }
  }
  for (const Packing& packing : kPackings) {
    if (!path.ends_with(packing.suffix)) continue;
    throw FormatError(op, text("file: got ", head.empty() ? "nothing" : "another beginning",
                               " at byte 0 of '", path, "', expected ", packing.name, " data"));
  }
  return bytes;
}

std::unique_ptr<ByteSource> open_bytes(const char* op, const std::string& path) {
  return unpacked(op, path, open_file(op, path));
}

}  // namespace spiraltorch::io
