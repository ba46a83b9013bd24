#include <atomic>
#include <mutex>
#include <utility>

#include "data/arrow_column.hpp"
#include "io/arrow_stream.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/data/arrow_stream.hpp"
#include "spiraltorch/data/sources.hpp"

namespace spiraltorch {
namespace {

using data::ArrowColumn;
using data::ArrowOwned;
using data::check_live;
using data::kFromArrow;
using data::place_of;
using dataset::ArrowOpen;
using dataset::Column;
using Stream = data::ArrowStreamOwned;

/// Chosen columns of a stream, the inputs' before the targets'.
struct Columns {
  std::vector<ArrowColumn> all;
  std::size_t inputs = 0;
  std::int64_t widths[2] = {0, 0};
};

Columns columns_of(ArrowArrayStream* stream, std::span<const Column> inputs,
                   std::span<const Column> targets) {
  const ArrowOwned<ArrowSchema> schema = data::batch_schema(stream);
  Columns out;
  const auto add = [&](std::span<const Column> wanted, const char* what, std::int64_t& width) {
    require(!wanted.empty(), Errc::empty_input, kFromArrow,
            text(what, " must name at least one column"));
    for (const Column& column : wanted) {
      const std::int64_t index = place_of(*schema, column, what);
      out.all.emplace_back(*schema->children[index], index);
      width += out.all.back().width();
    }
    check_shape(kFromArrow, 1, width);
  };
  add(inputs, "inputs", out.widths[0]);
  out.inputs = out.all.size();
  add(targets, "targets", out.widths[1]);
  return out;
}

class ArrowStream final : public SampleStream {
 public:
  ArrowStream(Stream stream, Columns columns, const std::vector<data::Rounding>& rounded,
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
    const auto side = [&](std::size_t begin, std::size_t end, std::int64_t width) {
      values_.clear();
      for (std::size_t i = begin; i < end; ++i)
        columns_.all[i].read(rows_.in_batch(), rows_.number(), rounded_[i], values_);
      return Tensor(1, width, std::span<const float>(values_), kOnHost);
    };
    Tensor input = side(0, columns_.inputs, columns_.widths[0]);
    Tensor target = side(columns_.inputs, columns_.all.size(), columns_.widths[1]);
    return Sample{std::move(input), std::move(target)};
  }

 private:
  io::ArrowRows rows_;
  Columns columns_;
  const std::vector<data::Rounding>& rounded_;  // the source's, which the loader's plan keeps
  std::atomic<bool>& gave_;                     // this too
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
      const std::lock_guard lock(mutex_);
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
  std::vector<data::Rounding> rounded_;  // of both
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
