#include "io/arrow.hpp"

#include <cstring>
#include <unordered_set>
#include <utility>

#include "io/carried_number.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

using data::ArrowOwned;

[[noreturn]] void stream_failed(const char* op, ArrowArrayStream* stream, const char* expected,
                                int code) {
  const char* reason = stream->get_last_error(stream);
  fail(Errc::io, op,
       text("stream: got '", reason == nullptr ? std::strerror(code) : reason, "', expected ",
            expected));
}

using Type = ArrowValues::Type;

}  // namespace

void check_live(const char* op, const ArrowArrayStream* stream) {
  require(stream != nullptr && stream->release != nullptr, Errc::invalid_value, op,
          "the stream is already released");
}

ArrowOwned<ArrowSchema> batch_schema(const char* op, ArrowArrayStream* stream) {
  ArrowOwned<ArrowSchema> schema;
  if (const int code = stream->get_schema(stream, schema.get()); code != 0) {
    stream_failed(op, stream, "a schema", code);
  }
  const std::string_view format = schema->format == nullptr ? "" : schema->format;
  if (format != "+s") {
    throw FormatError(op, text("the stream has the type '", format,
                               "', but must hold record batches (struct, '+s')"));
  }
  return schema;
}

bool next_batch(const char* op, ArrowArrayStream* stream, ArrowOwned<ArrowArray>& batch) {
  batch.reset();
  if (const int code = stream->get_next(stream, batch.get()); code != 0) {
    stream_failed(op, stream, "a batch", code);
  }
  if (batch.released()) return false;
  const std::int64_t rows = batch->length;
  if (rows < 0 || batch->offset < 0 || rows > kMaxElements || batch->offset > kMaxElements ||
      batch->n_buffers != 1) {
    throw FormatError(op, text("batch: got ", rows, " rows at ", batch->offset,
                               ", expected a struct of up to 2**40"));
  }
  return true;
}

const unsigned char* valid_rows(const ArrowArray& batch) {
  return batch.null_count == 0 || batch.buffers == nullptr
             ? nullptr
             : static_cast<const unsigned char*>(batch.buffers[0]);
}

ArrowTable::ArrowTable(const char* op, ArrowArrayStream* stream, const TableOptions& options)
    : rows_(op, stream), schema_(rows_.schema()), longest_(options.longest) {
  op_ = op;
  code_ = options.code;
  for (std::int64_t i = 0; i < schema_->n_children; ++i) {
    const ArrowSchema& field = *schema_->children[i];
    const std::string label = arrow_label(field, i);
    Column column{.values = ArrowValues(op, label, field)};
    if (field.dictionary != nullptr) column.entries.emplace(op, label, *field.dictionary);
    column.wanted = column.named().type() != Type::other;
    columns_.push_back(std::move(column));
    names_.emplace_back(field.name == nullptr ? "" : field.name);
  }
  cells_.resize(columns_.size());
}

void ArrowTable::only(std::span<const std::size_t> wanted) {
  const std::unordered_set<std::size_t> listed(wanted.begin(), wanted.end());
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    Column& column = columns_[i];
    column.wanted = listed.contains(i);
    cells_[i] = {};
    if (!column.wanted || column.named().type() != Type::other) continue;
    column.values.refuse(
        spiraltorch::text("got type '", column.named().format(), "', expected strings or numbers"));
  }
}

void ArrowTable::carry_numbers() {
  for (Column& column : columns_) column.carries_numbers = column.values.format() == "g";
}

void ArrowTable::bind(const ArrowArray& batch) {
  const std::int64_t needed = batch.offset + batch.length;
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    Column& column = columns_[i];
    if (!column.wanted) continue;
    if (std::cmp_greater_equal(i, batch.n_children)) {
      column.values.refuse(spiraltorch::text("got ", batch.n_children,
                                             " columns in a batch, expected the schema's"));
    }
    const ArrowArray& array = *batch.children[i];
    column.values.bind(array, needed);
    if (!column.entries) continue;
    if (array.dictionary == nullptr) {
      column.values.refuse("a batch lacks the column's dictionary");
    }
    column.entries->bind(*array.dictionary, 0);
  }
}

Cell ArrowTable::cell(Column& column) {
  const std::int64_t i = rows_.element();
  constexpr Cell kNull{.kind = Cell::Kind::null};
  if (!column.values.has(i)) return kNull;
  if (column.carries_numbers) {
    column.number = column.values.number(i);
    if (has_fraction(column.number)) return carrying(column.number);
  }
  ArrowValues& values = column.named();
  std::int64_t from = i;
  if (column.entries) {
    from = column.values.whole(i);
    if (from < 0 || from >= values.size()) {
      column.values.refuse(spiraltorch::text("row ", rows_.number(), ": got entry ", from,
                                             " of a dictionary, expected 0 to ",
                                             values.size() - 1));
    }
    if (!values.has(from)) return kNull;
  }
  Cell out{.text = values.text(from, rows_.number())};
  if (out.text.size() > longest_) {
    column.values.refuse(spiraltorch::text("row ", rows_.number(), ": got a text of ",
                                           out.text.size(), " bytes, expected at most ", longest_));
  }
  if (column.is_json) out.kind = Cell::Kind::nested;
  if (values.type() == Type::text || values.type() == Type::moment) return out;
  if (out.text == "nan" || out.text == "-nan") return kNull;
  out.kind = values.type() == Type::truth ? Cell::Kind::truth : Cell::Kind::number;
  return out;
}

bool ArrowTable::next() {
  if (!rows_.next([this](const ArrowArray& batch) { bind(batch); })) return false;
  if (rows_.is_null()) refuse("null", "a row");
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    if (columns_[i].wanted) cells_[i] = cell(columns_[i]);
  }
  return true;
}

std::string ArrowTable::where(std::optional<std::size_t> cell) const {
  const std::string row = spiraltorch::text("row ", rows_.number());
  return cell && *cell < columns_.size()
             ? spiraltorch::text(
                   arrow_label(*schema_->children[*cell], static_cast<std::int64_t>(*cell)), ": ",
                   row)
             : row;
}

std::unique_ptr<Table> open_table(const char* op, ArrowArrayStream* stream,
                                  const TableOptions& options) {
  return std::make_unique<ArrowTable>(op, stream, options);
}

}  // namespace spiraltorch::io
