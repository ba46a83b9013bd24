#include "data/table/packed.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/shown.hpp"
#include "base/unicode_nfc.hpp"
#include "io/number_cell.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::table {
namespace {

constexpr std::uint64_t kMapped = std::uint64_t{1} << 27;  // bytes that may stay mapped
constexpr std::uint64_t kNeighbourhood = 65536;            // Linux's fault_around_bytes
constexpr std::size_t kMostNames = std::size_t{1} << 20;   // distinct values per column
constexpr std::size_t kPieceRows = 1024;
constexpr std::size_t kPieceBytes = std::size_t{1} << 18;

template <class T>
void store(char* to, T value) {
  std::memcpy(to, &value, sizeof value);
}

// Parses a number in a new row, normally with the decimal mark from training. The other mark is
// used in two cases: the cell parses only with it, or the cell is ambiguous ("1,143"), the file's
// delimiter suggests the other mark, and only that reading is near the training range.
std::optional<double> new_number(Field& field, std::string_view text) {
  const CellFormat& format = field.format;
  const auto own = read_number(text, format.decimal);
  if (format.fixed_decimal || text.find_first_of(".,") == std::string_view::npos) return own;
  const auto other =
      !own || may_have_thousands(text) ? read_number(text, format.other_decimal()) : std::nullopt;
  if (own && other) {
    const bool changes = field.foreign && format.is_far(*own) && !format.is_far(*other);
    std::string& first = changes ? field.notes.changed : field.notes.kept;
    if (first.empty()) first = text;
    return changes ? other : own;
  }
  const char mark = own ? format.decimal : format.other_decimal();
  (mark == '.' ? field.notes.points : field.notes.commas) = true;
  return own ? own : other;
}

// Returns whether a cell carries a number, and the field would read its text as just that number.
bool is_plain_value(const io::Cell& cell, const Field& field) {
  return io::carries_number(cell) && field.takes_plain_numbers();
}

double counted(Field& field, double value) {
  field.least = std::min(field.least, value);
  field.most = std::max(field.most, value);
  return value;
}

/// A byte source that yields buffered bytes first, and then the rest of another source.
class Joined final : public io::ByteSource {
 public:
  Joined(std::string held, io::ByteSource& rest) : held_(std::move(held)), rest_(rest) {}
  std::string_view next() override {
    if (std::exchange(begun_, true)) {
      held_ = {};
      return rest_.next();
    }
    return held_;
  }

 private:
  std::string held_;
  io::ByteSource& rest_;
  bool begun_ = false;
};

}  // namespace

void pack_text(const NgramEncoder& encoder, std::string_view text, char* to) {
  const auto from = encoder.encode(text).host();
  for (std::int64_t i = 0; i < kTextWidth; ++i) {
    store(to + i * static_cast<std::ptrdiff_t>(sizeof(float)), kPackedTextNorm * from.get()[i]);
  }
}

std::int32_t Names::number_of(std::string_view text) {
  if (last_ >= 0 && text == texts_[static_cast<std::size_t>(last_)]) return last_;
  key_ = text;
  if (const auto found = numbers_.find(key_); found != numbers_.end()) return last_ = found->second;
  if (texts_.size() == kMostNames) return -2;
  last_ = static_cast<std::int32_t>(texts_.size());
  numbers_.emplace(key_, last_);
  texts_.push_back(key_);
  return last_;
}

std::size_t Field::bytes() const noexcept {
  switch (format.kind) {
    case ColumnKind::number:
    case ColumnKind::date:
      return sizeof(double);
    case ColumnKind::category:
    case ColumnKind::points:
      return sizeof(std::int32_t);
    case ColumnKind::text:
      return kTextBytes + (format.has_indicators ? sizeof(std::int32_t) : 0);
    case ColumnKind::skip:
      break;
  }
  return 0;
}

bool Field::varies() const noexcept {
  if (format.kind == ColumnKind::text) return true;
  const bool by_name = format.has_names();
  const bool some = by_name ? !names.texts().empty() : least <= most;
  return (by_name ? names.texts().size() > 1 : least < most) || (some && missing_values > 0);
}

