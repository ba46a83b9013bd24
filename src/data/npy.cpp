#include "data/npy.hpp"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cstring>
#include <utility>

#include "data/batches.hpp"
#include "data/file_source.hpp"
#include "data/rounding.hpp"
#include "io/bytes.hpp"
#include "io/elements.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/data/sources.hpp"
#include "spiraltorch/tensor/samples.hpp"

namespace spiraltorch {
namespace {

using io::File;
constexpr const char* kName = "from_npy";
constexpr std::string_view kMagic = "\x93NUMPY";
// Reading over a gap of so many bytes costs about as much as another system call.
constexpr std::uint64_t kLongestGap = 8192;
constexpr std::int64_t kBlockBytes = std::int64_t{1} << 25;  // of the rows that are read together
constexpr std::size_t kCacheLine = 64;
constexpr std::size_t kTileColumns = 32;

/// The type of the elements of a file without a header, such as "u2".
struct RawType {
  std::string_view code;
};

/// A row of the file, and its position in the result.
struct WantedRow {
  std::uint64_t number;
  std::size_t position;
};

std::vector<WantedRow> in_file_order(std::span<const std::int64_t> numbers) {
  std::vector<WantedRow> out(numbers.size());
  for (std::size_t i = 0; i < out.size(); ++i) {
    out[i] = {static_cast<std::uint64_t>(numbers[i]), i};
  }
  std::ranges::sort(out, {}, &WantedRow::number);
  return out;
}

using ConvertRun = void (*)(const char* from, std::size_t step, std::span<float> to);

template <class T>
void convert_run(const char* from, std::size_t step, std::span<float> to) {
  for (std::size_t j = 0; j < to.size(); ++j) {
    T value;
    std::memcpy(&value, from + j * step, sizeof value);
    to[j] = value;
  }
}

// Returns null unless float32 holds every number of the type.
ConvertRun exact_converter(std::string_view type) {
  return type == "f4"   ? convert_run<float>
         : type == "u1" ? convert_run<std::uint8_t>
         : type == "u2" ? convert_run<std::uint16_t>
         : type == "i2" ? convert_run<std::int16_t>
                        : nullptr;
}

[[noreturn]] void bad(const File& file, std::string_view message) {
  throw FormatError(file.op(), text(file.path(), ": ", message));
}

// The rest of the header behind `'key':`, spaces skipped.
std::string_view value_of(const File& file, std::string_view header, const char* key) {
  const std::size_t at = header.find(text("'", key, "'"));
  const std::size_t colon = at == std::string_view::npos ? at : header.find(':', at);
  const std::size_t begin =
      colon == std::string_view::npos ? colon : header.find_first_not_of(' ', colon + 1);
  if (begin == std::string_view::npos) bad(file, text("got a header without ", key));
  return header.substr(begin);
}

/// One array as rows. It is not memory-mapped: the pages would count as the process's memory, and a
/// truncated file would end the process.
class Array {
 public:
  /// `advice` ends the error for a file of another format.
  explicit Array(const std::string& path, const char* op = kName, std::string_view advice = "")
      : file_(op, path) {
    const std::string header = read_header(advice);
    read_type(value_of(file_, header, "descr"));
    const bool fortran = value_of(file_, header, "fortran_order").substr(0, 4) == "True";
    read_shape(value_of(file_, header, "shape"), fortran);
    const std::uint64_t bytes = static_cast<std::uint64_t>(rows * cols) * size_;
    const std::uint64_t length = start_ + bytes;
    if (file_.size() < length) {
      bad(file_, text("got ", file_.size(), " bytes, expected ", length));
    }
  }

  /// One column without a header, as NumPy's `tofile` writes it.
  Array(const std::string& path, const char* op, RawType type) : file_(op, path) {
    read_type(text("'<", type.code, "'"));
    if (has_npy_header()) bad(file_, "got a .npy file, which names its own type; omit dtype");
    if (file_.size() % size_ != 0) {
      bad(file_, text("got ", file_.size(), " bytes, expected a multiple of ", size_,
                      ", the size of an element; check dtype"));
    }
    rows = static_cast<std::int64_t>(file_.size() / size_);
  }

