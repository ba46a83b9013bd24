#include "embed/shards/edge_file.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <limits>

#include "base/shown.hpp"
#include "embed/read/cell_name.hpp"
#include "embed/read/reading.hpp"
#include "embed/read/several.hpp"
#include "embed/read/unicode_form.hpp"
#include "embed/read/words.hpp"
#include "io/archive.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "system/file.hpp"

namespace spiraltorch::distributed {
namespace {

constexpr const char* kRead = "read";
using Ends = std::array<std::size_t, 2>;
constexpr std::size_t kNoColumn = std::numeric_limits<std::size_t>::max();

// Null for a file without bytes.
std::unique_ptr<io::Table> table_at(const std::string& path, const ShardOptions& options,
                                    char delimiter) {
  const auto facts = system::facts_of(path);
  if (path == "-" || (facts && !facts->is_regular)) {
    fail(Errc::io, kRead, text("file: got the stream '", path, "', expected a file"));
  }
  if (facts && facts->size == 0) return nullptr;
  io::TableOptions how =
      read::table_options(kRead, {.delimiter = options.delimiter, .encoding = options.encoding});
  how.graphs = false;
  if (delimiter != 0 && delimiter != ' ')
    how.delimiter = delimiter;  // a given space is a single one
  return io::open_table(kRead, path, how);
}

read::Reading reading_of(const read::Sample& sample, const ShardOptions& options) {
  return read::choose_reading(sample, {.columns = options.columns, .header = options.header});
}

read::Reading pairs_in(const read::Sample& sample, const ShardOptions& options) {
  read::Reading out = reading_of(sample, options);
  if (out.kind != read::Reading::Kind::pairs || out.parents.size() != 1 || out.relation ||
      out.by_label || out.alias) {
    sample.refuse_file(out.text(),
                       "a child and its parent a record, which the option columns names");
  }
  if (out.doubted_header)
    sample.refuse_file("a first record that may be an edge", "the option header");
  return out;
}

std::vector<std::string> cells_of(const io::Table& table) {
  std::vector<std::string> cells;
  for (std::size_t i = 0; i < table.size(); ++i) cells.emplace_back(read::stripped(table.text(i)));
  return cells;
}

std::unique_ptr<read::Sample> sample_of(const std::string& path, const ShardOptions& options) {
  const auto table = table_at(path, options, 0);
  if (table == nullptr) return nullptr;
  return std::make_unique<read::Sample>(kRead, path, Errc::invalid_value, *table);
}

// Exports put the header into a file of its own. Gives the sample behind that header, or null if
// the single record of `first` is no header, or if the sample begins with a header like it.
std::unique_ptr<read::Sample> behind_header(const std::string& first, const read::Sample& sample,
                                            const ShardOptions& options) {
  if (!sample.names().empty()) return nullptr;
  const auto lone = table_at(first, options, sample.delimiter());
  auto out = sample_of(sample.path(), options);
  if (lone == nullptr || out == nullptr || !lone->next() || !out->next()) return nullptr;
  if (lone->size() != out->columns() ||
      std::ranges::is_permutation(cells_of(*lone), cells_of(*out)))
    return nullptr;
  out->rewind();
  out->begin_with(*lone);
  return reading_of(*out, options).titles.empty() ? nullptr : std::move(out);
}

Ends ends_among(const std::vector<std::string>& names, const std::array<std::string, 2>& titles) {
  Ends out{};
  std::ranges::transform(titles, out.begin(), [&](const std::string& title) {
    const auto found = std::ranges::find(names, title);
    return title.empty() || found == names.end() ? kNoColumn : at(found - names.begin());
  });
  return out;
}

bool has_both(const Ends& ends) { return std::max(ends[0], ends[1]) != kNoColumn; }

// Whatever their case and punctuation: "Parent ID" for "parent_id".
Ends ends_in_any_spelling(const std::vector<std::string>& names, const EdgeLayout& layout) {
  const auto word_of = [](const std::string& name) { return read::understand(name).word; };
  std::vector<std::string> words(names.size());
  std::ranges::transform(names, words.begin(), word_of);
  return ends_among(words, {word_of(layout.titles[0]), word_of(layout.titles[1])});
}

// A file's own header may have the columns in another order.
bool take_header(const io::Table& table, const EdgeLayout& layout, EdgeLayout::Form& form) {
  const std::vector<std::string> cells = cells_of(table);
  const Ends ends = ends_among(cells, layout.titles);
  if (!has_both(ends)) return false;
  form.ends = ends;
  form.width = cells.size();
  return true;
}

// So may a header in a comment, as numpy writes it.
bool take_comment(const io::Table& table, const EdgeLayout& layout, EdgeLayout::Form& form) {
  const auto titles = read::titles_in_comment(table.skipped().heading, form.delimiter);
  if (titles.size() != form.width) return false;
  const Ends ends = ends_in_any_spelling(titles, layout);
  if (has_both(ends)) form.ends = ends;
  return has_both(ends);
}

// "cat_1" and "L20" are known as titles of levels, and far more often they name nodes.
std::optional<HeaderDoubt> doubt_of(const io::Table& table, const EdgeLayout& layout) {
  const std::vector<std::string> cells = cells_of(table);
  const Ends ends = ends_in_any_spelling(cells, layout);
  int signs = std::min(ends[0], ends[1]) != kNoColumn ? 2 : 0;
  for (const std::string& cell : cells) {
    const read::ColumnWord word = read::understand(cell);
    if (word.known && !word.number) signs += word.role == read::Role::parent ? 2 : 1;
  }
  if (signs < 2) return std::nullopt;
  return HeaderDoubt{shown_names(cells), has_both(ends)};
}

// Editors cut the tab before a root's empty parent.
void check_width(const io::Table& table, const EdgeLayout::Form& form) {
  const bool may_be_cut = form.delimiter == '\t' || form.delimiter == ' ';
  if (table.size() == form.width || (may_be_cut && table.size() < form.width)) return;
  table.refuse(Errc::length_mismatch, text(table.size(), " columns"), text(form.width));
}

std::int32_t node_in(NameTable& names, const io::Table& table, std::string_view name) {
  const std::string whole = read::may_compose(name) ? read::composed(name) : std::string();
  if (!whole.empty()) name = whole;
  if (const std::int32_t known = names.find(name); known >= 0) return known;
  if (name.empty()) table.refuse("no name", "a child beside its parent");
  if (name.find('\0') != std::string_view::npos) table.refuse("a NUL", "names without one");
  if (names.size() == std::numeric_limits<std::int32_t>::max()) table.refuse("2^31 nodes", "fewer");
  return names.add(name);
}

// Data frames write a column of whole numbers as floats if a cell is empty, as a root's parent is.
std::string_view as_children_are(std::string_view parent, std::string_view child) {
  const std::string_view whole = read::is_whole(child) ? read::whole_part(parent) : "";
  return whole.empty() ? parent : whole;
}

// Names that begin with a dot or an underscore are what Spark and its like leave beside the parts.
void add_folder(const std::string& path, std::vector<std::string>& out) {
  std::vector<std::string> names;
  std::error_code error;
  const std::filesystem::path folder = system::path_of(path);
  for (std::filesystem::recursive_directory_iterator it(folder, error), end; !error && it != end;
       it.increment(error)) {
    const std::string name = system::text_of(it->path().filename());
    std::error_code ignored;
    if (name.starts_with('.') || name.starts_with('_')) {
      it.disable_recursion_pending();
    } else if (it->is_symlink(ignored) || !it->is_directory(ignored)) {
      names.push_back(system::text_of(it->path().lexically_relative(folder)));
    }
  }
  if (error)
    fail(Errc::io, kRead,
         text("folder: got '", path, "' (", error.message(), "), expected one to read"));
  std::ranges::sort(names);
  for (const std::size_t i : io::data_files(names))
    out.push_back(system::text_of(folder / system::path_of(names[i])));
}

}  // namespace

// A file with a single record may hold a header or a root alone, and tells too little.
void EdgeLayout::put(const std::vector<std::string>& files, const ShardOptions& options,
                     Packet& out) {
  std::unique_ptr<read::Sample> sample;
  std::string first;
  for (const std::string& path : files) {
    auto next = sample_of(path, options);
    if (next == nullptr || next->rows() <= (sample ? sample->rows() : 0)) continue;
    if (sample == nullptr) first = path;
    sample = std::move(next);
    if (sample->rows() > 1) break;
  }
  require(sample != nullptr, Errc::empty_input, kRead,
          "edges: got none, expected at least one between two nodes");
  if (first != sample->path()) {
    if (auto whole = behind_header(first, *sample, options)) sample = std::move(whole);
  }
  const read::Reading reading = pairs_in(*sample, options);
  const Form form{{reading.child, reading.parents.front()},
                  reading.titles.empty() ? sample->columns() : reading.titles.size(),
                  sample->delimiter(),
                  !sample->names().empty()};
  out.put(form);
  for (const std::size_t end : form.ends)
    out.put_list(end < reading.titles.size() ? reading.titles[end] : std::string());
  for (std::size_t row = 0; row < reading.skip; ++row) out.put_list(sample->line(row));
}

EdgeLayout::EdgeLayout(Packet from) : form(from.take<Form>()) {
  for (std::string& title : titles) title = from.take_text();
  while (!from.is_read()) heading.emplace_back(from.take_text());
}

EdgeFile::EdgeFile(const std::string& path, const EdgeLayout& layout, const ShardOptions& options) {
  EdgeLayout::Form form = layout.form;
  const auto table = table_at(path, options, form.delimiter);
  read::CellNames name_in;
  bool is_settled = form.has_keys || options.header == false;  // no header can follow
  for (std::size_t keys = 0; table != nullptr && table->next();) {
    if (form.has_keys == table->names().empty())
      table->refuse(table->format(), "the format of the first file");
    if (form.has_keys) {  // they appear as records bring them: a root may lack that of its parent
      if (std::exchange(keys, table->names().size()) != table->names().size())
        form.ends = ends_among(table->names(), layout.titles);
    } else {
      if (names.size() == 0 && take_header(*table, layout, form)) {
        is_settled = true;
        continue;
      }
      if (names.size() == 0 && !is_settled) is_settled = take_comment(*table, layout, form);
      if (!table->record().empty() && std::ranges::count(layout.heading, table->record()) > 0)
        continue;
      check_width(*table, form);
    }
    const std::string_view own = name_in(*table, form.ends[0]);
    const std::int32_t child = node_in(names, *table, own);
    const std::string_view above = as_children_are(name_in(*table, form.ends[1]), own);
    const std::int32_t parent = above.empty() ? child : node_in(names, *table, above);
    if (parent == child) continue;
    edges.push_back({child, parent});
    if (!std::exchange(is_settled, true)) doubt = doubt_of(*table, layout);
  }
  if (!edges.empty() || names.size() < 2) return;
  warn(text("[read] ", path, ": got ", names.size(), " names without any parent, which are roots"));
}

std::vector<std::string> files_in(const std::vector<std::string>& paths) {
  std::vector<std::string> out;
  for (const std::string& path : paths) {
    std::error_code ignored;
    std::filesystem::is_directory(system::path_of(path), ignored) ? add_folder(path, out)
                                                                  : out.push_back(path);
  }
  require(!out.empty(), Errc::empty_input, kRead, "files: got none, expected one or more");
  return out;
}

}  // namespace spiraltorch::distributed
