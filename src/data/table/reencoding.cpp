#include "data/table/reencoding.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "base/shown.hpp"
#include "data/batches.hpp"
#include "data/table/field_conversion.hpp"
#include "data/table/source.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::table {
namespace {

using dataset::Table;
using dataset::TableEncoding;

// Returns whether the options of `from_table` conflict with the given encoding of this column.
bool is_chosen_otherwise(const dataset::TableChoices& choices, const LearntColumn& column) {
  const ColumnKind kind = column.format.kind;
  if (std::ranges::count(choices.skip, column.name) > 0) return true;
  if (const auto given = choices.points.find(column.name); given != choices.points.end()) {
    return kind != ColumnKind::points || given->second.points.cols() != column.width();
  }
  const auto given = choices.kinds.find(column.name);
  if (given != choices.kinds.end() && given->second != kind) return true;
  return kind == ColumnKind::category && choices.categories == "indices" && !column.indices;
}

// Describes why a column that was read in one format cannot be converted to another.
std::string misfit(const CellFormat& given, const CellFormat& wanted) {
  if (given.kind == ColumnKind::text && wanted.has_indicators) {
    return "only as n-grams, and not the texts that its indicators need (declare it a category in "
           "kinds of from_table)";
  }
  if (given.kind == ColumnKind::date && wanted.kind == ColumnKind::date) {
    return "with years of two and of four digits (write all of them with four)";
  }
  return text("as ", kind_name(given.kind), ", not as ", kind_name(wanted.kind),
              " (kinds of from_table sets that)");
}

/// Produces the converted records of some rows of a table.
class ConvertedRecords final : public io::ByteSource {
 public:
  ConvertedRecords(const EncodedRows& source, std::vector<FieldConversion>& conversions)
      : records_(*source.table->records), rows_(source.rows), conversions_(conversions) {
    for (FieldConversion& conversion : conversions_) {
      conversion.field().offset = record_;
      record_ += conversion.field().bytes();
    }
  }

  [[nodiscard]] std::size_t record() const noexcept { return record_; }

  std::string_view next() override {
    constexpr std::int64_t kRowsAtOnce = 1024;
    check_interrupt();
    const std::int64_t end =
        std::min(done_ + kRowsAtOnce, rows_ ? std::ssize(*rows_) : records_.rows());
    Rows numbers;
    for (; done_ < end; ++done_) {
      numbers.push_back(rows_ ? (*rows_)[static_cast<std::size_t>(done_)] : done_);
    }

    piece_.resize(numbers.size() * record_);
    for (std::size_t i = 0; i < numbers.size(); ++i) {
      for (FieldConversion& conversion : conversions_) {
        conversion.convert(records_.row(numbers[i]), piece_.data() + i * record_);
      }
    }
    records_.forget(numbers);
    return piece_;
  }

 private:
  const RecordStore& records_;
  std::shared_ptr<const Rows> rows_;
  std::vector<FieldConversion>& conversions_;
  std::size_t record_ = 0;
  std::int64_t done_ = 0;
  std::string piece_;
};

/// Builds a table from selected rows of another table, converting the columns to the kinds of an
/// encoding.
class TableConversion {
 public:
  TableConversion(EncodedRows source, const TableEncoding::State& encoding, Targets targets)
      : source_(std::move(source)), encoding_(encoding), targets_(targets) {}

  /// Returns the converted table, or null if the rows cannot be converted.
  [[nodiscard]] std::shared_ptr<const Table::State> run() {
    const Table::State& table = *source_.table;
    const ColumnIndex inputs(table.inputs), spellings(table.as_names);
    for (const LearntColumn& column : encoding_.learnt) {
      if (!add_input(column, inputs.find(column.name), spellings.find(column.name))) return nullptr;
    }
    if (!add_target()) return nullptr;
    if (table.weight && !add(*table.weight, table.weight->format, {})) return nullptr;

    // Convert the records.
    auto out = std::make_shared<Table::State>();
    ConvertedRecords records(source_, conversions_);
    out->records = std::make_unique<const RecordStore>("encoded_as", records, records.record(),
                                                       RecordStore::kInMemory);

    // Describe the converted records.
    out->width = table.width;
    for (const LearntColumn& column : encoding_.learnt) {
      out->inputs.push_back(std::move(conversions_[out->inputs.size()].field()));
      out->inputs.back().name = column.name;
      out->inputs.back().lacks_guards = encoding_.has_raw_cells && table.delimiter != 0;
    }
    out->target = std::move(conversions_[out->inputs.size()].field());
    if (table.weight) out->weight = std::move(conversions_.back().field());
    return number_classes(*out) ? out : nullptr;
  }

  [[nodiscard]] const std::string& obstacle() const noexcept { return obstacle_; }

 private:
  bool add(const Field& field, const CellFormat& format, const std::vector<std::string>& known) {
    auto conversion = FieldConversion::find(field, format, known);
    if (!conversion) return false;
    conversions_.push_back(*std::move(conversion));
    return true;
  }

  bool add_input(const LearntColumn& column, std::optional<std::size_t> input,
                 std::optional<std::size_t> spelling) {
    if (!input) {
      obstacle_ = text("no column '", shown(column.name), "'");
      return false;
    }

    // Prefer the field with the cells' original text. For dates, prefer the parsed field, since
    // only it records time zones. So do declared texts, which then need not be encoded again.
    const Field* field = &source_.table->inputs[*input];
    const Field* spelt = spelling ? &source_.table->as_names[*spelling] : nullptr;
    std::array fields{spelt != nullptr && !spelt->has_too_many_names() ? spelt : nullptr, field};
    const bool is_declared_text = column.format.kind == ColumnKind::text &&
                                  source_.table->choices.kinds.contains(field->name);
    if (column.format.kind == ColumnKind::date || is_declared_text) std::swap(fields[0], fields[1]);
    for (const Field* one : fields) {
      if (one != nullptr && add(*one, column.format, column.categories)) return true;
    }
    obstacle_ =
        text("the column '", shown(column.name), "' ", misfit(field->format, column.format));
    return false;
  }