  [[nodiscard]] Tensor gather(std::span<const WantedRow> wanted) const {
    Tensor out = Tensor::empty(std::ssize(wanted), cols);
    auto* to = static_cast<float*>(host_view(*out.buffer()));
    is_column_major() ? gather_columns(wanted, to) : gather_runs(wanted, cols, cols, to);
    return out;
  }

  /// Returns a row of `width` elements from each wanted element on, in the order of the file.
  [[nodiscard]] Tensor windows(std::span<const WantedRow> wanted, std::int64_t width) const {
    Tensor out = Tensor::empty(std::ssize(wanted), width);
    gather_runs(wanted, 1, width, static_cast<float*>(host_view(*out.buffer())));
    return out;
  }

  /// The same with the file's axes.
  [[nodiscard]] Tensor samples(std::span<const WantedRow> wanted) const {
    if (sizes_.ndim() == 1) return detail::flat_column(gather(wanted));
    return detail::with_sample_axes(gather(wanted), sizes_);
  }

  [[nodiscard]] bool is_column_major() const { return !axes_.empty() && cols > 1; }

  std::int64_t rows = 0;
  std::int64_t cols = 1;

 private:
  [[nodiscard]] static std::size_t count_near(std::span<const WantedRow> wanted,
                                              std::uint64_t stride) {
    std::size_t count = 1;
    while (count < wanted.size() &&
           (wanted[count].number - wanted[count - 1].number) * stride <= stride + kLongestGap &&
           (wanted[count].number - wanted[0].number) * stride < io::kPiece) {
      ++count;
    }
    return count;
  }

  void read_bytes(std::uint64_t offset, char* to, std::size_t length) const {
    if (file_.read(start_ + offset, to, length) < length) {
      bad(file_, "the file became shorter after it was opened");
    }
  }

  // Run n has `count` elements, and begins at element n·step.
  void gather_runs(std::span<const WantedRow> wanted, std::int64_t step, std::int64_t count,
                   float* to) const {
    const auto width = static_cast<std::size_t>(count);
    const std::uint64_t stride = static_cast<std::uint64_t>(step) * size_;
    std::vector<char> bytes;
    while (!wanted.empty()) {
      // Read the next rows that are close together, with the gaps between them.
      const auto near = wanted.first(count_near(wanted, stride));
      const std::uint64_t first = near.front().number;
      const std::size_t length = (near.back().number - first) * stride + width * size_;
      bytes.resize(std::max(bytes.size(), length));
      read_bytes(first * stride, bytes.data(), length);

      for (const auto& [number, position] : near) {
        convert(bytes.data() + (number - first) * stride, size_, {to + position * width, width}, 0);
      }
      wanted = wanted.subspan(near.size());
      check_interrupt();
    }
  }

  // Several columns are transposed together, so that each row is written by whole cache lines.
  void gather_columns(std::span<const WantedRow> wanted, float* to) const {
    const auto width = static_cast<std::size_t>(cols);
    std::vector<char> bytes;
    while (!wanted.empty()) {
      const auto near = wanted.first(count_near(wanted, size_));
      const std::uint64_t first = near.front().number;
      const std::size_t length = (near.back().number - first + 1) * size_;
      const std::size_t step = (length / kCacheLine + 1) | 1;  // odd, to spread over the cache
      bytes.resize(std::max(bytes.size(), std::min(kTileColumns, width) * step * kCacheLine));

      for (std::size_t j = 0; j < width; j += kTileColumns) {
        const std::size_t count = std::min(kTileColumns, width - j);
        for (std::size_t k = 0; k < count; ++k) {
          read_bytes((column(j + k) + first) * size_, bytes.data() + k * step * kCacheLine, length);
        }
        for (const auto& [number, position] : near) {
          convert(bytes.data() + (number - first) * size_, step * kCacheLine,
                  {to + position * width + j, count}, j);
        }
        check_interrupt();
      }
      wanted = wanted.subspan(near.size());
    }
  }

