// `TableEncoding`: finds the training columns among new rows, and encodes them.
#include <algorithm>
#include <array>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include "base/checksum.hpp"
#include "base/near_names.hpp"
#include "base/shown.hpp"
#include "data/table/batch.hpp"
#include "data/table/encoding.hpp"
#include "data/table/reencoding.hpp"
#include "data/table/rows.hpp"
#include "io/bytes.hpp"
#include "io/delimiter.hpp"
#include "io/number.hpp"
#include "io/number_cell.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch {
namespace table {
namespace {

using dataset::EncodedColumn;
using dataset::TableEncoding;
constexpr const char* kEncode = "encode";

using Lines = std::vector<std::string_view>;

// Returns the first non-blank lines, with those that begin with "#" moved to the end.
Lines first_lines(std::string_view head, char line_end) {
  constexpr std::size_t kMost = 32;
  Lines out;
  while (!head.empty() && out.size() < kMost) {
    std::string_view line = head.substr(0, head.find(line_end));
    head.remove_prefix(std::min(line.size() + 1, head.size()));
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (!io::trimmed(line).empty()) out.push_back(line);
  }
  std::stable_partition(out.begin(), out.end(), [](auto line) { return !line.starts_with('#'); });
  return out;
}

// Returns the cells of a line. If `delimiter` is 0, the line is one cell.
std::unordered_set<std::string_view> cells_in(std::string_view line, char delimiter) {
  std::unordered_set<std::string_view> out;
  for (std::size_t begin = 0; begin <= line.size();) {
    const std::size_t end = std::min(line.find(delimiter, begin), line.size());
    std::string_view cell = io::trimmed(line.substr(begin, end - begin));
    if (cell.size() > 1 && cell.front() == '"' && cell.back() == '"') {
      cell = cell.substr(1, cell.size() - 2);
    }
    out.insert(cell);
    begin = end + 1;
  }
  return out;
}

io::Layout layout_by(std::string_view line, char delimiter) {
  return {delimiter, delimiter == ' ', io::count_cells(line, delimiter, delimiter == ' ')};
}

io::Layout by_header(const TableEncoding::State& encoding, const Lines& lines,
                     const io::Layout& found) {
  for (const std::string_view line : lines) {
    for (const char delimiter : {'\0', found.delimiter, encoding.delimiter, '\t', ',', ';', '|'}) {
      const auto cells = cells_in(line, delimiter);
      const auto is_there = [&](const LearntColumn& column) {
        return cells.contains(io::trimmed(column.name));
      };
      if (!std::all_of(encoding.learnt.begin(), encoding.learnt.end(), is_there)) continue;
      const io::Layout own = layout_by(line, delimiter);
      // R quotes column names, and writes no name for its column of row names.
      const bool row_names = line.starts_with('"') && lines.size() > 1 &&
                             lines[1].starts_with('"') &&
                             layout_by(lines[1], found.delimiter).width == own.width + 1;
      return row_names ? found : own;
    }
  }
  return found;
}

io::Layout by_width(const TableEncoding::State& encoding, std::string_view line,
                    const io::Layout& found) {
  if (encoding.delimiter == '\0') return found;
  const io::Layout own = layout_by(line, encoding.delimiter);
  if (own.width != encoding.table_width && own.width + 1 != encoding.table_width) return found;
  if (own.width > 1) return own;
  // Commas and spaces also occur inside texts and numbers, so ignore them as detected delimiters.
  return found.delimiter == ',' || found.delimiter == ' ' ? io::Layout{} : found;
}

// Returns the CSV dialect of a file of new rows. It is derived from the header or, without a
// header, from the training file's delimiter, so that commas and spaces within cells are not taken
// for delimiters. The fallback is `found`, the dialect detected from the first lines.
io::Layout layout_of_new_rows(const TableEncoding::State& encoding, std::string_view head,
                              char line_end, const io::Layout& found) {
  const Lines lines = first_lines(head, line_end);
  if (lines.empty()) return found;
  return encoding.positional ? by_width(encoding, lines[0], found)
                             : by_header(encoding, lines, found);
}

// Returns whether the file's delimiter suggests the other decimal mark. Comma delimiters imply
// decimal points, and semicolons imply decimal commas.
bool is_foreign(const NamedRows& rows, const TableEncoding::State& encoding, char decimal) {
  return rows.delimiter() != encoding.delimiter && rows.delimiter() == (decimal == '.' ? ';' : ',');
}

// Maps numbers to category names, since a data frame turns the category "007" into the number 7. If
// several categories have the same numeric value, that number is mapped to itself.
Spellings spellings_of(const LearntColumn& column) {
  Spellings out;
  if (column.format.by_value) return out;
  for (const std::string& category : column.categories) {
    const auto number = read_number(category, column.format.decimal);
    if (!number || !is_exact(*number)) continue;
    const auto [place, is_new] = out.emplace(name_of_number(to_text(*number)), category);
    if (!is_new) place->second = place->first;
  }
  return out;
}

// Warns of ambiguous numbers whose assumed decimal mark the other cells do not confirm.
void warn_of_decimals(const std::vector<Field>& fields) {
  const auto is_needed = [&fields](char mark) {
    return std::ranges::any_of(fields, [mark](const Field& one) { return one.notes.needs(mark); });
  };
  const auto needed = [point = is_needed('.'), comma = is_needed(',')](char mark) {
    return mark == '.' ? point : comma;
  };
  for (const Field& field : fields) {
    const char own = field.format.decimal, other = field.format.other_decimal();
    const auto tell = [&field](const std::string& cell, char taken, char instead) {
      warn_data(text("[encode] column '", shown(field.name), "': '", shown(cell), "' is read as ",
                     read_number(cell, taken).value_or(0.0), ", but may be ",
                     read_number(cell, instead).value_or(0.0),
                     ": pass decimal=\".\" or decimal=\",\" to decide"));
    };
    const DecimalNotes& notes = field.notes;
    const bool doubted = notes.needs(other) || (needed(other) && !notes.needs(own));
    if (!notes.kept.empty() && doubted) tell(notes.kept, own, other);
    if (!notes.changed.empty() && !needed(other)) tell(notes.changed, other, own);
  }
}

[[noreturn]] void refuse_columns(const NamedRows& rows, const std::vector<std::string>& missing,
                                 const TableEncoding::State& encoding) {
  std::string all;
  for (const LearntColumn& column : encoding.learnt) {
    all += text(all.empty() ? "" : ", ", "'", shown(column.name), "'");
  }
  fail(Errc::out_of_range, kEncode,
       text("rows: got no column ", shown_names(missing), " among ", shown_names(rows.names()),
            ", expected all of ", all, did_you_mean(missing.front(), rows.names())));
}

// Finds each training column among the new rows' columns.
std::vector<Field> find_fields(NamedRows& rows, const TableEncoding::State& encoding) {
  std::vector<Field> out;
  std::vector<std::string> wanted;
  for (const LearntColumn& column : encoding.learnt) {
    out.push_back({.name = column.name,
                   .format = column.format,
                   .foreign = is_foreign(rows, encoding, column.format.decimal),
                   .spellings = &column.lazy_spellings->get([&] { return spellings_of(column); })});
    wanted.emplace_back(io::trimmed(name_as_in_file(column.name)));
  }
  const bool by_place = encoding.positional && !rows.has_names();
  (void)find_titles(rows, wanted, by_place ? std::optional(false) : std::nullopt);
  // Rows for prediction may lack the target column, which shifts the columns after it.
  const bool lacks_target = by_place && rows.names().size() + 1 == encoding.table_width;
  if (by_place && !lacks_target && rows.names().size() != encoding.table_width) {
    fail(Errc::shape_mismatch, kEncode,
         text("rows: got ", rows.names().size(), " columns, expected ", encoding.table_width,
              ", or ", encoding.table_width - 1, " without the target"));
  }
  const ColumnIndex index(rows.names());
  std::vector<std::string> missing;
  for (Field& field : out) {
    if (by_place) {
      field.place = static_cast<std::size_t>(std::stoull(field.name));
      if (lacks_target && field.place > encoding.target_index) --field.place;
    } else {
      const auto place = index.find(field.name);
      if (!place && !rows.sparse()) missing.push_back(field.name);
      field.place = place.value_or(rows.names().size());  // sparse rows omit columns of zeros
    }
  }
  if (!missing.empty()) refuse_columns(rows, missing, encoding);
  return out;
}

// Lets the fields of plain numbers read whole columns, unless another field needs their cells.
void take_columns(io::Table& source, const NamedRows& rows, std::vector<Field>& fields) {
  if (batch_of(source) == nullptr) return;
  std::vector<bool> needs_cells(rows.names().size());
  for (const Field& field : fields) {
    if (!field.takes_plain_numbers()) needs_cells[field.place] = true;
  }
  for (Field& field : fields) {
    if (!needs_cells[field.place]) field.numbers = take_numbers(source, rows.names()[field.place]);
  }
}

void add_names(const LearntColumn& column, std::vector<std::string>& out) {
  const std::string& name = column.name;
  const auto add = [&](const auto&... parts) { out.push_back(text(name, parts...)); };
  switch (column.format.kind) {
    case ColumnKind::text:
      for (std::int64_t i = 0; i < kTextWidth; ++i) add("[", i, "]");
      if (!column.format.has_indicators) return;
      [[fallthrough]];
    case ColumnKind::category:
      if (column.indices) return add();
      for (const std::string& category : column.categories) add("=", category);
      if (column.others) add(" is another");
      if (column.missing_values) add(" is a gap");
      if (column.deviation > 0.0) add();
      return;
    case ColumnKind::points:
      for (std::int64_t i = 0; i < column.width(); ++i) add("[", i, "]");
      return;
    default:
      if (column.deviation > 0.0) add();
      if (column.missing_values) add(" is a gap");
      for (const auto& [cycle, given] :
           {std::pair(" year", column.years), {" week", column.weeks}, {" day", column.days}}) {
        if (given) add(cycle, " sine");
        if (given) add(cycle, " cosine");
      }
  }
}

std::uint64_t hash_of(const LearntColumn& c, std::uint64_t seed) {
  // Adding 0 turns −0 into 0, as storing does.
  const std::array numbers{c.median + 0.0, c.centre + 0.0, c.spread,
                           c.mean + 0.0,   c.deviation,    static_cast<double>(c.text_norm())};
  const std::array flags{c.missing_values, c.years, c.weeks, c.days, c.others, c.indices};
  seed = checksum_of(
      c.name, checksum_of(kind_name(c.format.kind), seed + static_cast<std::uint64_t>(c.width())));
  seed = checksum_of(std::as_bytes(std::span(flags)),
                     checksum_of(std::as_bytes(std::span(numbers)), seed));
  if (const auto& range = c.far_dates) {
    seed = checksum_of(text(range->earliest, ' ', range->latest, ' ', range->deviation), seed);
  }
  for (const std::string& category : c.categories) seed = checksum_of(category, seed);
  return seed;
}

}  // namespace

const TableEncoding* stored_encoding(const detail::Preprocessing::Entry& entry) try {
  return entry != nullptr ? &entry->parsed<TableEncoding>() : nullptr;
} catch (const FormatError&) {
  return nullptr;  // the user stores something else under this key
}

Tensor encode_rows(const std::shared_ptr<const TableEncoding::State>& encoding,
                   std::unique_ptr<io::Table> opened, const std::string& path) {
  // The limit on sparse columns can be high, since columns that are not requested are skipped.
  constexpr std::int64_t kMostColumns = std::int64_t{1} << 20;
  const ColumnIndex learnt(encoding->learnt);
  select_columns(*opened, [&](const std::string& name) { return learnt.find(name).has_value(); });
  // A file's first records show its header and its keys, which a data frame declares.
  const bool is_frame = path.empty() && !opened->names().empty();
  const std::size_t most_seen = is_frame ? 1 : NamedRows::kMostSeen;
  io::Table& source = *opened;
  NamedRows rows(kEncode, path, std::move(opened), kMostColumns, most_seen);
  require(rows.seen() > 0, Errc::empty_input, kEncode, "rows must not be empty");
  std::vector<Field> fields = find_fields(rows, *encoding);
  rows.ignore_new_keys();
  take_columns(source, rows, fields);
  Packer packer(rows, fields, -1);
  const RecordStore records(kEncode, packer);
  require(records.rows() > 0, Errc::empty_input, kEncode, "rows must not be empty");
  const Encoder encoder(encoding, fields);
  rows.warn_of_skipped();
  warn_of_decimals(fields);
  encoder.check_unknown(fields);
  return encoder.encode(records.row(0), records.record(), records.rows());
}

}  // namespace table