  bool add_target() {
    const Field& target = source_.table->target;
    CellFormat format = target.format;
    if (targets_ == Targets::encoded) {
      format.kind = encoding_.target.classes.empty() ? ColumnKind::number : ColumnKind::category;
    }
    if (add(target, format, encoding_.target.classes)) return true;
    obstacle_ = text("classes in '", shown(target.name), "', not numbers");
    return false;
  }

  bool number_classes(Table::State& out) {
    if (targets_ == Targets::unchanged) {
      out.classes = source_.table->classes;
      out.class_of = source_.table->class_of;
      return true;
    }
    out.classes = encoding_.target.classes;
    if (out.classes.empty()) return true;

    const std::vector<std::string>& names = out.target.names.texts();
    out.class_of = Places(out.classes, encoding_.first_version).of(names);
    std::vector<std::string> unknown;
    for (std::size_t i = 0; i < names.size(); ++i) {
      if (out.class_of[i] < 0) unknown.push_back(names[i]);
    }
    if (unknown.empty()) return true;
    obstacle_ = text(unknown.size() == 1 ? "the unknown class " : "the unknown classes ",
                     shown_names(unknown));
    return false;
  }

  EncodedRows source_;
  const TableEncoding::State& encoding_;
  Targets targets_;
  std::vector<FieldConversion> conversions_;  // the inputs, then the target and the weight
  std::string obstacle_;
};

}  // namespace

Tensor as_rows_of(const std::shared_ptr<const TableEncoding>& encoding, const Tensor& rows) {
  const std::shared_ptr<const TableEncoding::State> state(encoding, &encoding->state());
  return detail::marked(rows.detach(), {detail::Content::table_rows, {}, state});
}

std::optional<TableEncoding> encoding_of_rows(const DataLoader& loader) {
  if (loader.encoding() != nullptr) return *loader.encoding();
  const auto rows = rows_in(*DataLoader::Plan::of(loader).source);
  return rows ? std::optional(TableEncoding(rows->encoding)) : std::nullopt;
}

bool has_same_task(const DataLoader& loader, const TableEncoding& encoding) {
  const TableEncoding own = encoding_of_rows(loader).value();
  const TableEncoding::State& known = encoding.state();
  if (io::trimmed(own.target().name) != io::trimmed(known.target.name)) return false;

  // An unknown input may have been constant in training: the encoding counts it but omits its name.
  const ColumnIndex known_inputs(known.learnt);
  const bool has_new_input = std::ranges::any_of(
      own.state().learnt, [&](const LearntColumn& one) { return !known_inputs.find(one.name); });
  if (has_new_input && own.state().table_width != known.table_width) return false;

  const auto rows = rows_in(*DataLoader::Plan::of(loader).source);
  if (!rows) return !has_new_input && own.columns().size() == encoding.columns().size();
  const dataset::TableChoices& choices = rows->table->choices;
  const bool is_target_chosen = choices.task || choices.kinds.contains(own.target().name);
  if (is_target_chosen && own.classes().empty() != encoding.classes().empty()) return false;
  const ColumnIndex inputs(rows->table->inputs);
  return std::ranges::all_of(known.learnt, [&](const LearntColumn& column) {
    return inputs.find(column.name) && !is_chosen_otherwise(choices, column);
  });
}

TableEncoding with_target_of(const TableEncoding& inputs, const TableEncoding& other) {
  auto state = std::make_shared<TableEncoding::State>(inputs.state());
  state->target = other.target();
  return TableEncoding(std::move(state));
}

Reencoding reencoded(const DataLoader& loader, const TableEncoding& encoding, Targets targets) {
  const DataLoader::Plan& given = DataLoader::Plan::of(loader);
  auto rows = rows_in(*given.source);
  if (!rows) return {.obstacle = "only encoded rows, as after pickling, and not its table"};
  const auto state = std::make_shared<const TableEncoding::State>(encoding.state());
  TableConversion conversion(*std::move(rows), *state, targets);
  const auto table = conversion.run();
  if (table == nullptr) return {.obstacle = conversion.obstacle()};
  const Encoder encoder(state, table->inputs);
  encoder.check_unknown(table->inputs);

  auto plan = std::make_shared<DataLoader::Plan>(given);
  plan->source = source_of(table, state, nullptr);
  if (!plan->has_maps()) plan->encoding = std::make_shared<const TableEncoding>(encoding);
  plan->epoch = given.epoch;
  return {DataLoader::Plan::loader(std::move(plan)), "",
          encoder.columns_out_of_range(*table->records)};
}

}  // namespace spiraltorch::table

spiraltorch::DataLoader spiraltorch::DataLoader::encoded_as(
    const dataset::TableEncoding& encoding) const {
  require(table::encoding_of_rows(*this).has_value(), Errc::invalid_value, "encoded_as",
          "the loader does not come from from_table, so it has no rows to encode");
  const auto [loader, obstacle, out_of_range] =
      table::reencoded(*this, encoding, table::Targets::encoded);
  if (!loader) {
    fail(Errc::invalid_value, "encoded_as",
         text("the rows cannot be given in this encoding, because the loader has ", obstacle));
  }
  return DataLoader(std::make_shared<const Plan>(Plan::of(*loader)));  // has its own epoch counter
}