  // Converts elements that begin every `step` bytes.
  void convert(const char* from, std::size_t step, std::span<float> to,
               std::size_t first_column) const {
    if (exact_ == convert_run<float> && step == sizeof(float)) {
      std::memcpy(to.data(), from, to.size_bytes());
      return;
    }
    if (exact_ != nullptr) return exact_(from, step, to);
    for (std::size_t j = 0; j < to.size(); ++j) {
      to[j] = rounded_(
          read_(reinterpret_cast<const unsigned char*>(from) + j * step, swapped_),
          [&] { return text("[from_npy] ", file_.path(), ", column ", first_column + j); });
    }
  }

  // Where the j-th number of a row stands behind the row's first, in elements.
  [[nodiscard]] std::uint64_t column(std::size_t j) const {
    auto left = static_cast<std::int64_t>(j);
    std::int64_t place = 0;
    for (auto axis = axes_.rbegin(); axis != axes_.rend(); ++axis) {
      place += left % axis->size * axis->step;
      left /= axis->size;
    }
    return static_cast<std::uint64_t>(place);
  }

  [[nodiscard]] bool has_npy_header() const {
    std::string lead(kMagic.size(), '\0');
    return file_.read(0, lead.data(), lead.size()) == lead.size() && lead == kMagic;
  }

  std::string read_header(std::string_view advice) {
    unsigned char lead[12] = {};
    const std::size_t got = file_.read(0, reinterpret_cast<char*>(lead), sizeof lead);
    if (got < 10 || !has_npy_header()) bad(file_, text("got no .npy file", advice));
    const int version = lead[6];
    if (version < 1 || version > 3) bad(file_, text("got version ", version, ", expected 1 to 3"));
    std::size_t length = lead[8] + 256U * lead[9];
    start_ = 10;
    if (version > 1) {
      length += (lead[10] + 256U * lead[11]) << 16;
      start_ = 12;
    }
    if (length > file_.size()) bad(file_, "got a header longer than the file");
    std::string header(length, '\0');
    if (file_.read(start_, header.data(), length) != length) bad(file_, "got a cut header");
    start_ += length;
    return header;
  }

  void read_type(std::string_view value) {
    const std::size_t end = value.size() < 2 ? 0 : value.find(value[0], 1);
    if (end == 0 || end == std::string_view::npos || value[0] != '\'' || end < 4) {
      bad(file_, "got a structured type, expected a real one");
    }
    const std::string_view type = value.substr(2, end - 2);
    read_ = io::element_reader(type);
    if (read_ == nullptr) {
      bad(file_, text("got type '", value.substr(1, end - 1), "', expected a real or bool one"));
    }
    (void)std::from_chars(type.data() + 1, type.data() + type.size(), size_);
    swapped_ = value[1] == (std::endian::native == std::endian::little ? '>' : '<');
    exact_ = swapped_ ? nullptr : exact_converter(type);
  }

  void read_shape(std::string_view value, bool fortran) {
    std::vector<std::int64_t> axes;
    const std::size_t close = value.find(')');
    if (value[0] != '(' || close == std::string_view::npos) bad(file_, "got no shape");
    for (const char* at = value.data() + 1; at < value.data() + close;) {
      std::int64_t axis = 0;
      const auto [end, code] = std::from_chars(at, value.data() + close, axis);
      if (code != std::errc()) {
        ++at;  // a comma or space
        continue;
      }
      if (axis < 0 || axis > kMaxElements) bad(file_, text("got an axis of ", axis));
      axes.push_back(axis);
      at = end;
    }
    if (axes.empty()) bad(file_, "got no axis, expected rows");
    if (axes.size() > kMostAxes) {
      bad(file_, text("got ", axes.size(), " axes, expected at most ", kMostAxes));
    }
    sizes_ = axes;
    rows = axes[0];
    for (std::size_t i = 1; i < axes.size(); ++i) {
      if (axes[i] == 0 || cols > kMaxElements / axes[i]) {
        bad(file_, text("got an axis of ", axes[i], ", expected 1 to 2**40 elements a row"));
      }
      cols *= axes[i];
    }
    if (rows > kMaxElements / cols) bad(file_, "got over 2**40 elements");
    std::int64_t step = rows;
    for (std::size_t i = 1; fortran && i < axes.size(); step *= axes[i++]) {
      axes_.push_back({axes[i], step});
    }
  }