namespace dataset {

std::string_view kind_name(ColumnKind kind) noexcept {
  constexpr std::array<std::string_view, 6> kNames{"number", "category", "date",
                                                   "text",   "points",   "skip"};
  return kNames[static_cast<std::size_t>(kind)];
}

const ColumnKind* find_kind(std::string_view name) noexcept {
  static constexpr std::array kKinds{ColumnKind::number, ColumnKind::category, ColumnKind::date,
                                     ColumnKind::text,   ColumnKind::points,   ColumnKind::skip};
  const auto* found = std::find_if(kKinds.begin(), kKinds.end(),
                                   [name](ColumnKind kind) { return kind_name(kind) == name; });
  return found == kKinds.end() ? nullptr : found;
}

void TableEncoding::State::count() {
  columns.clear();
  width = 0;
  hash = 0;
  for (const table::LearntColumn& column : learnt) {
    columns.push_back({.name = column.name,
                       .kind = column.format.kind,
                       .first = width,
                       .width = column.width(),
                       .categories = column.categories,
                       .indices = column.indices});
    width += column.width();
    hash = table::hash_of(column, hash);
  }
}

bool TableEncoding::State::differs_from(const detail::Preprocessing& model) const {
  const TableEncoding* stored = table::stored_encoding(model.table);
  return stored != nullptr && stored->state().hash != hash;
}

TableEncoding::TableEncoding(std::shared_ptr<const State> state) noexcept
    : state_(std::move(state)) {}

std::int64_t TableEncoding::width() const noexcept { return state_->width; }
const std::vector<EncodedColumn>& TableEncoding::columns() const noexcept {
  return state_->columns;
}
const EncodedTarget& TableEncoding::target() const noexcept { return state_->target; }
const std::vector<std::string>& TableEncoding::classes() const noexcept {
  return state_->target.classes;
}

std::vector<std::string> TableEncoding::names() const {
  std::vector<std::string> out;
  for (const table::LearntColumn& column : state_->learnt) table::add_names(column, out);
  return out;
}

Tensor TableEncoding::encode(const std::string& path,
                             const std::optional<std::string>& encoding) const {
  const auto read = [&](const std::optional<std::string>& name) {
    io::TableOptions options{.encoding = name, .of_samples = true};
    options.guard_formulas = !state_->has_raw_cells;
    options.relayout = [this](std::string_view head, char line_end, const io::Layout& found) {
      return table::layout_of_new_rows(*state_, head, line_end, found);
    };
    return table::encode_rows(state_, io::open_table(table::kEncode, path, options), path);
  };
  if (encoding || state_->text_encoding.empty() || !io::is_regular(path)) return read(encoding);
  try {
    return read({});
  } catch (const FormatError&) {  // not UTF-8: retry with the training file's text encoding
    return read(state_->text_encoding);
  }
}

TableEncoding TableEncoding::with_decimal(char mark) const {
  require(mark == '.' || mark == ',', Errc::invalid_value, table::kEncode,
          "decimal must be '.' or ','");
  auto out = std::make_shared<State>(*state_);
  for (table::LearntColumn& column : out->learnt) {
    if (column.format.kind != ColumnKind::number && !column.format.by_value) continue;
    column.format.decimal = mark;
    column.format.fixed_decimal = true;
  }
  return TableEncoding(std::move(out));
}

bool TableEncoding::agrees_with(const TableEncoding& other) const {
  return state_->hash == other.state_->hash && classes() == other.classes();
}

Tensor TableEncoding::encode(const ColumnBatch& rows) const {
  return table::encode_rows(state_, table::open_batch(table::kEncode, rows), "");
}

Tensor TableEncoding::encode(ArrowArrayStream* rows) const {
  return table::encode_rows(state_, io::open_table(table::kEncode, rows), "");
}

std::string TableEncoding::repr() const {
  std::string out = text("TableEncoding(width=", width(), ", columns=", columns().size(),
                         ", target='", shown(target().name), "'");
  if (!classes().empty()) out += text(", classes=", classes().size());
  return out + ")";
}

}  // namespace dataset
}  // namespace spiraltorch
