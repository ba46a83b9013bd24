#include "io/csv.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/lazy.hpp"
#include "base/shown.hpp"
#include "base/stream_path.hpp"
#include "data/file_source.hpp"
#include "data/records.hpp"
#include "data/rounding.hpp"
#include "io/decimal.hpp"
#include "io/number.hpp"
#include "io/table_head.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/data/sources.hpp"

namespace spiraltorch {
namespace {

using dataset::Column;
using dataset::TableOptions;
using io::CsvTable;
using Places = std::vector<std::size_t>;
constexpr const char* kName = "from_csv";

// An order other than the file's keeps the numbers of the first rows, which it parses in blocks.
constexpr std::int64_t kKeptFloats = std::int64_t{1} << 24;  // 64 MiB
constexpr std::int64_t kFloatsOfBlock = 4096;

/// What the first records tell, for every later pass.
struct Form {
  std::size_t width = 0;
  Places inputs;
  Places targets;
  std::optional<std::size_t> weights{};
  io::Decimal decimal{};
  std::size_t skip = 0;                   // the header and the title rows above it
  io::Titles titles{};                    // as the file has them
  std::vector<data::Rounding> rounded{};  // by column

  [[nodiscard]] std::int64_t floats_of_row() const {
    return std::ssize(inputs) + std::ssize(targets) + (weights ? 1 : 0);
  }
};

class CsvPass final : public data::RecordPass {
 public:
  /// `first`: the table whose layout is known.
  CsvPass(const io::StoredText& text, dataset::BadRows bad, io::LineReader lines,
          const CsvTable& first, bool part, const Form& form)
      : RecordPass(text, bad), table_(std::move(lines), first, part), form_(form), part_(part) {
    for (std::size_t i = 0; i < form.skip && !part; ++i) (void)table_.next();
  }

  std::uint64_t offset() const noexcept override { return table_.offset(); }
  std::uint64_t next_offset() const noexcept override { return table_.next_offset(); }

 private:
  bool advance() override {
    if (table_.next()) return true;
    if (!part_ && table_.skipped().like_rows > 0) {
      data::warn_of_skipped_lines(kName, path(), table_.skipped());
    }
    return false;
  }

  Sample read() override {
    if (table_.size() != form_.width) {
      table_.refuse(text(table_.size(), " columns"), text(form_.width),
                    std::min(table_.size(), form_.width));
    }
    Sample out{row(form_.inputs), row(form_.targets)};
    if (form_.weights) out.weight = weight(*form_.weights);
    return out;
  }

  [[nodiscard]] Tensor row(const Places& places) {
    values_.clear();
    for (const std::size_t place : places) {
      values_.push_back(number(place));
    }
    return {1, std::ssize(values_), std::span<const float>(values_), kOnHost};
  }

  [[nodiscard]] float number(std::size_t place) const {
    const std::string_view cell = table_.text(place);
    auto value = io::number_of(cell, form_.decimal.mark);
    if (!value) value = io::amount_of(cell, form_.decimal);
    const float rounded =
        form_.rounded[place](value.value_or(NAN), [&] { return column_name(place); });
    if (!std::isfinite(rounded)) io::refuse_number(table_, place, form_.decimal);
    return rounded;
  }

  [[nodiscard]] Tensor weight(std::size_t place) const {
    const float value = number(place);
    if (value < 0.0F) {
      table_.refuse(text("'", shown(table_.text(place)), "'"), "a weight >= 0", place);
    }
    return {1, 1, {value}, kOnHost};
  }

  [[nodiscard]] std::string column_name(std::size_t place) const {
    const std::string name =
        form_.skip > 0 ? text("'", shown(form_.titles[place]), "'") : text(place);
    return text("[from_csv] ", path(), ", column ", name);
  }

  CsvTable table_;
  const Form& form_;  // the source's, which the loader's plan keeps
  bool part_;
  std::vector<float> values_;
};

class CsvSource final : public data::RecordSource {
 public:
  CsvSource(std::shared_ptr<const io::StoredText> file, std::span<const Column> inputs,
            std::span<const Column> targets, const TableOptions& options)
      : RecordSource(std::move(file), options.bad_rows),
        first_(lines(stored().whole()),
               {.delimiter = options.delimiter, .of_numbers = true, .check_text = false}),
        line_end_(first_.line_end()) {
    if (!first_.next() && options.header) first_.refuse("no line", "a header");
    form_.width = first_.size();
    if (options.header) read_titles(inputs, targets);
    form_.inputs = places_of(inputs, "inputs");
    form_.targets = places_of(targets, "targets");
    if (options.weights) form_.weights = places_of({&*options.weights, 1}, "weights").front();
    form_.rounded = std::vector<data::Rounding>(form_.width);
    form_.decimal = options.decimal ? io::Decimal{*options.decimal} : find_decimal();
    block_rows_ = std::max<std::int64_t>(1, kFloatsOfBlock / form_.floats_of_row());
    blocks_ = std::vector<Lazy<std::vector<float>>>(
        static_cast<std::size_t>(kKeptFloats / (block_rows_ * form_.floats_of_row())));
  }

  [[nodiscard]] Sample at(std::int64_t index) const override {
    const float* row = kept_row(index);
    return row != nullptr ? joined({&row, 1}) : RecordSource::at(index);
  }

  [[nodiscard]] Batch gather(std::span<const std::int64_t> indices) const override {
    std::vector<const float*> rows(indices.size());
    std::ranges::transform(indices, rows.begin(), [this](std::int64_t i) { return kept_row(i); });
    if (rows.empty() || std::ranges::count(rows, nullptr) > 0) return RecordSource::gather(indices);
    Batch out = joined(rows);
    out.lengths.emplace(std::vector<std::int64_t>(rows.size(), 1));
    return out;
  }

