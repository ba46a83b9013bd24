#include "io/arrow.hpp"

#include <algorithm>
#include <atomic>
#include <charconv>
#include <cstdint>
#include <cstring>
#include <mutex>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/json.hpp"
#include "base/no_fork.hpp"
#include "data/arrow_stream.hpp"
#include "data/rounding.hpp"
#include "io/arrow_values.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/data/sources.hpp"

namespace spiraltorch {
namespace {

using data::ArrowOwned;
using data::check_live;
using data::kFromArrow;
using data::places_of;
using data::Rounding;
using dataset::ArrowOpen;
using dataset::Column;
using Stream = data::ArrowStreamOwned;

struct ListType {
  std::int64_t size = 0;     // of each list; 0 until the first is read, unless the type has it
  std::int64_t buffers = 1;  // validity; then offsets, unless the size is fixed; then views' sizes
  bool is_large = false;     // offsets and sizes have 64 bits rather than 32
};

// Nothing for a field that is no list.
std::optional<ListType> list_type(const ArrowSchema& field) {
  const std::string_view format = field.format == nullptr ? "" : field.format;
  if (field.n_children != 1) return {};
  if (format == "+l" || format == "+L") return ListType{0, 2, format == "+L"};
  if (format == "+vl" || format == "+vL") return ListType{0, 3, format == "+vL"};
  if (!format.starts_with("+w:")) return {};
  std::int64_t size = 0;
  const auto [end, code] = std::from_chars(format.data() + 3, format.data() + format.size(), size);
  if (code != std::errc() || end != format.data() + format.size() || size <= 0) return {};
  return ListType{size};
}

// Whether the field holds tensors whose elements are not stored in row-major order.
bool is_permuted_tensor(const ArrowSchema& field) try {
  if (io::field_metadata(field, "ARROW:extension:name") != "arrow.fixed_shape_tensor") return false;
  const Json tensor = Json::parse(io::field_metadata(field, "ARROW:extension:metadata"));
  if (!tensor.contains("permutation")) return false;
  const auto shape = tensor.at("shape").get<std::vector<std::int64_t>>();
  auto axes = tensor.at("permutation").get<std::vector<std::size_t>>();
  std::erase_if(axes, [&](std::size_t axis) { return axis < shape.size() && shape[axis] == 1; });
  return !std::ranges::is_sorted(axes);
} catch (const JsonError&) {
  return false;  // such as a permutation of null
}

/// One column of record batches: numbers, truth values, or equally long lists of such, of any
/// depth.
class ArrowColumn {
 public:
  /// FormatError for other types and for dictionaries.
  ArrowColumn(const ArrowSchema& field, std::int64_t index);

  /// Numbers of a row, counting a list whose type has no size as one element.
  [[nodiscard]] std::int64_t width() const noexcept { return width_; }
  /// Prepares reading rows [0, rows) of a batch, which must outlive it. FormatError where the
  /// arrays do not fit the schema.
  void bind(const ArrowArray& batch, std::int64_t rows);
  /// Appends the numbers of a row. FormatError, which names `place`, for a null and for a list
  /// whose length differs from the first one's.
  void read(std::int64_t row, std::int64_t place, const Rounding& rounded,
            std::vector<float>& out) {
    read(0, {first_ + row, 1}, place, rounded, out);
  }

 private:
  struct Elements {
    std::int64_t begin, count;
  };
  struct List {
    ListType type;
    std::int64_t offset = 0;
    const unsigned char* valid = nullptr;  // null: all are
    const void** buffers = nullptr;
    std::int64_t elements = 0;  // of the child array
  };
  void bind(List& list, const ArrowArray& array, std::int64_t needed);
  [[nodiscard]] Elements elements_of(List& list, std::int64_t index, std::int64_t place) const;
  void read(std::size_t depth, Elements range, std::int64_t place, const Rounding& rounded,
            std::vector<float>& out);

