#include "data/npy.hpp"

#include <algorithm>
#include <atomic>
#include <bit>
#include <charconv>
#include <cstring>
#include <utility>

#include "data/rounding.hpp"
#include "io/bytes.hpp"
#include "io/elements.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/data/sources.hpp"
#include "system/mapped_file.hpp"

namespace spiraltorch {
namespace {

using io::File;
constexpr const char* kName = "from_npy";
constexpr std::uint64_t kMapped = std::uint64_t{1} << 26;  // bytes
constexpr std::uint64_t kNeighbourhood = 65536;            // Linux's fault_around_bytes

[[noreturn]] void bad(const File& file, std::string_view message) {
  throw FormatError(kName, text(file.path(), ": ", message));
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

/// One memory-mapped array as rows.
class Array {
 public:
  explicit Array(const std::string& path) : file_(kName, path) {
    const std::string header = read_header();
    read_type(value_of(file_, header, "descr"));
    const bool fortran = value_of(file_, header, "fortran_order").substr(0, 4) == "True";
    read_shape(value_of(file_, header, "shape"), fortran);
    const std::uint64_t bytes = static_cast<std::uint64_t>(rows * cols) * size_;
    length_ = start_ + bytes;
    if (file_.size() < length_) {
      bad(file_, text("got ", file_.size(), " bytes, expected ", length_));
    }
    map_ = system::MappedFile(file_.descriptor(), length_);
    if (map_.data() == nullptr) {
      fail(Errc::io, kName, text("cannot memory-map '", path, "'"));
    }
  }

  [[nodiscard]] Tensor gather(std::span<const std::int64_t> numbers) const {
    const auto width = static_cast<std::size_t>(cols);
    std::vector<char> bytes(numbers.size() * width * size_);
    std::vector<Range> ranges;
    for (const std::int64_t number : numbers) {
      if (axes_.empty()) {
        add(ranges, static_cast<std::uint64_t>(number) * width, width);
        continue;
      }
      for (std::size_t j = 0; j < width; ++j) {
        add(ranges, static_cast<std::uint64_t>(number) + column(j), 1);
      }
    }
    copy(ranges, bytes);
    forget(numbers);
    std::vector<float> out(numbers.size() * width);
    for (std::size_t i = 0; i < out.size(); ++i) {
      out[i] = rounded_(read_(reinterpret_cast<unsigned char*>(bytes.data()) + i * size_, swapped_),
                        [&] { return text("[from_npy] ", file_.path(), ", column ", i % width); });
    }
    return {std::ssize(numbers), cols, std::span<const float>(out), kOnHost};
  }

  /// Makes a row of each element, in the order of the file.
  void flatten() {
    rows *= std::exchange(cols, 1);
    axes_.clear();
  }

  std::int64_t rows = 0;
  std::int64_t cols = 1;

 private:
  using Range = system::MappedFile::Range;

  // Elements from `first` on, joined to the last range where they follow it.
  void add(std::vector<Range>& ranges, std::uint64_t first, std::size_t count) const {
    const std::size_t begin = start_ + first * size_;
    if (!ranges.empty() && ranges.back().begin + ranges.back().bytes == begin) {
      ranges.back().bytes += count * size_;
    } else {
      ranges.push_back({begin, count * size_});
    }
  }

  // Bytes of the map, copied by the system: where the file has been cut meanwhile that is an error
  // here, while a look at the map would end the process. Where the system forbids such copies, the
  // file is read.
  void copy(std::span<const Range> ranges, std::span<char> to) const {
    using Copied = system::MappedFile::Copied;
    const Copied copied = map_.copy(ranges, to.data());
    if (copied == Copied::cut || (copied == Copied::not_offered && !read(ranges, to.data()))) {
      bad(file_, "the file became shorter after it was opened");
    }
  }

  [[nodiscard]] bool read(std::span<const Range> ranges, char* to) const {
    return std::all_of(ranges.begin(), ranges.end(), [&](const Range& range) {
      const std::size_t got = file_.read(range.begin, to, range.bytes);
      to += range.bytes;
      return got == range.bytes;
    });
  }

  // Unmaps what was read, from time to time, so that a pass over a large file stays small; the
  // pages remain in the system's cache. A jump maps a neighbourhood.
  void forget(std::span<const std::int64_t> numbers) const {
    if (length_ <= kMapped) return;
    const std::uint64_t places = axes_.empty() ? 1 : static_cast<std::uint64_t>(cols);
    std::uint64_t jumps = 1;
    for (std::size_t i = 1; i < numbers.size(); ++i) {
      if (numbers[i] != numbers[i - 1] + 1) ++jumps;
    }
    const std::uint64_t bytes =
        jumps * places * kNeighbourhood + numbers.size() * static_cast<std::uint64_t>(cols) * size_;
    if ((mapped_ += bytes) < kMapped) return;
    mapped_ = 0;
    map_.forget();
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

  std::string read_header() {
    unsigned char lead[12] = {};
    const std::size_t got = file_.read(0, reinterpret_cast<char*>(lead), sizeof lead);
    if (got < 10 || std::memcmp(lead, "\x93NUMPY", 6) != 0) bad(file_, "got no .npy file");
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
  std::vector<Axis> axes_;  // none: a row is contiguous
  system::MappedFile map_;
  std::size_t length_ = 0;
  mutable std::atomic<std::uint64_t> mapped_{0};
  std::uint64_t start_ = 0;
  io::ReadElement read_ = nullptr;
  std::size_t size_ = 0;
  bool swapped_ = false;
  data::Rounding rounded_;  // of all columns: there may be millions
};

class NpySource final : public SampleSource {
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
    return {inputs_.gather(numbers), targets_.gather(numbers)};
  }
  [[nodiscard]] std::optional<Tensor> targets(
      std::span<const std::int64_t> numbers) const override {
    return targets_.gather(numbers);
  }

 private:
  Array inputs_;
  Array targets_;
};

}  // namespace

data::ElementSource data::npy_elements(const std::string& path) {
  const auto array = std::make_shared<Array>(path);
  const Shape shape{array->rows, array->cols};
  array->flatten();
  return {shape, [array](auto positions) { return array->gather(positions); }};
}

DataLoader dataset::from_npy(const std::string& inputs, const std::string& targets) {
  return DataLoader(std::make_shared<NpySource>(inputs, targets));
}

}  // namespace spiraltorch