 private:
  // Returns the numbers of a block's rows. It ends before a bad row, which is an error only for
  // whoever asks for that row.
  [[nodiscard]] std::vector<float> parse_block(std::int64_t first) const {
    check_interrupt();
    const std::int64_t count = std::min(block_rows_, size() - first);
    std::vector<float> out;
    out.reserve(static_cast<std::size_t>(count * form_.floats_of_row()));
    const auto append = [&out](const Tensor& x) {
      const auto values = x.host();
      out.insert(out.end(), values.get(), values.get() + x.size());
    };
    try {
      const auto records = pass_from(first, count);
      for (std::int64_t i = 0; i < count; ++i) {
        const std::optional<Sample> sample = records->next();
        if (!sample) break;
        append(sample->input);
        append(sample->target);
        if (sample->weight) append(*sample->weight);
      }
    } catch (const FormatError&) {
      return out;
    }
    return out;
  }

  // Returns null for a row that is not kept.
  [[nodiscard]] const float* kept_row(std::int64_t index) const {
    const std::int64_t block = index / block_rows_;
    if (block >= std::ssize(blocks_)) return nullptr;
    const std::vector<float>& numbers =
        blocks_.data()[block].get([&] { return parse_block(block * block_rows_); });
    const std::int64_t offset = index % block_rows_ * form_.floats_of_row();
    return offset < std::ssize(numbers) ? numbers.data() + offset : nullptr;
  }

  [[nodiscard]] Sample joined(std::span<const float* const> rows) const {
    std::int64_t first = 0;
    const auto next_columns = [&](std::int64_t width) {
      Tensor out = Tensor::empty(std::ssize(rows), width, DeviceId());
      auto* to = static_cast<float*>(host_view(*out.buffer()));
      for (const float* row : rows) to = std::copy_n(row + first, width, to);
      first += width;
      return out;
    };
    Sample out{next_columns(std::ssize(form_.inputs)), next_columns(std::ssize(form_.targets))};
    if (form_.weights) out.weight = next_columns(1);
    return out;
  }

  [[nodiscard]] std::unique_ptr<data::RecordPass> pass(
      std::unique_ptr<io::ByteSource> bytes, std::optional<std::int64_t> record) const override {
    return std::make_unique<CsvPass>(stored(), bad(), lines(std::move(bytes), line_end_), first_,
                                     record.has_value(), form_);
  }

  [[nodiscard]] Places places_of(std::span<const Column> wanted, const char* what) const {
    require(!wanted.empty(), Errc::empty_input, kName,
            text(what, " must name at least one column"));
    const auto lookup_in = [this](const io::Titles& titles) {
      return io::ColumnLookup{.op = kName, .titles = titles, .width = form_.width, .unique = true};
    };
    const io::ColumnLookup exact = lookup_in(form_.titles), trimmed = lookup_in(trimmed_titles_);
    const io::TitleIndex index(form_.titles);
    Places out;
    for (const Column& column : wanted) {
      // "x, y" names y too, unless another column is " y".
      const auto* name = std::get_if<std::string>(&column);
      const bool is_exact = name != nullptr && !index.named(*name).empty();
      out.push_back((is_exact ? exact : trimmed).find(what, column));
    }
    return out;
  }

  // The first line is the header, whatever it holds, unless it lacks columns that a later one has.
  void read_titles(std::span<const Column> inputs, std::span<const Column> targets) {
    io::Titles wanted;
    for (const auto columns : {inputs, targets}) {
      for (const Column& column : columns) {
        if (const auto* name = std::get_if<std::string>(&column)) wanted.push_back(*name);
      }
    }
    io::FoundHeader header = io::read_header(kName, first_, wanted);
    trimmed_titles_ = std::move(header.titles);
    form_.skip = header.row + 1;
    form_.width = trimmed_titles_.size();
    form_.titles = std::move(header.untrimmed);
    if (!wanted.empty() || !io::looks_like_data(first_)) return;
    warn_data(text("[from_csv] ", stored().path(), ": the first line, '", shown(first_.record()),
                   "', is taken for the header, but looks like data: header=False reads it"));
  }

  [[nodiscard]] io::Decimal find_decimal() const {
    CsvTable table(lines(stored().whole(), line_end_), first_, false);
    for (std::size_t i = 0; i < form_.skip; ++i) (void)table.next();
    Places places = form_.inputs;
    places.insert(places.end(), form_.targets.begin(), form_.targets.end());
    return io::decimal_of(table, places);
  }

  CsvTable first_;
  char line_end_;
  io::Titles trimmed_titles_;
  Form form_;
  std::int64_t block_rows_ = 1;
  mutable std::vector<Lazy<std::vector<float>>> blocks_;
};

}  // namespace

DataLoader dataset::from_csv(std::istream& in, const Columns& inputs, const Columns& targets,
                             const TableOptions& options) {
  return from_csv(StreamPath(in), inputs, targets, options);
}

DataLoader dataset::from_csv(const std::string& path, const Columns& inputs, const Columns& targets,
                             const TableOptions& options) {
  const char delimiter = options.delimiter.value_or(',');
  require(delimiter != '"' && delimiter != '\n' && delimiter != '\r', Errc::invalid_value, kName,
          "delimiter: got a quote or line end, expected another character");
  const char decimal = options.decimal.value_or('.');
  require(decimal == '.' || decimal == ',', Errc::invalid_value, kName,
          "decimal must be '.' or ','");
  return DataLoader(data::follow_files(kName, {path}, [=](const auto& paths) {
    return std::make_shared<CsvSource>(
        std::make_shared<io::StoredText>(kName, paths[0], options.encoding), inputs, targets,
        options);
  }));
}

}  // namespace spiraltorch