  /// An axis behind the first, where that one runs fastest (Fortran order): elements between steps.
  struct Axis {
    std::int64_t size;
    std::int64_t step;
  };

  File file_;
  Sizes sizes_;
  std::vector<Axis> axes_;  // none: a row is contiguous
  std::uint64_t start_ = 0;
  io::ReadElement read_ = nullptr;
  std::size_t size_ = 0;
  bool swapped_ = false;
  ConvertRun exact_ = nullptr;
  data::Rounding rounded_;  // of all columns: there may be millions
};

class NpySource final : public data::BlockSource {
 public:
  NpySource(const std::string& inputs, const std::string& targets)
      : inputs_(inputs), targets_(targets) {
    if (inputs_.rows != targets_.rows) {
      fail(Errc::shape_mismatch, kName,
           text("targets: got ", targets_.rows, " rows, expected ", inputs_.rows,
                ", as many as inputs"));
    }
  }
  [[nodiscard]] std::int64_t size() const override { return inputs_.rows; }
  [[nodiscard]] Sample at(std::int64_t i) const override { return gather({&i, 1}); }
  [[nodiscard]] Batch gather(std::span<const std::int64_t> numbers) const override {
    const std::vector<WantedRow> wanted = in_file_order(numbers);
    return {inputs_.samples(wanted), targets_.samples(wanted)};
  }
  [[nodiscard]] std::optional<Tensor> targets(
      std::span<const std::int64_t> numbers) const override {
    return targets_.samples(in_file_order(numbers));
  }
  [[nodiscard]] std::int64_t block_rows() const override {
    constexpr std::int64_t kBookkeeping = sizeof(WantedRow) + sizeof(std::int64_t);
    const std::int64_t floats = inputs_.cols + targets_.cols;
    return std::max<std::int64_t>(
        1, kBlockBytes / (kBookkeeping + floats * std::int64_t{sizeof(float)}));
  }
  [[nodiscard]] bool is_column_major() const override {
    return inputs_.is_column_major() || targets_.is_column_major();
  }

 private:
  Array inputs_;
  Array targets_;
};

data::ElementSource elements_of(const std::shared_ptr<Array>& array) {
  const auto read = [array](std::span<const std::int64_t> starts, std::int64_t width) {
    return array->windows(in_file_order(starts), width);
  };
  return {{array->rows, array->cols}, read, true};
}

}  // namespace

data::ElementSource data::npy_elements(const char* op, const std::string& path) {
  return elements_of(std::make_shared<Array>(
      path, op, "; for raw integers give their type, such as dtype=\"uint16\""));
}

data::ElementSource data::raw_integers(const char* op, const std::string& path,
                                       std::string_view dtype) {
  for (const int bytes : {1, 2, 4, 8}) {
    for (const std::string_view kind : {"int", "uint"}) {
      if (dtype != text(kind, 8 * bytes)) continue;
      const std::string code = text(kind.substr(0, 1), bytes);
      return elements_of(std::make_shared<Array>(path, op, RawType{code}));
    }
  }
  fail(Errc::invalid_value, op,
       text("dtype: got '", dtype, "', expected an integer type such as 'uint16' or 'int32'"));
}

DataLoader dataset::from_npy(const std::string& inputs, const std::string& targets) {
  return DataLoader(data::follow_files(kName, {inputs, targets}, [](const auto& paths) {
    return std::make_shared<NpySource>(paths[0], paths[1]);
  }));
}

}  // namespace spiraltorch