Packer::Packer(NamedRows& rows, std::vector<Field>& fields, std::ptrdiff_t target)
    : rows_(rows), fields_(fields), target_(target) {
  for (Field& field : fields_) {
    field.time = rows.declared(field.place).time;
    if (field.prints_periods) field.time.has_ordinals = false;
    field.offset = record_;
    record_ += field.bytes();
    if (field.numbers.empty()) of_cells_.push_back(&field);
  }
  record_ = std::max<std::size_t>(record_, 1);
}

std::string_view Packer::next() {
  const std::size_t most = std::clamp<std::size_t>(kPieceBytes / record_, 1, kPieceRows);
  piece_.resize(most * record_);
  std::size_t count = 0;
  while (count < most && rows_.next()) {
    if (target_ >= 0) {
      const Field& target = fields_[static_cast<std::size_t>(target_)];
      if (!is_plain_value(rows_.cell(target.place), target) &&
          target.format.is_missing(rows_[target.place])) {
        if (first_missing_.empty()) first_missing_ = rows_[target.place];
        ++left_out_;
        continue;
      }
    }
    for (Field* field : of_cells_) {
      char* to = piece_.data() + count * record_ + field->offset;
      const io::Cell& cell = rows_.cell(field->place);
      if (is_plain_value(cell, *field)) {
        store(to, counted(*field, io::carried_number(cell)));
      } else {
        pack(*field, to);
      }
    }
    ++count;
  }
  for (const Field& field : fields_) {
    if (!field.numbers.empty()) pack_numbers(field, count);
  }
  packed_ += count;
  check_interrupt();
  piece_.resize(count * record_);
  return piece_;
}

void Packer::pack_numbers(const Field& field, std::size_t count) {
  char* to = piece_.data() + field.offset;
  for (const double value : field.numbers.subspan(packed_, count)) {
    store(to, std::isfinite(value) ? value : std::numeric_limits<double>::quiet_NaN());
    to += record_;
  }
}

std::optional<double> Packer::number_of(Field& field, std::string_view text) const {
  if (field.prints_periods) return read_number(field.time.printed(text), '.');
  if (rows_.is_number(field.place)) return read_number(text, '.');
  field.written = true;
  const auto out = target_ < 0 ? new_number(field, text) : read_number(text, field.format.decimal);
  return out ? out : read_truth(text);
}

std::optional<Moment> Packer::moment_of(const Field& field, std::string_view text) const {
  if (field.time.has_dates() && rows_.is_number(field.place)) return field.time.start_of(text);
  const auto moment = field.format.moment_of(text);
  return moment ? moment : read_period(text);
}

double Packer::value_of(Field& field, std::string_view text) const {
  std::optional<double> value;
  if (field.format.kind == ColumnKind::number) {
    value = number_of(field, text);
    if (!value && field.format.largest >= kLeastNanosecondDate) {
      if (const auto date = read_date(text, {}); date && date->day) {
        value = date->seconds * kNanoseconds;
      }
    }
  } else if (const auto moment = moment_of(field, text)) {
    const bool as_date = field.format.by_value && !moment->day && rows_.format() == "Excel";
    value = as_date ? as_sheet_date(moment->seconds) : moment->seconds;
    (moment->has_short_year ? field.has_short_years : field.has_full_years) = true;
    if (moment->day) {
      const bool has_zone = moment->zone || rows_.declared(field.place).has_zone;
      ++(has_zone ? field.with_zone : field.without_zone);
    }
  }
  if (!value) {
    if (!field.lenient) refuse(field, text);
    ++field.unread;
    return std::numeric_limits<double>::quiet_NaN();
  }
  return counted(field, *value);
}

std::int32_t Packer::name_of(Field& field, std::string_view text) const {
  if (field.prints_periods) return field.names.number_of(field.time.printed(text));
  const bool typed = rows_.is_number(field.place);
  if (!typed && !field.format.numeric) return field.names.number_of(text);
  const std::string name = field.format.name_of(text, typed);
  if (!typed || field.spellings == nullptr) return field.names.number_of(name);
  const auto spelt = field.spellings->find(name);
  return field.names.number_of(spelt == field.spellings->end() ? name : spelt->second);
}