  std::int64_t index_;
  std::vector<List> lists_;  // outermost first
  io::ArrowValues values_;
  std::int64_t width_ = 1;
  std::int64_t first_ = 0;  // row of the batch's arrays where it begins
};

using Type = io::ArrowValues::Type;

// What the lists inside each other hold.
const ArrowSchema& innermost(const ArrowSchema& field) {
  const ArrowSchema* at = &field;
  while (list_type(*at)) at = at->children[0];
  return *at;
}

ArrowColumn::ArrowColumn(const ArrowSchema& field, std::int64_t index)
    : index_(index), values_(kFromArrow, io::arrow_label(field, index), innermost(field)) {
  const ArrowSchema* at = &field;
  for (;; at = at->children[0]) {
    if (at->dictionary != nullptr) values_.refuse("got a dictionary, expected plain values");
    if (is_permuted_tensor(*at)) {
      values_.refuse(
          "got tensors with permuted axes. Create the column from an array in C order, such as "
          "numpy.ascontiguousarray(x)");
    }
    const std::optional<ListType> type = list_type(*at);
    if (!type) break;
    const std::int64_t size = std::max<std::int64_t>(type->size, 1);
    if (width_ > kMaxElements / size) values_.refuse("got a malformed list type");
    lists_.push_back({.type = *type});
    width_ *= size;
  }
  const Type type = values_.type();
  if (type == Type::truth || type == Type::whole || type == Type::real) return;
  values_.refuse(text("got type '", values_.format(),
                      "', expected numbers, bool or equally long lists of them"));
}

void ArrowColumn::bind(List& list, const ArrowArray& array, std::int64_t needed) {
  if (array.n_buffers != list.type.buffers || array.offset < 0 || array.length < needed ||
      array.buffers == nullptr) {
    values_.refuse(text("got an array of ", array.length, " elements, ", array.n_buffers,
                        " buffers, expected ", needed, " or more, ", list.type.buffers,
                        " buffers"));
  }
  if (array.n_children != 1) values_.refuse("got a list without its elements");
  const auto* valid = static_cast<const unsigned char*>(array.buffers[0]);
  if (valid == nullptr && array.null_count > 0) values_.refuse("got nulls without a validity map");
  list.valid = array.null_count == 0 ? nullptr : valid;
  list.offset = array.offset;
  list.buffers = array.buffers;
  list.elements = array.children[0]->length;
  if (needed > 0 && std::count(array.buffers + 1, array.buffers + array.n_buffers, nullptr) > 0) {
    values_.refuse("got a list without its offsets");
  }
}

void ArrowColumn::bind(const ArrowArray& batch, std::int64_t rows) {
  if (index_ >= batch.n_children) {
    values_.refuse(text("got ", batch.n_children, " columns in a batch"));
  }
  const ArrowArray* at = batch.children[index_];
  first_ = batch.offset;
  std::int64_t needed = first_ + rows;
  for (List& list : lists_) {
    bind(list, *at, needed);
    if (list.type.buffers > 1) {
      needed = list.elements;
    } else if (__builtin_add_overflow(needed, at->offset, &needed) ||
               __builtin_mul_overflow(needed, list.type.size, &needed)) {
      values_.refuse("got an array beyond 2**63 elements");
    }
    at = at->children[0];
  }
  if (at->dictionary != nullptr) values_.refuse("got a dictionary, expected plain values");
  values_.bind(*at, needed);
}

ArrowColumn::Elements ArrowColumn::elements_of(List& list, std::int64_t index,
                                               std::int64_t place) const {
  ListType& type = list.type;
  if (type.buffers == 1) return {index * type.size, type.size};

  const auto entry = [&](int buffer, std::int64_t i) -> std::int64_t {
    return type.is_large ? static_cast<const std::int64_t*>(list.buffers[buffer])[i]
                         : static_cast<const std::int32_t*>(list.buffers[buffer])[i];
  };
  const std::int64_t begin = entry(1, index);
  const auto length = [&] {
    return type.buffers == 3 ? entry(2, index) : std::max(entry(1, index + 1), begin) - begin;
  };
  const std::int64_t count = begin < 0 ? -1 : length();
  if (count < 0 || count > list.elements - begin) {
    values_.refuse(text("row ", place, ": got a list beyond the end of its elements"));
  }

  if (type.size == 0) type.size = count;
  if (count == 0) values_.refuse(text("row ", place, ": got an empty list, expected numbers"));
  if (count != type.size) {
    values_.refuse(text("row ", place, ": got a list of ", count, " elements, expected ", type.size,
                        " as in the first row"));
  }
  return {begin, count};
}

void ArrowColumn::read(std::size_t depth, Elements range, std::int64_t place,
                       const Rounding& rounded, std::vector<float>& out) {
  const auto check = [&](bool there) {
    if (!there) values_.refuse(text("row ", place, ": got null, expected a number"));
  };
  for (std::int64_t i = range.begin; i < range.begin + range.count; ++i) {
    if (depth < lists_.size()) {
      List& list = lists_[depth];
      check(list.valid == nullptr || data::arrow_bit(list.valid, list.offset + i));
      read(depth + 1, elements_of(list, list.offset + i, place), place, rounded, out);
    } else {
      check(values_.has(i));
      out.push_back(
          rounded(values_.number(i), [&] { return text("[from_arrow] ", values_.label()); }));
    }
  }
}

/// Chosen columns of a stream, the inputs' before the targets'.
struct Columns {
  std::vector<ArrowColumn> all;
  std::size_t inputs = 0;
};

Columns columns_of(ArrowArrayStream* stream, std::span<const Column> inputs,
                   std::span<const Column> targets) {
  const ArrowOwned<ArrowSchema> schema = data::batch_schema(stream);
  Columns out;
  const auto add = [&](std::span<const Column> wanted, const char* what) {
    require(!wanted.empty(), Errc::empty_input, kFromArrow,
            text(what, " must name at least one column"));
    std::int64_t width = 0;
    for (const std::int64_t index : places_of(*schema, wanted, what)) {
      out.all.emplace_back(*schema->children[index], index);
      width += out.all.back().width();
    }
    check_shape(kFromArrow, 1, width);
  };
  add(inputs, "inputs");
  out.inputs = out.all.size();
  add(targets, "targets");
  return out;
}

class ArrowStream final : public SampleStream {
 public:
  ArrowStream(Stream stream, Columns columns, const std::vector<Rounding>& rounded,
              std::atomic<bool>& gave)
      : rows_(kFromArrow, stream.get()),
        columns_(std::move(columns)),
        rounded_(rounded),
        gave_(gave) {}

