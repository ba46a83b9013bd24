// Reads the layout "file_levels": the tables of a database, one for each level. An id holds only
// within its table, so each table may count from 1.
#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "base/shown.hpp"
#include "hierarchy/read/export_parts.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "hierarchy/read/multi_table.hpp"
#include "hierarchy/read/normalize_nodes.hpp"
#include "hierarchy/read/rows.hpp"
#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch::read {
namespace {

using NamedColumns = std::vector<ReadOptions::Column>;

// The columns with these titles or numbers. Each file has only some of those that the options name.
Columns find_titled(const Evidence& e, const NamedColumns& given) {
  return e.select_columns([&](std::size_t c) {
    const ReadOptions::Column number = static_cast<std::int64_t>(c);
    return std::ranges::contains(given, e.column(c)) || std::ranges::contains(given, number);
  });
}

// What the files of the upper levels say about the next one.
struct UpperLevels {
  ColumnTitle key;            // the title of the last file's ids
  NamedColumns references{};  // the columns by which they refer to each other
};

// Finds the column that refers to the level above. A city may also name its country's region.
std::size_t find_reference(const Evidence& e, const ReadOptions& options,
                           const UpperLevels& upper) {
  const ColumnTitle& key = upper.key;
  Columns found = find_titled(e, options.parents);
  if (options.columns.size() == 2 && found.empty()) found = find_titled(e, {options.columns[1]});
  if (found.empty() && !key.stem.empty()) {
    found = e.select_columns([&](std::size_t c) { return e.words[c].word == key.word; });
  }
  if (found.empty()) {
    found = e.select_columns([&](std::size_t c) {
      return e.states(c, Role::parent) || (e.words[c].is_id() && !e.words[c].stem.empty());
    });
  }
  if (found.size() > 1) {
    std::erase_if(
        found, [&](std::size_t c) { return std::ranges::contains(upper.references, e.column(c)); });
  }
  if (found.size() == 1) return found[0];
  e.sample.fail_file(
      "no single column refers to the file before. List the files from the top level down, and "
      "name these columns by parents= (--parent-columns)");
}

// Finds a file's columns. Its own ids are in the given column, or else in the first that is titled
// so. Without ids, the names identify the records.
TableLayout find_level(const Evidence& e, const ReadOptions& options,
                       const std::optional<UpperLevels>& upper) {
  TableLayout out{.skip = e.skip, .titles = e.titles, .given = true};
  if (upper) out.parents = {find_reference(e, options, *upper)};
  const Columns given = options.id ? find_titled(e, {*options.id}) : Columns();
  const Columns names = e.select_columns([&](std::size_t c) { return !contains(out.parents, c); });
  if (names.empty()) e.sample.fail_file("the table has no column of ids or names");
  out.child = std::ranges::max(names, {}, [&](std::size_t c) {
    const ColumnTitle& title = e.words[c];
    return std::tuple(contains(given, c), title.is_id(), title.stem.empty() && title.known,
                      title.kind == NameKind::label);
  });

  // Without a given label, "region" labels "region_id", and so does "name".
  Columns labels = find_titled(e, options.label);
  if (const std::string& stem = e.words[out.child].stem;
      labels.empty() && !e.find_label(out.child)) {
    labels = e.select_columns(
        [&](std::size_t c) { return c != out.child && !stem.empty() && e.words[c].word == stem; });
  }
  if (!options.no_label) out.label = labels.empty() ? e.find_label(out.child) : labels[0];
  if (labels.size() > 1) out.more_labels.assign(labels.begin() + 1, labels.end());
  return out;
}

class LinkedRows : public TreeRows {
 public:
  using TreeRows::TreeRows;

  /// Begins the next level, whose columns the layout now has.
  void begin_level(const io::Table& table) {
    above_ = std::exchange(own_, {});
    text_ = table.delimiter() != 0;
    width_ = 0;
  }

  void take(const io::Table& record) {
    const std::string id(is_data(record) ? id_in(record, layout_.child) : "");
    const std::int32_t parent = id.empty() ? TreeNames::kNoParent : find_parent(record);
    const std::int64_t known = rows_.size();
    if (id.empty() || rows_.intern(text(parent, '\n', id, '\n', label(record))) < known) {
      ++builder_.report().records_without_node;
      return;
    }
    const auto [entry, is_new] = own_.emplace(id, nodes_.add(parent, id, label(record)));
    if (!is_new) entry->second = NodeNames::kSeveral;
  }

 private:
  // pandas writes ids as floats if their column has a gap.
  std::string_view id_in(const io::Table& record, std::size_t column) {
    const std::string_view id = names_(record, column);
    return whole_part(id).empty() ? id : whole_part(id);
  }

  std::int32_t find_parent(const io::Table& record) {
    const std::string_view id = layout_.parents.empty() ? "" : id_in(record, layout_.parents[0]);
    const auto found = above_.find(id);
    if (found == above_.end() && !holds_name(id)) return TreeNames::kNoParent;
    if (found != above_.end() && found->second >= 0) return found->second;
    record.refuse(text("the parent '", shown(id), "'"), "the id of one record in the file before",
                  layout_.parents[0]);
  }

  std::map<std::string, std::int32_t, std::less<>> own_, above_;  // the nodes of two levels, by id
  NameTable rows_;
};

}  // namespace

Hierarchy read_file_levels(const std::vector<const TableFile*>& files,
                           const io::TableOptions& table, const ReadOptions& options) {
  if (options.reverse || options.definition || options.language || !options.relations.empty()) {
    fail(Errc::invalid_value, "read",
         "reverse, definition, language and relation have no meaning for the layout 'file_levels'");
  }

  // Add the nodes of each file below those of the file before.
  const ReadOptions titled{.header = true};
  TableLayout layout;
  LinkedRows rows(*open_records(*files.at(0), table), layout, "read");
  HierarchyReport& report = rows.builder().report();
  std::optional<UpperLevels> upper;
  ReadOptions missing;  // the given columns that no file has had so far
  missing.label = options.label;
  missing.parents = options.parents;
  for (const TableFile* file : files) {
    const auto records = open_records(*file, table);
    io::TableHead head("read", file->path, table.code, *records);
    const Evidence e(head, titled);
    layout = find_level(e, options, upper);
    for (NamedColumns* given : {&missing.label, &missing.parents}) {
      std::erase_if(*given, [&](const auto& column) { return !find_titled(e, {column}).empty(); });
    }
    report.read_as +=
        text(upper ? ", " : "one file per level: ", e.describe(layout.child),
             upper ? " below " + e.describe(layout.parents[0]) : "", " of ", shown(file->name));
    std::ranges::copy(layout.unused(head.columns()), std::back_inserter(report.unused_columns));

    if (!upper) upper.emplace();
    upper->key = e.words[layout.child];
    for (const std::size_t c : layout.parents) upper->references.push_back(e.column(c));
    rows.begin_level(head);
    head.rewind(layout.skip);
    while (const io::Table* record = head.next_in(*records)) {
      check_interrupt();
      rows.take(*record);
    }
  }
  if (!missing.label.empty() || !missing.parents.empty()) {
    fail(Errc::invalid_value, "read",
         text("got ", pasteable(missing), ", expected columns that some file has"));
  }

  report.options = options;
  HierarchyBuilder out = rows.finish();
  add_warnings(out);
  return out.finish();
}

}  // namespace spiraltorch::read