void Packer::pack(Field& field, char* to) {
  if (field.format.kind == ColumnKind::skip && !field.lenient) return;
  if (field.has_too_many_names()) return store(to, std::int32_t{-2});
  std::string_view text = rows_[field.place];
  const bool missing = field.format.is_missing(text);
  std::string whole;
  const bool has_text = field.format.has_names() || field.format.kind == ColumnKind::text;
  if (has_text && may_compose(text)) text = whole = field.format.normalised(text);
  field.missing_values += missing ? 1 : 0;
  switch (field.format.kind) {
    case ColumnKind::number:
    case ColumnKind::date:
      return store(to, missing ? std::numeric_limits<double>::quiet_NaN() : value_of(field, text));
    case ColumnKind::text:
      if (field.format.has_indicators) {
        store(to + kTextBytes, missing ? std::int32_t{-1} : name_of(field, text));
      }
      if (!missing) return pack_text(texts_, text, to);
      std::memset(to, 0, kTextBytes);
      return;
    case ColumnKind::category:
    case ColumnKind::points:
      return store(to, missing ? std::int32_t{-1} : name_of(field, text));
    case ColumnKind::skip:
      field.unread += missing ? 0 : 1;
  }
}

void Packer::refuse(const Field& field, std::string_view text) const {
  const bool number = field.format.kind == ColumnKind::number;
  rows_.refuse(
      field.place,
      spiraltorch::text(
          "got '", shown(text), "', expected ", number ? "a number" : "a date",
          target_ < 0 ? ""
                      : spiraltorch::text(": gaps=[\"", shown(text), "\"] treats it as missing")));
}

RecordStore::RecordStore(const char* op, io::ByteSource& source, std::size_t record,
                         std::size_t in_memory)
    : record_(record) {
  std::string_view piece = source.next();
  for (; !piece.empty() && held_.size() < in_memory; piece = source.next()) held_.append(piece);
  if (piece.empty()) {
    data_ = held_.data();
    rows_ = static_cast<std::int64_t>(held_.size() / record_);
    return;
  }
  held_.append(piece);
  Joined all(std::exchange(held_, {}), source);
  file_ = std::make_unique<const io::File>(op, all);
  const std::uint64_t bytes = file_->size();
  rows_ = static_cast<std::int64_t>(bytes / record_);
  map_ = system::MappedFile(file_->descriptor(), bytes);
  if (map_.data() == nullptr) {
    fail(Errc::io, op, text("cannot memory-map ", bytes, " bytes"));
  }
  data_ = map_.data();
}

const char* RecordStore::gather(std::span<const std::int64_t> rows, std::string& held) const {
  const auto jumps = [](std::int64_t a, std::int64_t b) { return b != a + 1; };
  if (rows.empty()) return data_;
  if (std::adjacent_find(rows.begin(), rows.end(), jumps) == rows.end()) {
    const char* first = row(rows.front());
    forget(rows);
    return first;
  }
  held.resize(rows.size() * record_);
  char* to = held.data();
  for (const std::int64_t number : rows) {
    // In a large file, reading one record is faster than mapping its page.
    if (map_.size() <= kMapped) {
      std::memcpy(to, row(number), record_);
    } else if (file_->read(static_cast<std::uint64_t>(number) * record_, to, record_) != record_) {
      fail(Errc::io, "from_table", "temporary file: got fewer bytes than were written");
    }
    to += record_;
  }
  return held.data();
}

void RecordStore::forget(std::span<const std::int64_t> rows) const {
  if (map_.size() <= kMapped) return;
  std::uint64_t jumps = 1;
  for (std::size_t i = 1; i < rows.size(); ++i) jumps += rows[i] != rows[i - 1] + 1 ? 1 : 0;
  const std::uint64_t bytes = jumps * kNeighbourhood + rows.size() * record_;
  touched_ += bytes;
  if (touched_ < kMapped) return;
  touched_ = 0;
  map_.forget();
}

}  // namespace spiraltorch::table