  std::optional<Sample> next() override {
    const auto bind = [this](const ArrowArray& batch) {
      for (ArrowColumn& column : columns_.all) column.bind(batch, batch.length);
    };
    if (!rows_.next(bind)) {
      if (rows_.number() >= 0) gave_ = true;
      require(rows_.number() >= 0 || !gave_, Errc::invalid_value, kFromArrow,
              "the source's stream is used up: return a new stream for each epoch");
      return {};
    }
    if (rows_.is_null()) {
      throw FormatError(kFromArrow, text("row ", rows_.number(), ": got null, expected numbers"));
    }
    const auto side = [&](std::size_t begin, std::size_t end) {
      values_.clear();
      for (std::size_t i = begin; i < end; ++i)
        columns_.all[i].read(rows_.in_batch(), rows_.number(), rounded_[i], values_);
      return Tensor(1, std::ssize(values_), std::span<const float>(values_), kOnHost);
    };
    Tensor input = side(0, columns_.inputs);
    Tensor target = side(columns_.inputs, columns_.all.size());
    return Sample{std::move(input), std::move(target)};
  }

 private:
  io::ArrowRows rows_;
  Columns columns_;
  const std::vector<Rounding>& rounded_;  // the source's, which the loader's plan keeps
  std::atomic<bool>& gave_;               // this too
  std::vector<float> values_;
};

class ArrowSource final : public SampleSource {
 public:
  // `first` is checked before it is taken.
  ArrowSource(ArrowArrayStream* first, ArrowOpen open, std::span<const Column> inputs,
              std::span<const Column> targets)
      : open_(std::move(open)),
        inputs_(inputs.begin(), inputs.end()),
        targets_(targets.begin(), targets.end()),
        rounded_(inputs.size() + targets.size()) {
    check_live(first);
    (void)columns_of(first, inputs_, targets_);
    first_.take(first);
  }

  [[nodiscard]] bool sized() const noexcept override { return false; }
  [[nodiscard]] std::int64_t size() const override { no_numbers(); }
  [[nodiscard]] Sample at(std::int64_t) const override { no_numbers(); }

  [[nodiscard]] std::unique_ptr<SampleStream> stream() const override {
    Stream stream;
    {
      const ForkSafeLock lock(mutex_);
      if (!first_.released()) stream.take(first_.get());
    }
    if (stream.released()) {
      require(static_cast<bool>(open_), Errc::invalid_value, kFromArrow,
              "the stream can be read only once: for a second epoch, pass a source that opens a "
              "new stream each time");
      open_(stream.get());
      check_live(stream.get());
    }
    Columns columns = columns_of(stream.get(), inputs_, targets_);
    return std::make_unique<ArrowStream>(std::move(stream), std::move(columns), rounded_, gave_);
  }

 private:
  [[noreturn]] static void no_numbers() {
    fail(Errc::internal, kFromArrow, "source: got a number, expected a pass in order");
  }

  ArrowOpen open_;
  std::vector<Column> inputs_;
  std::vector<Column> targets_;
  std::vector<Rounding> rounded_;  // of both
  mutable std::mutex mutex_;
  mutable Stream first_;  // until an epoch takes it
  mutable std::atomic<bool> gave_{false};
};

}  // namespace

DataLoader dataset::from_arrow(ArrowArrayStream* stream, const Columns& inputs,
                               const Columns& targets) {
  return DataLoader(std::make_shared<ArrowSource>(stream, ArrowOpen{}, inputs, targets));
}

DataLoader dataset::from_arrow(ArrowOpen open, const Columns& inputs, const Columns& targets) {
  require(static_cast<bool>(open), Errc::invalid_value, kFromArrow,
          "open must be a function, not null");
  Stream first;
  open(first.get());
  return DataLoader(std::make_shared<ArrowSource>(first.get(), std::move(open), inputs, targets));
}

}  // namespace spiraltorch
